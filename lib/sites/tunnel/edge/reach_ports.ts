/**
 * MySQL counts a probe of its port as an aborted connection, and MariaDB also logs it. The probe
 * therefore goes to a closed port of the same host, whose refusal shows as well that the network
 * works. If a firewall hides that port, the backend's own has to do. No I/O or clock.
 */
import { MYSQL_PORT } from "../../../base/model/checked_port.ts";
import type { TunnelTarget } from "../../../base/model/tunnel.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { splitTarget } from "../targets.ts";

/** IANA reserves this port, so no service should have it. */
export const CLOSED_PORT = 49151;

/** The ticks of silence after which a closed port that should answer is given up. */
const PATIENCE = 3;

export class ReachPorts {
  /** For each MySQL backend, the answers at its own port since its closed port has last given one. */
  readonly #ownAnswers = new Map<TunnelTarget, number>();

  /** Returns the address for a backend's probe. `silence` is the ticks since the first unanswered. */
  addressOf(target: TunnelTarget, silence: number): TunnelTarget {
    const answers = this.#ownAnswersOf(target);
    if (answers === undefined) return target;
    // The closed port may have been silent only during an outage, so it is retried, ever more rarely.
    const isRetryDue = silence === 0 && Number.isInteger(Math.log2(answers));
    const isClosedPortDue = answers === 0 ? silence < PATIENCE : isRetryDue;
    return isClosedPortDue ? formatHostPort(splitTarget(target).host, CLOSED_PORT) : target;
  }

  answered(target: TunnelTarget, address: TunnelTarget): void {
    const answers = this.#ownAnswersOf(target);
    if (answers !== undefined) this.#ownAnswers.set(target, address === target ? answers + 1 : 0);
  }

  isMysql(target: TunnelTarget): boolean {
    return this.#ownAnswersOf(target) !== undefined;
  }

  /** Records that a backend has greeted like MySQL. */
  recognize(target: TunnelTarget): void {
    this.#ownAnswers.getOrInsert(target, 1);
  }

  retain(targets: ReadonlySet<TunnelTarget>): void {
    for (const target of this.#ownAnswers.keys()) {
      if (!targets.has(target)) this.#ownAnswers.delete(target);
    }
  }

  #ownAnswersOf(target: TunnelTarget): number | undefined {
    const isUsualPort = splitTarget(target).port === MYSQL_PORT;
    return this.#ownAnswers.get(target) ?? (isUsualPort ? 0 : undefined);
  }
}

/**
 * Only the receiver sees both machines of a site. This file tells the active one while the other
 * could not replace it, so that `pinnace status` shows that on the machine that people edit.
 */
import { FAILOVER_TYPE, type FailoverFault } from "../../../base/model/standby.ts";
import { hasFeature } from "../../../base/model/stream_headers.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { RequestResources } from "../../../base/wire/messages.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import { REVIEW_INTERVAL } from "../candidacy.ts";

/** The time between two looks at a site that has only one machine. Milliseconds. */
const SINGLE_MACHINE_INTERVAL = 10_000;

export interface Failover {
  /** Whether both machines have a key. */
  readonly isExpected: () => boolean;
  readonly fault: () => FailoverFault | undefined;
}

export class FailoverSender {
  #current: FailoverFault | undefined;
  #sent: FailoverFault | undefined;

  /** Calls `wake` when {@link next} has a message, until the stream ends. */
  constructor(stream: PushStream, failover: Failover | undefined, clock: Clock, wake: () => void) {
    const isInvited = stream.peer.identity?.machine !== undefined;
    if (failover === undefined || !isInvited || !hasFeature(stream.metadata, "failover")) return;
    void this.#follow(failover, clock, stream.signal, wake);
  }

  next(): Partial<RequestResources> | undefined {
    if (this.#current === this.#sent) return undefined;
    this.#sent = this.#current;
    const errorDetail = { code: 0, message: this.#current ?? "", details: [] };
    return { collection: FAILOVER_TYPE, errorDetail };
  }

  async #follow(
    { isExpected, fault }: Failover,
    clock: Clock,
    signal: AbortSignal,
    wake: () => void,
  ): Promise<void> {
    while (true) {
      await clock.sleep(isExpected() ? REVIEW_INTERVAL : SINGLE_MACHINE_INTERVAL, signal);
      if (signal.aborted) return;
      this.#current = isExpected() ? fault() : undefined;
      if (this.#current !== this.#sent) wake();
    }
  }
}

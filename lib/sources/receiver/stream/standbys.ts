/** The streams of the machines that stand by at this process, and the wait for their turn. */
import { type Machine, MACHINES, otherMachine } from "../../../base/model/machines.ts";
import { timestampOf } from "../../../base/util/monotonic_time.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import { labelOf } from "../../../core/server/session/duplicate_streams.ts";
import type { SourceConnector } from "../../ingest/source_connection.ts";
import { machineOf, type SiteState } from "../active_machine.ts";
import { Candidacy, REVIEW_INTERVAL } from "../candidacy.ts";
import type { Delivery, Standby, StreamRefusal } from "../backend.ts";
import { StandbyStream, type StandbyStreamOptions } from "./standby_stream.ts";

export interface StandbysOptions extends Pick<StandbyStreamOptions, "nodeId" | "sender" | "clock"> {
  readonly connector: Pick<SourceConnector, "standBy" | "recordStandby">;
  /** Returns the state of a source at this process, as one of its streams sees it. */
  readonly siteOf: (stream: PushStream, source: string) => SiteState;
  /** Called when a stream has reported its configuration, and still stands by. */
  readonly onJudged: (stream: PushStream, source: string) => void;
}

/** The end of a wait. The stream may have been closed meanwhile. */
export interface Takeover {
  readonly standby: StandbyStream;
  /** The result of a replica's claim. */
  readonly claimed: Delivery | StreamRefusal | undefined;
  /** Whether the site's other machine has been accepted since this one got its turn. */
  readonly isOvertaken: () => boolean;
}

interface Waiting {
  readonly standby: StandbyStream;
  readonly candidacy: Candidacy;
  wake: () => void;
}

/** No source name has a space. */
export function machineKey(source: string, machine: Machine): string {
  return `${source} ${machine}`;
}

export class Standbys {
  readonly #options: StandbysOptions;
  /** By {@link machineKey}. */
  readonly #waiting = new Map<string, Waiting>();
  /** The time at which a standby's stream last ended, by source. Only invited sites have one. */
  readonly #leftAt = new Map<string, string>();

  constructor(options: StandbysOptions) {
    this.#options = options;
  }

  list(): StandbyStream[] {
    return Array.from(this.#waiting.values(), ({ standby }) => standby);
  }

  find(source: string, machine: Machine): StandbyStream | undefined {
    return this.#waiting.get(machineKey(source, machine))?.standby;
  }

  leftAt(source: string): string | undefined {
    return this.#leftAt.get(source);
  }

  /** Call it when the served stream of a source has ended or reported. */
  review(source: string): void {
    for (const machine of MACHINES) this.#waiting.get(machineKey(source, machine))?.wake();
  }

  /**
   * Holds a stream until its machine is needed. On a replica, `place` decides when that is. The
   * stream replaces an earlier one of the same machine.
   */
  async wait(stream: PushStream, source: string, place: Standby | undefined): Promise<Takeover> {
    const machine = machineOf(stream.peer.identity);
    const key = machineKey(source, machine);
    const message = "this machine has opened another stream";
    this.#waiting.get(key)?.standby.end({ code: "ABORTED", message });
    const served = place ? undefined : this.#options.connector.standBy?.(source);
    const candidacy = place?.candidacy ??
      new Candidacy({ machine, process: labelOf(stream)?.process });
    const standby = new StandbyStream({
      ...this.#options,
      stream,
      source,
      candidacy,
      lead: (place ?? served)?.lead,
      onReport: (report) => place ? place.describe(report) : waiting.wake(),
    });
    candidacy.onVerdict = () => {
      standby.answer();
      if (candidacy.verdict?.content !== undefined) this.#options.onJudged(stream, source);
    };
    const waiting: Waiting = { standby, candidacy, wake: () => {} };
    const leave = (): void => {
      if (this.#waiting.get(key) === waiting) this.#waiting.delete(key);
      this.#leftAt.set(source, timestampOf(this.#options.clock.now()));
      place?.[Symbol.dispose]();
      waiting.wake();
    };
    this.#waiting.set(key, waiting);
    stream.signal.addEventListener("abort", leave, { once: true });
    if (stream.signal.aborted) leave();
    if (place === undefined) await this.#untilNeeded(waiting);
    const claimed = await place?.turn;
    await standby.stop();
    leave();
    const isOvertaken = (): boolean => place === undefined && !this.#takesOver(waiting);
    return { standby, claimed, isOvertaken };
  }

  /** Decides in a later microtask, because a stream ends just before its replacement is served. */
  async #untilNeeded(waiting: Waiting): Promise<void> {
    while (!waiting.standby.stream.signal.aborted && !this.#takesOver(waiting)) {
      const idle = new AbortController();
      waiting.wake = () => idle.abort(null);
      await this.#options.clock.sleep(REVIEW_INTERVAL, idle.signal);
    }
  }

  #takesOver({ standby: { stream, source, report }, candidacy }: Waiting): boolean {
    const { connector, siteOf } = this.#options;
    const machine = machineOf(stream.peer.identity);
    connector.recordStandby?.(source, { machine, report });
    const other = this.find(source, otherMachine(machine))?.report;
    return candidacy.review(report, siteOf(stream, source), other) !== undefined;
  }
}

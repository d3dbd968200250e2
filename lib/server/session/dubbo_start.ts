/**
 * Works around Dubbo applications that stall during startup.
 *
 * A starting application sends requests on one thread and ACKs on another, and loses or corrupts
 * messages that it sends on both at once (up to half of all startups on a busy machine). It then
 * waits forever for the response to a request that it never sent. However, it opens a new stream
 * 3 s after the old one ends, and resends all its requests.
 *
 * So a stream that goes idle during startup, before requesting endpoints, is ended with status OK.
 * This is done only a few times, because a provider-only application never requests endpoints and
 * is otherwise indistinguishable.
 *
 * @module
 */
import type { ClientKind } from "../../model/settings.ts";
import { xdsType } from "../../model/xds_type.ts";
import type { Clock } from "../../base/clock.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";

/** Idle time after which a startup counts as stalled, in milliseconds. */
export const QUIET = 4000;

/** Maximum duration of a startup, in milliseconds. Later streams are not considered part of it. */
export const START = 60_000;

/** Maximum streams ended per startup. */
export const ENDS = 3;

/** Maximum startups tracked. */
const MOST = 1000;

/** The first type requested at startup. A reconnecting application requests routes first. */
const FIRST = xdsType("Listener").typeUrl;
/** A request for this type completes the startup. */
const LAST = xdsType("ClusterLoadAssignment").typeUrl;

/** A startup at one address and node id, which several applications may share. */
interface Starting {
  readonly since: number;
  /** The number of streams that may still be ended. */
  readonly ends: number;
}

/** The startups in progress, keyed by address and node id. Shared by all streams of a server. */
export class DubboStarts {
  readonly #byPlace = new Map<string, Starting>();

  /** Records the beginning of a startup. */
  begin(place: string, now: number): void {
    const before = this.#current(place, now)?.ends ?? 0;
    this.#byPlace.delete(place);
    this.#byPlace.set(place, { since: now, ends: Math.min(before + ENDS, 10 * ENDS) });
    const [oldest] = this.#byPlace.keys();
    if (this.#byPlace.size > MOST) this.#byPlace.delete(oldest!);
  }

  /** Whether a startup is in progress and may have another stream ended. */
  isUnderWay(place: string, now: number): boolean {
    return (this.#current(place, now)?.ends ?? 0) > 0;
  }

  /** Records that a stream was ended for this startup. */
  count(place: string): void {
    const { since, ends } = this.#byPlace.get(place)!;
    this.#byPlace.set(place, { since, ends: ends - 1 });
  }

  #current(place: string, now: number): Starting | undefined {
    const starting = this.#byPlace.get(place);
    return starting !== undefined && now - starting.since < START ? starting : undefined;
  }
}

export interface DubboStartOptions {
  readonly clock: Clock;
  readonly starts: DubboStarts;
  /** The stream to end if the startup stalls. */
  readonly stream: Pick<PushStream, "signal" | "end" | "peer">;
}

/** The parts of a request that indicate startup progress. */
export interface StartRequest {
  /** The client kind, as detected so far. */
  readonly kind: ClientKind;
  /** The node id. Outside Kubernetes, all applications at one address have the same id. */
  readonly id: string;
  /** The type URL. */
  readonly type?: string | undefined;
}

/** Watches one stream for a stalled Dubbo startup. */
export class DubboStart {
  readonly #options: DubboStartOptions;
  #state: "unheard" | "starting" | "over" = "unheard";
  #heard = 0;

  constructor(options: DubboStartOptions) {
    this.#options = options;
  }

  /** Records a request. */
  heard({ kind, id, type }: StartRequest): void {
    if (this.#state === "over") return;
    const { clock, starts, stream } = this.#options;
    const place = `${stream.peer.address} ${id}`;
    this.#heard = clock.now();
    if (kind !== "dubbo" || type === LAST) this.#state = "over";
    else if (this.#state === "unheard") {
      if (type === FIRST) starts.begin(place, this.#heard);
      this.#state = starts.isUnderWay(place, this.#heard) ? "starting" : "over";
      if (this.#state === "starting") void this.#watch(place);
    }
  }

  async #watch(place: string): Promise<void> {
    const { clock, starts, stream } = this.#options;
    while (this.#state === "starting" && !stream.signal.aborted) {
      const left = this.#heard + QUIET - clock.now();
      if (left > 0) {
        await clock.sleep(left, stream.signal);
        continue;
      }
      this.#state = "over";
      if (!starts.isUnderWay(place, clock.now())) return;
      starts.count(place);
      stream.end();
    }
  }
}

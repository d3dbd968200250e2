/**
 * Keeps a stream open to one address of a remote ResourceSink, and redials it when it fails.
 *
 * @module
 */
import { RESOURCE_SINK_PATH } from "../../server/services/method_paths.ts";
import {
  HEARTBEAT_HEADER,
  INSTANCE_HEADER,
  RESUMES_HEADER,
  WITHHELD_HEADER,
} from "../../model/stream_headers.ts";
import { errorMessage } from "../../base/error_message.ts";
import { formatHostPort } from "../../base/host_port.ts";
import type { Clock } from "../../base/clock.ts";
import { McpSourceMachine } from "../../protocol/mcp/source.ts";
import type { Resolver } from "../../protocol/resolve.ts";
import { Redial } from "../../base/backoff.ts";
import { mcpCodec, triggerMessage } from "../../server/session/codecs.ts";
import { dialInTime } from "../../net/dial/dial_in_time.ts";
import type { Dial, DialTarget } from "../../net/dial/dial_target.ts";
import { formatLabel, keptStream, STREAM_HEADER } from "../../server/session/duplicate_streams.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import type { SessionInfo } from "../../server/session/session.ts";
import type { Sessions } from "../../server/session/sessions.ts";
import { explainSinkEnd } from "./failure.ts";
import { ANSWER_DEADLINE, watchHeartbeat } from "./heartbeat.ts";
import { type Lag, LagTracker } from "../../plugin/lag.ts";

/** How often a standby address is redialled, as it may lead to another replica by then. Milliseconds. */
const STANDBY_CHECK = 30_000;

/** A sink, how it is dialled and what it gets; nothing is left to expand. */
export interface SinkTarget extends DialTarget {
  readonly name: string;
  /** Milliseconds. */
  readonly heartbeat: number;
  /** MCP collections that it may have; empty: all. */
  readonly collections: readonly string[];
  /** In which wave it gets a change. */
  readonly wave: number;
}

/** What links share. */
export interface LinkContext {
  readonly sessions: Sessions;
  readonly dial: Dial;
  /** What collections stand for, to this sink. */
  readonly resolver: (target: SinkTarget) => Resolver;
  readonly observer: LinkObserver;
  readonly clock: Clock;
  /** 0 to 1. */
  readonly random: () => number;
  /** Our name to sinks. */
  readonly instance: () => string;
}

/** Told how links fare. Must not throw. */
export interface LinkObserver {
  /** `standbyFor`: see {@link LinkStatus.standbyFor}. */
  up(sink: string, address: string, standbyFor?: string): void;
  down(sink: string, address: string, reason: string, retryInMs: number): void;
}

/** Where a link stands. Times in milliseconds since the epoch. */
export type LinkState =
  | { readonly kind: "dialling"; readonly since: number }
  | { readonly kind: "up"; readonly since: number }
  | { readonly kind: "waiting"; readonly retryAt: number };

/** Returns how long a link has been up at `now`, or 0 if it is not up. Milliseconds. */
export function upFor(state: LinkState, now: number): number {
  return state.kind === "up" ? now - state.since : 0;
}

/** A link, for status. */
export interface LinkStatus {
  /** `host:port` of the address dialled. */
  readonly address: string;
  readonly state: LinkState;
  /** Failures since a stream last stayed up; 0 while the link is up. */
  readonly attempts: number;
  readonly lastError?: string;
  /** Set while this address leads to a receiver that is connected through the named address. */
  readonly standbyFor?: string;
}

/** An open stream of a link. */
interface OpenStream {
  readonly target: SinkTarget;
  readonly address: string;
  /** See {@link SinkLink.receiver}. */
  receiver: string;
  readonly session: SessionInfo;
  /** Aborted when the stream is over. */
  readonly signal: AbortSignal;
}

/** What the links of one process know of each other. */
export interface LinkGroup {
  /** A UUID. */
  readonly process: string;
  /** By stream id. */
  readonly streams: Map<string, OpenStream>;
}

/** Keeps one stream to one address of a sink. Disposing it ends the stream. */
export class SinkLink implements AsyncDisposable {
  readonly #context: LinkContext;
  readonly #group: LinkGroup;
  readonly #target: SinkTarget;
  readonly #host: string | undefined;
  readonly #abort = new AbortController();
  readonly #redial = new Redial();
  readonly #lag: LagTracker;
  readonly #done: Promise<void>;
  #state: LinkState;
  #lastError: string | undefined;
  /** The stream that carries this link's data while it is up: its own, or another link's. */
  #carrier: OpenStream | undefined;
  #standbyFor: string | undefined;
  #receiver: string | undefined;

  /** `host` is one of the addresses behind the target's name; absent if a proxy resolves it. */
  constructor(
    target: SinkTarget,
    host: string | undefined,
    context: LinkContext,
    group: LinkGroup,
  ) {
    this.#target = target;
    this.#host = host;
    this.#context = context;
    this.#group = group;
    this.#lag = new LagTracker(target.collections, context.clock.now());
    this.#state = { kind: "dialling", since: context.clock.now() };
    this.#done = this.#run(this.#abort.signal);
  }

  /** Equal for links that were last seen to share a receiver; undefined if it never answered. */
  get receiver(): string | undefined {
    return this.#receiver;
  }

  /** Where this link stands. */
  status(): LinkStatus {
    return {
      address: this.#address,
      state: this.#state,
      attempts: this.#state.kind === "up" ? 0 : this.#redial.attempts,
      ...(this.#lastError === undefined ? {} : { lastError: this.#lastError }),
      ...(this.#standbyFor === undefined ? {} : { standbyFor: this.#standbyFor }),
    };
  }

  /** Returns how the sink at this address is behind, or undefined if it is current. */
  lag(): Lag | undefined {
    const now = this.#context.clock.now();
    const lag = this.#carrier === undefined
      ? this.#lag.disconnected(this.#lastError, now)
      : this.#lag.connected(this.#carrier.session, now);
    return lag && { since: lag.since, reason: `${this.#address}: ${lag.reason}` };
  }

  /** Forgets the lag, because another link reaches the same receiver. */
  resetLag(): void {
    this.#lag.reset();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#done;
  }

  get #address(): string {
    return formatHostPort(this.#host ?? this.#target.host, this.#target.port);
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, random, observer } = this.#context;
    while (!signal.aborted) {
      this.#state = { kind: "dialling", since: clock.now() };
      const reason = await this.#connect(signal);
      if (signal.aborted) return;
      this.#leave();
      this.#lastError = reason;
      const delay = this.#redial.failed(random());
      this.#state = { kind: "waiting", retryAt: clock.now() + delay };
      observer.down(this.#target.name, this.#address, reason, delay);
      await clock.sleep(delay, signal);
    }
  }

  /** Streams or stands by until that fails. Returns the reason. */
  async #connect(signal: AbortSignal): Promise<string> {
    let replaces: string | undefined;
    while (true) {
      const reason = await this.#once(replaces, signal);
      const id = keptStream(reason);
      if (id === undefined) return reason;
      const kept = this.#group.streams.get(id);
      // One immediate retry replaces a stream that we abandoned. More would bypass the backoff.
      if (kept === undefined && replaces !== undefined) return reason;
      if (kept !== undefined && !carriesAlike(kept.target, this.#target)) {
        return `the sink ${kept.target.name} leads to the same receiver, which takes one stream ` +
          "per source; give both the same `collections` and `wave`, or remove one";
      }
      if (kept !== undefined) await this.#standBy(kept, signal);
      if (signal.aborted) return reason;
      replaces = kept?.signal.aborted === false ? undefined : id;
    }
  }

  /** Waits until it is time to check the address again, or to take over from `kept`. */
  async #standBy(kept: OpenStream, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#context;
    this.#up(kept, kept.address);
    await clock.sleep(STANDBY_CHECK, AbortSignal.any([signal, kept.signal]));
    if (!kept.signal.aborted) return;
    this.#leave();
    const delay = this.#redial.failed(random());
    this.#state = { kind: "waiting", retryAt: clock.now() + delay };
    await clock.sleep(delay, signal);
    this.#state = { kind: "dialling", since: clock.now() };
  }

  /** Dials and stays until the stream is over; gives the reason. */
  async #once(replaces: string | undefined, signal: AbortSignal): Promise<string> {
    const id = crypto.randomUUID();
    const label = formatLabel({ process: this.#group.process, id, replaces });
    try {
      return await this.#stay(id, await this.#dial(label, signal), signal);
    } catch (error) {
      return errorMessage(error);
    }
  }

  async #dial(label: string, signal: AbortSignal): Promise<PushStream> {
    const { clock, dial, instance, sessions } = this.#context;
    const own = { [INSTANCE_HEADER]: instance(), [RESUMES_HEADER]: "1" };
    const withheld = sessions.withholding.active ? { [WITHHELD_HEADER]: "1" } : {};
    const fixed = {
      [STREAM_HEADER]: label,
      [HEARTBEAT_HEADER]: `${Math.ceil(this.#target.heartbeat)}`,
    };
    const headers = { ...own, ...withheld, ...this.#target.headers, ...fixed };
    const target = { ...this.#target, headers };
    const address = this.#host === undefined ? {} : { host: this.#host };
    return await dialInTime((signal) => dial(target, address, RESOURCE_SINK_PATH, { signal }), {
      deadline: ANSWER_DEADLINE,
      clock,
      signal,
    });
  }

  async #stay(id: string, stream: PushStream, signal: AbortSignal): Promise<string> {
    const { sessions, resolver } = this.#context;
    const { name: sink, wave, heartbeat } = this.#target;
    const machine = (prefix: string) =>
      new McpSourceMachine({ prefix, resolver: resolver(this.#target), dialOut: true });
    const opening = triggerMessage();
    const session = sessions.open(stream, machine, mcpCodec("mcp-sink"), { sink, wave, opening });
    const receiver = this.#receiver ?? id;
    const open = {
      target: this.#target,
      address: this.#address,
      receiver,
      session,
      signal: stream.signal,
    };
    const end = () => session.end("CANCELLED", "Pinnace ends this dial-out");
    signal.addEventListener("abort", end, { once: true });
    this.#group.streams.set(id, open);
    try {
      if (signal.aborted) end();
      const timeout = await watchHeartbeat(
        session,
        stream.traffic,
        heartbeat,
        () => this.#up(open),
      );
      return timeout ?? explainSinkEnd({
        failure: stream.failure,
        answered: this.#carrier === open,
        pushing: session.oldestUnacked !== undefined,
        bytesSent: session.bytesSent,
      });
    } finally {
      this.#group.streams.delete(id);
      signal.removeEventListener("abort", end);
    }
  }

  #up(carrier: OpenStream, standbyFor?: string): void {
    if (this.#carrier === carrier) return;
    this.#carrier = carrier;
    this.#standbyFor = standbyFor;
    // Two streams that are accepted side by side no longer share a receiver.
    const split = standbyFor === undefined &&
      this.#group.streams.values().some((other) =>
        other !== carrier && other.receiver === carrier.receiver && other.session.goal !== undefined
      );
    if (split) carrier.receiver = crypto.randomUUID();
    this.#receiver = carrier.receiver;
    this.#state = { kind: "up", since: this.#context.clock.now() };
    this.#lastError = undefined;
    this.#context.observer.up(this.#target.name, this.#address, standbyFor);
  }

  #leave(): void {
    const now = this.#context.clock.now();
    this.#redial.wasUp(upFor(this.#state, now));
    if (this.#carrier !== undefined) this.#lag.ended(this.#carrier.session, now);
    this.#carrier = this.#standbyFor = undefined;
  }
}

/** Whether the stream of one sink can stand in for that of the other. */
function carriesAlike(a: SinkTarget, b: SinkTarget): boolean {
  return a.wave === b.wave && a.collections.toSorted().join() === b.collections.toSorted().join();
}

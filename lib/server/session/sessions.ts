/**
 * Every live session of the process: new publications reach them all, status reads from here.
 *
 * @module
 */
import type { DesiredState } from "./membership.ts";
import { WITHHELD_HEADER } from "../../model/stream_headers.ts";
import type { ClientKind, SinkSettings } from "../../model/settings.ts";
import type { StreamMachine } from "../../protocol/stream.ts";
import type { Clock } from "../../base/clock.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { PeerFacts } from "../../view/peer_rules.ts";
import type { Message } from "../../wire/compose.ts";
import type { ClientViews } from "../../view/client_views.ts";
import { DubboStarts } from "./dubbo_start.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import type { Sender } from "../../net/grpc/sender.ts";
import { type Sibling, Siblings } from "./siblings.ts";
import { Session, type SessionCodec, type SessionInfo, type SessionObserver } from "./session.ts";
import type { Traffic } from "../../net/http2/traffic.ts";
import { UnackedWatch } from "./unacked_watch.ts";
import { type Targets, WaveAssignments } from "./wave_assignments.ts";
import { Withholding } from "./withholding.ts";

/** What all sessions share. */
export interface SessionsOptions {
  readonly targets: Targets;
  readonly sender: Sender;
  readonly observer: SessionObserver;
  readonly clock: Clock;
  /** What clients get that are no istiod. Absent: Istio's kinds alone are served. */
  readonly views?: ClientViews;
}

/** What one peer is to get. */
export interface PeerView {
  readonly kind: ClientKind;
  /** Absent before the first publication, while withholding, and as long as its view is being made for the first time. */
  readonly snapshot?: Snapshot;
}

/** A live session, and what may be asked of it. */
interface Live extends Sibling {
  readonly traffic: Traffic;
  readonly retarget: () => void;
  readonly expire: (reason: string) => void;
}

/** The live sessions. Disposing it stops new publications from reaching them; it ends no stream. */
export class Sessions implements Disposable {
  /** While active, no stream or fetch is given a snapshot. */
  readonly withholding: Withholding = new Withholding();
  readonly #options: SessionsOptions;
  readonly #live = new Map<number, Live>();
  readonly #observer: SessionObserver;
  readonly #assignments: WaveAssignments;
  readonly #starts = new DubboStarts();
  readonly #subscription: Disposable;
  /** Of this run: a nonce of an earlier one, still on its way at a peer, must not equal one of ours. */
  readonly #run: string;
  readonly #listeners = new Set<() => void>();
  #keys = 0;

  constructor(options: SessionsOptions) {
    this.#options = options;
    this.#run = options.clock.now().toString(36);
    this.#observer = new Siblings(() => this.#live.values()).beside(options.observer);
    this.#assignments = new WaveAssignments(options.targets, options.views);
    this.#subscription = options.targets.subscribe(() => {
      this.#assignments.follow();
      this.#retarget();
    });
    this.withholding.subscribe(() => this.#retarget());
  }

  /** Has client views asked for again: one is ready, or addresses of names changed. */
  refresh(): void {
    this.#assignments.refresh();
    this.#retarget();
  }

  /**
   * Makes a stream a session. `machine` gets a prefix that is its own, for its nonces, and what kind of
   * client the peer is, to be asked once it has said something.
   */
  open<Request>(
    stream: PushStream,
    machine: (prefix: string, kind: () => ClientKind) => StreamMachine<Request>,
    codec: SessionCodec<Request>,
    extra: { sink?: string; wave?: number; opening?: Message } = {},
  ): Session<Request> {
    const key = this.nextKey();
    const { sender, clock } = this.#options;
    let made: StreamMachine<Request> | undefined;
    const parts = {
      key,
      stream,
      machine: (kind: () => ClientKind) => made = machine(`${this.#run}-${key}-`, kind),
      codec,
      sender,
      observer: this.#observer,
      clock,
      assignments: this.#assignments,
      starts: this.#starts,
      withholding: this.withholding,
    };
    if (this.withholding.active) {
      stream.sendHeaders?.({ [WITHHELD_HEADER]: this.withholding.header });
    }
    const session = new Session<Request>({ ...parts, ...extra });
    if (stream.signal.aborted) return session;
    this.#live.set(key, {
      info: session,
      traffic: stream.traffic,
      expire: (reason) => session.end("DEADLINE_EXCEEDED", reason),
      retarget: () => session.retarget(),
      renew: (type, names) => {
        made?.renew?.(type, names);
        session.retarget(); // which wakes it
      },
    });
    stream.signal.addEventListener("abort", () => this.#live.delete(key), { once: true });
    return session;
  }

  /** What a peer of whom this is known is to get now, where it asks without a stream. */
  view(peer: PeerFacts): PeerView {
    const assignment = this.#assignments.assign(peer);
    if (this.withholding.active) return { kind: assignment.kind };
    const snapshot = this.#assignments.of(assignment.wave ?? 1).snapshotOf(assignment);
    return { kind: assignment.kind, ...(snapshot === undefined ? {} : { snapshot }) };
  }

  /**
   * Returns the wave and the desired state of a sink that has no stream. With `spare`, the state
   * leaves out parked changes. There is no state before the first publication or while withholding.
   */
  assignSink(
    { name, wave: configured }: Pick<SinkSettings, "name" | "wave">,
    spare: boolean,
  ): { readonly wave: number; readonly spared: boolean; readonly state?: DesiredState } {
    const facts = { id: "", annotations: {}, metadata: {}, identities: [], sink: name };
    const assignment = this.#assignments.assign({ protocol: "mcp", ...facts }, configured);
    const wave = assignment.wave ?? configured;
    const spared = spare && this.#assignments.of(wave).publication?.sound !== undefined;
    const assignments = this.#assignments.of(wave, spared);
    const view = this.withholding.active ? undefined : assignments.snapshotOf(assignment);
    if (view === undefined) return { wave, spared };
    const { step = 1, snapshot: { id } } = assignments.publication!;
    return { wave, spared, state: { wave, step, id, view } };
  }

  /** Returns a key that no other rollout member has. */
  nextKey(): number {
    return ++this.#keys;
  }

  /** Calls `changed`, which must not throw, whenever {@link view} may give something else, until disposed. */
  onChange(changed: () => void): Disposable {
    const listener = () => changed(); // one's own, whoever else gave the same function
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
  }

  /** Until disposed, ends sessions that leave a push unanswered for `limit` milliseconds, and tells of each. */
  limitUnacked(limit: number, ended: (session: SessionInfo) => void): Disposable {
    const watch = new UnackedWatch(limit);
    const timer = setInterval(() => {
      const now = performance.now();
      for (const { info, expire, traffic } of this.#live.values()) {
        if (!watch.overdue(info, now, traffic.delivered)) continue;
        ended(info);
        expire(`a push got neither ACK nor NACK within ${limit / 1000} s (limits.unacked)`);
      }
    }, watch.every);
    return { [Symbol.dispose]: () => clearInterval(timer) };
  }

  /** A prefix for nonces that no session has. */
  prefix(): string {
    return `${this.#run}-${this.nextKey()}-`;
  }

  /** Who writes when, for all that is sent. */
  get sender(): Sender {
    return this.#options.sender;
  }

  /** The live sessions, oldest first. */
  list(): SessionInfo[] {
    return [...this.#live.values()].map(({ info }) => info);
  }

  [Symbol.dispose](): void {
    this.#subscription[Symbol.dispose]();
  }

  #retarget(): void {
    for (const { retarget } of this.#live.values()) retarget();
    for (const changed of [...this.#listeners]) changed();
  }
}

/** The registry of live sessions. It passes new publications to them and lists them for status. */
import type { DesiredState } from "./membership.ts";
import { WITHHELD_HEADER } from "../../../base/model/stream_headers.ts";
import type { ClientKind, SinkSettings } from "../../../base/model/settings.ts";
import type { StreamMachine } from "../../protocol/stream.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { type PeerFacts, sinkFacts } from "../../../base/model/peer_rules.ts";
import type { ClientViews } from "../../view/client_views.ts";
import { DubboStartups } from "./dubbo_startup.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import type { Sender } from "../../net/grpc/sender.ts";
import { type RefusedPeer, RefusedPeers } from "./refused_peers.ts";
import { type Sibling, Siblings } from "./siblings.ts";
import {
  Session,
  type SessionCodec,
  type SessionInfo,
  type SessionObserver,
  type SessionOptions,
} from "./session.ts";
import type { Traffic } from "../../net/http2/traffic.ts";
import { UnackedWatch } from "./unacked_watch.ts";
import { type Targets, type UsedView, WaveAssignments } from "./wave_assignments.ts";
import { Withholding } from "./withholding.ts";
import { combineObservers } from "./session_info.ts";

/** Dependencies shared by all sessions. */
export interface SessionsOptions {
  readonly targets: Targets;
  readonly sender: Sender;
  readonly observer: SessionObserver;
  readonly clock: Clock;
  /** Views for clients other than istiod. If absent, only Istio resources are served. */
  readonly views?: ClientViews;
  /** Called when a stream first needs a view. */
  readonly onViewUsed?: (view: UsedView) => void;
}

/** The client kind of one peer and the snapshot to serve to it. */
export interface PeerView {
  readonly kind: ClientKind;
  /** Absent before the first publication, while withholding, and during the view's first build. */
  readonly snapshot?: Snapshot;
}

interface LiveSession extends Sibling {
  readonly traffic: Traffic;
  readonly retarget: () => void;
  readonly expire: (reason: string) => void;
}

/** The live sessions. Disposing it stops new publications to them, but ends no stream. */
export class Sessions implements Disposable {
  /** While active, no stream or fetch is given a snapshot. */
  readonly withholding: Withholding = new Withholding();
  readonly #options: SessionsOptions;
  readonly #live = new Map<number, LiveSession>();
  readonly #refused: RefusedPeers;
  readonly #observer: SessionObserver;
  readonly #assignments: WaveAssignments;
  readonly #starts = new DubboStartups();
  readonly #subscription: Disposable;
  /** Makes nonces unique to this run, because a peer may still echo one from an earlier run. */
  readonly #runId: string;
  readonly #listeners = new Set<() => void>();
  #lastKey = 0;

  constructor(options: SessionsOptions) {
    this.#options = options;
    this.#runId = options.clock.now().toString(36);
    this.#refused = new RefusedPeers(options.clock);
    const siblings = new Siblings(() => this.#live.values());
    this.#observer = combineObservers(options.observer, siblings, this.#refused);
    this.#assignments = new WaveAssignments(options.targets, options.views, options.onViewUsed);
    this.#subscription = options.targets.subscribe(() => {
      this.#assignments.update();
      this.#retarget();
    });
    this.withholding.subscribe(() => this.#retarget());
  }

  /** Fetches client views again. Call it when a view is ready or DNS results changed. */
  refresh(): void {
    this.#assignments.refresh();
    this.#retarget();
  }

  /**
   * Starts a session on a stream. `machine` receives a unique nonce prefix and a function that
   * returns the client kind, which is meaningful only after the peer's first request.
   */
  open<Request>(
    stream: PushStream,
    machine: (noncePrefix: string, kind: () => ClientKind) => StreamMachine<Request>,
    codec: SessionCodec<Request>,
    extra: Pick<
      SessionOptions<Request>,
      "sink" | "wave" | "opening" | "filter" | "intercept" | "preface"
    > = {},
  ): Session<Request> {
    const key = this.nextKey();
    const { sender, clock } = this.#options;
    let created: StreamMachine<Request> | undefined;
    const parts = {
      key,
      stream,
      machine: (kind: () => ClientKind) => created = machine(`${this.#runId}-${key}-`, kind),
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
        created?.renew?.(type, names);
        session.retarget(); // wakes the sender
      },
    });
    stream.signal.addEventListener("abort", () => this.#live.delete(key), { once: true });
    return session;
  }

  /** Builds a view ahead of its clients. Returns false until it is done. Repeat it after each change. */
  prepare({ wave, assignment, endpointsOnly }: UsedView): boolean {
    if (this.withholding.active) return false;
    const assignments = this.#assignments.of(wave);
    if (assignments.publication === undefined) return true; // the wave was removed
    return assignments.snapshotOf(assignment, endpointsOnly) !== undefined;
  }

  /** Frees the views that no stream uses, without waiting for a publication. */
  dropUnusedViews(): void {
    this.#assignments.keepOnly(() => this.#retarget());
  }

  /** Returns the current view for a peer that has no stream, such as a Fetch caller. */
  view(peer: PeerFacts): PeerView {
    const assignment = this.#assignments.assign(peer);
    if (this.withholding.active) return { kind: assignment.kind };
    const snapshot = this.#assignments.of(assignment.wave ?? 1).snapshotOf(assignment);
    return { kind: assignment.kind, ...(snapshot === undefined ? {} : { snapshot }) };
  }

  /**
   * Returns the wave and the desired state of a sink that has no stream. If `wantsVariant` agrees,
   * it gets the publication's variant. There is no state before the first publication or while
   * withholding.
   */
  assignSink(
    { name, wave: configured }: Pick<SinkSettings, "name" | "wave">,
    wantsVariant: (publication: Publication) => boolean,
  ): { readonly wave: number; readonly withoutParked: boolean; readonly state?: DesiredState } {
    const assignment = this.#assignments.assign(sinkFacts(name), configured);
    const wave = assignment.wave ?? configured;
    const { publication } = this.#assignments.of(wave);
    const isVariant = publication?.variant !== undefined && wantsVariant(publication);
    const withoutParked = isVariant && publication.retrying === undefined;
    const assignments = this.#assignments.of(wave, isVariant);
    const view = this.withholding.active ? undefined : assignments.snapshotOf(assignment);
    if (view === undefined) return { wave, withoutParked };
    const { step = 1, snapshot: { id } } = assignments.publication!;
    return { wave, withoutParked, state: { wave, step, id, view } };
  }

  /** Returns a key that no other rollout member has. */
  nextKey(): number {
    return ++this.#lastKey;
  }

  /** Calls `changed`, which must not throw, when {@link view} may have changed, until disposed. */
  onChange(changed: () => void): Disposable {
    const listener = () => changed(); // a distinct entry, even for the same function
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
  }

  /**
   * Ends sessions that leave a push unanswered for `limit` milliseconds, and calls `ended` for
   * each, until disposed.
   */
  limitUnacked(limit: number, ended: (session: SessionInfo) => void): Disposable {
    const watch = new UnackedWatch(limit);
    const timer = setInterval(() => {
      const now = performance.now();
      for (const { info, expire, traffic } of this.#live.values()) {
        if (!watch.isOverdue(info, now, traffic.delivered)) continue;
        ended(info);
        expire(`push was not ACKed or NACKed within ${limit / 1000} s (limits.unacked)`);
      }
    }, watch.interval);
    return { [Symbol.dispose]: () => clearInterval(timer) };
  }

  /** Returns a nonce prefix that no session uses. */
  noncePrefix(): string {
    return `${this.#runId}-${this.nextKey()}-`;
  }

  /** The sender that schedules all writes. */
  get sender(): Sender {
    return this.#options.sender;
  }

  /** Returns the live sessions, oldest first. */
  list(): SessionInfo[] {
    return [...this.#live.values()].map(({ info }) => info);
  }

  /** Returns the clients that keep making a request which ends their stream. */
  refused(): RefusedPeer[] {
    return this.#refused.list(() => this.list());
  }

  [Symbol.dispose](): void {
    this.#subscription[Symbol.dispose]();
  }

  #retarget(): void {
    for (const { retarget } of this.#live.values()) retarget();
    for (const changed of [...this.#listeners]) changed();
  }
}

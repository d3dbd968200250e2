/**
 * One source: what it has given, whether it is connected, and how its set is saved.
 *
 * @module
 */
import type { SourceSet, SourceState, StoredSource, ValidationResult } from "./received.ts";
import type { SourceConnection, SourceIntroduction, Taken } from "./registry.ts";
import { Expiry } from "./expiry.ts";
import type { OfferOptions } from "../publish/publishing.ts";
import { countOf, limitTo } from "./limit_set.ts";
import type { SourceStatus } from "./source_events.ts";
import { isProof } from "./proof.ts";
import { RejectedPushes } from "./rejected_pushes.ts";
import { SetSaver } from "./store/set_saver.ts";
import { addMissing, applyPush, byteLengthOf, heldVersions, sizeProblem } from "./source_set.ts";
import type { SourceContext } from "./source_context.ts";
import { SyncProgress } from "./sync_progress.ts";

interface Live {
  readonly introduction: SourceIntroduction;
  readonly since: number;
  /** Whether it counts as connected, as was told. */
  connected: boolean;
  synced?: boolean;
  progress?: SyncProgress;
}

/** A source that was ever heard of. */
export class KnownSource {
  readonly name: string;
  readonly #context: SourceContext<KnownSource>;
  readonly #firstSeen: number;
  /** The strongest proof that its name has had. */
  #namedBy: string | undefined;
  #set: SourceSet;
  /** What is in effect of it: not what is held. */
  #effect: SourceSet;
  #live: Live | undefined;
  #staleSince: number;
  #namespaces: readonly string[] = [];
  #keep: number | undefined;
  readonly #expiry: Expiry;
  #lastPushAt: number | undefined;
  readonly #rejected = new RejectedPushes<Live | undefined>();
  #held: boolean;
  #leaving: boolean;
  #retired = false;
  #site: string | undefined;
  readonly #saver: SetSaver;

  constructor(stored: StoredSource, context: SourceContext<KnownSource>) {
    this.name = stored.name;
    this.#context = context;
    this.#firstSeen = stored.firstSeen;
    this.#namedBy = stored.namedBy;
    this.#effect = stored.set;
    this.#set = stored.held ?? stored.set;
    this.#held = stored.held !== undefined;
    this.#leaving = stored.leaving ?? false;
    this.#site = stored.site;
    this.#staleSince = context.clock.now();
    this.#expiry = new Expiry(context.clock, context.signal, () => context.expired(this));
    const { name } = this;
    this.#saver = new SetSaver({
      saved: stored,
      clock: context.clock,
      signal: context.signal,
      // A queued or retried save must not bring back the file of a forgotten source.
      save: (state) =>
        this.#retired ? Promise.resolve() : context.save({
          name,
          ...state,
          firstSeen: this.#firstSeen,
          ...(this.#namedBy === undefined ? {} : { namedBy: this.#namedBy }),
        }),
      failed: (error) => context.onEvent({ kind: "saveFailed", name, error }),
    });
  }

  /** All it has given. */
  get set(): SourceSet {
    return this.#set;
  }

  /** Whether it is away and has given nothing, so that nobody would miss it. */
  get isIdle(): boolean {
    return this.#live === undefined && !this.#held && byteLengthOf(this.#set) === 0;
  }

  /** The last set that passed the guard. */
  get accepted(): SourceSet {
    return this.#effect;
  }

  /** The site that it is a member of. */
  get site(): string | undefined {
    return this.#site;
  }

  /** Whether it has a stream. */
  get isConnected(): boolean {
    return this.#live?.connected === true;
  }

  /** Whether its current stream has delivered every requested collection. */
  get isSynced(): boolean {
    return this.#live?.synced === true;
  }

  /** Whether its current state is in the store. */
  get isSaved(): boolean {
    return this.#saver.holds(this.#state);
  }

  /** Whether the guard holds its removal. */
  get leaving(): boolean {
    return this.#leaving;
  }

  set leaving(leaving: boolean) {
    if (leaving === this.#leaving) return;
    this.#leaving = leaving;
    void this.#save();
  }

  /** Offers the accepted set without the guard. A site member offers nothing. */
  offerAccepted(options: Partial<OfferOptions> = {}): void {
    const { clock, offer } = this.#context;
    const collections = this.#site === undefined ? this.#effect.collections : undefined;
    offer(this.name, collections, { changedAt: clock.now(), ...options, trusted: true });
  }

  /** Offers the held set, if any, so that it waits for confirmation again. */
  offerHeld(): void {
    if (!this.#held) return;
    this.#give({ changedAt: this.#context.clock.now(), held: true });
    if (!this.#held) void this.#save();
  }

  /** Makes it a member of this site, or of none. */
  moveTo(site: string | undefined): void {
    this.#site = site;
    this.offerAccepted();
    this.offerHeld();
    void this.#saver.commit(this.#state, this.#context.pause());
  }

  /** For a site: takes over the resources that were served from a new member. */
  absorb(collections: SourceSet["collections"]): void {
    const merged = addMissing(this.#effect, collections);
    if (merged === this.#effect) return;
    this.#effect = merged;
    if (!this.#held) this.#set = merged;
    this.offerAccepted();
    this.offerHeld();
    void this.#save();
  }

  /** For a site: takes the set of its active member, subject to the guard. */
  replace(set: SourceSet): void {
    if (set === this.#set) return;
    const pause = this.#context.pause();
    this.#set = set;
    this.#give({ changedAt: this.#context.clock.now() });
    void this.#saver.commit(this.#state, pause);
  }

  /** Its set was lost, and made anew of what was served of it. */
  recovered(): void {
    void this.#save();
  }

  /** Makes these the namespaces and kinds that it may fill, and this the time that it is kept; what is outside goes. */
  allow(namespaces: readonly string[], keep: number | undefined, kinds?: readonly string[]): void {
    this.#namespaces = namespaces;
    this.#context.allowed(this.name, namespaces);
    if (keep !== this.#keep) {
      this.#keep = keep;
      this.#await();
    }
    const limited = limitTo(this.#set, namespaces, kinds);
    if (limited === this.#set) return;
    this.#set = limited;
    this.#give({ changedAt: this.#context.clock.now(), held: this.#held });
    void this.#save();
  }

  /** What named it first, or what proved its name; undefined where that is not known. */
  get namedBy(): string | undefined {
    return this.#namedBy;
  }

  /** Whether its name was proved once, so that nobody can have it who proves nothing. */
  get isProven(): boolean {
    return isProof(this.#namedBy);
  }

  /** A stream of it has been opened; an earlier one is ended. */
  connect(introduction: SourceIntroduction): SourceConnection {
    this.end("another stream of the same source has taken its place");
    const live: Live = { introduction, since: this.#context.clock.now(), connected: false };
    this.#live = live;
    if (!this.isProven && introduction.namedBy !== undefined) this.#namedBy = introduction.namedBy;
    this.#expiry.stop();
    if (introduction.tentative !== true) this.#connected(live);
    // deno-lint-ignore no-this-alias
    const source = this;
    return {
      name: this.name,
      get namespaces() {
        return source.#namespaces;
      },
      cautious: introduction.resumes !== true,
      requested: (types, isReceiving) => this.#track(live, types, isReceiving),
      // Includes a set that the guard holds, because the source got an ACK for it.
      held: (type) => heldVersions(this.#set, type),
      take: (judgement, signal) => this.#take(live, judgement, signal),
      refused: (judgement) => {
        this.#connected(live);
        this.#noteRefusal(judgement);
      },
      [Symbol.dispose]: () => this.#over(live),
    };
  }

  /** It is forgotten: it does nothing more of itself. */
  retire(reason: string): void {
    this.#retired = true;
    this.end(reason);
    this.#expiry.stop();
    this.#keep = undefined;
  }

  /** Ends its stream, if it has one. */
  end(reason: string): void {
    const live = this.#live;
    if (live === undefined) return;
    this.#over(live);
    live.introduction.end(reason);
  }

  /** Where it stands. */
  status(): SourceStatus {
    const { name } = this;
    const { address, instance } = this.#live?.introduction ?? {};
    const refused = this.#rejected.latest;
    return {
      name,
      state: this.#live?.connected === true ? "connected" : "stale",
      since: this.#live?.connected === true ? this.#live.since : this.#staleSince,
      ...(address === undefined ? {} : { address }),
      ...(instance === undefined ? {} : { instance }),
      ...(this.#site === undefined ? {} : { site: this.#site }),
      resources: countOf(this.#effect.collections),
      streams: this.#live === undefined ? 0 : 1,
      ...(this.#lastPushAt === undefined ? {} : { lastPushAt: this.#lastPushAt }),
      ...(refused && { refused }),
      held: this.#held,
      ...(this.#saver.error === undefined ? {} : { saveError: this.#saver.error }),
    };
  }

  /** What was held of it has been let pass. */
  confirmed(): void {
    this.#held = false;
    this.#effect = this.#set;
    void this.#save();
  }

  /** Resolves when no save runs, with the error of the last one if it failed. */
  async saved(): Promise<string | undefined> {
    await this.#saver.idle();
    return this.#saver.error;
  }

  /** Saves what could not be saved before, once more. Does not reject. */
  async flush(): Promise<void> {
    if (!this.isSaved) void this.#save();
    await this.#saver.idle();
  }

  async #take(
    live: Live,
    judgement: Extract<ValidationResult, { kind: "accepted" }>,
    signal: AbortSignal,
  ): Promise<Taken> {
    // Of two streams of one source only the newer counts.
    if (live !== this.#live) return { ok: false, message: "another stream has taken its place" };
    if (signal.aborted || this.#context.signal.aborted) {
      return { ok: false, message: "the stream is over" };
    }
    this.#connected(live);
    const { head, resources, removed } = judgement;
    const { clock, onEvent } = this.#context;
    this.#lastPushAt = clock.now();
    this.#rejected.accepted(head.type, live);
    const next = applyPush(this.#set, judgement);
    if (next === this.#set && this.isSaved) {
      live.progress?.accepted(head.type);
      return { ok: true };
    }
    const tooLarge = sizeProblem(this.#set, next, this.#context.mostBytes);
    if (tooLarge !== undefined) {
      this.#noteRefusal({ kind: "refused", head, findings: [], message: tooLarge });
      return { ok: false, message: tooLarge };
    }
    this.#set = next;
    // What is saved is published after it: a start must not serve less than was served before.
    const pause = this.#context.pause();
    this.#give({ changedAt: this.#lastPushAt });
    this.#context.changed(this);
    onEvent({
      kind: "pushed",
      name: this.name,
      type: head.type,
      version: head.version,
      resources: resources.length,
      removed: removed.length,
      held: this.#held,
    });
    const problem = await this.#saver.commit(this.#state, pause, signal);
    live.progress?.accepted(head.type);
    if (problem === undefined) return { ok: true };
    return {
      ok: false,
      message: `it is ${this.#held ? "held" : "served"}, but not saved: ${problem}`,
    };
  }

  #give(options: OfferOptions): void {
    // The set of a site member is offered, and guarded, by its site.
    this.#held = this.#site === undefined &&
      this.#context.offer(this.name, this.#set.collections, options) === "held";
    if (!this.#held) this.#effect = this.#set;
  }

  get #state(): SourceState {
    return {
      set: this.#effect,
      ...(this.#held && { held: this.#set }),
      ...(this.#leaving && { leaving: true }),
      ...(this.#site !== undefined && { site: this.#site }),
    };
  }

  #save(): Promise<void> {
    return this.#saver.save(this.#state);
  }

  #noteRefusal({ head, message }: Extract<ValidationResult, { kind: "refused" }>): void {
    this.#lastPushAt = this.#context.clock.now();
    this.#live?.progress?.rejected(head.type);
    this.#rejected.add(head.type, this.#live, { at: this.#lastPushAt, message });
    this.#context.onEvent({ kind: "refused", name: this.name, type: head.type, message });
  }

  #track(live: Live, types: readonly string[], isReceiving?: () => boolean): void {
    const { clock, signal, changed, onEvent } = this.#context;
    const onSynced = () => {
      live.synced = true;
      changed(this);
      // A source without resources has no file yet, and a restart would wait for it again.
      if (byteLengthOf(this.#set) === 0) void this.#save();
      onEvent({ kind: "synced", name: this.name });
    };
    const answersAll = live.introduction.resumes === true;
    live.progress = new SyncProgress({ types, answersAll, isReceiving, clock, signal, onSynced });
  }

  #connected(live: Live): void {
    if (live.connected) return;
    live.connected = true;
    const { name, address, instance, namedBy } = live.introduction;
    this.#context.onEvent({
      kind: "connected",
      name,
      address,
      ...(instance === undefined ? {} : { instance }),
      ...(namedBy === undefined ? {} : { namedBy }),
    });
  }

  #over(live: Live): void {
    if (live !== this.#live) return;
    this.#live = undefined;
    live.progress?.[Symbol.dispose]();
    if (live.connected) {
      this.#staleSince = this.#context.clock.now();
      this.#context.onEvent({ kind: "disconnected", name: this.name });
    }
    this.#context.changed(this);
    this.#await();
  }

  /** Counts the time that it is kept, while it is away. */
  #await(): void {
    if (this.#keep === undefined || this.#live !== undefined) this.#expiry.stop();
    else this.#expiry.start(this.#staleSince + this.#keep);
  }
}

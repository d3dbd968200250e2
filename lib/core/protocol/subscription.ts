/**
 * One type on one stream, shared by all protocol variants. A subscription tracks what the peer
 * subscribes to, has accepted and has rejected, and which push awaits an ACK. It builds the next
 * push from that state.
 */
import type { Status } from "../../base/wire/messages.ts";
import type { Collection } from "../snapshot/collection.ts";
import { AbsentNames } from "./absent_names.ts";
import { collectionFromVersions, isUnconfirmed } from "./initial_versions.ts";
import { SubscribedResources } from "./subscribed_resources.ts";
import { resourcesNamedIn } from "./nack_names.ts";
import { Parking, type Proposal } from "./parking.ts";
import { Renewals } from "./renewals.ts";
import { ReplyTally } from "./reply_tally.ts";
import { Resends } from "./resends.ts";
import type { ServedType } from "./resolve.ts";
import { adaptSelection } from "./adapt_selection.ts";
import type { Event, Push, PushContent, SubscriptionStatus } from "./stream.ts";
import { isRetained } from "./verdicts.ts";
import { shortTypeName } from "../../base/model/kind.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import type { Blocks } from "../../base/model/blocks.ts";

/** Maximum number of names in a `nack` event. */
const MAX_NACK_NAMES = 20;

/**
 * The collection size from which a sparse type omits unchanged resources. Smaller collections fit
 * in a frame or two anyway.
 */
export const SPARSE_MIN_SIZE = 64;

/** Peer behaviour that depends on the protocol. */
export interface PeerTraits {
  /**
   * Whether a peer may apply part of a push that it rejects, as Envoy does. If so, a retry resends
   * all of the rejected changes.
   */
  readonly partial: boolean;
}

/** A push that awaits its ACK or NACK. */
interface PendingPush {
  readonly nonce: string;
  /** The proposal, minus the names that the peer has since unsubscribed from. */
  readonly proposal: Proposal;
  /** The collection as it was sent. `accepted` is the peer's state at that time. */
  readonly sent: Collection;
  readonly accepted: Collection;
}

/** One type on one stream. A pure state machine that turns requests and collections into pushes. */
export class Subscription {
  /** The type URL or collection, exactly as the peer requested it. */
  readonly type: string;
  readonly served: ServedType;
  readonly subscribed: SubscribedResources;
  readonly absent = new AbsentNames();
  /** Whether pushes contain only changes. Set by the latest request. */
  incremental = false;
  readonly #traits: PeerTraits;
  readonly #parking: Parking;
  readonly #resends = new Resends();
  readonly #replies = new ReplyTally();
  readonly #renewals = new Renewals();
  #all: Collection | undefined;
  #initialVersions: Readonly<Record<string, string>> | undefined;
  #resumed = false;
  /** Whether the peer's state is unknown, so that the next push must be full. */
  #stateUnknown = false;
  /** Whether a response is due even if nothing changed. */
  #responseDue = false;
  /** Whether the peer may have dropped an accepted resource since the last complete push. */
  #mayLackResources = false;
  /** The number of times the peer has subscribed to this type on this stream. */
  #subscriptionCount = 0;
  #pending: PendingPush | undefined;
  #lastNonce: string | undefined;
  #sentVersion: string | undefined;
  #ackedVersion: string | undefined;
  /** The peer's blocks of this type, if it gives verdicts. */
  #blocked: Blocks | undefined;
  /** The last ACK, while the result of one of its writes is unknown. */
  #provisionalAck: Event | undefined;

  constructor(type: string, served: ServedType, traits: PeerTraits) {
    this.type = type;
    this.served = served;
    this.subscribed = new SubscribedResources({ wildcardAllowed: served.wildcard });
    this.#traits = traits;
    this.#parking = new Parking(shortTypeName(type) === SERVICE_ENTRY);
  }

  /** The nonce of the last push, or undefined before the first. */
  get lastNonce(): string | undefined {
    return this.#lastNonce;
  }

  /** The nonce of the push that awaits its ACK. */
  get pendingNonce(): string | undefined {
    return this.#pending?.nonce;
  }

  /** The collection of the push that awaits its ACK. */
  get inFlight(): Collection | undefined {
    return this.#pending?.sent;
  }

  /** The last collection that the peer accepted, if any. */
  get accepted(): Collection | undefined {
    return this.#parking.accepted;
  }

  /** Whether a snapshot has had this type yet. */
  get hasTarget(): boolean {
    return this.#all !== undefined;
  }

  /** Whether the peer reported resources from an earlier stream. */
  get resumed(): boolean {
    return this.#resumed;
  }

  /** The versions the peer reported from an earlier stream. Cleared once a push has used them. */
  get initialVersions(): Readonly<Record<string, string>> | undefined {
    return this.#initialVersions;
  }

  /**
   * Whether the peer subscribes to the resource and has some version of it. The peer must have
   * ACKed it and any required resend, and no pending push may remove it.
   */
  has(name: string): boolean {
    if (!this.subscribed.has(name) || this.#renewals.has(name)) return false;
    const held = this.accepted?.get(name);
    if (held === undefined || isUnconfirmed(held)) return false;
    return this.#pending === undefined || this.#pending.sent.get(name) !== undefined;
  }

  /** Whether the peer is known to have every resource in `all`. */
  hasAll(all: Collection): boolean {
    if (this.#pending !== undefined || this.#stateUnknown || this.#renewals.any) return false;
    return this.accepted?.version === all.version;
  }

  /** Whether the peer has accepted exactly the resources in `all` that it subscribes to. */
  isInSync(all: Collection): boolean {
    if (this.subscribed.empty) return true;
    if (this.#pending !== undefined || this.#stateUnknown || this.#initialVersions !== undefined) {
      return false;
    }
    return this.accepted?.version === this.#select(all).version;
  }

  /** Whether the peer has answered every push but is out of date because of a NACK. */
  get isRejecting(): boolean {
    const { retainedNack, nacks } = this.#replies;
    if (this.#blocked !== undefined) {
      return this.#parking.size > 0 && this.#pending === undefined && !this.isInSync(this.#all!);
    }
    if (retainedNack !== undefined) return true;
    return nacks > 0 && this.#pending === undefined && !this.isInSync(this.#all!);
  }

  /** Whether the resources have changed since the last push. Only for wildcard subscriptions. */
  get hasUnsentChange(): boolean {
    return this.#all?.version !== this.#sentVersion && this.#parking.size === 0;
  }

  /** Records a report, and returns the ACK that it completes, if any. */
  setBlocked(blocks: Blocks): Event | undefined {
    this.#blocked = blocks;
    if (blocks.isPending) return undefined;
    const ack = this.#provisionalAck;
    this.#provisionalAck = undefined;
    if (ack !== undefined || (blocks.isSettled && this.#replies.retainedNack !== undefined)) {
      this.#replies.ack();
      this.#ackedVersion = this.accepted?.version;
    }
    return ack;
  }

  /** Whether the peer has taken no push at all. */
  get hasTakenNothing(): boolean {
    return this.#replies.hasTakenNothing;
  }

  /** The number of NACKs since the first ACK, with those that withheld changes would have got. */
  get nacksSinceFirstAck(): number {
    return this.#replies.nacksSinceFirstAck;
  }

  /** The number of names passed to {@link confirm} and not yet sent. */
  get pendingConfirmations(): number {
    return this.#resends.unsure;
  }

  /** Restarts the subscription with the peer's state unknown, so that the next push is full. */
  reopen(): void {
    this.#pending = undefined;
    this.#initialVersions = undefined;
    this.#stateUnknown = true;
    this.#subscriptionCount++;
  }

  /** Records that the peer has no resources, so that the first push is a diff from empty. */
  startEmpty(): void {
    this.#parking.setAccepted(this.served.empty);
  }

  /**
   * Stops waiting for the reply to the pending push. A client that has unsubscribed from every name
   * may discard the push without answering it or noting its nonce.
   */
  abandon(): void {
    this.#pending = undefined;
    this.#resends.settle(this.subscribed);
  }

  /** Forces a response, even an empty one. */
  forceResponse(): void {
    this.#responseDue = true;
  }

  /** Records the peer's `initial_resource_versions`. An empty map is ignored. */
  setInitialVersions(versions: Readonly<Record<string, string>>): void {
    if (Object.keys(versions).length === 0) return;
    this.#initialVersions = versions;
    this.#resumed = true;
  }

  /** Sends subscribed resources or reports them as removed, even if the peer is up to date. */
  resend(names: ReadonlySet<string>): void {
    this.#resends.addAllRequested(names);
  }

  /** Like {@link resend}, for a name that only the wildcard still covers. */
  confirm(name: string): void {
    this.#resends.addUnsure(name);
  }

  /** Resends these names because their parent resources changed. */
  renew(names: Iterable<string>): void {
    for (const name of names) {
      if (!this.subscribed.has(name)) continue;
      // A missing resource would produce an empty response, which Envoy does not ACK once it has no
      // subscribed names.
      if (this.#all?.get(name) === undefined) {
        this.#renewals.defer(name);
        continue;
      }
      this.#renewals.add(name);
      if (this.incremental) this.#resends.addRequested(name);
      else this.forceResponse();
    }
  }

  /** Forgets unsubscribed resources, so that they are sent again if the peer resubscribes. */
  restrict(): void {
    const restrict = (collection: Collection) => this.subscribed.restrict(collection);
    this.#parking.restrict(restrict);
    this.#renewals.restrict(this.subscribed);
    if (this.#initialVersions !== undefined) {
      const initialVersions = Object.entries(this.#initialVersions).filter(([name]) =>
        this.subscribed.has(name)
      );
      this.#initialVersions = Object.fromEntries(initialVersions);
    }
    this.#resends.restrict(this.subscribed);
    this.absent.restrict(this.subscribed);
    if (this.#pending !== undefined) {
      const { target, collection } = this.#pending.proposal;
      const rest = restrict(target);
      const offered = collection === target ? rest : restrict(collection);
      for (const name of offered.diff(collection).removed) this.#resends.addDroppedInFlight(name);
      const proposal = { target: rest, collection: offered };
      this.#pending = { ...this.#pending, proposal };
    }
    this.subscribed.clearUnsubscribed();
  }

  /** Sets this type's resources, unless `all` is undefined. Returns true if a push may be due. */
  retarget(all: Collection | undefined): boolean {
    const before = this.#all;
    if (all === undefined || before === all) return false;
    this.#all = all;
    const deferred = this.#renewals.takeDeferred();
    if (deferred !== undefined) this.renew(deferred);
    return before?.version !== all.version;
  }

  /** Handles the reply to the pending push. Any `error` makes it a NACK, whatever its code. */
  settle(error: Status | undefined): Event {
    const pending = this.#pending!;
    this.#pending = undefined;
    this.#resends.settle(this.subscribed);
    if (error !== undefined && !isRetained(error)) return this.#handleNack(error, pending);
    const { nonce, proposal, sent: { version } } = pending;
    this.#parking.accept(proposal);
    this.#renewals.accepted(nonce);
    this.#stateUnknown = false;
    if (error !== undefined) return this.#handleRetainedNack(error, pending);
    const ack = {
      kind: "ack",
      type: this.type,
      nonce,
      version,
      collection: proposal.collection,
    } as const;
    if (this.#blocked?.isPending) {
      this.#provisionalAck = ack;
      return { kind: "stale", type: this.type, nonce };
    }
    this.#replies.ack();
    this.#ackedVersion = version;
    return ack;
  }

  /** Returns the next push with this nonce, if one is due, and marks it as sent. */
  push(nonce: string): Push | undefined {
    if (this.#pending !== undefined || this.#all === undefined) return undefined;
    if (this.subscribed.empty) {
      this.#responseDue = false;
      return undefined;
    }
    const target = this.#select(this.#all);
    this.#applyInitialVersions(target);
    // A diff requires a base that the peer is known to have.
    const base = this.incremental && !this.#stateUnknown ? this.#parking.accepted : undefined;
    const proposal = this.#parking.propose(target, base === undefined);
    if (this.#parking.recordProposal(target, proposal)) this.#replies.nackImplied();
    this.absent.cover(target, this.subscribed.names);
    if (proposal === undefined) {
      this.absent.takeDue(); // the peer rejects this type, so it has stopped waiting
      return undefined;
    }
    const content = base === undefined ? this.#full(proposal) : this.#delta(proposal, base);
    this.#resends.clear();
    if (content === undefined) return undefined;
    this.#responseDue = this.#mayLackResources = false;
    const { collection: sent, collection: { version } } = proposal;
    this.#renewals.sent(nonce, sent);
    const accepted = this.#parking.accepted ?? this.served.empty;
    this.#pending = { nonce, proposal, sent, accepted };
    this.#lastNonce = nonce;
    this.#sentVersion = version;
    return { type: this.type, nonce, version, content };
  }

  status(): SubscriptionStatus {
    const { acks, nacks, lastNack } = this.#replies;
    return {
      type: this.type,
      ...(this.subscribed.wildcard ? {} : { names: this.subscribed.names.size }),
      ...(this.#sentVersion === undefined ? {} : { sentVersion: this.#sentVersion }),
      ...(this.#ackedVersion === undefined ? {} : { ackedVersion: this.#ackedVersion }),
      pending: this.#pending !== undefined,
      acks,
      nacks,
      ...(lastNack === undefined ? {} : { lastNack }),
      parked: this.#parking.size + (this.#blocked?.hasFault ? this.#blocked.size : 0),
    };
  }

  /** Returns the subscribed resources of `all`, adapted to the client. */
  #select(all: Collection): Collection {
    const { subscribed, served } = this;
    return adaptSelection(
      subscribed.select(all),
      served,
      subscribed.names,
      this.#subscriptionCount,
    );
  }

  #handleNack(error: Status, { nonce, proposal, sent, accepted }: PendingPush): Event {
    const { type } = this;
    const message = this.#replies.nack(error.message);
    const diff = sent.diff(accepted);
    const names = diff.changed.slice(0, MAX_NACK_NAMES).map((resource) => resource.name);
    const rejected = resourcesNamedIn(error.message, diff);
    // Offering the rest of a rename would delete the service under both names.
    const mayBeRename = this.served.xds === undefined && diff.removed.length > 0 &&
      rejected.some(({ name }) => diff.adds(name));
    this.#parking.reject(proposal, diff, mayBeRename ? [] : rejected);
    // An xDS client applies the resources that its NACK does not name. For wildcard types the push
    // covered everything, so the client's state can be inferred.
    const appliedRest = this.#traits.partial && this.served.xds !== undefined &&
      this.served.wildcard;
    if (appliedRest && !this.#parking.isKnown && rejected.length > 0) {
      this.#parking.assumePartialAccept(proposal.collection, rejected);
      this.#stateUnknown = false;
    }
    this.#mayLackResources = true;
    return { kind: "nack", type, nonce, version: sent.version, code: error.code, message, names };
  }

  #handleRetainedNack({ code, message: text }: Status, { nonce, sent }: PendingPush): Event {
    const message = this.#replies.nackRetained(text);
    const { type } = this;
    return { kind: "nack", type, nonce, version: sent.version, code, message, names: [] };
  }

  /** Takes the reported initial versions, if any, as the peer's accepted state. */
  #applyInitialVersions(target: Collection): void {
    if (this.#initialVersions === undefined) return;
    const held = collectionFromVersions(this.#initialVersions, target, this.subscribed);
    this.#initialVersions = undefined;
    this.#parking.setAccepted(held);
    if (held === target) this.#ackedVersion = held.version;
    if (this.incremental && this.#stateUnknown) this.#responseDue = true;
    this.#stateUnknown = false;
  }

  #full(proposal: Proposal): PushContent | undefined {
    const { collection, retried } = proposal;
    // Stand-ins are not part of the peer's recorded state, so a real resource always replaces them.
    const standIns = this.absent.takeDue().map((name) => this.served.standIn!(name));
    if (standIns.length > 0) return { kind: "full", collection: collection.patch(standIns, []) };
    const content: PushContent = { kind: "full", collection };
    const uncertain = retried !== undefined && this.#traits.partial;
    const { accepted } = this.#parking;
    if (this.#stateUnknown || this.#responseDue || uncertain || accepted === undefined) {
      return content;
    }
    if (collection.version === accepted.version) return undefined;
    if (this.served.complete) return content;
    const only = collection.diff(accepted);
    const isSparse = this.served.sparse && collection.size >= SPARSE_MIN_SIZE &&
      !this.#mayLackResources &&
      !this.#renewals.any && !this.#resends.anyDroppedInFlight;
    if (only.changed.length > 0) return isSparse ? { ...content, only } : content;
    // Only removals remain. This type cannot express them, and the peer might not ACK the push.
    this.#parking.accept(proposal);
    return undefined;
  }

  #delta(proposal: Proposal, accepted: Collection): PushContent | undefined {
    const { collection } = proposal;
    const { wildcard, names } = this.subscribed;
    const allExist = !wildcard && proposal.target.size === names.size;
    const base = this.#resends.invalidate(accepted, proposal, this.#traits.partial, allExist);
    if (base === accepted && base.version === collection.version && !this.#responseDue) {
      return undefined;
    }
    const diff = collection.diff(base);
    const empty = diff.changed.length === 0 && diff.removed.length === 0;
    return empty && !this.#responseDue ? undefined : { kind: "delta", diff };
  }
}

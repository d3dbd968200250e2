/**
 * One type on one stream, shared by all protocol variants. A subscription tracks what the peer
 * subscribes to, has accepted and has rejected, and which push awaits an ACK. It builds the next
 * push from that state.
 *
 * @module
 */
import type { Status } from "../wire/messages.ts";
import type { Collection } from "../snapshot/collection.ts";
import { doubted, heldCollection, isInDoubt } from "./held.ts";
import { SubscribedResources } from "./subscribed_resources.ts";
import { named } from "./named.ts";
import { Parking, type Proposal } from "./parking.ts";
import { Renewals } from "./renewals.ts";
import type { ServedType } from "./resolve.ts";
import { shaped } from "./shaped.ts";
import type { Content, Event, Push, SubscriptionStatus } from "./stream.ts";

/** Maximum number of names in a `nack` event. */
const NAMES_SHOWN = 20;

/** A peer's NACK message is truncated to this many characters. */
const MESSAGE_KEPT = 2000;

/**
 * The collection size from which a sparse type omits unchanged resources. Smaller collections fit
 * in a frame or two anyway.
 */
export const SPARSE_FROM = 64;

/** Peer behaviour that depends on the protocol. */
export interface PeerTraits {
  /**
   * Whether a peer may apply part of a push that it rejects, as Envoy does. If so, a retry resends
   * all of the rejected changes.
   */
  readonly partial: boolean;
}

/** A push that awaits its ACK or NACK. */
interface Pending {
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
  readonly interest: SubscribedResources;
  /** Whether pushes contain only changes. Set by the latest request. */
  incremental = false;
  readonly #traits: PeerTraits;
  readonly #parking = new Parking();
  /** Names to send even if they are unchanged. */
  readonly #again = new Set<string>();
  /** Names to send, or to report as removed, even if they are unchanged. */
  readonly #confirm = new Set<string>();
  /**
   * Names unsubscribed while a push of them was in flight. If the peer resubscribes, it may or may
   * not have them.
   */
  readonly #givenUp = new Set<string>();
  readonly #renewals = new Renewals();
  #all: Collection | undefined;
  #told: Readonly<Record<string, string>> | undefined;
  #cameBack = false;
  /** Whether the peer's state is unknown, so that the next push must be full. */
  #fresh = false;
  /** Whether a response is due even if nothing changed. */
  #due = false;
  /** Whether the peer may have dropped an accepted resource since the last complete push. */
  #unsure = false;
  /** The number of times the peer has opened this type. */
  #openings = 0;
  #pending: Pending | undefined;
  #lastNonce: string | undefined;
  #sentVersion: string | undefined;
  #ackedVersion: string | undefined;
  #lastNack: string | undefined;
  #acks = 0;
  #nacks = 0;
  #changesRefused = 0;

  constructor(type: string, served: ServedType, traits: PeerTraits) {
    this.type = type;
    this.served = served;
    this.interest = new SubscribedResources({
      nothing: served.nothing,
      wildcardAllowed: served.wildcard,
    });
    this.#traits = traits;
  }

  /** The nonce of the last push, or undefined before the first. */
  get lastNonce(): string | undefined {
    return this.#lastNonce;
  }

  /** The nonce of the push that awaits its ACK. */
  get pendingNonce(): string | undefined {
    return this.#pending?.nonce;
  }

  /** The last collection that the peer accepted, if any. */
  get accepted(): Collection | undefined {
    return this.#parking.accepted;
  }

  /** Whether the peer reported resources from an earlier stream. */
  get cameBack(): boolean {
    return this.#cameBack;
  }

  /**
   * The versions that the peer reported from an earlier stream. Cleared once a push has used them.
   */
  get told(): Readonly<Record<string, string>> | undefined {
    return this.#told;
  }

  /**
   * Whether the peer subscribes to the resource and has some version of it. The peer must have
   * ACKed it and any required resend, and no pending push may remove it.
   */
  has(name: string): boolean {
    if (!this.interest.has(name) || this.#renewals.has(name)) return false;
    const held = this.accepted?.get(name);
    if (held === undefined || isInDoubt(held)) return false;
    return this.#pending === undefined || this.#pending.sent.get(name) !== undefined;
  }

  /** Whether the peer is known to have every resource in `all`. */
  isWhole(all: Collection): boolean {
    if (this.#pending !== undefined || this.#fresh || this.#renewals.any) return false;
    return this.accepted?.version === all.version;
  }

  /** Whether the peer has accepted exactly the resources in `all` that it subscribes to. */
  isAt(all: Collection): boolean {
    if (this.interest.nothing) return true;
    if (this.#pending !== undefined || this.#fresh || this.#told !== undefined) return false;
    return this.accepted?.version === this.#select(all).version;
  }

  /** Whether the peer has answered every push but is out of date because of a NACK. */
  get refuses(): boolean {
    return this.#nacks > 0 && this.#pending === undefined && !this.isAt(this.#all!);
  }

  /** The number of NACKs since the first ACK. */
  get changesRefused(): number {
    return this.#changesRefused;
  }

  /** The number of names passed to {@link confirm} and not yet sent. */
  get confirming(): number {
    return this.#confirm.size;
  }

  /** Restarts the subscription with the peer's state unknown, so that the next push is full. */
  reopen(): void {
    this.#pending = undefined;
    this.#told = undefined;
    this.#fresh = true;
    this.#openings++;
  }

  /** Records that the peer has no resources, so that the first push is a diff from empty. */
  startEmpty(): void {
    this.#parking.told(this.served.nothing);
  }

  /**
   * Records that a stale request was ignored. In it, the peer may have dropped a name that it has
   * since resubscribed to.
   */
  missed(): void {
    this.#unsure = true;
  }

  /** Forces a response, even an empty one. */
  demand(): void {
    this.#due = true;
  }

  /** Records the peer's `initial_resource_versions`. An empty map is ignored. */
  tell(versions: Readonly<Record<string, string>>): void {
    if (Object.keys(versions).length === 0) return;
    this.#told = versions;
    this.#cameBack = true;
  }

  /** Sends the resource, if it exists, even if the peer already has it. */
  sendAgain(name: string): void {
    this.#again.add(name);
  }

  /** Sends the resource or reports it as removed, even if the peer is up to date. */
  confirm(name: string): void {
    this.#confirm.add(name);
  }

  /** Resends these names because their parent resources changed. */
  renew(names: Iterable<string>): void {
    for (const name of names) {
      // Skip missing resources: they would produce an empty response, which Envoy does not ACK once
      // it has no subscribed names.
      if (!this.interest.has(name) || this.#all?.get(name) === undefined) continue;
      this.#renewals.add(name);
      if (this.incremental) this.sendAgain(name);
      else this.demand();
    }
  }

  /** Forgets unsubscribed resources, so that they are sent again if the peer resubscribes. */
  restrict(): void {
    const restrict = (collection: Collection) => this.interest.restrict(collection);
    this.#parking.restrict(restrict);
    this.#renewals.restrict(this.interest);
    if (this.#told !== undefined) {
      const told = Object.entries(this.#told).filter(([name]) => this.interest.has(name));
      this.#told = Object.fromEntries(told);
    }
    for (const names of [this.#again, this.#confirm]) {
      for (const name of names) if (!this.interest.has(name)) names.delete(name);
    }
    if (this.#pending !== undefined) {
      const { target, collection } = this.#pending.proposal;
      const rest = restrict(target);
      const offered = collection === target ? rest : restrict(collection);
      for (const name of offered.diff(collection).removed) this.#givenUp.add(name);
      const proposal = { target: rest, collection: offered };
      this.#pending = { ...this.#pending, proposal };
    }
    this.interest.restricted();
  }

  /**
   * Sets the current resources of this type, unless `all` is undefined. Returns true if a push may
   * be due.
   */
  retarget(all: Collection | undefined): boolean {
    const before = this.#all;
    if (all === undefined || before === all) return false;
    this.#all = all;
    return before?.version !== all.version;
  }

  /** Handles the reply to the pending push. Any `error` makes it a NACK, whatever its code. */
  settle(error: Status | undefined): Event {
    const pending = this.#pending!;
    this.#pending = undefined;
    for (const name of this.#givenUp) if (!this.interest.has(name)) this.#givenUp.delete(name);
    if (error !== undefined) return this.#refused(error, pending);
    const { nonce, proposal, sent: { version } } = pending;
    this.#parking.accept(proposal);
    this.#renewals.accepted(nonce);
    this.#fresh = false;
    this.#acks++;
    this.#ackedVersion = version;
    return { kind: "ack", type: this.type, nonce, version, collection: proposal.collection };
  }

  /** Returns the next push with this nonce, if one is due, and marks it as sent. */
  push(nonce: string): Push | undefined {
    if (this.#pending !== undefined || this.#all === undefined) return undefined;
    if (this.interest.nothing) {
      this.#due = false;
      return undefined;
    }
    const target = this.#select(this.#all);
    this.#believe(target);
    // A diff requires a base that the peer is known to have.
    const base = this.incremental && !this.#fresh ? this.#parking.accepted : undefined;
    const proposal = this.#parking.propose(target, base === undefined);
    if (proposal === undefined) return undefined;
    const content = base === undefined ? this.#full(proposal) : this.#delta(proposal, base);
    // Clearing a set allocates, even if the set is empty.
    if (this.#hasDoubts) [this.#again, this.#confirm, this.#givenUp].forEach((one) => one.clear());
    if (content === undefined) return undefined;
    this.#due = this.#unsure = false;
    const { collection: sent, collection: { version } } = proposal;
    this.#renewals.sent(nonce, sent);
    const accepted = this.#parking.accepted ?? this.served.nothing;
    this.#pending = { nonce, proposal, sent, accepted };
    this.#lastNonce = nonce;
    this.#sentVersion = version;
    return { type: this.type, nonce, version, content };
  }

  status(): SubscriptionStatus {
    return {
      type: this.type,
      ...(this.interest.wildcard ? {} : { names: this.interest.names.size }),
      ...(this.#sentVersion === undefined ? {} : { sentVersion: this.#sentVersion }),
      ...(this.#ackedVersion === undefined ? {} : { ackedVersion: this.#ackedVersion }),
      pending: this.#pending !== undefined,
      acks: this.#acks,
      nacks: this.#nacks,
      ...(this.#lastNack === undefined ? {} : { lastNack: this.#lastNack }),
      parked: this.#parking.size,
    };
  }

  /** Returns the subscribed resources of `all`, adapted to the client. */
  #select(all: Collection): Collection {
    const { interest, served } = this;
    return shaped(interest.select(all), served, interest.names, this.#openings);
  }

  #refused(error: Status, { nonce, proposal, sent, accepted }: Pending): Event {
    const { type } = this;
    const message = error.message.slice(0, MESSAGE_KEPT);
    const diff = sent.diff(accepted);
    const names = diff.changed.slice(0, NAMES_SHOWN).map((resource) => resource.name);
    const bad = named(error.message, diff);
    this.#parking.refuse(proposal, diff, bad);
    // An xDS client applies the resources that its NACK does not name. For wildcard types the push
    // covered everything, so the client's state can be inferred.
    const tookRest = this.#traits.partial && this.served.xds !== undefined && this.served.wildcard;
    if (tookRest && !this.#parking.isKnown && bad.length > 0) {
      this.#parking.believe(proposal.collection, bad);
      this.#fresh = false;
    }
    this.#unsure = true;
    this.#nacks++;
    if (this.#acks > 0) this.#changesRefused++;
    this.#lastNack = message;
    return { kind: "nack", type, nonce, version: sent.version, code: error.code, message, names };
  }

  /** Takes the reported initial versions, if any, as the peer's accepted state. */
  #believe(target: Collection): void {
    if (this.#told === undefined) return;
    const held = heldCollection(this.#told, target, this.interest);
    this.#told = undefined;
    this.#parking.told(held);
    if (held === target) this.#ackedVersion = held.version;
    if (this.incremental && this.#fresh) this.#due = true;
    this.#fresh = false;
  }

  #full(proposal: Proposal): Content | undefined {
    const { collection, retried } = proposal;
    const content: Content = { kind: "full", collection };
    const uncertain = retried !== undefined && this.#traits.partial;
    const { accepted } = this.#parking;
    if (this.#fresh || this.#due || uncertain || accepted === undefined) return content;
    if (collection.version === accepted.version) return undefined;
    if (this.served.complete) return content;
    const only = collection.diff(accepted);
    const isSparse = this.served.sparse && collection.size >= SPARSE_FROM && !this.#unsure &&
      !this.#renewals.any && this.#givenUp.size === 0;
    if (only.changed.length > 0) return isSparse ? { ...content, only } : content;
    // Only removals remain. This type cannot express them, and the peer might not ACK the push.
    this.#parking.accept(proposal);
    return undefined;
  }

  #delta({ collection, retried }: Proposal, accepted: Collection): Content | undefined {
    const base = this.#doubt(accepted, collection, retried);
    if (base === accepted && base.version === collection.version && !this.#due) return undefined;
    const diff = collection.diff(base);
    const empty = diff.changed.length === 0 && diff.removed.length === 0;
    return empty && !this.#due ? undefined : { kind: "delta", diff };
  }

  get #hasDoubts(): boolean {
    return this.#again.size + this.#confirm.size + this.#givenUp.size > 0;
  }

  /**
   * Returns `accepted` with the versions of all resources to resend cleared, so that the diff
   * includes them.
   */
  #doubt(accepted: Collection, collection: Collection, retried: Proposal["retried"]): Collection {
    if (!this.#hasDoubts && retried === undefined) return accepted;
    const names = [...this.#confirm, ...this.#givenUp];
    for (const name of this.#again) if (accepted.get(name) !== undefined) names.push(name);
    if (retried !== undefined && this.#traits.partial) {
      names.push(...retried.changed.map((r) => r.name), ...retried.removed);
    }
    return doubted(accepted, names, collection);
  }
}

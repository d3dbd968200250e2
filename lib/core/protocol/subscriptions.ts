/** Manages the subscriptions of one stream and schedules their pushes. */
import type { XdsTypeName } from "../../base/model/xds_type.ts";
import type { Collection, Collections } from "../snapshot/collection.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";
import {
  entriesAheadOfRules,
  entriesToOffer,
  routesToOffer,
  rulesToOffer,
} from "../safety/resolve/peer_entries.ts";
import { isPlaceholder } from "./initial_versions.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { STREAM_LIMITS, type StreamLimits } from "./limits.ts";
import { quote } from "./quote.ts";
import type { Resolver } from "./resolve.ts";
import { ShortSet } from "./short_set.ts";
import type {
  Push,
  Received,
  ReplySummary,
  SubscriptionStatus,
  TransitionStatus,
} from "./stream.ts";
import { releaseStandIns } from "./stand_ins.ts";
import { type PeerTraits, Subscription } from "./subscription.ts";
import { Transition } from "./transition.ts";
import { unionOf } from "./union.ts";
import type { Status } from "../../base/wire/messages.ts";
import { Blocks } from "../../base/model/blocks.ts";
import { decodeVerdicts, MORE_FOLLOWS, VERDICTS_TYPE } from "./verdicts.ts";
import { shortTypeName } from "../../base/model/kind.ts";

/** Options shared by all server-side state machines. */
export interface MachineOptions {
  /** The nonce prefix. Must be unique among the streams of the process. */
  readonly prefix: string;
  readonly resolver: Resolver;
  /** Whether nonces end in `/` and the type, for responses with no type field. Default: false. */
  readonly typedNonces?: boolean;
  /** Default: {@link STREAM_LIMITS}. */
  readonly limits?: StreamLimits;
  /** Whether the peer has the extension of `verdicts.ts`. Called after its first request. */
  readonly givesVerdicts?: () => boolean;
}

/** An error that ends the stream. */
export type Failure = Extract<Received, { ok: false }>;

/** The result of {@link Subscriptions.getOrCreate}. */
export type SubscriptionResult =
  | { readonly ok: true; readonly subscription: Subscription; readonly created: boolean }
  | Failure;

const ENDPOINT_KINDS = ["ServiceEntry", "WorkloadEntry"];

export class Subscriptions {
  readonly limits: StreamLimits;
  readonly #options: MachineOptions;
  readonly #traits: PeerTraits;
  readonly #byType = new Map<string, Subscription>();
  /** Subscriptions that may have something to send, longest waiting first. */
  readonly #waiting = new ShortSet<Subscription>();
  /** The subscriptions to ServiceEntries, DestinationRules and VirtualServices. */
  #entries: Subscription | undefined;
  #rules: Subscription | undefined;
  #routes: Subscription | undefined;
  /** Subscriptions that take part in transitions. */
  readonly #xds = new Map<XdsTypeName, Subscription>();
  #snapshot: Snapshot | undefined;
  #transition: Transition | undefined;
  /** The number of the current or last transition. Each of its timeouts gets its own number. */
  #transitions = 0;
  #nonces = 0;
  /** The peer's latest report. */
  #blocks: Blocks | undefined;
  /** Whether the last push has announced another. */
  #isMidChange = false;
  /**
   * The endpoints that belong to the CDS push in flight. Envoy ACKs clusters only once they are
   * warm, so their endpoints are served until then, even if they are deleted.
   */
  #warming: Collection | undefined;

  constructor(options: MachineOptions, traits: PeerTraits) {
    this.#options = options;
    this.#traits = traits;
    this.limits = options.limits ?? STREAM_LIMITS;
  }

  /** Returns the subscription to a type, creating it if needed. */
  getOrCreate(type: string): SubscriptionResult {
    const known = this.#byType.get(type);
    if (known !== undefined) return { ok: true, subscription: known, created: false };
    if (this.#byType.size >= this.limits.types) {
      return exhausted(
        "types",
        `more than ${this.limits.types} types on one stream; open another stream`,
      );
    }
    if (type.length > this.limits.typeLength) {
      return exhausted(
        undefined,
        `type ${quote(type)} exceeds the limit of ${this.limits.typeLength} characters`,
      );
    }
    const resolution = this.#options.resolver.resolve(type);
    if (resolution.kind === "unsupported") {
      return { ok: false, code: "INVALID_ARGUMENT", message: resolution.message };
    }
    const subscription = new Subscription(type, resolution.type, this.#traits);
    this.#byType.set(type, subscription);
    if (shortTypeName(type) === SERVICE_ENTRY) this.#entries = subscription;
    if (shortTypeName(type) === "DestinationRule") this.#rules = subscription;
    if (shortTypeName(type) === "VirtualService") this.#routes = subscription;
    const { xds, alone = false } = resolution.type;
    if (xds !== undefined && !alone) this.#xds.set(xds, subscription);
    if (this.#snapshot !== undefined) this.#updateTarget(subscription, this.#snapshot);
    return { ok: true, subscription, created: true };
  }

  /**
   * Returns an error if the number or total length of a subscription's names exceeds a limit. The
   * names are measured only if their number is acceptable.
   */
  checkNames(type: string, names: number, measure: () => number): Failure | undefined {
    const { limits } = this;
    if (names > limits.names) {
      return exhausted(
        "names",
        `${names} names in one subscription to ${quote(type)} exceed the limit of ` +
          `${limits.names}; subscribe to fewer names or to "*"`,
      );
    }
    const characters = measure();
    if (characters > limits.characters) {
      return exhausted(
        "names",
        `names in one subscription to ${quote(type)} total ${characters} characters; ` +
          `the limit is ${limits.characters}`,
      );
    }
    return undefined;
  }

  /** The transition in progress, if any. */
  get transition(): TransitionStatus | undefined {
    if (this.#transition === undefined) return undefined;
    return { number: this.#transitions, phase: this.#transition.phase };
  }

  /** Queues a subscription that a request has changed, since it may have something to send. */
  wake(subscription: Subscription): void {
    this.#waiting.add(subscription);
    this.#orderForTls();
    this.#orderForPrimaries();
    if (subscription.served.xds === "Cluster" && subscription.pendingNonce === undefined) {
      this.#endWarming();
    }
    const hasInitialVersions = subscription.served.xds === "Cluster" &&
      subscription.initialVersions !== undefined;
    if (hasInitialVersions && this.#transition === undefined && this.#snapshot !== undefined) {
      this.#begin(undefined, this.#snapshot);
    }
    this.#advance();
  }

  get blocks(): Blocks | undefined {
    return this.#blocks;
  }

  /** Handles a request that carries a report. Returns undefined for any other request. */
  receiveVerdicts(type: string, status: Status | undefined): Received | undefined {
    if (type !== VERDICTS_TYPE || !this.#options.givesVerdicts?.()) return undefined;
    const blocks = decodeVerdicts(status);
    if (blocks === undefined) {
      return { ok: false, code: "INVALID_ARGUMENT", message: `invalid ${VERDICTS_TYPE} request` };
    }
    this.#blocks = blocks;
    const events = [...this.#byType.values()]
      .flatMap((one) => one.setBlocked(blocks.ofKind(shortTypeName(one.type))) ?? []);
    return { ok: true, events };
  }

  /** Sets a new target. Compares one reference per subscription, and rarely a version. */
  retarget(snapshot: Snapshot): void {
    const before = this.#snapshot;
    this.#snapshot = snapshot;
    if (this.#transition !== undefined) this.#transition.retarget(snapshot);
    else this.#begin(before, snapshot);
    for (const subscription of this.#byType.values()) this.#updateTarget(subscription, snapshot);
    this.#orderForTls();
    this.#orderForPrimaries();
    this.#advance();
  }

  /** Times out the transition with this number if it is still in progress. */
  expire(transition: number): void {
    if (transition === this.#transitions) this.#advance("expire");
  }

  /** Returns the next push, ordered by lowest subscription priority value, then longest wait. */
  next(): Push | undefined {
    while (this.#snapshot !== undefined) {
      // A client's initial versions are applied when a push is built, which can unblock a
      // transition.
      let subscription = this.#first();
      if (subscription === undefined) {
        this.#advance();
        subscription = this.#first();
      }
      subscription ??= this.#withLateStandIns(this.#snapshot);
      if (subscription === undefined) return undefined;
      this.#waiting.delete(subscription);
      if (subscription.served.xds !== "RouteConfiguration" || subscription.served.alone) {
        subscription.absent.releaseLacking();
      }
      // If a push is pending, its ACK or NACK queues the subscription again.
      const hasMore = this.#hasMoreAfter(subscription);
      const push = subscription.push(this.#nonce(subscription) + (hasMore ? MORE_FOLLOWS : ""));
      if (push === undefined) continue;
      this.#isMidChange = hasMore;
      this.#nonces++;
      if (subscription === this.#xds.get("Cluster") && subscription.subscribed.wildcard) {
        this.#warming = this.#transition?.target("ClusterLoadAssignment") ??
          this.#snapshot.collections.get("ClusterLoadAssignment");
      }
      this.#renew(subscription, push);
      return push;
    }
    return undefined;
  }

  /** Returns the status of each subscription, sorted by type. */
  status(): SubscriptionStatus[] {
    return [...this.#byType.values()].map((subscription) => subscription.status())
      .sort((a, b) => (a.type < b.type ? -1 : a.type > b.type ? 1 : 0));
  }

  /** Summarizes the peer's ACKs and NACKs for the latest target. */
  replySummary(): ReplySummary {
    const all = [...this.#byType.values()];
    // Envoy does not answer a push once it has no subscribed names.
    const complete = this.#snapshot !== undefined && this.#transition === undefined &&
      !this.#blocks?.isPending &&
      all.every((one) => one.subscribed.empty || (one.hasTarget && this.#isIdle(one)));
    const rejecting = all.filter((one) => one.isRejecting);
    const summary = { complete, ...(this.#blocks && { blocks: this.#blocks }) };
    if (rejecting.length === 0) return summary;
    const count = all.reduce((sum, one) => sum + one.nacksSinceFirstAck, 0);
    const total = rejecting.some((one) => one.hasTakenNothing);
    return { ...summary, refusal: { count, total, message: rejecting[0]!.status().lastNack! } };
  }

  /** Returns the subscribed names of a type, or undefined for a wildcard or no subscription. */
  names(type: string): ReadonlySet<string> | undefined {
    const subscribed = this.#byType.get(type)?.subscribed;
    return subscribed === undefined || subscribed.wildcard ? undefined : subscribed.names;
  }

  /** Returns the resources of a type that the peer has accepted, if they are known. */
  accepted(type: string): Collection | undefined {
    return this.#byType.get(type)?.accepted;
  }

  /** Resends those of the named resources that the peer subscribes to. */
  renew(type: string, names: Iterable<string>): void {
    const subscription = this.#byType.get(type);
    if (subscription === undefined) return;
    subscription.renew(names);
    this.wake(subscription);
  }

  readonly #isIdle = (one: Subscription) =>
    one.pendingNonce === undefined && !this.#waiting.has(one);

  /** Starts a transition if this change needs one. `before` is the previous snapshot, if any. */
  #begin(before: Snapshot | undefined, after: Snapshot): void {
    if (this.#xds.size === 0) return;
    this.#transition = Transition.forReconnect(this.#xds, this.#isIdle, before, after) ??
      (before && Transition.between(this.#xds, this.#isIdle, before, after));
    if (this.#transition !== undefined) this.#transitions++;
  }

  /** Advances the transition and retargets the subscriptions that take part in it. */
  #advance(step: "advance" | "expire" = "advance"): void {
    const transition = this.#transition;
    if (transition === undefined) return;
    const { timeouts } = transition;
    transition[step]();
    this.#transitions += transition.timeouts - timeouts;
    if (transition.over) this.#transition = undefined;
    for (const subscription of this.#xds.values()) {
      this.#updateTarget(subscription, this.#snapshot!);
    }
  }

  #updateTarget(subscription: Subscription, snapshot: Snapshot): void {
    const { xds } = subscription.served;
    const all = this.#transition === undefined || xds === undefined
      ? subscription.served.collection(snapshot)
      : this.#transition.target(xds);
    const warming = xds === "ClusterLoadAssignment" ? this.#warming : undefined;
    const served = all && warming && warming !== all ? unionOf(warming, all) : all;
    if (subscription.retarget(served)) this.#waiting.add(subscription);
  }

  /**
   * Keeps new hosts and ports back until the peer has their TLS rules, and the TLS of a port until
   * the peer has lost that port. The first push of a stream is complete, or it would withdraw what
   * the peer has from an earlier stream.
   */
  #orderForTls(): void {
    const entries = this.#entries;
    const rules = this.#rules;
    const sent = entries?.inFlight ?? entries?.accepted;
    if (!entries || !rules || !sent || this.#snapshot === undefined) return;
    const wanted = {
      entries: entries.served.collection(this.#snapshot)!,
      rules: rules.served.collection(this.#snapshot)!,
    };
    const held = { entries: sent, rules: this.#rulesAtPeer(rules, wanted.rules) };
    const movable = this.#entriesAheadOfRules(entries, this.#snapshot);
    const offer = entriesToOffer(held, { ...wanted, entries: movable });
    // A version that is known only from the peer's report has no content to keep.
    const canKeep = offer === wanted.entries ||
      !offer.diff(wanted.entries).changed.some(isPlaceholder);
    if (entries.retarget(canKeep ? offer : wanted.entries)) this.#waiting.add(entries);
    // A peer that gives verdicts gets no rule before the entries of the same change.
    if (this.#blocks !== undefined) return;
    const sentRules = rules.inFlight ?? held.rules;
    const offeredRules = rulesToOffer({ entries: sent, rules: sentRules }, wanted);
    if (rules.retarget(offeredRules)) this.#waiting.add(rules);
  }

  /** Returns the entries that may be sent while traffic rules wait for the answer to a push. */
  #entriesAheadOfRules(entries: Subscription, snapshot: Snapshot): Collection {
    const delayed = [this.#rules, this.#routes].filter((one) => one !== undefined)
      .filter((one) => this.#waitsForOthers(one, ENDPOINT_KINDS));
    if (delayed.length === 0) return entries.served.collection(snapshot)!;
    const byKind = (collectionOf: (one: Subscription) => Collection): Collections =>
      new Map([entries, ...delayed].map((one) => [shortTypeName(one.type), collectionOf(one)]));
    return entriesAheadOfRules(
      byKind((one) => one.inFlight ?? one.accepted ?? one.served.empty),
      byKind((one) => one.served.collection(snapshot)!),
    );
  }

  /**
   * Keeps the weight for a new primary back until the peer has accepted the entry. If the
   * route took effect first, the connections that it ends would return to the former primary.
   */
  #orderForPrimaries(): void {
    const entries = this.#entries;
    const routes = this.#routes;
    const sent = routes?.inFlight ?? routes?.accepted;
    if (!entries?.accepted || !routes || !sent || this.#snapshot === undefined) return;
    const wanted = {
      entries: entries.served.collection(this.#snapshot)!,
      routes: routes.served.collection(this.#snapshot)!,
    };
    // After a switch there and back, the peer may be about to get the primary in between.
    const atPeer = entries.inFlight ? [entries.accepted, entries.inFlight] : [entries.accepted];
    const offer = routesToOffer({ entries: atPeer, routes: sent }, wanted);
    if (routes.retarget(offer)) this.#waiting.add(routes);
  }

  /**
   * Returns the rules that the peer has when the next push of entries takes effect. A peer that
   * gives verdicts judges the pushes of one change together, so it need not answer the rules first.
   */
  #rulesAtPeer(rules: Subscription, wanted: Collection): Collection {
    const accepted = rules.accepted ?? rules.served.empty;
    if (this.#blocks === undefined || rules.isRejecting) return accepted;
    if (rules.inFlight !== undefined) return rules.inFlight;
    return this.#waitsForOthers(rules, ENDPOINT_KINDS) ? accepted : wanted;
  }

  #endWarming(): void {
    if (this.#warming === undefined) return;
    this.#warming = undefined;
    const endpoints = this.#xds.get("ClusterLoadAssignment");
    if (endpoints !== undefined) this.#updateTarget(endpoints, this.#snapshot!);
  }

  /** Returns a subscription whose stand-ins had to wait until the stream was at rest. */
  #withLateStandIns(snapshot: Snapshot): Subscription | undefined {
    if (this.#transition !== undefined) return undefined;
    return releaseStandIns(this.#xds, this.#isIdle, snapshot);
  }

  /** Whether another kind has a change that can be sent right after that of `subscription`. */
  #hasMoreAfter(subscription: Subscription): boolean {
    return this.#blocks !== undefined &&
      this.#byType.values().some((other) =>
        other !== subscription && other.pendingNonce === undefined && other.hasUnsentChange &&
        !this.#waitsForOthers(other)
      );
  }

  /**
   * A peer that gives verdicts must see rules together with the changes that they may depend on, so
   * rules wait while such a change is queued behind an unanswered push. Endpoints never wait.
   */
  #waitsForOthers({ type }: Subscription, ignoredKinds = ["WorkloadEntry"]): boolean {
    if (this.#blocks === undefined || ENDPOINT_KINDS.includes(shortTypeName(type))) return false;
    return this.#byType.values().some((other) =>
      other.pendingNonce !== undefined && other.hasUnsentChange &&
      !ignoredKinds.includes(shortTypeName(other.type))
    );
  }

  #nonce({ type }: Subscription): string {
    const { prefix, typedNonces = false } = this.#options;
    return `${prefix}${this.#nonces + 1}${typedNonces ? `/${type}` : ""}`;
  }

  /** Returns the queued subscription to serve next, skipping types that the transition blocks. */
  #first(): Subscription | undefined {
    let first: Subscription | undefined;
    for (let index = 0; index < this.#waiting.size; index++) {
      const subscription = this.#waiting.at(index)!;
      const { xds } = subscription.served;
      if (xds !== undefined && this.#transition?.blocks(xds)) continue;
      if (!this.#isMidChange && this.#waitsForOthers(subscription)) continue;
      if (first === undefined || subscription.served.priority < first.served.priority) {
        first = subscription;
      }
    }
    return first;
  }

  /** Makes the dependent type resend the names that this push changed. */
  #renew({ served, accepted }: Subscription, { content }: Push): void {
    if (served.renews === undefined || !this.#byType.has(served.renews)) return;
    const { changed } = content.kind === "delta"
      ? content.diff
      : content.collection.diff(accepted ?? served.empty);
    this.renew(served.renews, changed.map((resource) => resource.name));
  }
}

/** Returns the error for a request with resource locators. `field` is the field to use instead. */
export function dynamicParametersError(field: string): Failure {
  const message = `resource locators with dynamic parameters are not supported; use ${field}`;
  return { ok: false, code: "UNIMPLEMENTED", message };
}

function exhausted(limit: Failure["limit"], message: string): Failure {
  const failure = { ok: false, code: "RESOURCE_EXHAUSTED", message } as const;
  return limit === undefined
    ? failure
    : { ...failure, limit, message: `${message} (limits.${limit})` };
}

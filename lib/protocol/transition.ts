/**
 * Make-before-break ordering on one stream. A client must never have a route to a cluster that it
 * lacks or has no endpoints for. If routes change while clusters are added, removed or still in
 * flight, the update takes three steps:
 *
 * 1. Send the union of the old and new clusters and endpoints.
 * 2. Send routes and listeners once the client has the new clusters.
 * 3. Remove the old clusters once the client has the new routes and listeners.
 *
 * This module has no clock. The caller signals a timeout with {@link Transition.expire}.
 *
 * @module
 */
import type { XdsTypeName } from "../model/xds_type.ts";
import { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { heldCollection } from "./held.ts";
import { isHeldBack, type Missing, missingClusters, NOTHING_MISSING } from "./missing.ts";
import { hasRoutes, isAt, isRouted, isSettled, routing, touches } from "./standing.ts";
import type { TransitionPhase } from "./stream.ts";
import type { Subscription } from "./subscription.ts";
import { nameChange, unionOf } from "./union.ts";
import {
  has,
  type IsQuiet,
  partsOf,
  sameParts,
  sameXds,
  type XdsParts,
  type XdsSubscriptions,
} from "./xds_parts.ts";

/** The resources that must exist before a route can refer to them. */
type Ground = Pick<XdsParts, "Cluster" | "ClusterLoadAssignment">;

/** The client's state at the start of a transition. */
interface Origin {
  readonly parts: XdsParts;
  readonly missing: Missing;
  /**
   * Whether the state comes from an earlier stream, so that its routes and listeners are unknown.
   */
  readonly returning: boolean;
}

/** Moves one stream from one set of clusters to another. */
export class Transition {
  readonly #subscriptions: XdsSubscriptions;
  readonly #isQuiet: IsQuiet;
  /** The starting point of this leg. The client has its clusters, except those in `#missing`. */
  #base: XdsParts;
  #missing: Missing;
  /** The route names that the client subscribed to at the start of this leg. */
  #asked: ReadonlySet<string>;
  /**
   * LDS and RDS subscriptions that had already rejected a push. The leg does not wait for their
   * ACKs.
   */
  #refusing: readonly Subscription[];
  /** The state from which routes and listeners are currently served. */
  #routed: XdsParts;
  /** The goal of this leg. `#newest` is either the same or the goal of the next leg. */
  #goal: XdsParts;
  #newest: XdsParts;
  /**
   * The clusters and endpoints that the client's routes may still refer to, apart from `#newest`.
   */
  #kept: Ground;
  #over = false;
  #legs = 1;
  /** Whether the client has reconnected and has not yet received routes on this stream. */
  #returning: boolean;

  private constructor(
    subscriptions: XdsSubscriptions,
    isQuiet: IsQuiet,
    { parts, missing, returning }: Origin,
    after: XdsParts,
  ) {
    this.#subscriptions = subscriptions;
    this.#isQuiet = isQuiet;
    this.#missing = missing;
    this.#returning = returning;
    this.#asked = this.#askedRoutes();
    this.#base = this.#routed = parts;
    this.#refusing = returning ? [] : this.#refusals();
    this.#goal = this.#newest = after;
    this.#kept = parts;
  }

  /**
   * Returns the transition from one snapshot to the next, or undefined if the stream needs none.
   */
  static between(
    subscriptions: XdsSubscriptions,
    isQuiet: IsQuiet,
    before: Snapshot,
    after: Snapshot,
  ): Transition | undefined {
    if (subscriptions.size < 2 || sameXds(before, after)) return undefined;
    const [old, target] = [partsOf(before), partsOf(after)];
    if (old === undefined || target === undefined) return undefined;
    if (!touches(subscriptions, old, target) || !hasRoutes(subscriptions)) return undefined;
    // A client that subscribes to clusters by name may use one until it unsubscribes, whatever its
    // routes are.
    const names = subscriptions.get("Cluster")?.interest.wildcard === false;
    if (!names && isRouted(subscriptions, target)) return undefined;
    const missing = missingClusters(subscriptions, isQuiet, old);
    return new Transition(
      subscriptions,
      isQuiet,
      { parts: old, missing, returning: false },
      target,
    );
  }

  /**
   * Returns the transition, if one is needed, for a wildcard client that reported clusters from an
   * earlier stream (`initial_resource_versions`). Its old routes refer to those clusters and are
   * otherwise unknown until it receives routes on this stream. `before` is this stream's previous
   * snapshot, if any.
   */
  static ofReturning(
    subscriptions: XdsSubscriptions,
    isQuiet: IsQuiet,
    before: Snapshot | undefined,
    after: Snapshot,
  ): Transition | undefined {
    const clusters = subscriptions.get("Cluster");
    const target = partsOf(after);
    if (target === undefined || !clusters?.cameBack || !clusters.interest.wildcard) {
      return undefined;
    }
    const old = before && partsOf(before);
    if (old !== undefined && isSettled(subscriptions, old)) return undefined;
    const { told } = clusters;
    const Cluster = told === undefined
      ? old?.Cluster
      : heldCollection(told, target.Cluster, clusters.interest);
    if (Cluster === undefined) return undefined;
    const { added, removed } = nameChange(Cluster, target.Cluster);
    if (added.length + removed.length === 0) return undefined;
    const nothing = (type: XdsTypeName) => Collection.empty(target[type].anyType);
    const parts = {
      Cluster,
      ClusterLoadAssignment: target.ClusterLoadAssignment,
      Listener: nothing("Listener"),
      RouteConfiguration: nothing("RouteConfiguration"),
    };
    // The client may lack endpoints for the clusters that it reported.
    const unheard = Array.from(Cluster, ({ name }) => name);
    const origin: Origin = { parts, missing: { unheard, refused: [] }, returning: true };
    return new Transition(subscriptions, isQuiet, origin, target);
  }

  /** Whether the transition has ended, so that every type is served from the latest snapshot. */
  get over(): boolean {
    return this.#over;
  }

  /**
   * The number of legs so far. A new leg starts when a goal is reached and a newer snapshot exists.
   * Each leg has its own timeout.
   */
  get legs(): number {
    return this.#legs;
  }

  get phase(): TransitionPhase {
    if (this.#routed !== this.#goal) return "clusters";
    const asks = routing(this.#subscriptions).length > 0;
    return !asks || this.#isRouted() ? "removal" : "routes";
  }

  /** Whether pushes of this type are currently blocked. */
  holds(type: XdsTypeName): boolean {
    return this.#returning && this.#routed === this.#base &&
      (type === "Listener" || type === "RouteConfiguration");
  }

  /**
   * Returns the collection to serve for a type during the transition, or undefined if the client
   * must keep its current, unknown resources.
   */
  target(type: XdsTypeName): Collection | undefined {
    switch (type) {
      case "Cluster":
      case "ClusterLoadAssignment":
        return unionOf(this.#kept[type], this.#newest[type]);
      case "Listener":
      case "RouteConfiguration":
        return this.holds(type) ? undefined : this.#routed[type];
    }
  }

  /**
   * Switches to a newer snapshot. Clusters and endpoints follow immediately, and routes once the
   * client is ready.
   */
  retarget(snapshot: Snapshot): void {
    const newest = partsOf(snapshot);
    if (newest === undefined || sameParts(newest, this.#newest)) return;
    if (this.#goal === this.#newest) this.#keep(this.#goal);
    this.#newest = newest;
  }

  /** Advances as far as the client's ACKs allow. */
  advance(): void {
    do this.#route(); while (this.#settle());
  }

  /** Ends the transition after a timeout, moving every type to the latest snapshot. */
  expire(): void {
    this.#base = this.#routed = this.#goal = this.#newest;
    this.#over = true;
  }

  /** Moves routes and listeners to the latest state that the client is ready for. */
  #route(): void {
    if (this.#routed !== this.#newest && this.#isReady(this.#newest)) {
      this.#routed = this.#goal = this.#newest;
    } else if (this.#routed !== this.#goal && this.#isReady(this.#goal)) {
      this.#routed = this.#goal;
    }
  }

  /** Ends the leg if its goal is reached. Returns true if another leg starts. */
  #settle(): boolean {
    if (this.#over || this.#routed !== this.#goal) return false;
    if (!this.#isRouted() || !this.#isReleased()) return false;
    this.#base = this.#goal;
    this.#returning = false;
    this.#missing = NOTHING_MISSING;
    this.#asked = this.#askedRoutes();
    this.#refusing = this.#refusals();
    if (this.#goal === this.#newest) {
      this.#over = true;
      return false;
    }
    this.#kept = this.#base;
    this.#goal = this.#newest;
    this.#legs++;
    return true;
  }

  #keep(parts: XdsParts): void {
    const { Cluster, ClusterLoadAssignment } = this.#kept;
    this.#kept = {
      Cluster: unionOf(Cluster, parts.Cluster),
      ClusterLoadAssignment: unionOf(ClusterLoadAssignment, parts.ClusterLoadAssignment),
    };
  }

  /** Whether the client has every cluster that the routes in `parts` may refer to. */
  #isReady(parts: XdsParts): boolean {
    const clusters = this.#subscriptions.get("Cluster");
    // A client that subscribes by name learns cluster names from routes and requests them before
    // use.
    if (!clusters?.interest.wildcard) return true;
    const { added } = nameChange(this.#base.Cluster, parts.Cluster);
    if (!added.every((name) => this.#hasCluster(name) && this.#hasEndpoints(name))) return false;
    const fresh = nameChange(this.#base.ClusterLoadAssignment, parts.ClusterLoadAssignment).added;
    if (!fresh.every((name) => !has(parts.Cluster, name) || this.#hasEndpoints(name))) return false;
    const { unheard, refused } = this.#missing;
    const isNeeded = (name: string) => has(parts.Cluster, name);
    return unheard.every((name) =>
      !isNeeded(name) || (this.#hasCluster(name) && this.#hasEndpoints(name))
    ) && refused.every((name) => !isNeeded(name) || this.#isSettled(name));
  }

  /** Whether a previously rejected cluster has since been accepted or is not being retried. */
  #isSettled(name: string): boolean {
    return isHeldBack(this.#subscriptions, this.#isQuiet, name, this.#hasCluster(name)) ||
      (this.#hasCluster(name) && this.#hasEndpoints(name));
  }

  /** Whether the client has accepted the current version of a cluster. */
  #hasCluster(name: string): boolean {
    const clusters = this.#subscriptions.get("Cluster");
    if (!clusters?.has(name)) return false;
    return clusters.accepted?.get(name)?.version === this.target("Cluster")?.get(name)?.version;
  }

  /** Whether the client has the endpoints of a cluster, or the cluster does not use EDS. */
  #hasEndpoints(name: string): boolean {
    const isAssigned = has(this.#newest.Cluster, name)
      ? has(this.#newest.ClusterLoadAssignment, name)
      : has(this.#kept.ClusterLoadAssignment, name);
    return !isAssigned || (this.#subscriptions.get("ClusterLoadAssignment")?.has(name) ?? false);
  }

  /** Whether a client that has the new routes and listeners has stopped using the old clusters. */
  #isReleased(): boolean {
    const asked = this.#subscriptions.get("Cluster");
    // A client without CDS, such as Dubbo, stays subscribed to endpoints that no route refers to.
    if (asked === undefined) return true;
    if (asked.interest.wildcard) return this.#hasNewRoutes();
    const { removed } = nameChange(this.#kept.Cluster, this.#goal.Cluster);
    return !removed.some((name) => asked.interest.has(name));
  }

  /**
   * Whether a client with a wildcard LDS subscription has the routes that its listeners need. A new
   * listener takes over only once it has its routes. Until then the old listener serves the old
   * routes.
   */
  #hasNewRoutes(): boolean {
    if (this.#subscriptions.get("Listener")?.interest.wildcard !== true) return true;
    const routes = this.#subscriptions.get("RouteConfiguration");
    const { RouteConfiguration } = this.#goal;
    const { added } = nameChange(this.#base.RouteConfiguration, RouteConfiguration);
    const isThere = (name: string) => routes?.has(name) ?? false;
    if (!added.every(isThere)) return false;
    for (const name of this.#asked) {
      if (has(RouteConfiguration, name) && !isThere(name)) return false;
    }
    return true;
  }

  /**
   * Whether the client has accepted the goal's routes and listeners, ignoring earlier rejections.
   */
  #isRouted(): boolean {
    const all = routing(this.#subscriptions);
    if (this.#returning && all.length === 0) return false; // not requested yet
    return all.every((one) =>
      isAt(one, this.#goal) || (this.#refusing.includes(one) && this.#isQuiet(one))
    );
  }

  #refusals(): Subscription[] {
    return routing(this.#subscriptions)
      .filter((one) => this.#isQuiet(one) && !isAt(one, this.#base));
  }

  #askedRoutes(): ReadonlySet<string> {
    return new Set(this.#subscriptions.get("RouteConfiguration")?.interest.names);
  }
}

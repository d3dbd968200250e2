/**
 * Make-before-break ordering on one stream. A client must never have a route to a cluster that it
 * lacks or has no endpoints for. If routes change while clusters are added, removed or still in
 * flight, the update takes three steps:
 *
 * 1. Send the union of the old and new clusters and endpoints.
 * 2. Send routes and listeners once the client has the new clusters.
 * 3. Remove the old clusters once the client has the new routes and listeners, and update
 *    those that some of their hosts have left.
 *
 * This module has no clock. The caller signals a timeout with {@link Transition.expire}, which ends
 * the wait for ACKs, but never releases a route before its clusters have been sent.
 */
import type { XdsTypeName } from "../../base/model/xds_type.ts";
import { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { collectionFromVersions } from "./initial_versions.ts";
import {
  isStalled,
  type MissingClusters,
  missingClusters,
  NOTHING_MISSING,
} from "./missing_clusters.ts";
import {
  addsRoutes,
  affectsClusters,
  hasRoutes,
  isInSync,
  isRouted,
  isSettled,
  routingSubscriptions,
} from "./client_state.ts";
import type { TransitionPhase } from "./stream.ts";
import type { Subscription } from "./subscription.ts";
import { keepingShared, nameChange, unionOf } from "./union.ts";
import {
  has,
  type IsIdle,
  partsOf,
  sameParts,
  sameXds,
  type XdsParts,
  type XdsSubscriptions,
} from "./xds_parts.ts";

/** The resources that must exist before a route can refer to them. */
type ClusterParts = Pick<XdsParts, "Cluster" | "ClusterLoadAssignment">;

/** The client's state at the start of a transition. */
interface StartState {
  readonly parts: XdsParts;
  readonly missing: MissingClusters;
  /** Whether the state comes from an earlier stream, so its routes and listeners are unknown. */
  readonly reconnected: boolean;
}

/** Moves one stream from one set of clusters to another. */
export class Transition {
  readonly #subscriptions: XdsSubscriptions;
  readonly #isIdle: IsIdle;
  /** The starting point of this leg. The client has its clusters, except those in `#missing`. */
  #base: XdsParts;
  #missing: MissingClusters;
  /** The route names that the client subscribed to at the start of this leg. */
  #subscribedRoutes: ReadonlySet<string>;
  /**
   * LDS and RDS subscriptions that had already rejected a push. The leg does not wait for their
   * ACKs.
   */
  #rejecting: readonly Subscription[];
  /** The state from which routes and listeners are currently served. */
  #routed: XdsParts;
  /** The goal of this leg. `#newest` is either the same or the goal of the next leg. */
  #goal: XdsParts;
  #newest: XdsParts;
  /** The clusters and endpoints that the client's routes may still use, apart from `#newest`. */
  #kept: ClusterParts;
  /** The clusters that were sent when the current timeout began, or could be sent at once. */
  #timed: Collection;
  #over = false;
  #timeouts = 1;
  /** Whether the client has reconnected and has not yet received routes on this stream. */
  #reconnected: boolean;

  private constructor(
    subscriptions: XdsSubscriptions,
    isIdle: IsIdle,
    { parts, missing, reconnected }: StartState,
    after: XdsParts,
  ) {
    this.#subscriptions = subscriptions;
    this.#isIdle = isIdle;
    this.#missing = missing;
    this.#reconnected = reconnected;
    this.#subscribedRoutes = this.#currentRouteNames();
    this.#base = this.#routed = parts;
    this.#rejecting = reconnected ? [] : this.#rejectingSubscriptions();
    this.#goal = this.#newest = after;
    this.#kept = parts;
    this.#timed = this.#clustersInFlight() ?? after.Cluster;
  }

  /** Returns the transition between two snapshots, or undefined if the stream needs none. */
  static between(
    subscriptions: XdsSubscriptions,
    isIdle: IsIdle,
    before: Snapshot,
    after: Snapshot,
  ): Transition | undefined {
    if (subscriptions.size < 2 || sameXds(before, after)) return undefined;
    const [old, target] = [partsOf(before), partsOf(after)];
    if (old === undefined || target === undefined) return undefined;
    // New routes are tracked as well, because the next snapshot may remove what the old ones use.
    const isAffected = affectsClusters(subscriptions, old, target) ||
      addsRoutes(subscriptions, old, target) ||
      keepingShared(old.Cluster, target.Cluster) !== target.Cluster;
    if (!isAffected || !hasRoutes(subscriptions)) return undefined;
    // A client that subscribes to clusters by name may use one until it unsubscribes, whatever its
    // routes are.
    const subscribesByName = subscriptions.get("Cluster")?.subscribed.wildcard === false;
    if (!subscribesByName && isRouted(subscriptions, target)) return undefined;
    const missing = missingClusters(subscriptions, isIdle, old);
    return new Transition(
      subscriptions,
      isIdle,
      { parts: old, missing, reconnected: false },
      target,
    );
  }

  /**
   * Returns the transition, if one is needed, for a wildcard client that reported clusters from an
   * earlier stream (`initial_resource_versions`). Its old routes refer to those clusters and are
   * otherwise unknown until it receives routes on this stream. `before` is this stream's previous
   * snapshot, if any.
   */
  static forReconnect(
    subscriptions: XdsSubscriptions,
    isIdle: IsIdle,
    before: Snapshot | undefined,
    after: Snapshot,
  ): Transition | undefined {
    const clusters = subscriptions.get("Cluster");
    const target = partsOf(after);
    if (target === undefined || !clusters?.resumed || !clusters.subscribed.wildcard) {
      return undefined;
    }
    const old = before && partsOf(before);
    if (old !== undefined && isSettled(subscriptions, old)) return undefined;
    const { initialVersions } = clusters;
    const Cluster = initialVersions === undefined
      ? old?.Cluster
      : collectionFromVersions(initialVersions, target.Cluster, clusters.subscribed);
    if (Cluster === undefined) return undefined;
    const { added, removed } = nameChange(Cluster, target.Cluster);
    // A reported cluster may still be warming. If it stops using EDS, only CDS can complete it.
    const dropsEndpoints = old !== undefined &&
      nameChange(old.ClusterLoadAssignment, target.ClusterLoadAssignment).removed.length > 0;
    if (added.length + removed.length === 0 && !dropsEndpoints) return undefined;
    const empty = (type: XdsTypeName) => Collection.empty(target[type].anyType);
    const parts = {
      Cluster,
      // Clusters of the previous snapshot may still have to be sent, and warmed with its endpoints.
      ClusterLoadAssignment: (initialVersions === undefined ? old! : target).ClusterLoadAssignment,
      Listener: empty("Listener"),
      RouteConfiguration: empty("RouteConfiguration"),
    };
    // The client may lack endpoints for the clusters that it reported.
    const unacked = Array.from(Cluster, ({ name }) => name);
    const origin: StartState = { parts, missing: { unacked, rejected: [] }, reconnected: true };
    return new Transition(subscriptions, isIdle, origin, target);
  }

  /** Whether the transition has ended, so that every type is served from the latest snapshot. */
  get over(): boolean {
    return this.#over;
  }

  /**
   * The number of timeouts that have begun. Each leg has its own, and a new leg starts when a goal is
   * reached and a newer snapshot exists. A timeout that does not end the transition starts another.
   */
  get timeouts(): number {
    return this.#timeouts;
  }

  get phase(): TransitionPhase {
    if (this.#routed !== this.#goal) return "clusters";
    const hasRouting = routingSubscriptions(this.#subscriptions).length > 0;
    return !hasRouting || this.#isRouted() ? "removal" : "routes";
  }

  /** Whether pushes of this type are currently blocked. */
  blocks(type: XdsTypeName): boolean {
    return this.#reconnected && this.#routed === this.#base &&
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
        return keepingShared(this.#base[type], unionOf(this.#kept[type], this.#newest[type]));
      case "Listener":
      case "RouteConfiguration":
        return this.blocks(type) ? undefined : this.#routed[type];
    }
  }

  /** Switches to a newer snapshot: clusters and endpoints now, routes once the client is ready. */
  retarget(snapshot: Snapshot): void {
    const newest = partsOf(snapshot);
    if (newest === undefined || sameParts(newest, this.#newest)) return;
    // A reported cluster has no content, so one that has since been sent must not revert to it.
    if (this.#goal === this.#newest || this.#reconnected) this.#keep(this.#newest);
    this.#newest = newest;
  }

  /** Advances as far as the client's ACKs allow. */
  advance(): void {
    do this.#route(); while (this.#finishLeg());
  }

  /**
   * Handles a timeout. Routes move to the latest state whose clusters the client has had for the
   * whole timeout. The transition ends if that is the latest snapshot.
   *
   * Envoy withholds the ACK of a CDS push while any cluster is warming, which takes minutes if DNS
   * does not answer. Newer clusters cannot be sent until then, so their routes keep waiting.
   */
  expire(): void {
    if (this.#isOverdue(this.#newest)) {
      this.#base = this.#routed = this.#goal = this.#newest;
      this.#over = true;
      return;
    }
    if (this.#isOverdue(this.#goal)) {
      // The goal's clusters count as delivered. The old ones stay until the routes are accepted.
      const { Cluster, ClusterLoadAssignment } = this.#goal;
      this.#base = { ...this.#base, Cluster, ClusterLoadAssignment };
      this.#missing = NOTHING_MISSING;
      this.#routed = this.#goal;
      this.#goal = this.#newest;
    }
    this.#startTimeout();
  }

  /** Whether all clusters of `parts` were sent for the whole timeout, and still are. */
  #isOverdue({ Cluster }: XdsParts): boolean {
    // A client that subscribes by name gets a cluster only after the route that names it.
    if (!this.#subscriptions.get("Cluster")?.subscribed.wildcard) return true;
    const isWithin = (sent: Collection): boolean => nameChange(sent, Cluster).added.length === 0;
    return isWithin(this.#timed) && isWithin(this.#clustersInFlight() ?? Cluster);
  }

  #clustersInFlight(): Collection | undefined {
    return this.#subscriptions.get("Cluster")?.inFlight;
  }

  #startTimeout(): void {
    this.#timed = this.#clustersInFlight() ?? this.#goal.Cluster;
    this.#timeouts++;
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
  #finishLeg(): boolean {
    if (this.#over || this.#routed !== this.#goal) return false;
    if (!this.#isRouted() || !this.#isReleased()) return false;
    this.#base = this.#goal;
    this.#reconnected = false;
    this.#missing = NOTHING_MISSING;
    this.#subscribedRoutes = this.#currentRouteNames();
    this.#rejecting = this.#rejectingSubscriptions();
    if (this.#goal === this.#newest) {
      this.#over = true;
      return false;
    }
    this.#kept = this.#base;
    this.#goal = this.#newest;
    this.#startTimeout();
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
    if (!clusters?.subscribed.wildcard) return true;
    const { added } = nameChange(this.#base.Cluster, parts.Cluster);
    if (!added.every((name) => this.#hasCluster(name) && this.#hasEndpoints(name))) return false;
    const fresh = nameChange(this.#base.ClusterLoadAssignment, parts.ClusterLoadAssignment).added;
    if (!fresh.every((name) => !has(parts.Cluster, name) || this.#hasEndpoints(name))) return false;
    const { unacked, rejected } = this.#missing;
    const isNeeded = (name: string) => has(parts.Cluster, name);
    return unacked.every((name) =>
      !isNeeded(name) || (this.#hasCluster(name) && this.#hasEndpoints(name))
    ) && rejected.every((name) => !isNeeded(name) || this.#isSettled(name));
  }

  /** Whether a previously rejected cluster has since been accepted or is not being retried. */
  #isSettled(name: string): boolean {
    return isStalled(this.#subscriptions, this.#isIdle, name, this.#hasCluster(name)) ||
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
    const usesEds = has(this.#newest.Cluster, name)
      ? has(this.#newest.ClusterLoadAssignment, name)
      : has(this.#kept.ClusterLoadAssignment, name);
    return !usesEds || (this.#subscriptions.get("ClusterLoadAssignment")?.has(name) ?? false);
  }

  /** Whether a client that has the new routes and listeners has stopped using the old clusters. */
  #isReleased(): boolean {
    const clusters = this.#subscriptions.get("Cluster");
    // A client without CDS, such as Dubbo, stays subscribed to endpoints that no route refers to.
    if (clusters === undefined) return true;
    if (clusters.subscribed.wildcard) return this.#hasNewRoutes();
    const { removed } = nameChange(this.#kept.Cluster, this.#goal.Cluster);
    return !removed.some((name) => clusters.subscribed.has(name));
  }

  /**
   * Whether a client with a wildcard LDS subscription has the routes that its listeners need. A new
   * listener takes over only once it has its routes. Until then the old listener serves the old
   * routes.
   */
  #hasNewRoutes(): boolean {
    if (this.#subscriptions.get("Listener")?.subscribed.wildcard !== true) return true;
    const routes = this.#subscriptions.get("RouteConfiguration");
    const { RouteConfiguration } = this.#goal;
    const { added } = nameChange(this.#base.RouteConfiguration, RouteConfiguration);
    const hasRoute = (name: string) => routes?.has(name) ?? false;
    if (!added.every(hasRoute)) return false;
    for (const name of this.#subscribedRoutes) {
      if (has(RouteConfiguration, name) && !hasRoute(name)) return false;
    }
    return true;
  }

  /** Whether the client has accepted the goal's routes and listeners, ignoring past rejections. */
  #isRouted(): boolean {
    const all = routingSubscriptions(this.#subscriptions);
    if (this.#reconnected && all.length === 0) return false; // not requested yet
    return all.every((one) =>
      isInSync(one, this.#goal) || (this.#rejecting.includes(one) && this.#isIdle(one))
    );
  }

  #rejectingSubscriptions(): Subscription[] {
    return routingSubscriptions(this.#subscriptions)
      .filter((one) => this.#isIdle(one) && !isInSync(one, this.#base));
  }

  #currentRouteNames(): ReadonlySet<string> {
    return new Set(this.#subscriptions.get("RouteConfiguration")?.subscribed.names);
  }
}

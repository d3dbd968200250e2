/** Writes the weight of each service's primary into the routes that lead to it. */
import type { Resource } from "../../../base/model/resource.ts";
import type { Service } from "../../../base/model/service.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { routesOf } from "../../../core/rollout/overlay.ts";
import { switchWeightsOf, withSwitchWeights } from "../../../core/safety/switch_weights.ts";
import type { Collection } from "../../../core/snapshot/collection.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";

export interface Weighted {
  readonly service: Service;
  readonly weight: number;
}

/** The last edit of each VirtualService, with the weights that it has. */
const edits = new WeakMap<Resource, { readonly key: string; readonly edited: Resource }>();

/** Returns the local VirtualServices of a snapshot that may lead to one of the services, edited. */
export function weightedRoutes(snapshot: Snapshot, services: readonly Weighted[]): Resource[] {
  if (services.length === 0) return [];
  const byHost = Map.groupBy(
    services.flatMap((one) => one.service.hosts.map((host) => ({ ...one, host }))),
    ({ host }) => host.toLowerCase(),
  );
  return switchingIn(routesOf(snapshot))
    .filter(({ name }) => sourceOf(snapshot.origins, "VirtualService", name) === undefined)
    .map((route) => withWeights(route, byHost));
}

/** The user's own VirtualService can have any name and namespace, so all are searched. */
const switchingIn = cachedByIdentity((routes: Collection): readonly Resource[] =>
  routes.runs().flatMap(switchingInRun)
);

const switchingInRun = cachedByIdentity((run: readonly Resource[]): readonly Resource[] =>
  run.filter((route) => switchWeightsOf([route]).size > 0)
);

/** Returns the route with its weights. If services share a host, that of its namespace counts. */
function withWeights(route: Resource, byHost: ReadonlyMap<string, Weighted[]>): Resource {
  const weights = new Map<string, number>();
  for (const host of switchWeightsOf([route]).keys()) {
    const candidates = byHost.get(host) ?? [];
    const near = candidates.find(({ service }) => route.name.startsWith(`${service.namespace}/`));
    const weight = (near ?? candidates[0])?.weight;
    if (weight !== undefined) weights.set(host, weight);
  }
  const key = [...weights].join();
  const last = edits.get(route);
  if (last?.key === key) return last.edited;
  const edited = withSwitchWeights(route, weights);
  edits.set(route, { key, edited });
  return edited;
}

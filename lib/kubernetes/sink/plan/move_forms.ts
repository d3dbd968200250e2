/**
 * A site expands `toCluster` without knowing the cluster. This edits those objects for the Service
 * that the cluster has, as `judge/moves.ts` has decided. No I/O.
 */
import {
  machinesHost,
  machinesName,
  TO_CLUSTER_ANNOTATION,
} from "../../../base/model/cluster_move.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import type { ClusterService } from "../../../base/model/service_clash.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { encodeResource } from "../../../base/wire/encode_resource.ts";
import type { VirtualService } from "../../../base/wire/istio.ts";
import { virtualServiceCodec } from "../../../base/wire/messages.ts";
import { moveTargets } from "../../../core/convert/cluster_move.ts";
import { ROUTE } from "../../../core/safety/stages/objects.ts";
import type { Collection, Collections } from "../../../core/snapshot/collection.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { editEntry, MAX_TOTAL_WEIGHT, totalWeightOf } from "../../../core/snapshot/endpoints.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { summarizeDesired } from "../live/objects.ts";
import type { SpecSummary } from "../live/spec_summary.ts";

/** The differences between what a site has sent for one service, and what is written. */
export interface MoveForm {
  /** The entry with the Service's host. */
  readonly entry: Resource;
  readonly host: string;
  /** The share that stays in force while the wanted one waits. */
  readonly keptShare?: number | undefined;
  /** The share in the owner's routes, if it is not the wanted one. */
  readonly routedShare?: number | undefined;
  /** The Service's names for the entry's ports, by number. Istio then adds the machines to it. */
  readonly portNames?: Readonly<Record<number, string>> | undefined;
  /** Set if the route keeps the service's name, in place of the derived one. */
  readonly keepsRouteName?: boolean;
}

/** A pod has the weight 1, so the machines get practically all traffic beside ready pods too. */
export const MACHINE_WEIGHT = 10_000;

/** Half of Envoy's range stays free for the pods, and for the endpoints that a stage retains. */
export function machineWeightFactor(endpoints: readonly { readonly weight?: number }[]): number {
  const room = Math.floor(MAX_TOTAL_WEIGHT / 2 / totalWeightOf(endpoints));
  return Math.max(1, Math.min(MACHINE_WEIGHT, room));
}

/**
 * Returns undefined if Istio cannot add the entry's endpoints to the Service. It matches ports by
 * their names, which an entry cannot leave out, and a Service's endpoints must be IP addresses.
 */
export function portNamesIn(
  found: ClusterService,
  { isDns, hasSelector, hasEndpoints }: Pick<SpecSummary, "isDns" | "hasSelector" | "hasEndpoints">,
  numbers: readonly number[],
): MoveForm["portNames"] {
  if (found.serviceType !== undefined || isDns || hasSelector || !hasEndpoints) return undefined;
  const names = numbers
    .map((number) => [number, found.ports?.find((one) => one.number === number)?.name] as const);
  return names.every(([, name]) => name)
    ? Object.fromEntries(names) as Record<number, string>
    : undefined;
}

/** Returns `desired` itself if nothing differs. */
export function withMoveForms(
  desired: Collections,
  forms: readonly MoveForm[],
  clusterDomain: string,
): Collections {
  const edited = new Map(desired);
  const entries = forms.filter((one) => one.portNames || one.keptShare !== undefined).map(entryOf);
  if (entries.length > 0) edited.set(SERVICE_ENTRY, desired.get(SERVICE_ENTRY)!.patch(entries, []));
  const routes = desired.get(ROUTE);
  if (routes) edited.set(ROUTE, withOldNames(withShares(routes, forms, clusterDomain), forms));
  return entries.length === 0 && edited.get(ROUTE) === routes ? desired : edited;
}

function entryOf({ entry, keptShare, portNames }: MoveForm): Resource {
  return lastEdit(entry, [keptShare, portNames], () => {
    const decoded = decodeEntry(entry)!;
    const annotations = { ...decoded.annotations };
    if (keptShare !== undefined) annotations[TO_CLUSTER_ANNOTATION] = String(keptShare);
    if (portNames === undefined) return editEntry(entry, { ...decoded, annotations }, {});
    const { ports, endpoints } = decoded.entry;
    const names = new Map(ports.map(({ name, number }) => [name, portNames[number]!]));
    const factor = machineWeightFactor(endpoints);
    return editEntry(
      entry,
      { ...decoded, annotations },
      {
        ports: ports.map((port) => ({ ...port, name: names.get(port.name)! })),
        endpoints: endpoints.map((endpoint) => ({
          ...endpoint,
          ports: Object.fromEntries(
            Object.entries(endpoint.ports).map(([name, to]) => [names.get(name) ?? name, to]),
          ),
          weight: (endpoint.weight || 1) * factor,
        })),
      },
    );
  });
}

function withShares(routes: Collection, forms: readonly MoveForm[], domain: string): Collection {
  const shares = new Map<string, number>();
  for (const { host, routedShare } of forms) {
    if (routedShare !== undefined) shares.set(host, routedShare);
  }
  if (shares.size === 0) return routes;
  const edited = Array.from(routes).flatMap((resource) => {
    const full = (host: string): string => fullHost(host, namespaceOf(resource.name), domain);
    const own = summarizeDesired(resource).routedHosts?.map((host) => shares.get(full(host)));
    if (!own?.some((share) => share !== undefined)) return [];
    const divided = <One extends DividedRoute>(route: One): One =>
      withShare(route, (host) => shares.get(full(host)));
    return lastEdit(resource, own, () =>
      editRoute(resource, resource.name, (spec) => ({
        ...spec,
        http: spec.http.map(divided),
        tcp: spec.tcp.map(divided),
      })));
  });
  return routes.patch(edited, []);
}

export interface DividedRoute {
  readonly route?: readonly {
    readonly destination?: { readonly host?: string };
    readonly weight?: number;
  }[];
}

/**
 * Gives the pods another share of a route that a site has divided, which ends with them. At 0 they
 * stay in it without a weight, so that their share can be restored while the site is away.
 */
export function withShare<One extends DividedRoute>(
  route: One,
  shareOf: (host: string) => number | undefined,
): One {
  const { weight = 0, ...pods } = route.route?.at(-1) ?? {};
  const host = pods.destination?.host ?? "";
  const share = shareOf(host);
  if (share === undefined || share === weight) return route;
  const others = route.route!.slice(0, -1);
  const isDivided = (weight > 0 || others.length > 0) &&
    others.every((one) => one.destination?.host === machinesHost(host));
  if (!isDivided) return route;
  return { ...route, route: [...moveTargets(pods, share), ...share === 0 ? [pods] : []] };
}

function withOldNames(routes: Collection, forms: readonly MoveForm[]): Collection {
  const names = forms.filter((one) => one.keepsRouteName).map(({ entry }) => entry.name);
  if (names.length === 0) return routes;
  const renamed = names.map((name) => {
    const route = routes.get(machinesName(name))!;
    return lastEdit(route, name, () => editRoute(route, name, (spec) => spec));
  });
  return routes.patch(renamed, names.map(machinesName));
}

function editRoute(
  route: Resource,
  fullName: string,
  edit: (spec: VirtualService) => VirtualService,
): Resource {
  const { labels, annotations } = summarizeDesired(route);
  const [namespace, name] = fullName.split("/") as [string, string];
  const body = virtualServiceCodec.pack(edit(decodeObject(ROUTE, route).spec as VirtualService));
  return encodeResource({ namespace, name, labels, annotations }, body);
}

const lastEdits = new WeakMap<Resource, { readonly key: string; readonly result: Resource }>();

/** Dry runs and retries know a resource by its identity, so equal edits must share one result. */
function lastEdit(resource: Resource, settings: unknown, edit: () => Resource): Resource {
  const key = JSON.stringify(settings);
  if (lastEdits.get(resource)?.key !== key) lastEdits.set(resource, { key, result: edit() });
  return lastEdits.get(resource)!.result;
}

/**
 * A split is a VirtualService that routes a host's traffic to subsets, and a canary is a version to
 * which the split does not send the most traffic. Without the split, Istio sends traffic to every
 * endpoint, so a canary would get too much.
 *
 * This file finds the changes that must wait to prevent that. New canary endpoints wait while the
 * host's first split is blocked. The removal of a split waits while a removed canary is still
 * served.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { type DecodedChange, type HostChanges, ROUTE, RULE } from "./host_changes.ts";
import {
  type Instance,
  type Labelled,
  routedSubsets,
  type TrafficObject,
  type TrafficSpec,
  withTraffic,
} from "./needs.ts";

export interface EarlyEndpoints<Own> {
  /** The change that adds the split, for which the canary endpoints wait. */
  readonly route: Own;
  readonly includes: (endpoint: Labelled) => boolean;
  /** The changes that would add a canary endpoint. */
  readonly changes: readonly Own[];
}

/** Returns the version of a change that will be served. */
type ResultOf<Own> = (change: DecodedChange<Own>) => TrafficObject | undefined;

/** Finds the new canaries of a host whose first split waits. `wanted` must be as it was sent. */
export function findEarlyEndpoints<Own>(
  { host, changes, unchanged }: HostChanges<Own>,
  resultOf: ResultOf<Own>,
): EarlyEndpoints<Own> | undefined {
  if ([...unchanged, ...changes.map(resultOf)].some((one) => isSplit(one, host))) return undefined;
  const route = changes.find(({ wanted }) => isSplit(wanted, host));
  const own = unchanged.filter(({ isForeign }) => !isForeign);
  const served = changes.map((one) => one.served);
  // A new service or host replaces no traffic.
  const hasTraffic = [...unchanged, ...served].some((one) => declares(one, host)) &&
    [...own, ...served].flatMap(endpointsIn).length > 0;
  if (route === undefined || !hasTraffic) return undefined;
  const wanted = [...unchanged, ...changes.flatMap((one) => one.wanted ?? [])];
  const subsets = subsetsOf(wanted, host);
  const isMain = mainTest(route.wanted!, subsets);
  if (!wanted.flatMap(endpointsIn).some(isMain)) return undefined;

  const versionOf = (endpoint: Labelled): string =>
    Array.from(subsets.values(), (labels) => hasLabels(endpoint, labels)).join();
  const present = [...[...unchanged, ...served].flatMap(endpointsIn), ...stayingIn(changes)];
  const versions = new Set(present.map(versionOf));
  const includes = (one: Labelled): boolean => !isMain(one) && !versions.has(versionOf(one));
  // A generated WorkloadEntry lacks the labels that only a blocked rule uses, so its entry must agree.
  const inline = wanted.filter(({ kind }) => kind === SERVICE_ENTRY).flatMap(endpointsIn);
  const byAddress = Map.groupBy(inline, ({ address }) => address);
  const isEarly = (one: Instance): boolean =>
    includes(one) && (byAddress.get(one.address)?.some(includes) ?? true);
  const adding = changes.filter((one) => endpointsIn(one.wanted).some(isEarly));
  if (adding.length === 0) return undefined;
  return { route: route.change, includes, changes: adding.map(({ change }) => change) };
}

/** Returns the changes that would end a host's split while a canary that was removed is still served. */
export function findEarlyRoutes<Own>(
  { host, changes, unchanged }: HostChanges<Own>,
  resultOf: ResultOf<Own>,
): Own[] {
  const result = changes.map(resultOf);
  if ([...unchanged, ...result].some((one) => isSplit(one, host))) return [];
  const served = [...unchanged, ...changes.flatMap((one) => one.served ?? [])];
  const listed = new Set(changes.flatMap(({ wanted }) => endpointsIn(wanted)).map(idOf));
  const removed = changes.flatMap(({ wanted }, at) =>
    endpointsIn(result[at]).filter((one) =>
      result[at]!.kind === WORKLOAD_ENTRY ? wanted === undefined : !listed.has(idOf(one))
    )
  );
  const exposesCanary = (route: TrafficObject): boolean => {
    const isMain = mainTest(route, subsetsOf(served, host));
    // A split that fails its requests protects nothing.
    const isWorking = [...unchanged, ...result].flatMap(endpointsIn).some(isMain);
    return isWorking && !removed.every(isMain);
  };
  return changes.filter((one) => isSplit(one.served, host) && exposesCanary(one.served!))
    .map(({ change }) => change);
}

/** Returns the test for the endpoints to which a route sends the most. */
function mainTest(
  route: TrafficObject,
  subsets: ReadonlyMap<string, StringMap>,
): (endpoint: Labelled) => boolean {
  const main = mainSubsetsOf(route.spec).map((name) => subsets.get(name))
    .filter((labels) => labels !== undefined);
  return (endpoint) => main.some((labels) => hasLabels(endpoint, labels));
}

function idOf({ address, ports = {} }: Instance): string {
  return canonicalJson([address, Object.values(ports)]);
}

function declares(object: TrafficObject | undefined, host: string): boolean {
  if (object?.kind !== SERVICE_ENTRY) return false;
  return object.spec.hosts?.some((one) => one.toLowerCase() === host) === true;
}

function isSplit(object: TrafficObject | undefined, host: string): boolean {
  if (object?.kind !== ROUTE || !isOfMesh(object.spec, host)) return false;
  return routedSubsets(object.spec).some((subset) => subset.host === host);
}

function isOfMesh({ hosts = [], gateways = [] }: TrafficSpec, host: string): boolean {
  return hosts.some((one) => one.toLowerCase() === host) &&
    (gateways.length === 0 || gateways.includes("mesh"));
}

function endpointsIn(object: TrafficObject | undefined): readonly Instance[] {
  if (object?.kind === WORKLOAD_ENTRY) return [object.spec];
  return object?.kind === SERVICE_ENTRY ? object.spec.endpoints ?? [] : [];
}

/** Returns the wanted versions of the served endpoints, which may get labels with a first split. */
function stayingIn(changes: readonly DecodedChange<unknown>[]): Labelled[] {
  const entries = changes.filter(({ served }) => served?.kind === SERVICE_ENTRY);
  const inline = new Set(entries.flatMap(({ served }) => endpointsIn(served)).map(idOf));
  return changes.flatMap(({ served, wanted }) =>
    endpointsIn(wanted).filter((one) => served?.kind === WORKLOAD_ENTRY || inline.has(idOf(one)))
  );
}

function subsetsOf(objects: readonly TrafficObject[], host: string): Map<string, StringMap> {
  const rules = objects.filter(({ kind, spec }) =>
    kind === RULE && spec.host?.toLowerCase() === host
  );
  const subsets = rules.flatMap(({ spec }) => spec.subsets ?? []);
  return new Map(subsets.map(({ name = "", labels = {} }) => [name, labels]));
}

/** Returns the heaviest subsets of each protocol's last route, which takes what the others leave. */
function mainSubsetsOf({ http = [], tls = [], tcp = [] }: TrafficSpec): string[] {
  return [http, tls, tcp].flatMap((routes) => {
    const destinations = withTraffic(routes.at(-1)?.route ?? []);
    const most = Math.max(...destinations.map(({ weight = 0 }) => weight));
    return destinations.filter(({ weight = 0 }) => weight === most)
      .flatMap(({ destination }) => destination?.subset || []);
  });
}

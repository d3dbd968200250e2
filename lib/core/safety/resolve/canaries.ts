/**
 * A service has two endpoints of v1. One save adds an endpoint of v2, and a split: a VirtualService
 * that sends 5 % of the requests to v2, the canary. If that VirtualService is blocked and the
 * endpoint is served, Istio uses all three endpoints alike, and v2 gets a third. So the new endpoint
 * waits for the split.
 *
 * The reverse happens when a save removes both, and the endpoint's removal is blocked. Then the
 * removal of the split waits.
 *
 * This file finds the changes that must wait in either case. The version to which a split sends the
 * most is the main one, and every other is a canary.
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

type EndpointTest = (endpoint: Labelled) => boolean;

/** Finds the new canaries of a host whose first split waits. `wanted` must be as it was sent. */
export function findEarlyEndpoints<Own>(
  ofHost: HostChanges<Own>,
  resultOf: ResultOf<Own>,
): EarlyEndpoints<Own> | undefined {
  const { host, changes } = ofHost;
  if (willHaveSplit(ofHost, resultOf)) return undefined;
  const route = changes.find(({ wanted }) => isSplit(wanted, host));
  if (route === undefined || !hasTraffic(ofHost)) return undefined;
  const isNewCanary = newCanaryTest(ofHost, route.wanted!);
  if (isNewCanary === undefined) return undefined;
  const adding = changesThatAdd(ofHost, isNewCanary);
  if (adding.length === 0) return undefined;
  return { route: route.change, includes: isNewCanary, changes: adding };
}

/** Returns the changes that would end a host's split while a canary that was removed is still served. */
export function findEarlyRoutes<Own>(ofHost: HostChanges<Own>, resultOf: ResultOf<Own>): Own[] {
  const { host, changes, unchanged } = ofHost;
  if (willHaveSplit(ofHost, resultOf)) return [];
  const served = [...unchanged, ...changes.flatMap((one) => one.served ?? [])];
  const remaining = [...unchanged, ...changes.map(resultOf)].flatMap(endpointsIn);
  const removed = removedButServed(changes, resultOf);
  const exposesCanary = (route: TrafficObject): boolean => {
    const isMain = mainTest(route, subsetsOf(served, host));
    // A split that fails its requests protects nothing.
    const isWorking = remaining.some(isMain);
    return isWorking && !removed.every(isMain);
  };
  return changes.filter((one) => isSplit(one.served, host) && exposesCanary(one.served!))
    .map(({ change }) => change);
}

function willHaveSplit<Own>(
  { host, changes, unchanged }: HostChanges<Own>,
  resultOf: ResultOf<Own>,
): boolean {
  return [...unchanged, ...changes.map(resultOf)].some((one) => isSplit(one, host));
}

/** Whether the source serves the host already. A new service or host replaces no traffic. */
function hasTraffic({ host, changes, unchanged }: HostChanges<unknown>): boolean {
  const own = unchanged.filter(({ isForeign }) => !isForeign);
  const served = changes.map((one) => one.served);
  const isDeclared = [...unchanged, ...served].some((one) => declares(one, host));
  return isDeclared && [...own, ...served].flatMap(endpointsIn).length > 0;
}

/**
 * Returns the test for the endpoints of a canary that has none yet, or undefined if the main version
 * would have no endpoint.
 */
function newCanaryTest(
  ofHost: HostChanges<unknown>,
  split: TrafficObject,
): EndpointTest | undefined {
  const { host, changes, unchanged } = ofHost;
  const wanted = wantedObjects(ofHost);
  const subsets = subsetsOf(wanted, host);
  const isMain = mainTest(split, subsets);
  if (!wanted.flatMap(endpointsIn).some(isMain)) return undefined;
  const versionOf = (endpoint: Labelled): string =>
    Array.from(subsets.values(), (labels) => hasLabels(endpoint, labels)).join();
  const served = [...unchanged, ...changes.map((one) => one.served)].flatMap(endpointsIn);
  const presentVersions = new Set([...served, ...stayingIn(changes)].map(versionOf));
  return (endpoint) => !isMain(endpoint) && !presentVersions.has(versionOf(endpoint));
}

function changesThatAdd<Own>(ofHost: HostChanges<Own>, isNewCanary: EndpointTest): Own[] {
  const entries = wantedObjects(ofHost).filter(({ kind }) => kind === SERVICE_ENTRY);
  const byAddress = Map.groupBy(entries.flatMap(endpointsIn), ({ address }) => address);
  // A generated WorkloadEntry lacks the labels that only a blocked rule uses, so its entry must agree.
  const isEarly = (one: Instance): boolean =>
    isNewCanary(one) && (byAddress.get(one.address)?.some(isNewCanary) ?? true);
  return ofHost.changes.filter(({ wanted }) => endpointsIn(wanted).some(isEarly))
    .map(({ change }) => change);
}

/** Returns the endpoints that the source has removed, and that a blocked change keeps served. */
function removedButServed<Own>(
  changes: readonly DecodedChange<Own>[],
  resultOf: ResultOf<Own>,
): Instance[] {
  const listed = new Set(changes.flatMap(({ wanted }) => endpointsIn(wanted)).map(idOf));
  return changes.flatMap((change) => {
    const result = resultOf(change);
    return endpointsIn(result).filter((one) =>
      result!.kind === WORKLOAD_ENTRY ? change.wanted === undefined : !listed.has(idOf(one))
    );
  });
}

function wantedObjects({ changes, unchanged }: HostChanges<unknown>): TrafficObject[] {
  return [...unchanged, ...changes.flatMap((one) => one.wanted ?? [])];
}

/** Returns the test for the endpoints to which a route sends the most. */
function mainTest(
  route: TrafficObject,
  subsets: ReadonlyMap<string, StringMap>,
): EndpointTest {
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

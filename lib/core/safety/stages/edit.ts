/**
 * To divide the edit of a route into stages, the served objects must be compared with the wanted
 * ones, although the edit may rename them. This file pairs each served object with the wanted
 * object that replaces it (its successor). It then describes both sides as layouts: plain lists of
 * routes, subsets and endpoints that use the same names.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { SOURCE_LABEL } from "../../../base/model/shared_hosts.ts";
import type { SpecByKind, WorkloadEntry } from "../../../base/wire/istio.ts";
import { decodeObject, NO_SPEC } from "../../snapshot/decode_object.ts";
import { onPorts } from "../../snapshot/endpoints.ts";
import { isOfRegistry, SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../snapshot/instances.ts";
import { encode } from "./encode.ts";
import { implicitRoutes } from "./implicit_routes.ts";
import type {
  Decoded,
  DefinedSubset,
  LayoutEndpoint,
  LayoutRoute,
  TrafficLayout,
} from "./layout.ts";
import { type RelatedObjects, ROUTE, RULE, type StagedObject, temporaryName } from "./objects.ts";
import { distinctForms } from "./repeated_endpoints.ts";

export type EntrySpec = Decoded<SpecByKind["ServiceEntry"]>;
export type RuleSpec = Decoded<SpecByKind["DestinationRule"]>;

export interface Objects {
  readonly entries: readonly EntrySpec[];
  readonly workloads: readonly Decoded<WorkloadEntry>[];
  readonly rules: readonly RuleSpec[];
  readonly routes: readonly Decoded<SpecByKind["VirtualService"]>[];
}

export interface Edit {
  readonly before: Objects;
  readonly after: Objects;
  /** The served endpoints and subsets, filed under the names of the wanted objects. */
  readonly served: TrafficLayout;
  readonly wanted: TrafficLayout;
  /**
   * The wanted versions of each served entry that has one, also under other names. There are several
   * if the edit divides its hosts.
   */
  readonly successors: ReadonlyMap<EntrySpec, readonly EntrySpec[]>;
  /** The wanted routes of new hosts, which replace no route and so do not wait. */
  readonly newRoutes: readonly LayoutRoute[];
}

export interface Surroundings {
  /** Whether a served object, or one of its inline endpoints, may outlast the edit. Default: yes. */
  readonly mayRetain?: ((holder: StagedObject, endpoint?: WorkloadEntry) => boolean) | undefined;
  /** Returns the source label of a wanted entry's owner. Only merged endpoints carry that label. */
  readonly ownerOf?: ((entry: string) => string) | undefined;
  /** Further endpoints of the hosts, which stages cannot change. */
  readonly others?: readonly Pick<LayoutEndpoint, "hosts" | "labels">[] | undefined;
}

/** Reads an edit. Returns undefined if the served routes cannot stay beside the wanted objects. */
export function readEdit(group: RelatedObjects, surroundings: Surroundings): Edit | undefined {
  const { mayRetain = () => true, ownerOf, others = [] } = surroundings;
  const isRule = ({ kind }: StagedObject) => kind === ROUTE || kind === RULE;
  if (group.served.some((one) => isRule(one) && !mayRetain(one))) return undefined;
  const current = decodeAll(group.served.filter((one) => mayRetain(one)));
  const after = decodeAll(group.wanted);
  if (current === undefined || after === undefined) return undefined;
  const before = {
    ...current,
    rules: movedAside(RULE, current.rules, after.rules, ruleHosts),
    routes: movedAside(ROUTE, current.routes, after.routes, entryHosts),
  };
  const pairs = pair(before.entries, after.entries, entryHosts);
  const named = portsNamedBy(before.routes);
  if (pairs.entries().some(([old, next]) => !keepsReach(old, next, named))) return undefined;
  const successors = new Map(Array.from(pairs, ([old, next]) => {
    const further = furtherSuccessors(old, next, before.entries, after.entries);
    return [old, [next, ...further.filter((one) => keepsReach(old, one, named))]];
  }));
  const ruleSuccessors = pair(before.rules, after.rules, ruleHosts);

  const fixed = others.map((
    one,
    at,
  ): [string, LayoutEndpoint] => [`${at}`, { ...one, isFixed: true }]);
  const otherHosts = others.flatMap(({ hosts }) => hosts);
  const hostsBefore = hostsIn(before, otherHosts);
  const hostsAfter = hostsIn(after, otherHosts);
  const isKnownIn = ({ routes }: Objects, hosts: TrafficLayout["hosts"]) => {
    const routed = new Set(routes.flatMap(entryHosts));
    return (host: string) => hosts.has(host) || routed.has(host);
  };
  const wasKnown = isKnownIn(before, hostsBefore);
  const isKnown = isKnownIn(after, hostsAfter);
  const continues = ({ origin }: LayoutRoute) =>
    origin.spec.hosts.length === 0 ||
    entryHosts(origin).some((one) => wasKnown(one) && isKnown(one));
  const oldRoutes = before.routes.map(toRoute).filter(continues);
  const { routes = [], newRoutes = [] } = Object.groupBy(
    after.routes.map(toRoute),
    (route) => continues(route) ? "routes" : "newRoutes",
  );
  const services = [...after.entries.map(entryHosts), ...others.map(({ hosts }) => hosts)]
    .map((hosts) => hosts.filter((host) => hostsBefore.has(host)));

  const wantedNames = new Set(after.entries.map(({ resource }) => resource.name));
  const retainable = (entry: EntrySpec): [string, LayoutEndpoint][] => {
    // If its hosts end and its name passes to others, those must not get its endpoints.
    if (!successors.has(entry) && wantedNames.has(entry.resource.name)) return [];
    return (successors.get(entry) ?? [entry]).flatMap((holder) => retainableIn(holder, entry));
  };
  const retainableIn = (holder: EntrySpec, entry: EntrySpec): [string, LayoutEndpoint][] => {
    const siteOf = ({ labels }: WorkloadEntry) =>
      labels[SOURCE_LABEL] ?? ownerOf?.(holder.resource.name);
    // A site that has no endpoint left has lost its tunnel or its rights, or is withdrawn.
    const sites = new Set(holder.spec.endpoints.map(siteOf));
    // A machine that two sites have is listed under only one of them. An address with ports of its
    // own may be that of a tunnel, which all sites share.
    const machines = new Set(
      holder.spec.endpoints.filter(({ ports }) => Object.keys(ports).length === 0)
        .map(({ address }) => address),
    );
    const isRetainable = (spec: WorkloadEntry) =>
      (sites.has(siteOf(spec)) || machines.has(spec.address)) &&
      mayRetain({ kind: SERVICE_ENTRY, resource: entry.resource }, spec);
    return inlineOf(entry, holder, isRetainable);
  };
  const { staying = [], renamed = [] } = Object.groupBy(
    before.entries,
    (one) => pairs.get(one)?.resource.name === one.resource.name ? "staying" : "renamed",
  );
  const listed = new Map(after.entries.flatMap((entry) => inlineOf(entry, entry, () => true)));
  // The parts of a host that is new to the group replace nothing, so every stage has them. So do
  // the endpoints of one that had only a route.
  const isNew = (host: string) => hostsAfter.has(host) && !wasKnown(host);
  const subsets = after.rules.flatMap((rule) => subsetsOf(rule, rule));
  const served: TrafficLayout = {
    routes: [...oldRoutes, ...implicitRoutes(oldRoutes, routes, services)],
    subsets: distinct([
      ...before.rules.flatMap((rule) => subsetsOf(rule, ruleSuccessors.get(rule) ?? rule)),
      ...subsets.filter(({ host }) => isNew(host)),
    ]),
    endpoints: new Map([
      ...distinctForms([...staying, ...renamed].flatMap(retainable), listed),
      ...listed.entries().filter(([, { hosts }]) => !hosts.some((one) => hostsBefore.has(one))),
      ...workloadsOf(before),
      ...fixed,
    ]),
    hosts: hostsBefore,
  };
  const wanted: TrafficLayout = {
    routes: [...routes, ...implicitRoutes(routes, oldRoutes, services)],
    subsets,
    endpoints: new Map([
      ...listed,
      ...workloadsOf(after),
      ...fixed,
    ]),
    hosts: hostsAfter,
  };
  return { before, after, served, wanted, successors, newRoutes };
}

export function entryHosts({ spec }: Decoded<{ readonly hosts: readonly string[] }>): string[] {
  return spec.hosts.map((host) => host.toLowerCase());
}

function ruleHosts({ spec }: RuleSpec): string[] {
  return [spec.host.toLowerCase()];
}

/** Renames each served object whose name the edit gives to other hosts, so that a stage can have both. */
function movedAside<Kind extends typeof RULE | typeof ROUTE, One extends Decoded<SpecByKind[Kind]>>(
  kind: Kind,
  before: readonly One[],
  after: readonly One[],
  hostsOf: (object: One) => readonly string[],
): One[] {
  const served = new Set(before.map(({ resource }) => resource.name));
  const wanted = new Map(after.map((one) => [one.resource.name, hostsOf(one)]));
  return before.flatMap((one) => {
    const hosts = hostsOf(one);
    const next = wanted.get(one.resource.name) ?? hosts;
    if (hosts.length === 0 || hosts.some((host) => next.includes(host))) return [one];
    const name = temporaryName(one.resource.name, hosts);
    if (served.has(name)) return [];
    return [{ ...one, resource: encode(kind, one, one.spec, { name }).resource }];
  });
}

const decoded = cachedByIdentity((_: object): { value?: Decoded<object> } => ({}));

/** Returns the ServiceEntries among `objects`, or none if one of them is malformed. */
export function decodeEntries(objects: readonly StagedObject[]): readonly EntrySpec[] {
  return decodeAll(objects.filter(({ kind }) => kind === SERVICE_ENTRY))?.entries ?? [];
}

/** Returns undefined if an object is malformed. */
export function decodeAll(objects: readonly StagedObject[]): Objects | undefined {
  const decode = ({ kind, resource }: StagedObject): Decoded<object> =>
    decoded(resource).value ??= { resource, ...decodeObject(kind, resource) };
  if (objects.some((one) => decode(one).spec === NO_SPEC)) return undefined;
  const ofKind = <Kind extends keyof SpecByKind>(kind: Kind) =>
    objects.filter((one) => one.kind === kind).map(decode) as Decoded<SpecByKind[Kind]>[];
  return {
    entries: ofKind(SERVICE_ENTRY),
    workloads: ofKind(WORKLOAD_ENTRY),
    rules: ofKind(RULE),
    routes: ofKind(ROUTE),
  };
}

/**
 * Finds the successor of each object among the wanted objects for the same host: the one with the
 * same name, one with a new name, or the only one, as when a renamed object is served under both
 * names.
 */
function pair<One extends Decoded<object>>(
  before: readonly One[],
  after: readonly One[],
  hostsOf: (object: One) => readonly string[],
): Map<One, One> {
  const taken = new Set(before.map(({ resource }) => resource.name));
  const byHost = new Multimap<One>();
  for (const one of after) for (const host of hostsOf(one)) byHost.add(host, one);
  const successors = new Map<One, One>();
  for (const old of before) {
    const candidates = [...new Set(hostsOf(old).flatMap((host) => [...byHost.get(host)]))];
    const next = candidates.find(({ resource }) => resource.name === old.resource.name) ??
      candidates.find(({ resource }) => !taken.has(resource.name) || candidates.length === 1);
    if (next === undefined) continue;
    successors.set(old, next);
    taken.add(next.resource.name);
  }
  return successors;
}

/** Returns the entries that take over the hosts which only `old` has, and which `next` leaves. */
function furtherSuccessors(
  old: EntrySpec,
  next: EntrySpec,
  before: readonly EntrySpec[],
  after: readonly EntrySpec[],
): EntrySpec[] {
  const left = entryHosts(old).filter((host) => !entryHosts(next).includes(host));
  if (left.length === 0) return [];
  const declared = new Set(before.filter((one) => one !== old).flatMap(entryHosts));
  const passing = left.filter((host) => !declared.has(host));
  return after.filter((one) => entryHosts(one).some((host) => passing.includes(host)));
}

/** Whether the old routes find their ports and workloads in the next version of an entry. */
function keepsReach(old: EntrySpec, next: EntrySpec, named: ReadonlySet<number>): boolean {
  const selectorOf = ({ spec: { workloadSelector }, resource }: EntrySpec) =>
    workloadSelector && `${namespaceOf(resource.name)} ${canonicalJson(workloadSelector)}`;
  const numbers = new Set(next.spec.ports.map(({ number }) => number));
  return selectorOf(old) === selectorOf(next) &&
    old.spec.ports.every(({ number }) => numbers.has(number) || !named.has(number));
}

function portsNamedBy(routes: Objects["routes"]): Set<number> {
  const all = routes.flatMap(({ spec }) => [...spec.http, ...spec.tls, ...spec.tcp]);
  return new Set(all.flatMap(({ match, route }) => [
    ...match.map(({ port }) => port),
    ...route.flatMap(({ destination }) => destination?.port?.number ?? []),
  ]));
}

function hostsIn({ entries }: Objects, others: readonly string[]): TrafficLayout["hosts"] {
  const hosts = new Map<string, "inline" | "selector">(others.map((host) => [host, "inline"]));
  for (const entry of entries) {
    for (const host of entryHosts(entry)) {
      if (entry.spec.workloadSelector) hosts.set(host, "selector");
      else if (!hosts.has(host)) hosts.set(host, "inline");
    }
  }
  return hosts;
}

function toRoute(origin: LayoutRoute["origin"]): LayoutRoute {
  return { name: origin.resource.name, spec: origin.spec, origin };
}

/** An object that is served under two names has one successor, which must get each subset once. */
function distinct(subsets: readonly DefinedSubset[]): DefinedSubset[] {
  return [...new Map(subsets.map((one) => [`${one.rule} ${one.spec.name}`, one])).values()];
}

function subsetsOf({ spec: { host, subsets } }: RuleSpec, holder: RuleSpec): DefinedSubset[] {
  return subsets.map((spec) => ({ rule: holder.resource.name, host: host.toLowerCase(), spec }));
}

/** Returns the endpoints of `entry` as `holder` would list them. Each keeps its target ports. */
function inlineOf(
  entry: EntrySpec,
  holder: EntrySpec,
  isIncluded: (endpoint: WorkloadEntry) => boolean,
): [string, LayoutEndpoint][] {
  const { resource: { name }, spec: { ports } } = holder;
  const hosts = entryHosts(holder);
  const isFixed = isOfRegistry(holder.resource);
  const counts = new Map<string, number>();
  return entry.spec.endpoints.filter(isIncluded).flatMap((own) => {
    const spec = entry === holder ? own : onPorts(own, entry.spec.ports, ports, true);
    if (spec === undefined) return [];
    const targets = ports.map((port) => spec.ports[port.name] ?? (port.targetPort || port.number));
    const place = `${name} ${spec.network} ${spec.address} ${targets}`;
    const count = counts.get(place) ?? 0;
    counts.set(place, count + 1);
    const inline = { entry: name, spec, firstId: `${place} 0` };
    return [[`${place} ${count}`, { hosts, labels: spec.labels, isFixed, inline }]];
  });
}

function workloadsOf({ entries, workloads }: Objects): [string, LayoutEndpoint][] {
  return workloads.map((workload) => {
    const { name } = workload.resource;
    const labels = { ...workload.spec.labels, ...workload.labels };
    const selecting = entries.filter(({ resource, spec: { workloadSelector } }) =>
      workloadSelector !== undefined && namespaceOf(resource.name) === namespaceOf(name) &&
      hasLabels({ labels }, workloadSelector.labels)
    );
    return [name, { hosts: selecting.flatMap(entryHosts), labels, workload }];
  });
}

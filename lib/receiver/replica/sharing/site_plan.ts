/** Plans the objects of one site when replicas merge endpoints. Does no I/O. */
import {
  isGone,
  type LiveObject,
  ownerLabel,
  summarizeDesired,
  VERSION_KEY,
} from "../../../sinks/kubernetes/objects.ts";
import {
  type Membership,
  type Plan,
  plan,
  type PlanInput,
} from "../../../sinks/kubernetes/plan.ts";
import type {
  SharingInput,
  SitePlan,
  SitePlanner,
} from "../../../sinks/kubernetes/site_planner.ts";
import { keyOf, type ObjectName } from "../../../model/blocks.ts";
import { departureFrom, entriesOf } from "./members.ts";
import { type GrantsOf, liveClaims } from "../../../sinks/kubernetes/confinement.ts";
import { type EntryDecision, SiteEntries } from "./site_entries.ts";
import { namespaceOf } from "../../../model/resource.ts";
import { canonicalHost } from "../../../snapshot/grants/hosts.ts";
import { existingWorkloads } from "../../../sinks/kubernetes/workloads/changes.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../snapshot/instances.ts";
import { definitionOf, sharedIdOf } from "./definition.ts";
import type { Collections } from "../../../publish/source_states.ts";
import { ObjectIndex } from "../../../sinks/kubernetes/object_index.ts";
import { WorkloadGenerator } from "../../../sinks/kubernetes/workloads/generate.ts";
import { blockCauseOf, type Problem } from "../../../sinks/kubernetes/findings.ts";
import { SELECTOR_KEY } from "../../../sinks/kubernetes/spec_summary.ts";
import { type Claims, claimsOfResource } from "../../../snapshot/grants/claims.ts";
import { differentRule } from "./findings.ts";
import { Collection } from "../../../snapshot/collection.ts";
import { RULE_KINDS } from "../../../model/shared_hosts.ts";
import type { Departure } from "../../../sinks/kubernetes/departure.ts";

export const SITE_PLANNER: SitePlanner = {
  entriesToShare,
  joinRule,
  findMemberships,
  plan: planSite,
};

/** Returns the test whether a site may add its endpoints to another owner's entry. */
function joinRule(
  input: PlanInput,
  grantsOf: GrantsOf | undefined,
): SharingInput["mayJoin"] {
  const domain = input.clusterDomain;
  return (entry) => {
    if (input.mayWrite?.(input.owner, namespaceOf(entry.name)) === false) return false;
    const { confined, hosts = [] } = grantsOf?.(entry) ?? {};
    const granted = hosts.map((host) => canonicalHost(host, domain));
    return !confined || liveClaims(entry, domain).hosts.every((host) => granted.includes(host));
  };
}

function findMemberships(
  input: PlanInput,
  mayJoin: SharingInput["mayJoin"],
): Map<string, Membership> {
  const { objects } = input;
  const owner = ownerLabel(input.owner);
  const memberships = new Map<string, Membership>();
  for (const [name, workloads] of existingWorkloads(input)) {
    const found = objects.get(SERVICE_ENTRY, name);
    if (found?.owner === owner && !isGone(found)) continue;
    // After a site has moved to another host, its newest endpoints serve that one.
    const wanted = input.desired.get(SERVICE_ENTRY)?.get(name);
    const wantedId = wanted && definitionOf(wanted)?.id;
    const entries = [...new Set(workloads.flatMap((one) => entriesOf(objects, one)))]
      .filter((one) => one.owner !== owner && mayJoin(one));
    const entry = entries.find((one) => sharedIdOf(one) === wantedId) ?? entries[0];
    if (entry === undefined) continue;
    const asOwn = {
      ...entry,
      name,
      owner,
      labels: {},
      annotations: {},
      isWritten: true,
      isTerminating: false,
    };
    memberships.set(name, { entry, asOwn, workloads });
  }
  return memberships;
}

function entriesToShare(desired: Collections, objects: ObjectIndex): string[] {
  return [...desired.get(SERVICE_ENTRY) ?? []].flatMap((resource) => {
    const others = summarizeDesired(resource).hosts.flatMap((host) => [...objects.find(host)]);
    return [resource, ...others.filter(sharedIdOf)].map(({ name }) => name);
  });
}

function* planSite(
  input: SharingInput,
  generator: WorkloadGenerator,
): Generator<void, SitePlan> {
  generator.startPlan();
  const entries = input.desired.get(SERVICE_ENTRY)!;
  const names = new Set([
    ...Array.from(entries, ({ name }) => name),
    ...existingWorkloads(input).keys(),
  ]);
  const site = new SiteEntries(input, generator);
  const decisions: (EntryDecision & ObjectName)[] = [];
  for (const name of names) {
    const decision = site.decide(name);
    if (decision.withSelector) summarizeDesired(decision.withSelector); // caches it for `plan`
    decisions.push({ kind: SERVICE_ENTRY, name, ...decision });
    yield;
  }
  const reshaped = entries.patch(
    decisions.flatMap(({ withSelector }) => withSelector ?? []),
    decisions.filter(({ isLeaving }) => isLeaving).map(({ name }) => name),
  );
  const desired = new Map(input.desired).set(SERVICE_ENTRY, reshaped);
  const followed = decisions.flatMap(({ name, joined, lostTo }) =>
    joined ?? lostTo ?? input.memberships?.get(name)?.entry ?? []
  );
  const rules = compareRules(input, followed);
  const satisfied = new Set([
    ...decisions.filter(({ joined }) => joined).map(keyOf),
    ...rules.satisfied,
    ...findIdentical(input),
  ]);
  const refusals = [...decisions.flatMap(({ refusal }) => refusal ?? []), ...rules.refusals];
  const refused = new Map(input.refused);
  for (const why of refusals) {
    const { kind } = why;
    const resource = desired.get(kind)!.get(why.subject!)!;
    const object = { kind, resource, cause: blockCauseOf(why), hasRefusedEndpoints: false };
    refused.set(keyOf({ kind, name: resource.name }), object);
  }
  const planned = plan({
    ...input,
    desired,
    refused,
    satisfied,
    evicted: [...new Set([...input.evicted ?? [], ...rules.evictedBy.keys()])],
    problems: [...input.problems ?? [], ...refusals],
  });
  const departures = findDepartures(planned, input, reshaped);
  const elsewhere = new Set([
    ...departures.values().flatMap(({ handedOver }) => handedOver.slice(1)),
    ...rules.evictedBy.keys(),
  ]);
  const blocked = decisions.flatMap(({ kind, name, problem }) =>
    problem?.severity === "error" ? { kind, name, ...blockCauseOf(problem) } : []
  );
  const owners = new Set(followed.map(({ owner }) => owner));
  const isCounting = decisions.some(({ awaitsOthers }) => awaitsOthers);
  return {
    plan: { ...planned, orphans: planned.orphans.filter((one) => !elsewhere.has(one)) },
    shaped: {
      desired,
      steps: decisions.flatMap(({ name, steps }) =>
        steps.map((step) => ({ ...step, parent: name }))
      ),
      problems: decisions.flatMap(({ problem }) => problem ?? []),
    },
    results: { blocked, departures, evictedBy: rules.evictedBy },
    dependsOn: ({ kind, owner, selectedAs }) =>
      kind === WORKLOAD_ENTRY ? isCounting && selectedAs !== undefined : owners.has(owner),
  };
}

/** Yields the keys of the objects that another site has written from the same file. */
function* findIdentical({ desired, objects, owner }: PlanInput): Generator<string, void> {
  const label = ownerLabel(owner);
  for (const [kind, collection] of desired) {
    for (const resource of collection) {
      const live = objects.get(kind, resource.name);
      if (live?.owner === undefined || live.owner === label || isGone(live)) continue;
      if (live.digest === summarizeDesired(resource).digest) yield keyOf(live);
    }
  }
}

interface RuleVerdicts {
  /** The keys of the rules that are in force already. */
  readonly satisfied: readonly string[];
  readonly refusals: readonly Problem[];
  /** Maps each rule that the site wrote before it joined to the other owner's entry. */
  readonly evictedBy: ReadonlyMap<LiveObject, LiveObject>;
}

/** Compares a site's rules for the hosts of other owners' entries with those of the owners. */
function compareRules(input: PlanInput, followed: readonly LiveObject[]): RuleVerdicts {
  const { objects, desired, refused, owner } = input;
  const domain = input.clusterDomain;
  const byHost = new Map(
    followed.flatMap((entry) => liveClaims(entry, domain).hosts.map((host) => [host, entry])),
  );
  const entryFor = ({ hosts }: Claims) => hosts.map((host) => byHost.get(host)).find(Boolean);
  const owners = new Set(followed.map((entry) => entry.owner!));
  const inForce = new Set(
    owners.values().flatMap((one) => objects.ownedBy(one)).flatMap((live) => [
      `${live.owner} ${live.digest}`,
      // The version is that of the rule before admission webhooks changed it.
      `${live.owner} ${live.annotations[VERSION_KEY]}`,
    ]),
  );
  const satisfied: string[] = [];
  const refusals: Problem[] = [];
  for (const kind of RULE_KINDS) {
    for (const resource of desired.get(kind) ?? []) {
      const rule = claimsOfResource(kind, resource, domain);
      const entry = entryFor(rule);
      if (entry === undefined || refused?.has(keyOf(rule))) continue;
      const marks = [summarizeDesired(resource).digest, resource.version];
      if (marks.some((mark) => inForce.has(`${entry.owner} ${mark}`))) satisfied.push(keyOf(rule));
      else refusals.push(differentRule(rule, entry));
    }
  }
  const evictedBy = new Map<LiveObject, LiveObject>();
  for (const live of objects.ownedBy(ownerLabel(owner))) {
    if (!RULE_KINDS.includes(live.kind) || !live.isWritten) continue;
    const entry = entryFor(liveClaims(live, domain));
    if (entry !== undefined) evictedBy.set(live, entry);
  }
  return { satisfied, refusals, evictedBy };
}

function findDepartures(
  { orphans, displaced }: Plan,
  { objects, memberships, clusterDomain }: PlanInput,
  entries: Collection,
): Map<LiveObject, Departure> {
  const departures = new Map<LiveObject, Departure>();
  const selectors = new Set(
    Array.from(entries, (one) => summarizeDesired(one).selector?.[SELECTOR_KEY]),
  );
  for (const live of orphans.filter(({ kind }) => kind === SERVICE_ENTRY)) {
    // After a rename, the new entry selects the other sites' endpoints.
    if (selectors.has(sharedIdOf(live)) || memberships?.has(live.name)) continue;
    const departure = departureFrom(objects, live, clusterDomain);
    if (departure !== undefined) departures.set(live, departure);
  }
  for (const live of [...orphans, ...displaced]) {
    const membership = memberships?.get(live.name);
    if (membership?.asOwn !== live) continue;
    departures.set(live, { handedOver: [], workloads: membership.workloads });
  }
  return departures;
}

/**
 * When replicas merge endpoints, a site's objects are not written as it sent them, because other
 * sites may share its hosts. This plans all writes and deletions for one site: its ServiceEntries,
 * WorkloadEntries and rules, and the objects that it hands over to others.
 */
import { isGone, type LiveObject, ownerLabel, summarizeDesired } from "../../sink/live/objects.ts";
import { type ClusterPlan, type Membership, plan, type PlanInput } from "../../sink/plan/plan.ts";
import type { SharingInput, SitePlan, SitePlanner } from "../../sink/plan/site_planner.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { entriesOf, entriesWithHosts, workloadsOf } from "./members.ts";
import { departureFrom, rulesLeftBehind, unfinishedHandovers } from "./handover.ts";
import { failingSplits, inheritedRules } from "./inherited_entries.ts";
import type { FactsOfSite } from "./offers.ts";
import { planRules } from "./site_rules.ts";
import { isLeftToMembers, type SiteInput } from "./site_verdict.ts";
import { type GrantsOf, liveClaims } from "../../sink/judge/confinement.ts";
import { type EntryAction, type EntryPlan, SiteEntries } from "./site_entries.ts";
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { claimsOfResource } from "../../../sources/grants/claims.ts";
import { canonicalHost } from "../../../sources/grants/hosts.ts";
import { existingWorkloads } from "../../sink/workloads/changes.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { definitionOf, isShareable, sharedIdOf } from "./definition.ts";
import { ObjectIndex } from "../../sink/live/object_index.ts";
import { WorkloadGenerator } from "../../sink/workloads/generate.ts";
import { blockCauseOf, type SinkProblem } from "../../sink/findings.ts";
import { hideSiblings } from "../../sink/plan/sibling_entries.ts";
import type { Departure } from "../../sink/plan/departure.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";

export function sitePlanner(siteFacts: FactsOfSite): SitePlanner {
  return {
    entriesToShare,
    joinRule,
    findMemberships,
    plan: (input, generator) => planSite({ ...input, siteFacts }, generator),
  };
}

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
    const wantedId = wanted && definitionOf(wanted).id;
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
    const others = entriesWithHosts(objects, summarizeDesired(resource).hosts);
    return [resource, ...others].map(({ name }) => name);
  });
}

function* planSite(
  input: SiteInput,
  generator: WorkloadGenerator,
): Generator<void, SitePlan> {
  generator.startPlan();
  const entries = input.desired.get(SERVICE_ENTRY)!;
  const site = new SiteEntries(input, generator);
  const names = new Set([...Array.from(entries, ({ name }) => name), ...site.servedNames()]);
  const plans: (EntryPlan & ObjectName)[] = [];
  for (const name of names) {
    const entry = site.plan(name);
    if (entry.action.is === "owner") summarizeDesired(entry.action.entry); // caches it for `plan`
    plans.push({ kind: SERVICE_ENTRY, name, ...entry });
    yield;
  }
  const namesOf = (...actions: EntryAction["is"][]): string[] =>
    plans.filter(({ action }) => actions.includes(action.is)).map(({ name }) => name);
  const reshaped = entries.patch(
    plans.flatMap(({ action }) => action.is === "owner" ? action.entry : []),
    namesOf("leaving", "emptied"),
  );
  const visible = hideSiblings(entries, reshaped, input.objects);
  const desired = new Map(input.desired).set(SERVICE_ENTRY, visible.entries);
  const rules = planRules(input, ruleOwnersByHost(plans, input), input.siteFacts);
  const handovers = unfinishedHandovers(input.objects.ownedBy(ownerLabel(input.owner)), input);
  const evictedBy = new Map([...rules.evictedBy].filter(([rule]) => !handovers.has(rule)));
  const refusals = [
    ...plans.flatMap(({ action }) => action.is === "blocked" ? action.refusal : []),
    ...rules.refusals,
  ];
  const evicted = [
    ...evictedBy.keys(),
    ...handovers.keys(),
    ...plans.flatMap((one) => one.evicted ?? []),
    ...plans.flatMap((one) => one.unwanted ?? []),
    ...plans.flatMap(({ inherited }) => inherited ? failingSplits(inherited, input) : []),
  ];
  const planned = plan({
    ...input,
    desired,
    refused: withTlsWaits(withRefusals(input, desired, refusals), plans),
    satisfied: new Set([
      ...namesOf("member").map((name) => keyOf({ kind: SERVICE_ENTRY, name })),
      ...rules.satisfied,
    ]),
    evicted: [...new Set([...input.evicted ?? [], ...evicted])],
    problems: [...input.problems ?? [], ...refusals],
  });
  const { refused, standIns } = withStandIns(planned, plans);
  const removed = planned.orphans.filter((one) => !standIns.includes(one));
  const { departures, staying } = planDepartures({ ...planned, orphans: removed }, input, plans);
  const elsewhere = new Set([...staying, ...evicted]);
  const orphans = [...removed, ...rules.outdated].filter((one) => !elsewhere.has(one));
  const blocked = plans.flatMap(({ kind, name, problem }) =>
    problem?.severity === "error" ? { kind, name, ...blockCauseOf(problem) } : []
  );
  const joining = namesOf("member").filter((name) => !input.memberships?.has(name))
    .map((name) => entries.get(name)!);
  const owners = new Set(plans.map(({ ruleOwner }) => ruleOwner?.owner));
  return {
    plan: {
      ...planned,
      refused,
      orphans,
      departures: new Map([...departures, ...handovers]),
      evictedBy,
    },
    shaped: {
      desired,
      steps: plans.flatMap(({ name, steps }) => steps.map((step) => ({ ...step, parent: name }))),
      problems: plans.flatMap(({ problem }) => problem ?? []).concat(visible.problems),
    },
    results: { blocked, joining, votes: plans.flatMap(({ votes }) => votes ?? []) },
    needsRecheck: plans.some(({ awaitsVote }) => awaitsVote),
    dependsOn: ({ kind, owner, selectedAs }) =>
      kind === WORKLOAD_ENTRY ? site.readsMembers && selectedAs !== undefined : owners.has(owner),
  };
}

interface StandIns extends Pick<ClusterPlan, "refused"> {
  readonly standIns: readonly LiveObject[];
}

/** While a site's own entry is refused, its inherited entry counts as the old version. */
function withStandIns(planned: ClusterPlan, plans: readonly (EntryPlan & ObjectName)[]): StandIns {
  const byKey = new Map(plans.map((one) => [keyOf(one), one.standIn]));
  const standIns: LiveObject[] = [];
  const refused = planned.refused.map((write) => {
    const standIn = byKey.get(keyOf(write));
    if (standIn === undefined) return write;
    standIns.push(standIn);
    return { ...write, live: { ...standIn, name: write.name } };
  });
  return { refused, standIns };
}

/** Maps each host that the site serves or wants to the entry whose owner decides its rules. */
function ruleOwnersByHost(
  plans: readonly (EntryPlan & ObjectName)[],
  { desired, memberships, clusterDomain }: PlanInput,
): Map<string, LiveObject> {
  const byHost = new Map<string, LiveObject>();
  for (const { name, ruleOwner } of plans) {
    if (ruleOwner === undefined) continue;
    const sent = desired.get(SERVICE_ENTRY)!.get(name);
    const isJoined = memberships?.get(name)?.entry === ruleOwner;
    const wanted = sent ? claimsOfResource(SERVICE_ENTRY, sent, clusterDomain).hosts : [];
    for (const host of liveClaims(ruleOwner, clusterDomain).hosts) {
      if (isJoined || wanted.includes(host)) byHost.set(host, ruleOwner);
    }
  }
  return byHost;
}

type Refusals = NonNullable<PlanInput["refused"]>;

/** An entry that lacks its TLS rule is reported as waiting for it, as on a single receiver. */
function withTlsWaits(refusals: Refusals, plans: readonly (EntryPlan & ObjectName)[]): Refusals {
  const marked = new Map(refusals);
  for (const { action, ...entry } of plans) {
    if (action.is !== "blocked" || action.tlsRule === undefined) continue;
    const own = refusals.get(keyOf(entry))!;
    const rule = refusals.get(action.tlsRule);
    const cause = rule ? { ...rule.cause, waitsFor: action.tlsRule } : own.cause;
    marked.set(keyOf(entry), { ...own, cause: { ...cause, awaitsTls: true } });
  }
  return marked;
}

function withRefusals(
  input: PlanInput,
  desired: Collections,
  refusals: readonly SinkProblem[],
): Refusals {
  const refused = new Map(input.refused);
  for (const why of refusals) {
    const { kind } = why;
    const resource = desired.get(kind)!.get(why.subject!)!;
    const object = { kind, resource, cause: blockCauseOf(why), hasRefusedEndpoints: false };
    refused.set(keyOf({ kind, name: resource.name }), object);
  }
  return refused;
}

interface Departures {
  readonly departures: ReadonlyMap<LiveObject, Departure>;
  /** The objects that the site no longer wants, but must not delete. */
  readonly staying: readonly LiveObject[];
}

function planDepartures(
  { orphans, displaced }: ClusterPlan,
  input: SiteInput,
  plans: readonly (EntryPlan & ObjectName)[],
): Departures {
  const { objects, memberships } = input;
  const departures = new Map<LiveObject, Departure>();
  const staying: LiveObject[] = [];
  const actions = new Map(plans.map(({ name, action }) => [name, action.is]));
  const inherited = new Map(plans.map((one) => [one.name, one.inherited]));
  const keptByHost = new Multimap<Resource>();
  for (const entry of input.desired.get(SERVICE_ENTRY)!) {
    if (!["owner", "asSent", "blocked", "emptied"].includes(actions.get(entry.name)!)) continue;
    for (const host of summarizeDesired(entry).hosts) keptByHost.add(host, entry);
  }
  const isBlocked = ({ name }: Resource): boolean => actions.get(name) === "blocked";
  for (const live of orphans.filter((one) => isShareable(one) && !memberships?.has(one.name))) {
    const kept = live.hosts.flatMap((host) => [...keptByHost.get(host)]);
    const isEmptied = actions.get(live.name) === "emptied";
    if (isEmptied || isLeftToMembers(objects, live, kept, isBlocked)) {
      const workloads = workloadsOf(objects, live).filter(({ owner }) => owner === live.owner)
        .toArray();
      if (workloads.length === 0 && !isEmptied) staying.push(live);
      else departures.set(live, { handedOver: [], workloads, keepsEntry: isEmptied });
    } else if (kept.some(({ name }) => inherited.get(name) === live)) {
      // Otherwise the entry would be deleted at once, as the site may not write to its namespace.
      staying.push(live, ...inheritedRules(live, input));
    } else if (kept.length > 0) {
      // The site still owns the host, as after a rename. Only the old entry lists inherited rules.
      if (rulesLeftBehind(live, input).length > 0) staying.push(live);
    } else {
      const departure = departureFrom(live, input);
      if (departure === undefined) continue;
      departures.set(live, departure);
      staying.push(...departure.handedOver.slice(1));
    }
  }
  for (const live of [...orphans, ...displaced]) {
    const membership = memberships?.get(live.name);
    if (membership?.asOwn !== live) continue;
    departures.set(live, { handedOver: [], workloads: membership.workloads });
  }
  return { departures, staying };
}

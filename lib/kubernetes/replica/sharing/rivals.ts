/**
 * A replica plans the writes of one source at a time, but other sources may want the same names and
 * hosts. This adjusts that plan by the following rules, whether or not endpoints are merged:
 *
 * - A source whose entry has lost a host has no rules of its own for it.
 * - One whose DestinationRule has lost its name has no route to a subset that the winner lacks.
 * - An object stays in the cluster while another source has an identical one.
 * - A rule keeps the TLS of an entry that passes to another source.
 * - A security policy passes to a source that has another of its name (`waiting_policies.ts`).
 * - A free name or host goes to the source that is next in line.
 * - The source's Lease tells the others what they need to know for this, also while it is offline.
 */
import type { SiteName } from "../../../sources/hosts/offer.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import type { Scope } from "../../api/resources.ts";
import type { OwnerHistory } from "../../sink/judge/confinement.ts";
import type { Departure } from "../../sink/plan/departure.ts";
import { blockCauseOf, type SinkProblem } from "../../sink/findings.ts";
import { claimedHostsOf, findLostHosts, isLost, isUnserved } from "../../sink/judge/lost_hosts.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import {
  isGone,
  type LiveObject,
  ownerLabel,
  selectsGenerated,
  summarizeDesired,
} from "../../sink/live/objects.ts";
import type { ClusterPlan, PlanInput, RefusedWrite } from "../../sink/plan/plan.ts";
import type { Rivals, SitePlan } from "../../sink/plan/site_planner.ts";
import { deleteStep, writeStep } from "../../sink/plan/step.ts";
import type { ShapeInput } from "../../sink/workloads/changes.ts";
import { WorkloadGenerator } from "../../sink/workloads/generate.ts";
import { LabelUsers } from "../../sink/workloads/label_users.ts";
import { isPolicy } from "../../../core/safety/dependence.ts";
import { referencesOfResource } from "../../../core/safety/references.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { canonicalHost } from "../../../sources/grants/hosts.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { hostMark } from "../lease_offers.ts";
import { rulesOfAbsentMembers } from "./absent_members.ts";
import { marksOfKeptEntries } from "./kept_copies.ts";
import { claimMarksOf, markOfLive, marksOfGenerated, marksOfSent } from "./copies.ts";
import { findCopyHeirs, type HeirInput, offeringOf } from "./copy_heirs.ts";
import { hostsOfRule, unfinishedHandovers } from "./handover.ts";
import { findInheritedTls } from "./inherited_tls.ts";
import { findBrokenRoutes, foreignObject, isWrittenRule } from "./lost_objects.ts";
import { joinOffersOf, withoutYieldingEntries } from "./mutual_waits.ts";
import { findRulesInStages, stageMarksOf } from "./owner_stages.ts";
import { mayHaveRule, type Outlook } from "./rule_rights.ts";
import { findExposedMembers, findSharedTls, marksOfLoneRules, tlsMarksOf } from "./shared_tls.ts";
import { planRules, type RulePlan } from "./site_rules.ts";
import { type Contenders, settleSuccession } from "./succession.ts";
import { withUnfinishedPolicies } from "./unfinished_policies.ts";
import { withWaitingPolicies } from "./waiting_policies.ts";

type RivalsOptions = Contenders & Required<Pick<HeirInput, "mayHave">>;

export class SourceRivals implements Rivals {
  readonly #options: RivalsOptions;
  readonly #generator = new WorkloadGenerator();

  constructor(options: RivalsOptions) {
    this.#options = options;
  }

  ruleScopes(desired: Collections, objects: ObjectIndex): Scope[] {
    return RULE_KINDS.flatMap((kind) => {
      const namespaces = Iterator.from(desired.get(kind) ?? [])
        .flatMap((rule) => referencesOfResource(kind, rule).hosts)
        .flatMap((host) => objects.find(host))
        .flatMap(({ name, owner }) => owner === undefined ? [] : [namespaceOf(name)]);
      return Array.from(new Set(namespaces), (namespace) => ({ kind, namespace }));
    });
  }

  knownCopies(input: PlanInput): OwnerHistory["isKnownCopy"] {
    const recorded = this.#options.recorded()?.marks;
    if (!recorded?.size) return undefined;
    const isCopy = this.#copyTest(input);
    return (resource, live) =>
      foreignObject(live, input) !== undefined &&
      recorded.has(markOfLive(live, input.objects)) && isCopy(resource, live);
  }

  prepare<Input extends PlanInput>(input: Input, merges: boolean): Input {
    this.#generator.startPlan();
    return merges ? input : this.#withoutCopies(input);
  }

  withoutYielding<Input extends PlanInput>(
    plan: ClusterPlan,
    input: Input,
    merges: boolean,
  ): Input {
    return withoutYieldingEntries(plan, input, this.#options.followed, merges);
  }

  settle(
    compared: ClusterPlan,
    input: ShapeInput,
    site: SitePlan["results"] | undefined,
  ): ClusterPlan {
    const { plan: planned, marks: waiting } = settleSuccession(compared, input, this.#options);

    // 1. The source's rules for the hosts that it has lost give way.
    const isIdentical = (sent: Resource, live: LiveObject): boolean =>
      marksOfSent(sent).includes(markOfLive(live, input.objects));
    const lostHosts = findLostHosts(planned, input, isIdentical);
    const siteFacts = (name: SiteName) => this.#options.followed.siteFacts(name);
    const rules = lostHosts.size > 0 ? planRules(input, lostHosts, siteFacts) : undefined;
    const judged = rules ? withRules(planned, rules, input) : planned;
    const plan = this.#withKeptCopies(judged, lostHosts, input);
    const offers = new Set([
      ...site?.votes ?? [],
      ...offersOf(plan, input),
      ...marksOfKeptEntries(plan, input, this.#options.recorded()?.marks),
      ...rules?.equal.flatMap(marksOfSent) ?? [],
      ...waiting,
      ...site ? [...joinOffersOf(plan, input), ...stageMarksOf(plan, input)] : [],
      ...tlsMarksOf(input, this.#options.recorded()?.marks),
      ...marksOfLoneRules(plan, input),
    ]);

    // 2. So do its routes to subsets that it has lost, and disconnected sources' rules for what
    // they have lost.
    const routes = findBrokenRoutes(plan, input);
    const removed = new Set(plan.orphans);
    const staying = plan.owned.filter((live) => !removed.has(live));
    const ofAbsent = [
      ...this.#rulesOfAbsentLosers(staying, removed, plan, input),
      ...site ? rulesOfAbsentMembers(staying, input.objects, this.#options.sites) : [],
    ];
    const evictedBy = new Map([...plan.evictedBy ?? [], ...rules?.evictedBy ?? [], ...routes]);
    const exposed = site && findExposedMembers(plan, input, this.#options.followed);
    const displaced = [
      ...new Set([...plan.displaced, ...routes.keys(), ...ofAbsent, ...exposed?.workloads ?? []]),
    ];

    // 3. Whatever would be deleted passes to a source that has it too.
    const evicted = [...evictedBy.keys(), ...ofAbsent, ...plan.displaced.filter(isPolicy)];
    const leaving = [...new Set([...plan.orphans, ...evicted])]
      .filter((live) => !plan.departures?.has(live));
    const departures = new Map([...plan.departures ?? [], ...this.#heirsOf(leaving, plan, input)]);
    for (const live of departures.keys()) evictedBy.delete(live);
    const writes = plan.writes.filter(({ live }) => !live || !routes.has(live));
    const settled = {
      ...plan,
      writes,
      waits: new Map([
        ...exposed?.waits ?? [],
        ...findSharedTls({ writes, orphans: plan.orphans }, input, this.#options.followed),
        ...findInheritedTls({ writes, departures }, input, this.#options.followed),
      ]),
      displaced,
      offers,
      departures,
      evictedBy,
      inOwnerStages: site && findRulesInStages(plan, input, this.#options.followed),
    };
    const recorded = this.#options.recorded()?.policies ?? [];
    const withPolicies = withWaitingPolicies(settled, input, recorded);
    return withUnfinishedPolicies(withPolicies, input, this.#options.sites);
  }

  #withoutCopies<Input extends PlanInput>(input: Input): Input {
    const { desired, refused } = input;
    const entries = desired.get(SERVICE_ENTRY);
    const copies: LiveObject[] = [];
    const isCopy = this.#copyTest(input);
    for (const resource of entries ?? []) {
      const live = foreignObject({ kind: SERVICE_ENTRY, name: resource.name }, input);
      if (live && !refused?.has(keyOf(live)) && isCopy(resource, live)) copies.push(live);
    }
    if (copies.length === 0) return input;
    const rest = entries!.patch([], copies.map(({ name }) => name));
    return { ...input, desired: new Map(desired).set(SERVICE_ENTRY, rest), copies };
  }

  /** Returns the test whether a resource is identical to the object that has its name. */
  #copyTest(input: PlanInput): (resource: Resource, live: LiveObject) => boolean {
    const { desired, objects, clusterDomain } = input;
    let users: LabelUsers | undefined;
    return (resource, live) => {
      const mark = markOfLive(live, objects);
      if (marksOfSent(resource).includes(mark)) return true;
      if (!selectsGenerated(live) && !live.sharesAddress) return false;
      users ??= new LabelUsers(objects, desired, clusterDomain);
      return this.#generatedMarksOf(resource, users).includes(mark);
    };
  }

  #generatedMarksOf(resource: Resource, users: LabelUsers): readonly string[] {
    const generated = this.#generator.generate(resource, {
      name: resource.name,
      id: "copy",
      livePorts: undefined,
      usedLabels: users.usedFor(summarizeDesired(resource).hosts),
    });
    return generated ? marksOfGenerated(generated) : [];
  }

  /**
   * If a source's edit of a rule is refused, and another source's rule is identical to the previous
   * version, that rule counts as the version that stays served. This does not hold for a host that
   * the source has lost, because the rule need not fit the source's entry.
   */
  #withKeptCopies(
    plan: ClusterPlan,
    lostHosts: ReadonlyMap<string, LiveObject>,
    input: PlanInput,
  ): ClusterPlan {
    let recorded: ReadonlySet<string> | undefined;
    const withCopy = (write: RefusedWrite): RefusedWrite => {
      if (write.kind === SERVICE_ENTRY || isPolicy(write)) return write;
      const live = foreignObject(write, input);
      if (live === undefined) return write;
      const hosts = RULE_KINDS.includes(live.kind) ? hostsOfRule(live) : [];
      // A refused edit needs its previous version only while the source serves the host.
      if (!isLost(write) && !hosts.some((host) => servesHost(host, input))) return write;
      if (hosts.some((host) => lostHosts.has(canonicalHost(host, input.clusterDomain)))) {
        return write;
      }
      recorded ??= this.#options.recorded()?.marks;
      return recorded?.has(markOfLive(live, input.objects)) ? { ...write, live } : write;
    };
    return { ...plan, refused: plan.refused.map(withCopy) };
  }

  /**
   * Returns disconnected sources' rules for what they have lost. Connected ones remove their own. A
   * rule that has yet to follow its entry to a new owner is not lost.
   */
  #rulesOfAbsentLosers(
    staying: readonly LiveObject[],
    removed: ReadonlySet<LiveObject>,
    { writes }: ClusterPlan,
    { objects, owner, clusterDomain }: PlanInput,
  ): LiveObject[] {
    const { sites } = this.#options;
    if (!sites.hasOffers) return [];
    const rivals = staying.flatMap((live) => this.#rivalsFor(live, objects));
    const absent = [...new Set(rivals)]
      .filter((site) => site !== owner && !sites.siteFacts(site)!.isConnected);
    if (absent.length === 0) return [];
    // The second outlook is the one that chooses a rule's next owner. Without it, two sites could
    // pass a rule back and forth.
    const outlooks = [{ objects }, { objects, deleted: removed, updates: updatesOf(writes) }];
    return absent.flatMap((site) => {
      const offering = offeringOf(site, sites);
      const rules = [...objects.ownedBy(ownerLabel(site))].filter(isWrittenRule);
      const passing = unfinishedHandovers(rules, { objects, clusterDomain });
      return rules.filter((rule) => !passing.has(rule))
        .filter((rule) => !outlooks.some((outlook) => mayHaveRule(offering, rule, outlook)));
    });
  }

  /** Returns the sites that want an object's hosts or name for one that differs. */
  #rivalsFor(live: LiveObject, objects: ObjectIndex): SiteName[] {
    const { sites } = this.#options;
    const claiming = claimMarksOf(live).flatMap((mark) => [...sites.sitesOffering(mark)]);
    if (claiming.length === 0) return [];
    const identical = new Set(sites.sitesOffering(markOfLive(live, objects)));
    return claiming.filter((site) => !identical.has(site));
  }

  #heirsOf(
    leaving: readonly LiveObject[],
    { hosts: keptHosts, writes }: ClusterPlan,
    { objects, mayWrite, problemOf }: ShapeInput,
  ): Map<LiveObject, Departure> {
    const { sites, mayHave } = this.#options;
    if (leaving.length === 0 || !sites.hasOffers) return new Map();
    // After a failed write, the other sources' copies are still identical to what is served.
    const expected = writes.filter((write) => problemOf(writeStep(write, false)) === undefined);
    return findCopyHeirs(leaving, {
      objects,
      sites,
      mayWrite,
      mayHave,
      // If the cluster refuses the heir's rules, the policy must still lose this source's.
      mayOpen: (policy) => problemOf(deleteStep(policy)) === undefined,
      keptHosts,
      updates: updatesOf(expected),
    });
  }
}

function servesHost(host: string, { objects, owner }: PlanInput): boolean {
  return objects.find(host).values().some((entry) => entry.owner === ownerLabel(owner));
}

function updatesOf(writes: ClusterPlan["writes"]): NonNullable<Outlook["updates"]> {
  return new Map(writes.map(({ live, resource }) => [live, resource]));
}

function hostsAddedBy({ live, resource }: RefusedWrite): string[] {
  return live ? summarizeDesired(resource).hosts.filter((host) => !live.hosts.includes(host)) : [];
}

/** Returns the plan without the rules that give way. */
function withRules(
  plan: ClusterPlan,
  rules: RulePlan,
  { desired, objects, owner }: PlanInput,
): ClusterPlan {
  const keyOfProblem = ({ kind, subject = "" }: SinkProblem): string =>
    keyOf({ kind, name: subject });
  const judged = new Set([...rules.satisfied, ...rules.refusals.map(keyOfProblem)]);
  const isOther = (object: ObjectName): boolean => !judged.has(keyOf(object));
  const refused = rules.refusals.map((why): RefusedWrite => {
    const { kind, subject: name = "" } = why;
    const found = objects.get(kind, name);
    const stays = found?.owner === ownerLabel(owner) && !rules.evictedBy.has(found);
    const live = stays && !isGone(found) ? found : undefined;
    return { kind, name, resource: desired.get(kind)!.get(name)!, live, cause: blockCauseOf(why) };
  });
  const evicted = rules.evictedBy.keys().filter(({ isTerminating }) => !isTerminating);
  const orphans = plan.orphans.filter((live) => !rules.evictedBy.has(live));
  const problems = plan.problems.filter((one) => !judged.has(keyOfProblem(one)));
  return {
    ...plan,
    writes: plan.writes.filter(isOther),
    marked: plan.marked.filter(isOther),
    refused: [...plan.refused.filter(isOther), ...refused],
    orphans: [...new Set([...orphans, ...rules.outdated])],
    displaced: [...new Set([...plan.displaced, ...evicted])],
    problems: [...problems, ...rules.refusals],
  };
}

/** Yields the hashes for the source's Lease: of its identical objects, then of what it has lost. */
function* offersOf(plan: ClusterPlan, input: PlanInput): Generator<string, void> {
  // `waiting_policies.ts` adds the hashes of policies.
  const copies = plan.copies.filter((one) => !isPolicy(one));
  const refused = plan.refused.filter((one) => !isPolicy(one));
  const label = ownerLabel(input.owner);
  const keepsCopy = ({ live }: RefusedWrite): boolean => live !== undefined && live.owner !== label;
  // A rule waits for a blocked edit that adds its host, so it must not pass to this source before.
  const awaited = new Set(refused.flatMap(hostsAddedBy));
  const usable = copies.filter((live) =>
    !RULE_KINDS.includes(live.kind) || !hostsOfRule(live).some((host) => awaited.has(host))
  );
  for (const live of [...usable, ...refused.filter(keepsCopy).map(({ live }) => live!)]) {
    yield markOfLive(live, input.objects);
    yield* claimMarksOf(live);
  }
  // Nor must the TLS rule of an entry that waits for it, because that entry would not follow.
  const lacking = new Set(refused.flatMap(({ cause }) => cause?.awaitsTls ? [cause.waitsFor] : []));
  for (const { kind, name, resource } of refused.filter((one) => isLost(one) || keepsCopy(one))) {
    // The planned form of a shared entry has no endpoints, so it would equal every other site's.
    const sent = input.desired.get(kind)?.get(name) ?? resource;
    if (!lacking.has(keyOf({ kind, name }))) yield* marksOfSent(sent);
    yield* claimMarksOf({ kind, name, hosts: summarizeDesired(resource).hosts });
  }
  for (const write of refused.filter(isUnserved)) yield* claimedHostsOf(write, plan).map(hostMark);
}

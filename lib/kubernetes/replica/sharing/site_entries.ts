/**
 * When replicas merge endpoints, a site may own the host of a ServiceEntry, join it as a member, or
 * be blocked. This turns that verdict into the writes for each of one site's entries.
 *
 * Each site writes its endpoints as WorkloadEntries of its own, so its Lease covers all that it
 * changes. The owner also writes the entry that selects them, even before a second site exists,
 * because the owner may be offline by then.
 *
 * A "definition" is what the sites must agree on: hosts, ports, resolution and location. An "heir"
 * has inherited the entry of an owner that left. A "vote" is a change that a member wants.
 */
import { workloadsFor } from "../../sink/workloads/selection.ts";
import { ruleOwnerOf } from "../../../sources/hosts/rules.ts";
import { entryOf } from "../../../sources/hosts/verdict.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { hasTls } from "../../../core/safety/resolve/exposed_entries.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { stopsServing } from "../../sink/ambient/placeholders.ts";
import { oneSiteConflict, type SinkProblem } from "../../sink/findings.ts";
import {
  isGone,
  type LiveObject,
  ownerLabel,
  selectsGenerated,
  summarizeDesired,
} from "../../sink/live/objects.ts";
import { HAS_SIBLING, staysInline } from "../../sink/plan/sibling_entries.ts";
import type { WriteStep } from "../../sink/plan/step.ts";
import { deletesFor, type WorkloadObstacle } from "../../sink/workloads/changes.ts";
import type { WorkloadGenerator } from "../../sink/workloads/generate.ts";
import { differsOnlyInResolution } from "../../../sources/hosts/definition.ts";
import { isOfRegistry, isOutOfService, SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { definitionMark, emptyMark, leaveMark, moveMark } from "../lease_offers.ts";
import { marksOfSent } from "./copies.ts";
import {
  definitionOf,
  drainedDnsFormOf,
  isShareable,
  isSuspended,
  liveDefinitionOf,
  sharedIdOf,
  tunnelledIdOf,
} from "./definition.ts";
import { withDnsResolution } from "../../sink/judge/grouped_entries.ts";
import {
  awaitsHandover,
  awaitsOtherSites,
  awaitsWorkloads,
  differentDefinition,
  lacksOwnersTls,
  notMerged,
  notShareable,
  staysInherited,
} from "./findings.ts";
import { rulesLeftBehind } from "./handover.ts";
import {
  adoptionMarks,
  foreignEntryOf,
  isDisplaced,
  ownEntryOf,
  standsIn,
  unwantedRules,
  workloadsByEntry,
} from "./inherited_entries.ts";
import { findLackingRule } from "./member_tls.ts";
import { belongsTo, entriesWithHosts, hasMembers, workloadsOf } from "./members.ts";
import { sentFor } from "./shared_tls.ts";
import { sharedEntryOf } from "./suspension.ts";
import { continues, type DecidedEntry, decideEntry, type SiteInput } from "./site_verdict.ts";
import { type ServedEntryState, SiteWorkloads } from "./site_workloads.ts";

/** The action for the ServiceEntry that a site has sent. */
export type EntryAction =
  /** The plan treats it like any other object. */
  | { readonly is: "asSent" }
  /** `entry` is written in its place, with a selector. */
  | { readonly is: "owner"; readonly entry: Resource }
  /** Another site's entry makes it unnecessary. */
  | { readonly is: "member" }
  /** The site keeps the definition that it has. `tlsRule` is the key of the rule that it lacks. */
  | { readonly is: "blocked"; readonly refusal: SinkProblem; readonly tlsRule?: string }
  /** The entry goes as if the site had removed it, which the guard reviews. */
  | { readonly is: "leaving" }
  /** Like `leaving`, but only the site's endpoints go. The site stays the owner. */
  | { readonly is: "emptied" };

export interface EntryPlan {
  readonly action: EntryAction;
  /** The changes of the site's WorkloadEntries. */
  readonly steps: readonly WriteStep[];
  /** An error means that some of its endpoints are not served. */
  readonly problem?: SinkProblem | undefined;
  /** The other site's entry whose owner decides the rules for its hosts. */
  readonly ruleOwner?: LiveObject | undefined;
  /** The entry from another namespace that has passed to the site, and serves in its place. */
  readonly inherited?: LiveObject | undefined;
  /** An inherited entry that counts as the previous version if the heir's is blocked. */
  readonly standIn?: LiveObject | undefined;
  /** An inherited entry whose host the site has lost. */
  readonly evicted?: LiveObject | undefined;
  /** The previous owner's rules that go while the heir's entry waits for a majority. */
  readonly unwanted?: readonly LiveObject[];
  /** Whether it waits for other sites to agree, which they may do just by connecting. */
  readonly awaitsVote?: boolean;
  /** Hashes for the Lease of what the site wants for another site's entry, or has adopted. */
  readonly votes?: readonly string[];
}

const AS_SENT: EntryAction = { is: "asSent" };

export class SiteEntries {
  /** Whether a change of another site's endpoints can change one of the plans so far. */
  readsMembers = false;
  readonly #input: SiteInput;
  readonly #label: string;
  readonly #workloads: SiteWorkloads;
  readonly #existing: ReadonlyMap<string, readonly LiveObject[]>;
  /** The other sites' entries that the site serves under a name that it no longer has. */
  readonly #oldMemberships = new Set<LiveObject>();

  constructor(input: SiteInput, generator: WorkloadGenerator) {
    this.#input = input;
    this.#label = ownerLabel(input.owner);
    this.#workloads = new SiteWorkloads(input, generator);
    this.#existing = workloadsByEntry(input);
    for (const [name, { entry }] of input.memberships ?? []) {
      if (!input.desired.get(SERVICE_ENTRY)!.get(name)) this.#oldMemberships.add(entry);
    }
  }

  /** The names under which the site has endpoints, or a shared entry without endpoints of its own. */
  *servedNames(): Generator<string, void> {
    const { objects } = this.#input;
    yield* this.#existing.keys();
    for (const live of objects.ownedBy(this.#label)) {
      if (!isShareable(live) || this.#existing.has(live.name)) continue;
      if (workloadsOf(objects, live).every(({ owner }) => owner !== this.#label)) yield live.name;
    }
  }

  plan(name: string): EntryPlan {
    const served = this.#served(name);
    const plan = this.#plan(served);
    const isEdit = standsIn(served) && (plan.awaitsVote || this.#leavesInheritedHosts(served));
    const standIn = isEdit ? served.inherited : undefined;
    // An heir's endpoints are served even while its own entry is blocked.
    const namespace = served.inherited && namespaceOf(served.inherited.name);
    const steps = plan.steps.map((step) =>
      namespaceOf(step.name) === namespace ? { ...step, isOffer: true } : step
    );
    const votes = [...plan.votes ?? [], ...adoptionMarks(served, this.#input)];
    return { ...plan, standIn, steps, votes, inherited: foreignEntryOf(served) };
  }

  /** Whether an edit has no host of the inherited entry, which nothing else would then keep. */
  #leavesInheritedHosts({ name, inherited }: ServedEntryState): boolean {
    const { desired, refused } = this.#input;
    const refusal = refused?.get(keyOf({ kind: SERVICE_ENTRY, name }));
    const wanted = refusal?.resource ?? desired.get(SERVICE_ENTRY)!.get(name)!;
    return !summarizeDesired(wanted).hosts.some((host) => inherited!.hosts.includes(host));
  }

  #plan(served: ServedEntryState): EntryPlan {
    const { name, inherited } = served;
    const { desired, refused, isWatched, memberships } = this.#input;
    const joined = memberships?.get(name)?.entry;
    const refusal = refused?.get(keyOf({ kind: SERVICE_ENTRY, name }));
    const sent = desired.get(SERVICE_ENTRY)!.get(name);
    if (!isWatched({ kind: SERVICE_ENTRY, namespace: namespaceOf(name) })) {
      const mayChange = inherited !== undefined || (!sent && !refusal && isLeftElsewhere(served));
      const steps = mayChange ? this.#keep(served, refusal?.resource ?? sent) : [];
      return { action: AS_SENT, steps, ruleOwner: joined };
    }
    const exposed = this.#withoutTls(served, refusal?.resource ?? sent, joined);
    if (exposed !== undefined) return exposed;
    if (refusal === undefined && sent !== undefined) {
      const forms = this.#formsOf(sent);
      const decided = decideEntry(forms, served.current, this.#input);
      this.readsMembers ||= decided.readsMembers;
      const target = entryOf(decided.verdict) && ruleOwnerOf(decided.offer, decided.verdict)?.live;
      const waiting = target === joined ? undefined : this.#withoutTls(served, sent, target);
      if (waiting !== undefined) return waiting;
      // While a previous version is kept, the rules for the hosts that an edit adds wait for it.
      const isKept = decided.verdict.is === "blocked" &&
        (served.own ?? served.current) !== undefined;
      const ruleOwner = isKept
        ? joined
        : ruleOwnerOf(decided.offer, decided.verdict)?.live ?? joined;
      const plan = this.#carryOut(served, forms, decided);
      const evicted = inherited && isDisplaced(inherited, decided) ? inherited : undefined;
      const votes = this.#leavesForOther(decided, joined) ? [] : this.#votesOf(forms, joined);
      // No WorkloadEntry shows that a member without endpoints has the entry too.
      if (plan.action.is === "member" && isEmpty(sent)) {
        votes.push(...marksOfSent(sent), emptyMark(definitionOf(sent).id));
      }
      return { ...plan, ruleOwner, evicted, votes };
    }
    return { action: AS_SENT, steps: this.#keep(served, refusal?.resource), ruleOwner: joined };
  }

  /**
   * Returns the plan of an entry whose endpoints would lack their TLS in another site's entry. A
   * member leaves that entry, and any other site keeps its previous version.
   */
  #withoutTls(
    served: ServedEntryState,
    sent: Resource | undefined,
    shared: LiveObject | undefined,
  ): EntryPlan | undefined {
    if (sent === undefined || shared === undefined) return undefined;
    const joined = this.#input.memberships?.get(served.name)?.entry;
    const isMember = shared === joined || this.#oldMemberships.has(shared);
    const tlsRule = findLackingRule(sent, shared, isMember, this.#input);
    if (tlsRule === undefined) return undefined;
    const refusal = lacksOwnersTls(served.name, shared);
    const action = { is: "blocked", refusal, tlsRule } as const;
    const hasPreviousVersion = !isMember && (served.own ?? served.current) !== undefined;
    if (hasPreviousVersion) return { action, steps: this.#keep(served, sent), ruleOwner: joined };
    return { action, steps: deletesFor(served.workloads), ruleOwner: shared };
  }

  /** Whether a member's change passes without the owner's, so that it leaves the joined entry. */
  #leavesForOther({ verdict }: DecidedEntry, joined: LiveObject | undefined): boolean {
    const entry = entryOf(verdict);
    if (entry === undefined) return false;
    const { live } = entry.owner;
    return live === undefined || (live !== joined && !this.#oldMemberships.has(live));
  }

  /** Returns a member's votes. A renamed entry votes on the entries of the site's old names. */
  #votesOf(forms: readonly Resource[], joined: LiveObject | undefined): string[] {
    if (joined === undefined && this.#oldMemberships.size === 0) return [];
    const { name } = forms[0]!;
    const ids = forms.map((one) => definitionOf(one).id);
    const proposed = ids.filter((id) => !joined || id !== sharedIdOf(joined));
    const votes = proposed.map(definitionMark);
    const { hosts, oneSiteKey } = definitionOf(forms[0]!);
    // Neither of these writes WorkloadEntries that would show its vote.
    if (isEmpty(forms[0]!) || oneSiteKey) votes.push(...proposed.map(emptyMark));
    const isLeaving = joined?.name === name && !joined.hosts.some((host) => hosts.includes(host));
    if (isLeaving) votes.push(leaveMark(name));
    const isInPlace = joined !== undefined && namespaceOf(joined.name) === namespaceOf(name);
    return isInPlace ? votes : [...votes, moveMark(name)];
  }

  #served(name: string): ServedEntryState {
    const { objects, memberships, desired, refused } = this.#input;
    const isWanted = desired.get(SERVICE_ENTRY)!.get(name) !== undefined ||
      refused?.has(keyOf({ kind: SERVICE_ENTRY, name }));
    const found = objects.get(SERVICE_ENTRY, name);
    const own = found?.owner === this.#label && !isGone(found) ? found : undefined;
    const workloads = this.#existing.get(name) ?? [];
    const current = own && selectsGenerated(own) ? own : memberships?.get(name)?.entry;
    const inherited = current || own || !isWanted ? undefined : ownEntryOf(workloads, this.#input);
    return { name, own, current: current ?? inherited, inherited, workloads };
  }

  /** Returns the entry, and for a drained or tunnelled one also its form with `resolution: DNS`. */
  #formsOf(sent: Resource): Resource[] {
    const { resolvedAtSite, dnsForms } = this.#input;
    const drained = drainedDnsFormOf(sent);
    if (drained !== undefined) return [sent, drained];
    if (!resolvedAtSite?.has(sent.name)) return [sent];
    return [sent, dnsForms?.get(sent.name) ?? withDnsResolution(sent)];
  }

  #carryOut(
    served: ServedEntryState,
    forms: readonly Resource[],
    { verdict }: DecidedEntry,
  ): EntryPlan {
    const sent = forms[0]!;
    // No site's endpoints may be selected while they would get plaintext, so this needs no vote.
    if (served.own && stopsServing(sent)) {
      return { action: AS_SENT, steps: this.#keep(served, sent) };
    }
    if (this.#passesOn(served, sent)) return { action: { is: "leaving" }, steps: [] };
    if (verdict.is === "blocked") {
      const { cause } = verdict;
      if (cause.is === "minority") {
        const isMove = namespaceOf(cause.state.entry) !== namespaceOf(sent.name);
        const describe = isMove && served.inherited ? staysInherited : awaitsOtherSites;
        const refusal = describe(sent.name, cause);
        const steps = this.#keep(served, sent);
        const unwanted = isMove ? [] : unwantedRules(served, sent, this.#input);
        return { action: { is: "blocked", refusal }, steps, unwanted, awaitsVote: true };
      }
      const rival = cause.rival.live;
      if (!served.own && rival && rival.owner !== this.#label) {
        if (cause.obstacle.is === "differs") return this.#differ(served, forms, rival);
        if (cause.obstacle.is === "oneSite") {
          const refusal = oneSiteConflict(sent.name, rival, cause.obstacle.key);
          return { action: { is: "blocked", refusal }, steps: this.#keep(served, sent) };
        }
      }
      // The plan reports the conflict, and finds out whether the site's own entry must go.
      // An empty list may be part of the mistake, so it removes no endpoints.
      if (served.own ? isEmpty(sent) : !served.current) {
        return { action: AS_SENT, steps: this.#keep(served, sent) };
      }
    }
    const entry = entryOf(verdict);
    const wanted = forms.find((one) => definitionOf(one).id === entry?.definition.id) ?? sent;
    if (this.#isEmptied(served, wanted)) return { action: this.#empty(served), steps: [] };
    const joined = entry?.owner.site === this.#input.owner ? undefined : entry?.owner.live;
    return joined ? this.#join(served, forms, wanted, joined) : this.#own(served, wanted);
  }

  /** Whether an heir has removed its endpoints before it could move the entry to its namespace. */
  #passesOn(served: ServedEntryState, sent: Resource): boolean {
    return this.#isShared(foreignEntryOf(served)) && isEmpty(sent);
  }

  #isEmptied({ own, current, workloads }: ServedEntryState, wanted: Resource): boolean {
    if (!own && current?.owner === this.#label) return false;
    // The guard reviews a move as a loss of hosts. If it has to wait, the last endpoints stay.
    const { hosts } = summarizeDesired(wanted);
    if (own && !own.hosts.some((host) => hosts.includes(host))) return false;
    const hasEndpoints = current
      ? workloads.some((one) => belongsTo(one, current))
      : own?.hasEndpoints === true;
    return isEmpty(wanted) && hasEndpoints;
  }

  #empty({ own, current }: ServedEntryState): EntryAction {
    if (current === undefined || !isShareable(current)) return AS_SENT;
    return { is: current === own ? "emptied" : "leaving" };
  }

  /** Plans an owner's entry. Without members, it is inline while its WorkloadEntries fail. */
  #own(served: ServedEntryState, wanted: Resource): EntryPlan {
    const { name, current, inherited } = served;
    // The inherited entry stays while it lists rules that have yet to pass, so the rename waits.
    if (inherited && rulesLeftBehind(inherited, this.#input).length > 0) {
      const refusal = awaitsHandover(name, inherited);
      return { action: { is: "blocked", refusal }, steps: this.#keep(served, wanted) };
    }
    const { id, unshareable } = definitionOf(wanted);
    if (unshareable !== undefined) return { action: AS_SENT, steps: this.#keep(served, wanted) };
    if (!current && this.#isNameTaken(name) && this.#replacesSharedEntry(wanted)) {
      // The old entry would select the site's endpoints twice for as long as the conflict lasts.
      return { action: AS_SENT, steps: this.#keep(served, wanted) };
    }
    if (!current && this.#staysInlineForSibling(wanted)) {
      const problem = notShareable(name, HAS_SIBLING);
      return { action: AS_SENT, steps: this.#keep(served, wanted), problem };
    }
    const { generated, steps, obstacle } = this.#workloads.change(
      served,
      wanted,
      namespaceOf(name),
    );
    const action = {
      is: "owner",
      entry: sharedEntryOf(generated, served, this.#input.objects),
    } as const;
    if (!current && this.#replacesSharedEntry(wanted) && isIncomplete(steps, obstacle)) {
      return awaitWorkloads(name, steps, obstacle);
    }
    // A member that leaves for hosts of its own stays until the cluster takes one of its endpoints.
    const isLeaving = current !== undefined && current.owner !== this.#label;
    if (
      isLeaving && obstacle && !served.workloads.some(({ name }) => generated.workloads.has(name))
    ) {
      return awaitWorkloads(name, steps, obstacle);
    }
    if (this.#isShared(current)) {
      return { action, steps, problem: obstacle && notMerged(name, obstacle) };
    }
    if (obstacle) return { action: AS_SENT, steps, problem: notShareable(name, obstacle) };
    const isNewSelector = current === undefined || sharedIdOf(current) !== id;
    const isPending = isNewSelector && steps.some(({ verb }) => verb === "create");
    return { action: isPending ? AS_SENT : action, steps };
  }

  /** A registry also serves each further port under its own host, so sites can share its entries. */
  #staysInlineForSibling(wanted: Resource): boolean {
    const { objects, desired } = this.#input;
    const entries = desired.get(SERVICE_ENTRY)!;
    return staysInline(wanted, entries, objects, this.#label) && !isOfRegistry(wanted);
  }

  #join(
    served: ServedEntryState,
    forms: readonly Resource[],
    wanted: Resource,
    entry: LiveObject,
  ): EntryPlan {
    // The site's own entry must go before it can join another.
    if (served.own) return { action: { is: "leaving" }, steps: [] };
    const namespace = namespaceOf(entry.name);
    const offered = this.#formForWaitingSites(forms, wanted, namespace);
    const { steps, obstacle } = this.#workloads.change(served, wanted, namespace, offered);
    if (!served.current && this.#oldMemberships.has(entry) && isIncomplete(steps, obstacle)) {
      return awaitWorkloads(served.name, steps, obstacle);
    }
    return {
      action: { is: "member" },
      steps,
      problem: obstacle && notMerged(served.name, obstacle),
    };
  }

  /** Returns the other form of a tunnelled entry, if a site without a tunnel waits to join with it. */
  #formForWaitingSites(
    forms: readonly Resource[],
    inForce: Resource,
    namespace: string,
  ): Resource | undefined {
    const [, named] = forms;
    if (named === undefined || named === inForce) return undefined;
    this.readsMembers = true;
    const waiting = workloadsFor(this.#input.objects, namespace, definitionOf(named).id);
    return waiting.some(({ tunnel }) => !tunnel) ? named : undefined;
  }

  /** Blocks an entry that differs. Its WorkloadEntries are still written, as the site's vote. */
  #differ(served: ServedEntryState, forms: readonly Resource[], rival: LiveObject): EntryPlan {
    const action = { is: "blocked", refusal: differentDefinition(served.name, rival) } as const;
    const { current } = served;
    const wanted = forms.find((one) => this.#hasResolutionOf(current, one)) ?? forms[0]!;
    if (definitionOf(wanted).unshareable !== undefined) {
      return { action, steps: this.#keep(served, wanted) };
    }
    const isRenamed = this.#oldMemberships.has(rival);
    const isAsking = !current &&
      (isRenamed || this.#differsByTunnel(wanted, rival) || this.#differsByDrain(wanted, rival));
    // The owner may return to these ports without TLS, and its entry would then select them at once.
    if (!current && !isAsking && this.#hasTlsFor(wanted)) {
      return { action, steps: deletesFor(served.workloads) };
    }
    const namespace = namespaceOf((current ?? (isAsking ? rival : wanted)).name);
    const { steps } = this.#workloads.change(served, wanted, namespace);
    return { action, steps: isAsking ? asOffers(steps) : steps };
  }

  #hasTlsFor(entry: Resource): boolean {
    return definitionOf(entry).hosts.some((host) => sentFor(RULE, host, this.#input).some(hasTls));
  }

  /** Whether a tunnel may be all that tells another site's entry from one with endpoint names. */
  #differsByTunnel(wanted: Resource, rival: LiveObject): boolean {
    if (definitionOf(wanted).resolution !== "DNS") return false;
    if (tunnelledIdOf(wanted) !== sharedIdOf(rival)) return false;
    this.readsMembers = true;
    return workloadsOf(this.#input.objects, rival).some(({ tunnel }) => tunnel !== undefined);
  }

  /** Whether another site's entry has no endpoints, and so may take the resolution of these. */
  #differsByDrain(wanted: Resource, rival: LiveObject): boolean {
    if (!differsOnlyInResolution(definitionOf(wanted), liveDefinitionOf(rival))) return false;
    this.readsMembers = true;
    return !workloadsOf(this.#input.objects, rival).some(() => true);
  }

  #keep(served: ServedEntryState, sent: Resource | undefined): WriteStep[] {
    const formInForce = (entry: Resource): Resource =>
      this.#formsOf(entry).find((one) => this.#hasResolutionOf(served.current, one)) ?? entry;
    return this.#workloads.keep(served, sent, formInForce);
  }

  #hasResolutionOf(entry: LiveObject | undefined, form: Resource): boolean {
    if (entry === undefined) return false;
    const resolution = isSuspended(entry) ? "DNS" : JSON.parse(entry.spec).resolution;
    return resolution === definitionOf(form).resolution;
  }

  #isNameTaken(name: string): boolean {
    const found = this.#input.objects.get(SERVICE_ENTRY, name);
    return found !== undefined && found.owner !== this.#label;
  }

  #replacesSharedEntry(wanted: Resource): boolean {
    const { objects } = this.#input;
    return entriesWithHosts(objects, definitionOf(wanted).hosts).some((entry) =>
      entry.owner === this.#label && !continues(entry, this.#input) &&
      hasMembers(objects, entry)
    );
  }

  #isShared(entry: LiveObject | undefined): boolean {
    if (entry === undefined) return false;
    return entry.owner !== this.#label || hasMembers(this.#input.objects, entry);
  }
}

/** Whether all WorkloadEntries were written for an inherited entry in another namespace. */
function isLeftElsewhere({ name, current, workloads }: ServedEntryState): boolean {
  return !current && workloads.every((one) => namespaceOf(one.name) !== namespaceOf(name));
}

function isEmpty(entry: Resource): boolean {
  return !summarizeDesired(entry).hasEndpoints && !isOutOfService(entry) &&
    definitionOf(entry).unshareable === undefined;
}

function isIncomplete(
  steps: readonly WriteStep[],
  obstacle: WorkloadObstacle | undefined,
): boolean {
  return obstacle !== undefined || steps.some(({ verb }) => verb === "create");
}

/** In a rename, the new entry is blocked until it has its endpoints, so that the old one stays. */
function awaitWorkloads(
  name: string,
  steps: readonly WriteStep[],
  obstacle: WorkloadObstacle | undefined,
): EntryPlan {
  const refusal = awaitsWorkloads(name, obstacle);
  return {
    action: { is: "blocked", refusal },
    steps: asOffers(steps).map((step) => ({ ...step, isAwaited: true })),
    problem: obstacle && refusal,
  };
}

function asOffers(steps: readonly WriteStep[]): WriteStep[] {
  return steps.map((step) => ({ ...step, isOffer: true }));
}

/** Writes the resources of one stream to the cluster, for as long as it holds its source's Lease. */
import { matchesAny } from "../../base/util/pattern.ts";
import { policyOf } from "../../sources/ingest/source_rules.ts";
import { mergeModeOf, type Settings } from "../../base/model/settings.ts";
import type { DeliveryState, Reporter } from "../../sources/receiver/backend.ts";
import type { Problems } from "../../core/plugin/problem_report.ts";
import type { Collections } from "../../core/publish/source_states.ts";
import { emptySnapshot } from "../../core/snapshot/snapshot.ts";
import { boundedFindings } from "../../base/model/bounded_findings.ts";
import {
  loopbackFinding,
  type LoopbackObject,
  LoopbackObjects,
} from "../../core/snapshot/loopback_objects.ts";
import { SnapshotViews } from "../../core/view/select.ts";
import { type ClusterHold, DeletionGuard, describeClusterHold } from "../sink/deletion_guard.ts";
import type { Plan } from "../sink/plan.ts";
import { RecentLosses } from "../sink/recent_losses.ts";
import { Reconciler } from "../sink/reconciler.ts";
import type { Outcome } from "../sink/steps.ts";
import type { Review } from "../sink/steps_input.ts";
import { describeEnd, NO_PROBLEMS, type ReplicaContext, type RunningDelivery } from "./delivery.ts";
import {
  ANNOTATIONS,
  type Claim,
  leaseName,
  type LeaseObject,
  offersIn,
  roleEpoch,
} from "./lease_rules.ts";
import type { Hold } from "../../core/publish/types.ts";
import { isRestricted, rankingNamespaces, type SourceGrants } from "../../sources/grants/rights.ts";
import { LeaseKeeper } from "./lease_keeper.ts";
import { rememberHosts, withEarlierHosts } from "../../sources/grants/earlier_hosts.ts";
import { formatTolerated } from "../../sites/fleet/tolerated.ts";
import type { SiteReport } from "../../base/model/fleet.ts";
import type { SourcePorts } from "./tunnel/source_ports.ts";
import { sitePlanner } from "./sharing/site_plan.ts";
import { forfeitsRoute } from "./sharing/forfeited_routes.ts";
import { withOwnerStages } from "./sharing/owner_stages.ts";
import { SourceRivals } from "./sharing/rivals.ts";
import { formatOffers } from "./lease_offers.ts";
import { EmptyStart } from "../../core/publish/empty_start.ts";
import { formatRefused } from "../../sites/fleet/blocked.ts";
import type { ObjectName } from "../../base/model/blocks.ts";
import { FollowedSites } from "./followed_sites.ts";
import { LastingHold } from "./lasting_hold.ts";
import { isWithdrawn, withWithdrawnKinds } from "./withdrawn.ts";

interface State extends DeliveryState {
  /** Whether the source has objects, but the `peers` rule or validation has left none. */
  readonly isFilteredOut: boolean;
  readonly report: Reporter;
  readonly isWithdrawn: (object: ObjectName) => boolean;
}

export class SourceDelivery implements RunningDelivery {
  readonly lost: Promise<string>;
  readonly done: Promise<void>;
  problems: Problems = NO_PROBLEMS;
  readonly #context: ReplicaContext;
  readonly #claim: Claim;
  readonly #abort = new AbortController();
  readonly #keeper: LeaseKeeper;
  readonly #start: EmptyStart;
  readonly #lasting: LastingHold;
  readonly #recent: RecentLosses;
  readonly #guard: DeletionGuard;
  readonly #reconciler: Reconciler<State>;
  readonly #ports: SourcePorts<State> | undefined;
  readonly #loopback = new LoopbackObjects();
  readonly #views = new SnapshotViews();
  /** Whether the guard has passed a state of this stream. */
  #hasPassed = false;
  #hasEntries = false;
  /** The marks of the last plan. */
  #offers: ReadonlySet<string> = new Set();
  #inOwnerStages: Plan["inOwnerStages"];

  constructor(context: ReplicaContext, claim: Claim, taken: LeaseObject) {
    const { cluster, settings } = this.#context = context;
    const { owner } = this.#claim = claim;
    const signal = AbortSignal.any([cluster.signal, this.#abort.signal]);
    this.#keeper = new LeaseKeeper(context, claim, taken, signal);
    const { lease } = this.#keeper;
    this.#start = new EmptyStart(claim.label?.process, lease.annotation("sender"));
    this.#lasting = new LastingHold(lease.annotation("held"));
    const { client } = context.leases;
    this.#recent = new RecentLosses(lease.annotation("losses"), () => client.serverTime);
    const log = context.log.with({ source: claim.name });
    if (this.#recent.wasDamaged) {
      log.warn("the Lease's record of recent removals is damaged; the guard counts from now");
    }
    this.#guard = new DeletionGuard(owner, this.#recent);
    const followed = new FollowedSites(context.directory, () => this.#reconciler.wake());
    const sites = sitePlanner((site) => followed.siteRecord(site));
    this.#reconciler = new Reconciler<State>({
      cluster,
      owner,
      settings,
      describeHold: (hold) => {
        const { message: reason, alternative } = this.#toHold(hold);
        return { code: "held", reason, remedy: `if the removal is intended, run: ${alternative}` };
      },
      sitePlanner: () => mergeModeOf(settings()) === "refuse" ? undefined : sites,
      rivals: new SourceRivals({
        sites: context.directory,
        followed,
        recorded: () => offersIn(lease.stored)?.marks,
      }),
      forfeits: (route, write) => forfeitsRoute(route, write, context.directory),
      namespaces: lease,
      fence: () => lease.fence(),
      mayWrite: (name, namespace) => mayWrite(settings(), name, namespace),
      log,
      review: (plan, state) => this.#review(plan, state),
      saveReview: (review) => this.#saveGuard(review),
      grantsIn: ({ grants }) => {
        if (grants === undefined || !isRestricted(grants)) return undefined;
        const withHistory = withEarlierHosts(grants, this.#recordGrantedHosts(grants));
        return () => withHistory;
      },
      onOutcome: (state, planned, tolerated) => {
        const outcome = withOwnerStages(planned, this.#inOwnerStages);
        const loopback = this.#loopback.writtenIn(state.collections, outcome.blocked);
        this.#setProblems(outcome, loopback);
        const withLoopback = loopback.map(({ name }) => name);
        this.#keeper.annotate("tolerated", formatTolerated(tolerated, withLoopback));
        this.#keeper.annotate("blocked", formatRefused(outcome.blocked));
        state.report(outcome.blocked, tolerated);
      },
    });
    const tasks = [this.#reconciler.run(signal), this.#keeper.run((id) => this.#confirm(id))];
    this.#ports = context.tunnels()?.portsFor(
      claim.name,
      roleEpoch(taken) ?? claim.holder,
      (state: State) => this.#reconciler.set(state),
      signal,
    );
    if (this.#ports !== undefined) tasks.push(this.#ports.run(signal));
    this.lost = Promise.race(tasks).catch(describeEnd);
    this.done = this.lost.then(async () => {
      this.#abort.abort();
      await Promise.allSettled(tasks);
      followed[Symbol.dispose]();
      await this.#keeper.release();
    });
  }

  update({ collections: all, refused, grants }: DeliveryState, report: State["report"]): void {
    const { select, settings } = this.#context;
    this.#start.received(all);
    // A member of a site that sends nothing valid, or that started empty, must yield to another.
    const entries = all.get("ServiceEntry");
    this.#hasEntries = entries !== undefined && (entries.size > 0 || refused.size === 0);
    if (!isEmpty(all) || !this.#start.holdsAnyLoss) this.#markSynced();
    const view = select &&
      this.#views.of(select, { ...emptySnapshot(settings()), collections: all });
    const next = this.#ports ?? this.#reconciler;
    const collections = view?.collections ?? all;
    const isFilteredOut = isEmpty(collections) && (!isEmpty(all) || refused.size > 0);
    next.set({
      collections: withWithdrawnKinds(collections, grants, settings().receive?.collections),
      refused,
      grants,
      isFilteredOut,
      report,
      isWithdrawn: (object) => isWithdrawn(object, grants),
    });
  }

  describe(report: SiteReport): void {
    this.#keeper.annotate("report", JSON.stringify(report));
  }

  [Symbol.dispose](): void {
    this.#abort.abort();
  }

  #review(plan: Plan, { collections, isFilteredOut, isWithdrawn }: State): Review {
    const { cluster, settings } = this.#context;
    const { instance } = this.#claim;
    const isOtherInstance = (this.#keeper.lease.annotation("instance") ?? instance) !== instance;
    const hold = this.#guard.check({
      plan,
      owned: plan.owned,
      passedEarlierGuard: () => false,
      limit: settings().push.guard,
      isUnproven: !this.#hasPassed && (isFilteredOut || isOtherInstance),
      startedEmpty: this.#start.holdsAnyLoss,
      heldFrom: this.#lasting.heldFrom(collections),
      now: cluster.clock.now(),
    });
    this.#offers = plan.offers!;
    this.#inOwnerStages = plan.inOwnerStages;
    this.#lasting.checked(hold, collections);
    this.#start.checked(hold === undefined ? "passed" : "held");
    this.#keeper.annotate("sender", this.#start.sender);
    if (hold === undefined) this.#markSynced();
    this.#hasPassed ||= hold === undefined;
    if (this.#hasPassed) this.#keeper.annotate("instance", instance);
    const { withdrawn = [], removable = [] } = Object.groupBy(
      plan.orphans,
      (one) => hold === undefined && isWithdrawn(one) ? "withdrawn" : "removable",
    );
    return { hold, removable, withdrawn, problems: [] };
  }

  /**
   * The next stream must know of every loss that was carried out, and every hold that was shown. Other
   * sources must know the offers before this one is acknowledged, because it may then go offline.
   */
  #saveGuard({ hold }: Review): Promise<void> {
    const { leaseTransitions: term = 0 } = this.#keeper.lease.stored.spec ?? {};
    return this.#keeper.save({
      [ANNOTATIONS.offers]: formatOffers(term, { isCurrent: true, marks: this.#offers }),
      [ANNOTATIONS.held]: this.#lasting.stored,
      [ANNOTATIONS.losses]: this.#recent.stored,
      ...(hold && { [ANNOTATIONS.sender]: this.#start.sender }),
    });
  }

  #recordGrantedHosts({ hosts }: SourceGrants): readonly string[] {
    const all = rememberHosts(this.#keeper.lease.annotation("grantedHosts")?.split(","), hosts);
    if (all.length > 0) this.#keeper.annotate("grantedHosts", all.join());
    return all;
  }

  #markSynced(): void {
    const isMember = this.#claim.owner !== this.#claim.name;
    if (isMember && this.#hasEntries) this.#keeper.annotate("synced", "true");
  }

  #confirm(id: string): void {
    if (this.#guard.confirm(id)) this.#reconciler.wake();
  }

  #setProblems({ problems: planned, hold }: Outcome, loopback: readonly LoopbackObject[]): void {
    const problems = [...planned, ...boundedFindings(loopback.map(loopbackFinding))];
    const held = hold && this.#toHold(hold);
    const before = this.problems;
    this.problems = held === undefined && problems.length === 0 ? NO_PROBLEMS : {
      findings: problems.map((one) => ({
        ...one,
        message: `${one.message} (source ${this.#claim.name})`,
      })),
      holds: held ? [held] : [],
    };
    if (this.problems !== before) this.#context.onProblems();
  }

  #toHold(hold: ClusterHold): Hold {
    const { name, owner } = this.#claim;
    return {
      id: hold.id,
      verdict: hold.verdict,
      since: hold.since,
      part: name,
      message: `source ${name} ${describeClusterHold(hold)}`,
      alternative: `kubectl annotate --overwrite -n ${this.#context.leases.namespace} lease ` +
        `${leaseName(owner)} ${ANNOTATIONS.confirm}=${hold.id}`,
      confirm: () => this.#confirm(hold.id),
    };
  }
}

function isEmpty(collections: Collections): boolean {
  return collections.values().every(({ size }) => size === 0);
}

/** An owner that `receive.from` does not know, such as an edge with its own sink, has no limits. */
export function mayWrite(settings: Settings, name: string, namespace: string): boolean {
  const namespaces = rankingNamespaces(policyOf({ name }, settings) ?? { namespaces: [] });
  return namespaces.length === 0 || matchesAny(namespaces, namespace);
}

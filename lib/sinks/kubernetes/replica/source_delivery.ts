/** Writes the resources of one stream to the cluster, for as long as it holds its source's Lease. */
import { matchesAny } from "../../../base/pattern.ts";
import { policyOf } from "../../../ingest/source_rules.ts";
import type { Settings } from "../../../model/settings.ts";
import type { DeliveryReport } from "../../../plugin/destination.ts";
import type { Problems } from "../../../plugin/problem_report.ts";
import type { Collections } from "../../../publish/source_states.ts";
import { emptySnapshot } from "../../../snapshot/snapshot.ts";
import { SnapshotViews } from "../../../view/select.ts";
import { DeletionGuard, describeClusterHold, type Hold } from "../deletion_guard.ts";
import { describeProblems, RULES } from "../findings.ts";
import { ownerLabel } from "../objects.ts";
import type { Plan } from "../plan.ts";
import { Reconciler } from "../reconciler.ts";
import type { Outcome, Review } from "../steps.ts";
import {
  describeEnd,
  NO_PROBLEMS,
  RENEW_INTERVAL,
  type ReplicaContext,
  type RunningDelivery,
} from "./delivery.ts";
import { HeldLease } from "./lease.ts";
import { ANNOTATIONS, type Claim, instanceOf, leaseName, type LeaseObject } from "./lease_rules.ts";

interface State {
  readonly collections: Collections;
  readonly report: (report: DeliveryReport) => void;
}

/** Milliseconds. */
const RELEASE_TIMEOUT = 2000;

export class SourceDelivery implements RunningDelivery {
  readonly lost: Promise<string>;
  readonly done: Promise<void>;
  problems: Problems = NO_PROBLEMS;
  readonly #context: ReplicaContext;
  readonly #claim: Claim;
  readonly #abort = new AbortController();
  readonly #lease: HeldLease;
  readonly #guard: DeletionGuard;
  readonly #reconciler: Reconciler<State>;
  readonly #views = new SnapshotViews();
  #hasSynced = false;
  /** Whether the guard has passed a state of this stream. */
  #hasPassed = false;

  constructor(context: ReplicaContext, claim: Claim, taken: LeaseObject) {
    const { cluster, leases, settings } = this.#context = context;
    const { owner } = this.#claim = claim;
    const signal = AbortSignal.any([cluster.signal, this.#abort.signal]);
    const lease = this.#lease = new HeldLease(leases, claim, taken, cluster.clock, signal);
    this.#guard = new DeletionGuard(owner);
    this.#reconciler = new Reconciler<State>({
      ...{ cluster, owner, settings },
      namespaces: lease,
      fence: () => lease.fence(),
      mayWrite: (name, namespace) => mayWrite(settings(), name, namespace),
      log: context.log.with({ source: claim.name }),
      review: (plan, { collections }) => this.#review(plan, collections),
      onOutcome: (state, outcome) => this.#report(state, outcome),
    });
    const tasks = [this.#reconciler.run(signal), this.#keepLease(signal)];
    this.lost = Promise.race(tasks).catch(describeEnd);
    this.done = this.lost.then(async () => {
      this.#abort.abort();
      await Promise.allSettled(tasks);
      // If this fails, the Lease expires.
      await lease.release(AbortSignal.timeout(RELEASE_TIMEOUT)).catch(() => {});
    });
  }

  update(all: Collections, report: State["report"]): void {
    const { select, settings } = this.#context;
    this.#hasSynced ||= all.has("ServiceEntry");
    const view = select &&
      this.#views.of(select, { ...emptySnapshot(settings()), collections: all });
    this.#reconciler.set({ collections: view?.collections ?? all, report });
  }

  [Symbol.dispose](): void {
    this.#abort.abort();
  }

  #review(plan: Plan, desired: Collections): Review {
    const { cluster, settings } = this.#context;
    const { owner, instance } = this.#claim;
    const isEmpty = desired.values().every(({ size }) => size === 0);
    const isOtherInstance = (this.#lease.annotation("instance") ?? instance) !== instance;
    const hold = this.#guard.check({
      plan,
      owned: cluster.objects.ownedBy(ownerLabel(owner)),
      isVetted: () => false,
      limit: settings().push.guard,
      isUnproven: !this.#hasPassed && (isEmpty || isOtherInstance),
      now: cluster.clock.now(),
    });
    this.#hasPassed ||= hold === undefined;
    return { hold, removable: plan.orphans, problems: [] };
  }

  async #keepLease(signal: AbortSignal): Promise<never> {
    while (true) {
      await this.#context.cluster.clock.sleep(RENEW_INTERVAL, signal);
      await this.#lease.renew({
        ...(this.#hasSynced && { [ANNOTATIONS.synced]: "true" }),
        ...(this.#hasPassed && { [ANNOTATIONS.instance]: this.#claim.instance }),
      });
      const confirmed = this.#lease.annotation("confirm");
      if (confirmed === undefined) continue;
      // Left in place, it would also confirm a later loss of the same objects.
      await this.#lease.renew({ [ANNOTATIONS.confirm]: undefined });
      this.#confirm(confirmed);
    }
  }

  #confirm(id: string): void {
    if (this.#guard.confirm(id)) this.#reconciler.wake();
  }

  #report({ report }: State, { problems, hold, pending }: Outcome): void {
    const held = hold && { ...hold, part: this.#claim.name, message: this.#describeHold(hold) };
    const before = this.problems;
    this.problems = held === undefined && problems.length === 0 ? NO_PROBLEMS : {
      findings: problems.map((one) => ({
        ...one,
        message: `${one.message} (source ${this.#claim.name})`,
      })),
      holds: held ? [{ ...held, confirm: () => this.#confirm(held.id) }] : [],
    };
    if (this.problems !== before) this.#context.onProblems();
    const failing = problems.filter(({ severity, rule }) =>
      severity === "error" || rule === RULES.removalDeferred.id || rule === RULES.otherWriter.id
    );
    const failures = new Map(
      Array.from(
        Map.groupBy(failing, ({ kind }) => kind),
        ([kind, all]) => [kind, describeProblems(all)],
      ),
    );
    if (held !== undefined) { for (const kind of pending) failures.set(kind, held.message); }
    report({ failures, pending: held ? new Set() : pending });
  }

  #describeHold(hold: Hold): string {
    const { name, owner, holder } = this.#claim;
    const annotate = `kubectl annotate --overwrite -n ${this.#context.leases.namespace} lease ` +
      `${leaseName(owner)} ${ANNOTATIONS.confirm}=${hold.id}`;
    // Backquotes show where the command ends, because more text follows it.
    const what = describeClusterHold(hold).replace(/: (pinnace .*)$/, " `$1`");
    return `source ${name} ${what} on the replica ${instanceOf(holder)}, or: ${annotate}`;
  }
}

/** An owner that `receive.from` does not know, such as an edge with its own sink, has no limits. */
function mayWrite(settings: Settings, name: string, namespace: string): boolean {
  const { namespaces = [] } = policyOf({ name }, settings) ?? {};
  return namespaces.length === 0 || matchesAny(namespaces, namespace);
}

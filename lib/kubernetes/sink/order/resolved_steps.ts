/**
 * If one change of a plan is blocked, the changes that depend on it must wait too. This finds them,
 * and returns the requests (steps) that can be sent and the blocks to report. No I/O.
 */
import { type BlockedObject, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { withClosedNote } from "../../../core/safety/closed_policies.ts";
import type { Dependences } from "../../../core/safety/dependence.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { dependencesAmong, type Kept, resolve } from "../../../core/safety/resolve/resolve.ts";
import { findTlsOrder, isRule } from "../../../core/safety/resolve/tls_waits.ts";
import { withReferences } from "../live/cluster_change.ts";
import { VERSION_KEY } from "../live/objects.ts";
import { ClusterDestination, type PlannedChange } from "./cluster_destination.ts";
import { removalDeferred, type SinkProblem } from "../findings.ts";
import { positionOf } from "./phases.ts";
import { deferredRemovals, failureOf, forcedRemovals, type Planned } from "./planned_changes.ts";
import type { WriteStep } from "../plan/step.ts";
import type { StepsInput } from "./steps_input.ts";
import { entryOf, withoutEarlyWrites } from "../workloads/early_writes.ts";
import { withoutWaitingWrites } from "../workloads/tls_writes.ts";

export interface ResolvedSteps {
  /** The changes that pass, retries of blocked ones, and new endpoints for blocked entries. */
  readonly steps: readonly WriteStep[];
  /** The steps of generated WorkloadEntries that need not wait. */
  readonly generated: readonly WriteStep[];
  readonly blocked: readonly BlockedObject[];
  readonly problems: readonly SinkProblem[];
}

interface Decision {
  readonly input: StepsInput;
  readonly changes: readonly PlannedChange[];
  readonly dependences: Dependences<PlannedChange>;
  /** Also has the changes of generated WorkloadEntries that wait. */
  readonly kept: ReadonlyMap<PlannedChange, Kept>;
  /** The planned changes that wait, without those of generated WorkloadEntries. */
  readonly waiting: readonly PlannedChange[];
  /** The entries and endpoints whose TLS rule is not in the cluster yet, whether or not its write is blocked. */
  readonly tlsWaits: ReadonlyMap<PlannedChange, PlannedChange>;
  /** The rules that end the TLS of a port that is still in the cluster, each with that entry. */
  readonly tlsHolds: ReadonlyMap<PlannedChange, PlannedChange>;
}

/** Divides the `planned` changes into the requests to send now, and the objects that must wait. */
export function resolveSteps(
  planned: readonly Planned[],
  generated: readonly WriteStep[],
  input: StepsInput,
): ResolvedSteps {
  const { sourceOf, workloads, progress, review: { takeovers } } = input;
  const all = withJoins([...planned, ...deferredRemovals(input)], input);
  const isBlocked = all.some(({ cause }) => cause !== undefined) ||
    generated.some((step) => failureOf(step, progress) !== undefined);
  if (!isBlocked && areIndependent(planned)) {
    return { steps: planned.map(({ step }) => step!), generated, blocked: [], problems: [] };
  }

  // 1. Decide which changes wait.
  const cluster = new ClusterDestination(workloads, progress, takeovers);
  const changes: PlannedChange[] = all.map((one) => ({
    ...withReferences(one),
    // An entry that only loses endpoints is not removed, so no blocked rule needs to delay that.
    ...(one.step?.departure?.keepsEntry && { isTakeover: true }),
    source: takeovers?.mayHandOver(one) ? undefined : sourceOf?.(one),
  }));
  const dependences = dependencesAmong(changes);
  const stalled = stalledRenames(changes, generated, dependences);
  if (stalled.size > 0) {
    return resolveSteps(
      planned.map((one) => stalled.has(keyOf(one)) ? { ...one, cause: undefined } : one),
      generated.filter((step) => step.verb === "delete" || !stalled.has(keyOf(entryOf(step)))),
      input,
    );
  }
  const writesTls = changes.some(({ after }) => after?.encrypts);
  const endpoints = (isBlocked || writesTls ? retainable(generated, input) : [])
    .map((step) => cluster.generated(step, failureOf(step, progress)));
  const kept = resolve([...changes, ...endpoints], cluster, dependences);
  const waiting = changes.filter((change) => kept.has(change));
  const tlsWaits = findTlsOrder([...changes, ...endpoints], cluster, (one) => !isRule(one));
  const tlsHolds = findTlsOrder(changes, cluster, isRule);

  // 2. A new entry that waits gets no WorkloadEntries. One that is refused inline may pass with them.
  const isEarly = (one: PlannedChange) => !one.cause || input.plan.waits?.has(keyOf(one));
  const early = [...waiting.filter(isEarly), ...tlsWaits.keys()];
  const timely = withoutEarlyWrites(generated, early);
  if (timely.length < generated.length) return resolveSteps(planned, timely, input);

  // 3. Turn the decision into steps and reports.
  const decision = { input, changes, dependences, kept, waiting, tlsWaits, tlsHolds };
  const { blocked, problems } = report(decision);
  const updated = waiting.filter((change) => !followsRule(change, decision));
  return {
    steps: [
      ...passingSteps(decision),
      ...retriesOf(decision),
      ...updated.flatMap((change) => cluster.endpointSteps(change, kept.get(change)!)),
      ...waiting.flatMap((change) => cluster.switchSteps(change, kept.get(change)!)),
    ],
    generated: withoutRetained(generated, decision),
    blocked: withRetainingEntries(blocked, decision),
    problems,
  };
}

/**
 * An entry that joins another site's is served through its WorkloadEntries alone, so it is no
 * planned change. It becomes one without a step if it has to wait.
 */
function withJoins(
  planned: readonly Planned[],
  { plan, workloads, progress }: StepsInput,
): readonly Planned[] {
  const { joining = [] } = workloads;
  if (joining.length === 0) return planned;
  const joins = joining.map((resource): Planned => {
    const entry = { kind: SERVICE_ENTRY, name: resource.name };
    return { ...entry, resource, live: undefined, cause: plan.waits?.get(keyOf(entry)) };
  }).map(withReferences);
  const cluster = new ClusterDestination(workloads, progress);
  const waits = findTlsOrder(
    [...planned.map(withReferences), ...joins],
    cluster,
    (one) => !isRule(one),
  );
  return [...planned, ...joins.filter((one) => one.cause || waits.has(one))];
}

function areIndependent(planned: readonly Planned[]): boolean {
  return planned.every(({ kind, live }) => kind === SERVICE_ENTRY && (!live || planned.length < 2));
}

/**
 * Returns the keys of the new entries that await their WorkloadEntries, but would wait for another
 * change too. A shared entry would select those WorkloadEntries at once, and so apply half of a
 * rename.
 */
function stalledRenames(
  changes: readonly PlannedChange[],
  generated: readonly WriteStep[],
  dependences: Dependences<PlannedChange>,
): Set<string> {
  const awaiting = new Set(generated.filter((step) => step.isAwaited).map(entryOf).map(keyOf));
  if (awaiting.size === 0) return awaiting;
  const waiting = dependences.block((one) => awaiting.has(keyOf(one)) ? undefined : one.cause);
  const stalled = changes.filter((one) => one.cause && waiting.has(one)).map(keyOf);
  return awaiting.intersection(new Set(stalled));
}

/** The endpoints of an entry that must go are not kept for a route. */
function retainable(generated: readonly WriteStep[], input: StepsInput): WriteStep[] {
  const leaving = new Set(forcedRemovals(input).values().map(keyOf));
  return generated.filter((step) => !leaving.has(keyOf(entryOf(step))));
}

/** A write is tested first if its rejection would make an earlier or concurrent step wait. */
function passingSteps(decision: Decision): WriteStep[] {
  const { input, changes, dependences, kept, tlsHolds } = decision;
  // A rename passes whole, so a service's new entry and rules are all tested before one is created.
  const removesRule = changes.some((one) => !one.resource && RULE_KINDS.includes(one.kind));
  const renamedKinds = removesRule ? [SERVICE_ENTRY, ...RULE_KINDS] : [];
  const passing = changes.filter((change) => change.step && !kept.has(change));
  const losingTls = new Set(tlsHolds.values());
  return passing.flatMap((change) => {
    const { step, resource } = change;
    const isAtRisk = (other: PlannedChange): boolean =>
      (other.resource === undefined && renamedKinds.includes(other.kind)) ||
      (other.step !== undefined && positionOf(other.step) <= positionOf(step!));
    const isDryRun = resource !== undefined && !input.progress.tested.has(resource) &&
      (losingTls.has(change) || dependences.possibleDependentsOf(change).some(isAtRisk));
    const next = { ...step!, isDryRun: step!.isDryRun ?? isDryRun };
    return next.isDryRun || !followsRule(change, decision) ? next : [];
  });
}

/** Whether a write of an entry or its endpoints needs a TLS rule that is about to be written. */
function followsRule(change: PlannedChange, { tlsWaits, kept }: Decision): boolean {
  const rule = tlsWaits.get(change);
  return rule?.step?.resource !== undefined && !kept.has(rule);
}

/** A failed step that also waits for another is only tested, to learn when its own cause ends. */
function retriesOf({ waiting, dependences, tlsWaits, tlsHolds }: Decision): WriteStep[] {
  const visited = new Set<string>();
  const dependent = new Set(waiting.flatMap((one) => [...dependences.dependentsOf(one, visited)]));
  for (const change of [...tlsWaits.keys(), ...tlsHolds.keys()]) dependent.add(change);
  // The new half of a rename also waits while a blocked change of another kind keeps the old half.
  const failed = waiting.filter(({ step, cause }) => step && cause);
  for (const [kind, own] of Map.groupBy(failed, ({ kind }) => kind)) {
    const byOthers = dependences.block((one) => one.kind === kind ? undefined : one.cause);
    for (const change of own) if (byOthers.has(change)) dependent.add(change);
  }
  return waiting.flatMap((change) => {
    const { step, cause } = change;
    return step && cause ? { ...step, isDryRun: step.isDryRun || dependent.has(change) } : [];
  });
}

function report(
  { input, waiting, kept, dependences }: Decision,
): Pick<ResolvedSteps, "blocked" | "problems"> {
  // Confirming a hold would not remove the old object of a refused rename, so report the refusal.
  const apartFromHold = input.review.hold &&
    dependences.block(({ cause }) => cause?.code === "held" ? undefined : cause);
  const blocked: BlockedObject[] = [];
  const deferred: ObjectName[] = [];
  for (const change of waiting) {
    const { kind, name, resource } = change;
    const cause = apartFromHold?.get(change) ?? kept.get(change)!.cause;
    const served = change.live?.annotations[VERSION_KEY];
    blocked.push({ kind, name, ...withClosedNote(cause, change, served) });
    const needsFix = cause.code !== "slow" && cause.code !== "deferred";
    if (!resource && change.step && !change.cause && needsFix) deferred.push(change);
  }
  return { blocked, problems: removalDeferred(deferred, "a change that it depends on is blocked") };
}

/** Whether this is the change of a generated WorkloadEntry that waits only for a route or TLS. */
function isRetained({ isGenerated, cause }: PlannedChange): boolean {
  return isGenerated === true && cause === undefined;
}

/** Adds the entries whose WorkloadEntries wait for a route or TLS. */
function withRetainingEntries(
  blocked: readonly BlockedObject[],
  { kept }: Decision,
): BlockedObject[] {
  const reported = new Map(blocked.map((one) => [keyOf(one), one]));
  for (const [change, { cause }] of kept) {
    if (!isRetained(change)) continue;
    const entry = entryOf(change.step!);
    const waitsFor = cause.waitsFor === keyOf(entry) ? undefined : cause.waitsFor;
    if (!reported.has(keyOf(entry))) reported.set(keyOf(entry), { ...entry, ...cause, waitsFor });
  }
  return [...reported.values()];
}

function withoutRetained(
  generated: readonly WriteStep[],
  { input, kept, waiting, tlsWaits }: Decision,
): WriteStep[] {
  const retained = new Set(kept.keys().filter(isRetained).map(({ step }) => step));
  const awaited = new Set(waiting.map((change) => kept.get(change)!.cause.waitsFor));
  // The route that waits for a failed update may still need the old labels, so it is only tested.
  const isTested = (step: WriteStep): boolean =>
    step.verb === "update" && failureOf(step, input.progress) !== undefined &&
    awaited.has(keyOf(entryOf(step)));
  const awaitingTls = [...tlsWaits.keys()].filter(isRetained).map(({ step }) => step!);
  return withoutWaitingWrites(generated, awaitingTls, input.workloads.objects)
    .filter((step) => !retained.has(step))
    .map((step) => isTested(step) ? { ...step, isDryRun: true } : step);
}

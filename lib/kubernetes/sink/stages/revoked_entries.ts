/**
 * The entry of a revoked source stays until that of its hosts' next owner replaces it, because Istio
 * would pass the requests for a host without an entry on in plaintext. If the replacement is refused,
 * or waits for the recovery from an outage, this takes the endpoints out of the old entry. No I/O.
 */
import { type BlockedObject, isFault, isUnconfirmed, keyOf } from "../../../base/model/blocks.ts";
import { OUT_OF_SERVICE_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import { withoutBackends } from "../../../core/safety/resolve/exposed_entries.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { resourceOfLive } from "../live/live_resources.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import { type WriteStep, writeStep } from "../plan/step.ts";
import type { StepQueue } from "../write/step_queue.ts";
import type { Work } from "./stalled_writes.ts";
import type { Goal } from "./survey.ts";

type Input = Pick<Goal, "desired" | "planned" | "review" | "recoversAt">;

/** Adds those writes to the work. `queue` must be empty. */
export function withRevokedEntriesEmptied(work: Work, input: Input, queue: StepQueue): Work {
  if (input.review.takeovers === undefined) return work;
  const lasts = (block: BlockedObject): boolean =>
    input.recoversAt !== undefined || (isFault(block) && !isUnconfirmed(block));
  const names = new Set(
    work.outcome().blocked.filter((one) => one.kind === SERVICE_ENTRY && lasts(one))
      .map(({ name }) => name),
  );
  const steps = [...names].flatMap((name) => {
    const live = input.planned.workloads.objects.get(SERVICE_ENTRY, name);
    return live && servesRevokedSource(live, input) ? emptyingOf(live) : [];
  });
  if (steps.length === 0) return work;
  for (const step of steps) queue.add(step);
  const first = new Set(queue.fresh.map(keyOf));
  return {
    ready: () => [...queue.fresh, ...work.ready().filter((step) => !first.has(keyOf(step)))],
    repeats: () => queue.repeats().length > 0 ? queue.repeats() : work.repeats(),
    nextDue: Math.min(queue.nextDue, work.nextDue),
    outcome: () => work.outcome(),
  };
}

function servesRevokedSource(live: LiveObject, { desired, planned, review }: Input): boolean {
  const takeovers = review.takeovers!;
  const isEmpty = !live.hasEndpoints && !live.isDns;
  if (isEmpty || isGone(live) || live.owner !== planned.workloads.owner) return false;
  if (!takeovers.isOfRevokedSource(live)) return false;
  const next = live.hosts
    .flatMap((host) => findByHost(SERVICE_ENTRY, desired.get(SERVICE_ENTRY)!, host))
    .map(({ name }) => ({ kind: SERVICE_ENTRY, name }));
  // An heir that is a member already keeps its endpoints, and the others' go as in any blocked edit.
  return takeovers.takeoverOf([live], next)?.changesOwner === true;
}

function emptyingOf(live: LiveObject): WriteStep[] {
  const entry = resourceOfLive(live);
  if (entry === undefined) return [];
  const resource = withoutBackends(entry, { [OUT_OF_SERVICE_ANNOTATION]: "true" });
  const write = { kind: live.kind, name: live.name, live, resource };
  return [{ ...writeStep(write, false), isEmptying: true }];
}

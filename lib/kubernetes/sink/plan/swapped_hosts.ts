/**
 * Two or more objects may swap their hosts in one edit. Whichever is written first would leave a
 * host without its entry or rule. This finds such swaps, and first writes a copy of each object
 * under a temporary name. A later plan deletes the copies, after the swap's writes. Does no I/O.
 */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { added, removed } from "../../../core/safety/dependence.ts";
import { exceedsTotalWeight } from "../../../core/snapshot/endpoints.ts";
import { temporaryName } from "../../../core/safety/stages/objects.ts";
import { withReferences } from "../live/cluster_change.ts";
import { isWithdrawn, workloadsKey } from "../live/index_keys.ts";
import { encodeLive, foldEntry } from "../live/live_resources.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject } from "../live/objects.ts";
import { HOST_KINDS } from "../order/phases.ts";
import type { Retries } from "../write/retries.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { type WriteStep, writeStep } from "./step.ts";

/**
 * For each swap that still needs a copy, maps each update to the write that copies its object. An
 * update whose copy exists or cannot be made maps to undefined, and waits.
 */
export function findSwaps(
  steps: readonly WriteStep[],
  objects: ObjectIndex,
  retries: Retries,
): Map<WriteStep, WriteStep | undefined> {
  const updates = steps.filter(({ kind, verb }) => verb === "update" && HOST_KINDS.includes(kind));
  const preparations = new Map<WriteStep, WriteStep | undefined>();
  if (updates.length < 2) return preparations;
  for (const circle of circlesAmong(updates)) {
    const copies = circle.map((step) => copyOf(step, objects, retries));
    if (copies.every((copy) => copy === undefined)) continue;
    for (const [at, step] of circle.entries()) preparations.set(step, copies[at]);
  }
  return preparations;
}

/** Returns the groups of updates in which each takes a host from another. */
function circlesAmong(updates: readonly WriteStep[]): WriteStep[][] {
  const givers = new Multimap<WriteStep>();
  for (const step of updates) {
    for (const host of removed(withReferences(step), "identities")) givers.add(host, step);
  }
  if (givers.size === 0) return [];
  const giversOf = (step: WriteStep): WriteStep[] =>
    added(withReferences(step), "identities").flatMap((host) => [...givers.get(host)]);
  const circles: WriteStep[][] = [];
  const known = new Set<WriteStep>();
  for (const step of updates) {
    if (known.has(step)) continue;
    const reached = new Set(giversOf(step));
    for (const one of reached) for (const next of giversOf(one)) reached.add(next);
    if (!reached.has(step)) continue;
    circles.push([...reached]);
    for (const one of reached) known.add(one);
  }
  return circles;
}

/** Returns undefined if the copy exists or cannot be made. */
function copyOf(step: WriteStep, objects: ObjectIndex, retries: Retries): WriteStep | undefined {
  const { kind, spec } = step.live!;
  const { host, hosts = [host] } = JSON.parse(spec);
  const name = temporaryName(step.name, hosts);
  const resource = objects.get(kind, name)
    ? undefined
    : contentOf({ ...step.live!, name }, objects);
  const copy = resource && writeStep({ kind, name, resource, live: undefined }, false);
  return copy && !retries.hasFailed(copy) ? copy : undefined;
}

/**
 * Returns the content of a copy, with an entry's generated WorkloadEntries as inline endpoints.
 * Returns undefined if other sites have endpoints in the entry, or if doubled weights would
 * overflow.
 */
function contentOf(live: LiveObject, objects: ObjectIndex): Resource | undefined {
  const spec = JSON.parse(live.spec);
  const id = live.selector?.[SELECTOR_KEY];
  const selected = id === undefined
    ? []
    : [...objects.find(workloadsKey(namespaceOf(live.name), id))];
  const workloads = selected.filter((one) => !isGone(one) && !isWithdrawn(one));
  if (workloads.some(({ owner }) => owner !== live.owner)) return undefined;
  const endpoints = spec.endpoints ?? workloads.map((one) => JSON.parse(one.spec));
  if (exceedsTotalWeight([...endpoints, ...endpoints])) return undefined;
  return id === undefined ? encodeLive(live, spec) : foldEntry(live, workloads);
}

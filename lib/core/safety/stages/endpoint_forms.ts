/**
 * During a staged edit, old routes must keep their endpoints while new routes already need theirs.
 * This file chooses which endpoints a stage has, and with which labels. An endpoint with one set of
 * labels is called a form. A target is the set of endpoints to which a route sends traffic.
 */
import { SOURCE_LABEL } from "../../../base/model/shared_hosts.ts";
import {
  hasMember,
  type LayoutEndpoint,
  type LayoutEndpoints,
  type LayoutTarget,
  membersOf,
  selects,
} from "./layout.ts";
import { idOfForm } from "./repeated_endpoints.ts";

export interface Demands {
  /** The targets that must have exactly their served endpoints. */
  readonly unchanged: readonly LayoutTarget[];
  /** The targets that must have exactly their wanted endpoints. */
  readonly changed: readonly LayoutTarget[];
  /** The targets of recently replaced routes. They keep their served endpoints where possible. */
  readonly lingering: readonly LayoutTarget[];
}

export interface Forms {
  readonly endpoints: Map<string, LayoutEndpoint>;
  /** The ids of the endpoints for which the demands contradict each other. */
  readonly conflicts: readonly string[];
}

/**
 * Returns the wanted endpoints, as far as the demands allow. Where the demands contradict each
 * other, the endpoint stays, and an inline endpoint is listed in both its served and its wanted
 * form.
 */
export function chooseForms(
  served: LayoutEndpoints,
  wanted: LayoutEndpoints,
  demands: Demands,
): Forms {
  const endpoints = new Map<string, LayoutEndpoint>();
  const conflicts: string[] = [];
  for (const id of new Set([...wanted.keys(), ...served.keys()])) {
    const before = served.get(id);
    const after = wanted.get(id);
    const forms = (after ?? before)!.isFixed ? [after] : allowedForms(before, after, demands);
    if (forms.length === 0) conflicts.push(id);
    if (forms.length === 0 && before?.inline && after) {
      endpoints.set(idOfForm(id, after), after).set(id, before);
      continue;
    }
    const form = forms.length > 0 ? forms[0] : after ?? before;
    if (form !== undefined) endpoints.set(id, form);
  }
  return { endpoints, conflicts };
}

/** Returns the forms that meet the demands, best first. Undefined stands for no endpoint. */
function allowedForms(
  before: LayoutEndpoint | undefined,
  after: LayoutEndpoint | undefined,
  { unchanged, changed, lingering }: Demands,
): (LayoutEndpoint | undefined)[] {
  const held = unchanged.filter((target) => selects(target, before));
  const kept = lingering.filter((target) => selects(target, before));
  const candidates = after === undefined
    ? [undefined, before, withoutLabelsOf(changed, before!)]
    : [after, withLabelsOf([...held, ...kept], after), withLabelsOf(held, after), before];
  // Another site that has the same endpoint may leave at any time, and nothing of it is then retained.
  const isNeeded = held.length + kept.length > 0;
  if (isNeeded && after && isOfOtherSite(before!, after)) candidates.unshift(before);
  const allowed = candidates.filter((form) =>
    unchanged.every((target) => selects(target, form) === selects(target, before)) &&
    changed.every((target) => selects(target, form) === selects(target, after))
  );
  const keeping = allowed.filter((form) => kept.every((target) => selects(target, form)));
  return keeping.length > 0 ? keeping : allowed;
}

function isOfOtherSite(before: LayoutEndpoint, after: LayoutEndpoint): boolean {
  const from = before.labels[SOURCE_LABEL];
  const to = after.labels[SOURCE_LABEL];
  return from !== undefined && to !== undefined && from !== to;
}

function withLabelsOf(targets: readonly LayoutTarget[], endpoint: LayoutEndpoint): LayoutEndpoint {
  const labels = Object.assign({}, endpoint.labels, ...targets.map((target) => target.labels));
  return { ...endpoint, labels };
}

/** Policies may select a WorkloadEntry by its labels, so only an inline endpoint loses any. */
function withoutLabelsOf(
  targets: readonly LayoutTarget[],
  endpoint: LayoutEndpoint,
): LayoutEndpoint {
  if (endpoint.inline === undefined) return endpoint;
  const selecting = targets.filter((target) => selects(target, endpoint));
  const labels = Object.entries(endpoint.labels)
    .filter(([key]) => !selecting.some((target) => Object.hasOwn(target.labels, key)));
  return { ...endpoint, labels: Object.fromEntries(labels) };
}

/**
 * Gives each of `targets` that has no endpoint the endpoints that it selects in `source`. If that
 * relabels the last endpoint of another of them, or of a `routed` target, that target is refilled
 * too. If a routed target would still be empty, the first target stays empty instead.
 */
export function refill(
  endpoints: LayoutEndpoints,
  source: LayoutEndpoints,
  targets: readonly LayoutTarget[],
  routed: readonly LayoutTarget[],
): LayoutEndpoints {
  let result = endpoints;
  for (const target of targets) {
    if (hasMember(target, result)) continue;
    const working = routed.filter((other) => hasMember(other, result));
    const atRisk = [...working, ...targets.filter((other) => hasMember(other, result))];
    const filled = new Map(result);
    const restored = new Set([target]);
    for (const next of restored) {
      const members = membersOf(next, source).filter((id) => !source.get(id)!.isFixed);
      for (const id of members) filled.set(id, source.get(id)!);
      for (const other of atRisk) if (!hasMember(other, filled)) restored.add(other);
    }
    if (working.every((other) => hasMember(other, filled))) result = filled;
  }
  return result;
}

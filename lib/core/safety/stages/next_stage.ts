/**
 * Decides the next stage of an edit that changes a route. Has no I/O, clock or memory.
 *
 * istiod and its proxies apply each kind at another time, so a stage changes only what the stage
 * before it has made safe:
 *
 * 1. `prepare` adds the subsets and endpoints that the new routes need.
 * 2. `switch` changes the routes, and the labels of routed subsets.
 * 3. `drain` keeps what the old routes needed, while a proxy may still have them.
 *
 * A subset whose share rises gets its new endpoints before the switch, and one whose share falls
 * gets them after it. No endpoint then has a larger share than before or after the edit. Where an
 * endpoint is in both kinds of subset, a temporary route (a pin) first separates the subsets. For
 * the terms layout and target, see `layout.ts`.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { chooseForms, type Demands, refill } from "./endpoint_forms.ts";
import {
  type DefinedSubset,
  hasMember,
  isUndefined,
  type LayoutEndpoint,
  type LayoutTarget,
  membersOf,
  selects,
  selectsAll,
  targetsOf,
  type TrafficLayout,
} from "./layout.ts";
import { canImprove, hasPin, pin } from "./temporary_routes.ts";

export type StageName = "prepare" | "switch" | "drain";

/** The state of the proxies, which may be older than the served layout. */
export interface History {
  /** The targets of the routes that were replaced a moment ago. */
  readonly lingering: readonly LayoutTarget[];
  /** Whether a switch must still wait for `lingering`, which lasts longer after an outage. */
  readonly isDraining: boolean;
  /** Whether proxies have had the time to get the served subsets and endpoints. */
  readonly isSettled: boolean;
  /** Set if no rule can be written, so that there can be no temporary subset. */
  readonly areRulesFixed?: boolean | undefined;
  /**
   * Set if the hosts have an entry, even an unreadable or unretainable one that the layout lacks.
   */
  readonly hasEntry?: boolean | undefined;
}

export interface Stage {
  readonly name: StageName;
  readonly layout: TrafficLayout;
  /** The targets whose hosts must keep an entry. */
  readonly needed: readonly LayoutTarget[];
  /** Whether the stage has additions that proxies must get before the switch. */
  readonly needsPause: boolean;
  /** Whether the stage leads to or from a temporary route. */
  readonly isPinned: boolean;
  /** Set if the entries of new services are left out until their routes are in place. */
  readonly awaitsRoutes?: boolean;
}

/** Shares that differ by less are equal but for rounding. */
const EPSILON = 1e-9;

/**
 * Returns the stage to serve now. There is none if the edit repairs a broken route, which must not
 * wait, or if a wanted route leads to a host that loses its entry, which a stage would have to keep
 * for ever.
 */
export function nextStage(
  served: TrafficLayout,
  wanted: TrafficLayout,
  history: History,
): Stage | undefined {
  const old = targetsOf(served);
  const planned = targetsOf(wanted);
  const replaced = without(old, planned);
  const fails = (target: LayoutTarget): boolean => isBroken(target, served, wanted);
  // A route has no effect until its host gets an entry, so one that would then fail is replaced first.
  const atProxies = history.isSettled ? replaced : [...replaced, ...history.lingering];
  const dormant = atProxies.filter(({ host }) => isOfNewService(host, served, wanted));
  if (!history.hasEntry && dormant.some(fails)) {
    const needsPause = replaced.length > 0;
    return {
      name: "switch",
      layout: wanted,
      needed: [],
      needsPause,
      isPinned: false,
      awaitsRoutes: true,
    };
  }
  if (replaced.some(fails)) return undefined;
  const losesEntry = ({ host }: LayoutTarget) => served.hosts.has(host) && !wanted.hosts.has(host);
  if (planned.some(losesEntry)) return undefined;

  // 1. A pin separates the endpoints only once every proxy has it.
  if (hasPin(old, "old") && history.isDraining) {
    const needed = [...old, ...history.lingering];
    const layout = unchanged(served, wanted);
    return { name: "prepare", layout, needed, needsPause: false, isPinned: true };
  }

  // 2. A route without a subset would reach the endpoints that stages retain, so it comes last.
  const held = [...shrinking(old, planned), ...history.lingering];
  const leaving = [...served.endpoints]
    .filter(([id, one]) => !wanted.endpoints.has(id) && !one.isFixed)
    .map(([, one]) => one)
    .filter((one) => held.some((target) => selects(target, one)));
  const tooWide = shrinking(planned, old)
    .filter((target) => selectsAll(target) && leaving.some((one) => selects(target, one)));
  const goal = pin(wanted, history.areRulesFixed ? [] : tooWide, "new", served) ?? wanted;

  // 3. If an old route would reach an endpoint that a new one needs, it is pinned first.
  const { stage, contestedHosts } = advance(served, goal, history);
  const contested = old.filter(({ host }) => contestedHosts.has(host));
  const mayPin = !hasPin(old, "old") || contested.some((one) => canImprove(one, served));
  if (contested.length === 0 || !mayPin) return stage;
  const pinned = history.areRulesFixed
    ? undefined
    : pin(unchanged(served, wanted), contested, "old", goal);
  if (pinned !== undefined) return advance(served, pinned, history).stage;

  // 4. Other sites show a label only once a subset uses it, so a pin may succeed after a pause.
  const needsPause = stage.layout.subsets.some((one) =>
    !definitionIn(served, one.host, one.spec.name)
  );
  if (stage.name === "switch" || (!needsPause && history.isSettled)) return stage;
  const endpoints = stage.layout.endpoints.entries()
    .filter(([id, { isFixed }]) => isFixed || served.endpoints.has(id));
  const filled = refill(new Map(endpoints), served.endpoints, old, old);
  return { ...stage, layout: { ...stage.layout, endpoints: filled }, needsPause, isPinned: true };
}

/** Whether a host has no entry yet, and shares no endpoint with a host that has one. */
function isOfNewService(host: string, served: TrafficLayout, wanted: TrafficLayout): boolean {
  if (served.hosts.has(host)) return false;
  const own = wanted.endpoints.values().filter(({ hosts }) => hosts.includes(host));
  return !own.flatMap(({ hosts }) => hosts).some((one) => served.hosts.has(one));
}

/**
 * Returns the served layout, with those changes that stages cannot delay. A host that gets its entry
 * needs the subsets and endpoints for the route that it has already.
 */
function unchanged(served: TrafficLayout, wanted: TrafficLayout): TrafficLayout {
  const own = served.endpoints.entries().filter(([, { isFixed }]) => !isFixed);
  const fixed = wanted.endpoints.entries().filter(([, { isFixed }]) => isFixed);
  const starting = targetsOf(served).filter(({ host }) => !served.hosts.has(host));
  const endpoints = refill(new Map([...own, ...fixed]), wanted.endpoints, starting, []);
  const subsets = wanted.subsets.filter(({ host, spec }) =>
    !served.hosts.has(host) && !definitionIn(served, host, spec.name)
  );
  return { ...served, subsets: [...served.subsets, ...subsets], endpoints, hosts: wanted.hosts };
}

interface Advance {
  readonly stage: Stage;
  /** The hosts with an old target that cannot keep exactly its endpoints in that stage. */
  readonly contestedHosts: ReadonlySet<string>;
}

function advance(served: TrafficLayout, goal: TrafficLayout, history: History): Advance {
  const { lingering, isDraining, isSettled } = history;
  const old = targetsOf(served);
  const next = targetsOf(goal);
  const needed = [...old, ...lingering];
  const isPinned = [old, next].some((targets) => hasPin(targets, "old") || hasPin(targets, "new"));
  const common = { needed, isPinned, needsPause: false };
  const added = without(next, old);
  const ending = needed.filter((one) => !next.some((other) => isSameName(one, other)));
  const switched = { ...goal, subsets: withServedLabels(subsetsFor(goal, served, ending), ending) };

  if (added.length === 0 && without(old, next).length === 0) {
    const demands = { unchanged: [], changed: next, lingering };
    const forms = chooseForms(served.endpoints, goal.endpoints, demands);
    // A new endpoint without a share waits while an old route could still send it traffic.
    const isEarly = (id: string, endpoint: LayoutEndpoint): boolean =>
      !served.endpoints.has(id) && !endpoint.isFixed &&
      !next.some((target) => selects(target, endpoint)) &&
      lingering.some((target) => selects(target, endpoint));
    const due = new Map(forms.endpoints.entries().filter(([id, one]) => !isEarly(id, one)));
    const endpoints = refill(due, served.endpoints, lingering, next);
    const layout = { ...switched, endpoints };
    return { stage: { ...common, name: "drain", layout }, contestedHosts: new Set() };
  }

  const demands = { ...demandsOf(old, next, served), lingering };
  const forms = chooseForms(served.endpoints, goal.endpoints, demands);
  const contested = demands.unchanged.filter((target) =>
    forms.conflicts.some((id) =>
      selects(target, served.endpoints.get(id)) !== selects(target, goal.endpoints.get(id))
    )
  );
  const contestedHosts = new Set([
    ...contested.map(({ host }) => host),
    ...hostsRelabelledLater(old, next, served, goal),
  ]);
  const prepared = {
    ...goal,
    routes: served.routes,
    subsets: withServedLabels(subsetsFor(goal, served, needed), needed),
    endpoints: refill(forms.endpoints, served.endpoints, needed, old),
  };
  const needsPause = added.some((target) => isMissing(target, served, prepared));
  const isPrepared = demands.changed.every((target) => hasSameMembers(target, served, prepared));
  // The last endpoint of a lingering target keeps its labels, so its next target waits for it.
  // New labels for a needed subset wait for every lingering target.
  const undisturbed = refill(forms.endpoints, served.endpoints, old, old);
  const awaitsDrain = (isDraining &&
    added.some((target) => needed.some((one) => isRedefinedBy(one, target)))) ||
    next.some((target) => !hasMember(target, prepared.endpoints) && hasMember(target, undisturbed));
  if (needsPause || !isPrepared || awaitsDrain || !isSettled) {
    return { stage: { ...common, name: "prepare", layout: prepared, needsPause }, contestedHosts };
  }
  const layout = { ...switched, endpoints: refill(prepared.endpoints, goal.endpoints, next, next) };
  return { stage: { ...common, name: "switch", layout }, contestedHosts };
}

/** Returns the hosts with an endpoint that could not linger in its old target and join its new one. */
function hostsRelabelledLater(
  old: readonly LayoutTarget[],
  next: readonly LayoutTarget[],
  served: TrafficLayout,
  goal: TrafficLayout,
): string[] {
  const ending = old.filter((one) => !next.some(({ selection }) => selection === one.selection));
  const demands = { unchanged: ending, changed: next, lingering: [] };
  return chooseForms(served.endpoints, goal.endpoints, demands).conflicts
    .filter((id) => goal.endpoints.has(id))
    .flatMap((id) => ending.filter((target) => selects(target, served.endpoints.get(id))))
    .map(({ host }) => host);
}

/** A destination without a subset whose share stays the same must take whatever the others need. */
function demandsOf(
  old: readonly LayoutTarget[],
  next: readonly LayoutTarget[],
  served: TrafficLayout,
): Omit<Demands, "lingering"> {
  const falling = shrinking(old, next);
  const rising = new Set(shrinking(next, old));
  const isFalling = ({ selection }: LayoutTarget) =>
    falling.some((one) => one.selection === selection);
  return {
    unchanged: falling.filter((target) => hasMember(target, served.endpoints)),
    changed: next.filter((target) => selectsAll(target) ? rising.has(target) : !isFalling(target)),
  };
}

function without(
  targets: readonly LayoutTarget[],
  others: readonly LayoutTarget[],
): LayoutTarget[] {
  const ids = new Set(others.map(({ id }) => id));
  return targets.filter(({ id }) => !ids.has(id));
}

/** Returns those of `before` whose endpoints together have a smaller share in `after`. */
function shrinking(
  before: readonly LayoutTarget[],
  after: readonly LayoutTarget[],
): LayoutTarget[] {
  const loss = new Map<string, number>();
  const add = (key: string, share: number) => loss.set(key, (loss.get(key) ?? 0) + share);
  for (const { selection, share } of before) add(selection, share);
  for (const { selection, share } of after) add(selection, -share);
  return before.filter(({ selection }) => loss.get(selection)! > EPSILON);
}

/** Returns the subsets of `goal`, and the served ones of `needed` whose names are free. */
function subsetsFor(
  goal: TrafficLayout,
  served: TrafficLayout,
  needed: readonly LayoutTarget[],
): DefinedSubset[] {
  const nameOf = ({ host, spec }: DefinedSubset) => `${host} ${spec.name}`;
  const taken = new Set(goal.subsets.map(nameOf));
  const used = new Set(needed.map(({ host, name }) => `${host} ${name}`));
  const kept = served.subsets.filter((one) => used.has(nameOf(one)) && !taken.has(nameOf(one)));
  return [
    ...goal.subsets,
    ...new Map(kept.map((one) => [`${one.rule} ${one.spec.name}`, one])).values(),
  ];
}

/** New labels for a subset would move the traffic of `routed`, so it keeps the served ones. */
function withServedLabels(
  subsets: readonly DefinedSubset[],
  routed: readonly LayoutTarget[],
): DefinedSubset[] {
  return subsets.map((one) => {
    const served = routed.filter(({ host, name }) => host === one.host && name === one.spec.name)
      .flatMap(({ subset }) => subset ?? []);
    const old = served.find(({ rule }) => rule === one.rule) ?? served[0];
    return old === undefined || isSameSelection(old, one) ? one : { ...one, spec: old.spec };
  });
}

/** Whether a target is known to fail its requests, now or once its host has the wanted entry. */
function isBroken(target: LayoutTarget, served: TrafficLayout, wanted: TrafficLayout): boolean {
  const { hosts, endpoints } = served.hosts.has(target.host) ? served : wanted;
  if (hosts.get(target.host) !== "inline" || selectsAll(target)) return false;
  return !hasMember(target, endpoints);
}

/** Whether a route to `target` could fail, or reach a wrong endpoint, at a proxy that has `served`. */
function isMissing(target: LayoutTarget, served: TrafficLayout, prepared: TrafficLayout): boolean {
  const { host, name, labels } = target;
  if (prepared.hosts.has(host) && !served.hosts.has(host)) return true;
  const before = definitionIn(served, host, name);
  const after = definitionIn(prepared, host, name);
  if (!isUndefined(target) && !isSameSelection(before, after)) return true;
  const present = [...placesOf(target, served)];
  const members = placesOf(target, prepared);
  if (Object.keys(labels).length === 0 && present.some((id) => !members.has(id))) return true;
  return members.size > 0 && !present.some((id) => members.has(id));
}

function definitionIn(
  { subsets }: TrafficLayout,
  host: string,
  name: string,
): DefinedSubset | undefined {
  return subsets.find((one) => one.host === host && one.spec.name === name);
}

function isRedefinedBy(old: LayoutTarget, next: LayoutTarget): boolean {
  return isSameName(old, next) && old.selection !== next.selection;
}

function isSameName(a: LayoutTarget, b: LayoutTarget): boolean {
  return a.host === b.host && a.name === b.name;
}

function isSameSelection(a: DefinedSubset | undefined, b: DefinedSubset | undefined): boolean {
  return canonicalJson(a?.spec.labels ?? null) === canonicalJson(b?.spec.labels ?? null);
}

/** The forms of one endpoint count as one, because a cluster does not keep their order. */
function placesOf(target: LayoutTarget, { endpoints }: TrafficLayout): Set<string> {
  return new Set(
    membersOf(target, endpoints).map((id) => endpoints.get(id)!.inline?.firstId ?? id),
  );
}

function hasSameMembers(target: LayoutTarget, a: TrafficLayout, b: TrafficLayout): boolean {
  return placesOf(target, a).symmetricDifference(placesOf(target, b)).size === 0;
}

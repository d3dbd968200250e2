/**
 * Compares what Pinnace says with the truth.
 *
 * @module
 */
import {
  type Displays,
  type FleetGate,
  type Gate,
  type Preview,
  servicesIn,
  sitesIn,
} from "./answers.ts";
import type { Machine, SiteName } from "./events.ts";
import { nameOf, SERVICES_FILE } from "./files.ts";
import type { Truth } from "./truth.ts";

export interface Violation {
  /** Who is wrong, and in which way. */
  readonly check: string;
  /** What it has said. */
  readonly answer: string;
}

/** Yields each way in which an answer is wrong. */
type Faults = Generator<string>;

export function* checkStatusWait(
  truth: Truth,
  site: SiteName,
  machine: Machine,
  gate: Gate,
): Faults {
  const differences = truth.ofMachine(site, machine);
  const lacksStandby = truth.lacksStandby(site);
  if (gate.passes) {
    if (differences.size > 0) yield "passes, but calls differ";
    return;
  }
  if (differences.size === 0 && !lacksStandby) yield "fails, but nothing differs";
  const named = servicesIn(gate.text);
  if (named.some((one) => !differences.has(one))) yield "names a service that does not differ";
  // A standby delivers nothing, so it fails as a whole.
  const hasSecond = truth.state.get(site)!.machines.length > 1;
  if (named.length === 0 && !gate.text.includes(SERVICES_FILE) && !hasSecond) {
    yield "names neither a service nor a file";
  }
}

/** Besides the calls, it answers for the standby, and for files that a site has not confirmed. */
export function* checkFleetWait(truth: Truth, gate: FleetGate): Faults {
  yield* checkSites(truth, gate, {
    mustFail: (site) => truth.ofSite(site).size > 0 || truth.lacksStandby(site),
    mayFail: (site) => !truth.hasFetched(site) || truth.hasLeftUnconfirmed(site),
  });
}

/**
 * The preview was made before the merge, and assumes that every site fetches its folder. It
 * may miss a difference whose cause it has named as unknown.
 */
export function* checkPreview(truth: Truth, gate: Preview): Faults {
  if (!truth.sites.every((site) => truth.hasFetched(site))) return;
  const isForeseeable = (site: SiteName, service: string) => {
    const { pods, folder } = truth.state.get(site)!;
    const unknown = gate.unknown.get(site) ?? "";
    if (folder.flaw === "cut" && unknown.includes("cut-off")) return false;
    const dependsOnCluster = service === nameOf(site, "orders")
      ? pods !== "absent"
      : service === nameOf(site, "extra") && folder.flaw === "denied";
    return !dependsOnCluster || !unknown.includes("cluster");
  };
  yield* checkSites(truth, gate, {
    mustFail: (site) => truth.ofSite(site).keys().some((one) => isForeseeable(site, one)),
    mayFail: (site) => truth.ofSite(site).size > 0,
  });
}

function* checkSites(
  truth: Truth,
  { passes, failing }: FleetGate,
  { mustFail, mayFail }: Record<"mustFail" | "mayFail", (site: SiteName) => boolean>,
): Faults {
  if (passes !== (failing.size === 0)) yield "its exit code contradicts its report";
  for (const site of truth.sites) {
    const text = failing.get(site);
    if (text === undefined && mustFail(site)) yield "passes a site that differs";
    if (text === undefined) continue;
    if (!mustFail(site) && !mayFail(site)) yield "fails a site that does not differ";
    if (servicesIn(text).some((one) => !truth.ofSite(site).has(one))) {
      yield "names a service that does not differ";
    }
  }
}

export function* checkEdgeDisplays(
  truth: Truth,
  site: SiteName,
  machine: Machine,
  shown: Displays,
): Faults {
  const differences = truth.ofMachine(site, machine);
  yield* checkPage(shown);
  // The receiver tells only the active machine what it blocks.
  if (differences.size > 0 && !shown.hasProblem && !shown.isStandby) {
    yield "no problem, but calls differ";
  }
  if (truth.hasRivalFiles(site) && !shown.hasProblem) yield "no problem, but failover is off";
  if (truth.hasCrashed(site)) return;
  const isWell = differences.size === 0 && !truth.lacksStandby(site) && !truth.lacksPods(site);
  if (isWell && shown.hasProblem) yield "a problem, but nothing differs";
  const isAtFault = (name: string) =>
    differences.has(name) || (name === nameOf(site, "orders") && truth.lacksPods(site));
  if (!shown.needAttention.every(isAtFault)) yield "marks a service that does not differ";
}

/** `listed` has the sites of `fleet --problems`. */
export function* checkReceiverDisplays(
  truth: Truth,
  listed: ReadonlyMap<SiteName, string>,
  shown: Displays,
): Faults {
  yield* checkPage(shown);
  if (shown.hasProblem !== listed.size > 0) yield "status and fleet disagree";
  const onPage = new Set(sitesIn(shown.alerts.join("\n")));
  if (onPage.symmetricDifference(listed).size > 0) yield "the page and fleet have other sites";
  for (const [site, { machines }] of truth.state) {
    const differs = machines.some((one) => truth.ofMachine(site, one).size > 0);
    const isWrong = differs || truth.isOffline(site) || truth.lacksStandby(site);
    if (differs && !listed.has(site)) yield "fleet has no problem, but calls differ";
    if (!isWrong && !truth.lacksPods(site) && !truth.hasCrashed(site) && listed.has(site)) {
      yield "fleet has a problem, but nothing differs";
    }
  }
}

function* checkPage({ hasProblem, alerts }: Displays): Faults {
  if (hasProblem !== alerts.length > 0) yield "status and the page disagree";
}

/**
 * Finds the reasons why an edit of a service may not have applied. A proxy then agrees with what is
 * served, although a backend that the file has drained still gets traffic. Does no I/O.
 */
import type { AlertKind } from "../../../base/model/alerts.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import type { FleetSite } from "../../../base/model/fleet.ts";
import { type CheckStep, failed, warning } from "../../../core/plugin/diagnosis/step.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { blockedServices } from "../../../sites/fleet/blocked.ts";
import { problemText } from "../../../sites/fleet/query.ts";
import type { Delivered, Origin, PingProblem } from "./destination.ts";
import { belongsTo } from "./own_objects.ts";
import type { PingReport } from "./report.ts";

/** The alerts of a site whose newest files are not what it sends. */
export const DELAYS: readonly string[] = ["held", "pinned"] satisfies AlertKind[];

/** The most sites that get a step of their own. */
const MAX_LISTED = 5;

/** Returns those of `problems` that may keep back an edit of the service, and the pins and waves. */
export function editObstacles(
  delivered: Delivered,
  problems: readonly PingProblem[],
): PingProblem[] {
  const { origins, keptBack } = delivered;
  const known = problems.filter((problem) =>
    origins.some((origin) => affects(problem, origin)) && stopsEdits(problem, delivered)
  );
  const unnamed = origins.flatMap(speakersOf).flatMap((site) =>
    unnamedBlock(site, delivered) ?? []
  );
  return [...known, ...keptBack ? [keptBack] : [], ...unnamed];
}

/** Returns the first obstacle of each site. They only warn while one site of a host has none. */
export function unappliedSteps(
  obstacles: readonly PingProblem[],
  origins: readonly Origin[],
): CheckStep[] {
  const firsts = origins.flatMap((origin) => obstacles.find((one) => affects(one, origin)) ?? []);
  const stepOf = firsts.length === origins.length ? failed : warning;
  return [...new Set(firsts)].slice(0, MAX_LISTED).map((problem) => {
    const detail = `an edit may not have applied: ${problem.site}: ${problemText(problem)}`;
    return stepOf("delivery", detail, remedyOf(problem));
  });
}

/** Steps with the same remedy have the same cause, for which a failure among `steps` says most. */
export function withUnapplied(
  steps: readonly CheckStep[],
  unapplied: readonly CheckStep[],
): CheckStep[] {
  const isIn = (all: readonly CheckStep[], { remedy }: CheckStep): boolean =>
    all.some((one) => one.remedy === remedy);
  const kept = steps.filter((step) => step.status === "failed" || !isIn(unapplied, step));
  return [...kept, ...unapplied.filter((step) => !isIn(kept, step))];
}

/** Returns the field `blocked` of a report. */
export function firstBlocks(obstacles: readonly PingProblem[]): NonNullable<PingReport["blocked"]> {
  const bySite = Map.groupBy(
    obstacles.filter(({ kind }) => kind === "blocked"),
    ({ site }) => site,
  );
  return Array.from(bySite, ([site, [first]]) => {
    const { subject = "", message } = first!;
    return { site, subject, message, remedy: remedyOf(first!) };
  });
}

export function remedyOf({ remedy, site }: PingProblem): string {
  return remedy ?? `run \`pinnace status\` on ${site}`;
}

function affects({ site, affectsAllSites }: PingProblem, origin: Origin): boolean {
  if (affectsAllSites || site === origin.name) return true;
  return speakersOf(origin).some(({ name }) => name === site);
}

/** While one edge of an HA site is connected, the last report of the other does not count. */
function speakersOf({ members }: Origin): readonly FleetSite[] {
  const connected = members.filter(({ isConnected }) => isConnected);
  return connected.length > 0 ? connected : members;
}

function stopsEdits(problem: PingProblem, delivered: Delivered): boolean {
  const { kind, severity, subject = "", isPlanned, heldObjects } = problem;
  if (kind === "config") return severity === "error";
  if (kind === "blocked") return !isPlanned && isObjectOf(delivered, subject);
  if (!DELAYS.includes(subject)) return false;
  // A site's report does not say which changes its hold or its pin keeps back.
  return heldObjects?.some((key) => isObjectOf(delivered, key)) ?? true;
}

/** `key` is like `VirtualService shop/pay`. A hold leaves out the kind of a ServiceEntry. */
function isObjectOf(delivered: Delivered, key: string): boolean {
  const [name = "", kind = SERVICE_ENTRY] = key.split(" ").reverse();
  return belongsTo(delivered, { kind, name });
}

/** A report describes only five blocks, but it also has the names of refused services. */
function unnamedBlock(site: FleetSite, { service }: Delivered): PingProblem | undefined {
  const name = `${service.namespace}/${service.name}`;
  const blocked = blockedServices(site);
  if (!blocked.has(name) || blocked.get(name) !== undefined) return undefined;
  const subject = keyOf({ kind: SERVICE_ENTRY, name });
  return { kind: "blocked", severity: "error", site: site.name, subject, message: "blocked" };
}

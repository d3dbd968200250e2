/** The fleet's problems about objects that a receiver does not serve. */
import { BLOCK_CODES, type BlockedObject, keyOf } from "../../base/model/blocks.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import type { FleetSite, SiteProblem } from "../../base/model/fleet.ts";
import { withRootCauses } from "../../base/model/root_causes.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { adoptionProblems, hasLongAdoption, SEE_COMMANDS } from "./adoptions.ts";
import { readProblem } from "./report.ts";
import { waitsForMessage } from "../../base/model/wire_phrases.ts";

/** The most blocked objects that a site's problems name. Its report counts the others. */
const MAX_NAMED = 5;

export function blockProblem(block: BlockedObject): SiteProblem {
  const { code, reason, waitsFor, receiverRemedy: remedy = block.remedy } = block;
  return {
    kind: "blocked",
    severity: BLOCK_CODES[code].isRefusal ? "error" : "warning",
    subject: keyOf(block),
    message: waitsFor === undefined ? `blocked (${code}): ${reason}` : waitsForMessage(waitsFor),
    remedy: hasLongAdoption(block) ? `hand it over: ${SEE_COMMANDS}` : remedy,
  };
}

/**
 * Returns the problems for the first refused objects. Their order and passing delays have no
 * effect, so that neither makes a replica write.
 */
export function refusedProblems(objects: readonly BlockedObject[]): SiteProblem[] {
  const refused = withRootCauses(objects).filter(({ code }) => BLOCK_CODES[code].isRefusal).sort(
    causesFirst,
  );
  const named = refused.slice(0, MAX_NAMED).flatMap((one) => readProblem(blockProblem(one)) ?? []);
  return [...named, ...adoptionProblems(refused)];
}

/**
 * A report does not repeat a cause for the objects that wait for it. This adds it to a problem that is
 * shown without the other `problems` of its site.
 */
export function withAwaitedCause(
  problem: SiteProblem,
  problems: readonly SiteProblem[],
): SiteProblem {
  const cause = problems.find(({ kind, subject = "" }) =>
    kind === "blocked" && problem.message === waitsForMessage(subject)
  );
  if (cause === undefined) return problem;
  return { ...problem, message: `${problem.message}, ${cause.message}` };
}

/** Returns the JSON that replicas share, or undefined if nothing is refused. */
export function formatRefused(objects: readonly BlockedObject[]): string | undefined {
  const problems = refusedProblems(objects);
  return problems.length === 0 ? undefined : JSON.stringify({ problems });
}

/** Returns the site's blocked ServiceEntries by name, each with its problem if that is listed. */
export function blockedServices(site: FleetSite): Map<string, SiteProblem | undefined> {
  const groups = site.report?.health?.groups.filter(({ isRefused }) => isRefused) ?? [];
  const blocked = new Map<string, SiteProblem | undefined>();
  for (const name of groups.flatMap(({ services }) => services)) blocked.set(name, undefined);
  const prefix = keyOf({ kind: SERVICE_ENTRY, name: "" });
  for (const problem of site.problems) {
    if (problem.kind !== "blocked" || !problem.subject?.startsWith(prefix)) continue;
    const name = serviceOf(problem.subject.slice(prefix.length));
    blocked.set(name, blocked.get(name) ?? problem);
  }
  return blocked;
}

/** Leaves out the entries that are only delayed. */
export function refusedServices(site: FleetSite): Map<string, SiteProblem | undefined> {
  return new Map(blockedServices(site).entries().filter(([, one]) => one?.severity !== "warning"));
}

/** Whether a site may have more blocked objects than its problems and its report name. */
export function mayHaveUnnamedBlocks({ problems, report }: FleetSite): boolean {
  if (report?.health?.omitted === 0 && report.counts.blockedObjects > 0) {
    const refused = report.health.groups.flatMap((one) => one.isRefused ? one.services : []);
    if (refused.length === report.counts.blockedObjects) return false;
  }
  const named = problems.filter(({ kind }) => kind === "blocked").length;
  return named >= MAX_NAMED || named < (report?.counts.blockedObjects ?? 0);
}

function causesFirst(a: BlockedObject, b: BlockedObject): number {
  const rank = ({ waitsFor }: BlockedObject): number => waitsFor === undefined ? 0 : 1;
  return rank(a) - rank(b) || (keyOf(a) < keyOf(b) ? -1 : 1);
}

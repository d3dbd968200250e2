/** The fleet's problems about objects that a receiver does not serve. */
import { BLOCK_CODES, type BlockedObject, keyOf } from "../../base/model/blocks.ts";
import type { FleetSite, SiteProblem } from "../../base/model/fleet.ts";
import { readProblem } from "./report.ts";
import { waitsForMessage } from "../../base/model/wire_phrases.ts";

/** The most blocked objects that a site's problems name. Its report counts the others. */
const MAX_NAMED = 5;

export function blockProblem(block: BlockedObject): SiteProblem {
  const { code, reason, remedy, waitsFor } = block;
  return {
    kind: "blocked",
    severity: BLOCK_CODES[code].isRefusal ? "error" : "warning",
    subject: keyOf(block),
    message: waitsFor === undefined ? `blocked (${code}): ${reason}` : waitsForMessage(waitsFor),
    remedy,
  };
}

/**
 * Returns the problems for the first refused objects. Their order and passing delays have no
 * effect, so that neither makes a replica write.
 */
export function refusedProblems(objects: readonly BlockedObject[]): SiteProblem[] {
  const refused = objects.filter(({ code }) => BLOCK_CODES[code].isRefusal).sort(causesFirst);
  return refused.slice(0, MAX_NAMED).flatMap((object) => readProblem(blockProblem(object)) ?? []);
}

/** Returns the JSON that replicas share, or undefined if nothing is refused. */
export function formatRefused(objects: readonly BlockedObject[]): string | undefined {
  const problems = refusedProblems(objects);
  return problems.length === 0 ? undefined : JSON.stringify({ problems });
}

/** Whether a site may have more blocked objects than its problems name. */
export function mayHaveUnnamedBlocks({ problems, report }: FleetSite): boolean {
  const named = problems.filter(({ kind }) => kind === "blocked").length;
  return named >= MAX_NAMED || named < (report?.counts.blockedObjects ?? 0);
}

function causesFirst(a: BlockedObject, b: BlockedObject): number {
  const rank = ({ waitsFor }: BlockedObject): number => waitsFor === undefined ? 0 : 1;
  return rank(a) - rank(b) || (keyOf(a) < keyOf(b) ? -1 : 1);
}

/** A receiver up to 0.7.0 suggests grants that cannot help. This file corrects a site's problems. */
import type { SiteProblem } from "../../base/model/fleet.ts";
import { futileGrantIn } from "../../base/model/futile_grants.ts";
import { SERVICE_CLASH_REMEDY } from "../../base/model/service_clash.ts";
import { waitsForMessage } from "../../base/model/wire_phrases.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";

/** A rule that is blocked only because its entry is follows the other problems. */
export function withTrueCauses(problems: readonly SiteProblem[]): readonly SiteProblem[] {
  const futileIn = ({ kind, message }: SiteProblem) => kind === "blocked" && futileGrantIn(message);
  if (!problems.some(futileIn)) return problems;
  const corrected = problems.map((problem) => {
    const isClash = problem.subject?.startsWith(`${SERVICE_ENTRY} `) &&
      futileIn(problem) === "ofService";
    return isClash ? { ...problem, remedy: SERVICE_CLASH_REMEDY } : problem;
  });
  const causes: SiteProblem[] = [];
  const effects: SiteProblem[] = [];
  for (const problem of corrected) {
    // The rules of a service have the name of its entry.
    const key = problem.subject?.replace(/^\w+/, SERVICE_ENTRY) ?? "";
    const entry = corrected.find(({ kind, subject }) => kind === "blocked" && subject === key);
    if (entry === undefined || entry === problem || !futileIn(problem)) causes.push(problem);
    else effects.push({ ...problem, message: waitsForMessage(key), remedy: entry.remedy });
  }
  return [...causes, ...effects];
}

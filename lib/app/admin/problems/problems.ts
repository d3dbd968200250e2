/**
 * Works out what is wrong with an instance. `pinnace status` and the pages only present this list.
 * The status has one fault in several fields, such as an alert, a sink and a peer, so that each
 * field can be read alone. All but one of the resulting problems are marked with `causedBy`.
 * No I/O or clock.
 */
import type { Status } from "../status_schema.ts";
import { alertProblems } from "./alerts.ts";
import { certificateProblems } from "./certificates.ts";
import { failoverProblems, peerProblems, servingProblems, sinkProblems } from "./delivery.ts";
import { configProblems, findingProblems } from "./findings.ts";
import { type Problem, statementOf } from "./problem.ts";
import { backendProblems, blockProblems, filterProblems } from "./services.ts";
import { siteProblems, sourceProblems } from "./sources.ts";

/** The statements of one group. The rest are counted. */
const MAX_STATEMENTS = 5;

/** Returns the likeliest causes first. `now` is in milliseconds since the epoch. */
export function problemsOf(status: Status, now: number): Problem[] {
  return [
    ...configProblems(status),
    ...alertProblems(status),
    ...backendProblems(status),
    ...blockProblems(status),
    ...filterProblems(status),
    ...certificateProblems(status.certificates, now),
    ...findingProblems(status),
    ...servingProblems(status),
    ...sinkProblems(status, now),
    ...failoverProblems(status),
    ...peerProblems(status),
    ...sourceProblems(status),
    ...siteProblems(status),
  ];
}

/**
 * Leaves out the effects, and joins the problems of one code that have one remedy. Each group is a
 * paragraph of the summary, and a card of the overview.
 */
export function groupProblems(problems: readonly Problem[]): Problem[][] {
  const groups = Map.groupBy(
    problems.filter(({ causedBy }) => causedBy === undefined),
    // A problem with a condition is a headline, under which only one cause fits.
    ({ code, severity, condition, cause, remedy }) =>
      JSON.stringify([code, severity, condition, remedy, condition || !remedy ? cause : ""]),
  );
  return [...groups.values()];
}

/** Returns a statement for each cause in a group. */
export function statementsOf(group: readonly Problem[]): string[] {
  const all = Array.from(Map.groupBy(group, ({ cause }) => cause).values(), statementOf);
  const more = all.length - MAX_STATEMENTS;
  return more > 0 ? [...all.slice(0, MAX_STATEMENTS), `and ${more} more like it`] : all;
}

/** The fleet's warnings about loopback endpoints. An edge and its receiver may both give them. */
import { plural } from "../../base/util/text.ts";
import type { SiteProblem } from "../../base/model/fleet.ts";
import { LOOPBACK_REMEDY } from "../../base/model/loopback_endpoint.ts";
import { readProblem } from "./report.ts";
import { LOOPBACK_MESSAGE } from "../../base/model/wire_phrases.ts";

const MAX_NAMED = 5;
export const MAX_LOOPBACK_PROBLEMS: number = MAX_NAMED + 1;

export function loopbackProblem(subject: string): SiteProblem {
  return {
    kind: "config",
    severity: "warning",
    subject,
    message: LOOPBACK_MESSAGE,
    remedy: LOOPBACK_REMEDY,
  };
}

/** Names the first objects, and counts the others. */
export function loopbackProblems(names: readonly string[]): SiteProblem[] {
  const named = names.slice(0, MAX_NAMED).flatMap((name) =>
    readProblem(loopbackProblem(name)) ?? []
  );
  const others = names.length - named.length;
  if (others === 0) return named;
  const message = `a loopback endpoint is also in ${plural(others, "other object")}`;
  return [...named, { kind: "config", severity: "warning", message }];
}

export function isLoopbackProblem({ message }: SiteProblem): boolean {
  return message === LOOPBACK_MESSAGE;
}

/** A second box with a site's key, which is turned away while the first has a working tunnel. */
import { isMapping } from "../base/is_mapping.ts";
import type { SiteProblem } from "../model/fleet.ts";
import { readText } from "./report.ts";

export interface Rival {
  readonly process: string | undefined;
  readonly instance: string | undefined;
  /** The time of its last attempt, in milliseconds. */
  readonly at: number;
}

/** A rival that keeps dialling is recorded at least this often, in milliseconds. */
export const RIVAL_REFRESH = 60_000;
const RIVAL_LIFETIME = 2 * RIVAL_REFRESH;
const MAX_NAME = 100;

const REMEDY = "stop one of the two, or give each its own name and key with `pinnace invite`";

export const RIVAL_REFUSAL = {
  code: "UNAVAILABLE",
  message: `another running edge has the same identity, and stays served; ${REMEDY}`,
} as const;

export function readRival(value: unknown): Rival | undefined {
  if (!isMapping(value) || typeof value.at !== "number") return undefined;
  return {
    process: readText(value.process, MAX_NAME) || undefined,
    instance: readText(value.instance, MAX_NAME) || undefined,
    at: value.at,
  };
}

/** A rival that is now served was only the edge's next process. */
export function rivalProblems(
  rival: Rival | undefined,
  servedProcess: string | undefined,
  now: number,
): SiteProblem[] {
  if (rival === undefined || rival.process === servedProcess) return [];
  if (now - rival.at >= RIVAL_LIFETIME) return [];
  return [{
    kind: "alert",
    severity: "error",
    ...(rival.instance && { subject: readText(rival.instance, MAX_NAME) }),
    message: "a second edge connects with this site's identity, and is turned away",
    remedy: REMEDY,
  }];
}

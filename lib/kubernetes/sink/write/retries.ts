/** Spaces out repeated attempts at the same change, whether they fail or are undone. No I/O. */
import { backoffDelay } from "../../../base/util/backoff.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { problem, RULES, type SinkProblem } from "../findings.ts";
import type { Failure } from "./writer.ts";
import { keyOf, type ObjectName } from "../../../base/model/blocks.ts";

/** One write or deletion. */
export interface Change {
  readonly kind: string;
  readonly name: string;
  readonly verb: "create" | "update" | "delete";
  /** The version to be written, or the UID to be deleted. */
  readonly target: string;
  /** Set if only the endpoints of a blocked service are written. Each list has its own attempts. */
  readonly endpoints?: readonly object[];
  /** Set if a blocked entry only loses its backends. That has its own attempts too. */
  readonly isEmptying?: boolean;
}

interface Attempts {
  readonly target: string;
  readonly count: number;
  /** The time of the first of the attempts that `count` covers. They all had the same result. */
  readonly since: number;
  readonly at: number;
  readonly failure: Failure | undefined;
  /**
   * The attempts at the previous target, while both targets fail. A stage and its goal are tried in
   * turn, and each would otherwise count as a first attempt for ever.
   */
  readonly other?: Attempts | undefined;
}

const BACKOFF = { initial: 500, max: 10_000 };

/** Attempts without a failure that need no delay: drift and version conflicts are normal. */
const FREE_ATTEMPTS = 4;

/** Attempts after which a transient failure, or another writer, is reported. */
const REPORT_AFTER = { transient: 4, undone: 7 };

/** The quiet time after which attempts are forgotten, in milliseconds. */
const FORGET_AFTER = 60_000;

export class Retries {
  /** By object, and for a failure of a whole scope by verb and scope. */
  readonly #attempts = new Map<string, Attempts>();

  /** Returns the earliest time at which the change may be tried. */
  dueAt(change: Change): number {
    const attempts = this.#of(change);
    if (attempts === undefined) return -Infinity;
    const failures = attempts.count - (attempts.failure === undefined ? FREE_ATTEMPTS - 1 : 0);
    return failures < 1 ? -Infinity : attempts.at + backoffDelay(failures, 0, BACKOFF);
  }

  /** Whether the last attempt at the change, or at its whole scope, has failed. */
  hasFailed(change: Change): boolean {
    return this.#of(change)?.failure !== undefined;
  }

  /** Whether the last attempt at a change was made before `other` began to fail as it does now. */
  predates(change: Change, other: Change): boolean {
    return (this.#of(change)?.at ?? -Infinity) < (this.#of(other)?.since ?? -Infinity);
  }

  /** Whether the last attempt at any change of the object has failed. */
  hasObjectFailed(object: ObjectName): boolean {
    return this.#attempts.get(keyOf(object))?.failure !== undefined;
  }

  /** Returns what keeps the change from succeeding, once that is worth reporting. */
  problemOf(change: Change): SinkProblem | undefined {
    const { count = 0, failure } = this.#of(change) ?? {};
    if (failure !== undefined) {
      const isEarly = failure.type === "transient" && count < REPORT_AFTER.transient;
      return isEarly ? undefined : failure.problem;
    }
    if (count < REPORT_AFTER.undone) return undefined;
    const message = `something keeps changing or deleting the ${change.kind}`;
    const hint = "stop the other writer; if it is a Pinnace, give each its own `instance`";
    return problem(RULES.otherWriter, change, message, hint);
  }

  record(change: Change, failure: Failure | undefined, now: number): void {
    const scope = scopeKey(change);
    const [key, target] = failure?.type === "scope"
      ? [scope, ""]
      : [attemptKey(change), change.target];
    if (key !== scope) this.#attempts.delete(scope);
    // Requests that were in flight together count once.
    else if (now < this.dueAt(change)) return;
    const latest = this.#attempts.get(key);
    const last = withTarget(latest, target);
    const before = latest?.target === target ? latest.other : latest;
    const other = failure && before?.failure && { ...before, other: undefined };
    const isRepeat = last !== undefined && last.failure?.type === failure?.type &&
      now - last.at < FORGET_AFTER;
    const count = isRepeat ? last.count + 1 : 1;
    const since = isRepeat ? last.since : now;
    this.#attempts.delete(key); // keeps the map in order of time
    this.#attempts.set(key, { target, count, since, at: now, failure, other });
    for (const [oldest, { at }] of this.#attempts) {
      if (now - at < FORGET_AFTER) break;
      this.#attempts.delete(oldest);
    }
  }

  #of(change: Change): Attempts | undefined {
    return this.#attempts.get(scopeKey(change)) ??
      withTarget(this.#attempts.get(attemptKey(change)), change.target);
  }
}

function withTarget(latest: Attempts | undefined, target: string): Attempts | undefined {
  if (latest?.target === target) return latest;
  return latest?.other?.target === target ? latest.other : undefined;
}

function scopeKey({ verb, kind, name }: Change): string {
  return `${verb}:${kind}/${namespaceOf(name)}`;
}

export function attemptKey(change: Change): string {
  return change.endpoints || change.isEmptying
    ? `${keyOf(change)} ${change.target}`
    : keyOf(change);
}

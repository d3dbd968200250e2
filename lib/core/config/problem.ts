/** Problems found in a document, before they are tied to a file and position. */
import type { Path } from "../../base/util/value_path.ts";
import { plural } from "../../base/util/text.ts";
import { type Finding, type Quotes, type Severity } from "../../base/model/finding.ts";

/** A finding without a file. `path` is relative to the validated value. */
export interface Problem {
  readonly severity: Severity;
  readonly rule: string;
  readonly message: string;
  readonly hint?: string;
  readonly path: Path;
  readonly quotes?: Quotes | undefined;
}

/** Creates a problem with severity `error`. */
export function problem(rule: string, path: Path, message: string, hint?: string): Problem {
  return { severity: "error", rule, path, message, ...(hint === undefined ? {} : { hint }) };
}

/** Creates a problem with severity `warning`. */
export function warning(rule: string, path: Path, message: string, hint?: string): Problem {
  return { ...problem(rule, path, message, hint), severity: "warning" };
}

/** Converts a problem to a finding about `file`. `prefix` is the path of the validated value. */
export function toFinding(
  found: Problem | Finding,
  file: string,
  prefix: Path,
  subject?: string,
): Finding {
  const about = ("subject" in found ? found.subject : undefined) ?? subject;
  return {
    severity: found.severity,
    rule: found.rule,
    message: found.message,
    ...(found.hint === undefined ? {} : { hint: found.hint }),
    position: { file },
    ...(about === undefined ? {} : { subject: about }),
    path: [...prefix, ...(found.path ?? [])],
    ...(found.quotes && { quotes: found.quotes }),
  };
}

/** A document or list item with its path in the file. */
export interface WithPath<T> {
  readonly path: Path;
  readonly value: T;
}

/** A problem with one service or object of a file. */
export interface ItemProblem {
  readonly problem: Problem | Finding;
  /** The path of the service or object. */
  readonly prefix: Path;
  readonly subject?: string;
}

/** Validation stops after this many invalid items, because the file is rejected anyway. */
export const MAX_INVALID = 1000;

export function tooManyErrors(skipped: number, noun: "service" | "object" | "item"): Problem {
  const rest = plural(skipped, `more ${noun}`);
  const message = `stopped after ${MAX_INVALID} invalid ${noun}s; skipped ${rest}`;
  return problem("config/too-many-errors", [], message);
}

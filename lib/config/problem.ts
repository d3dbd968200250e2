/** Problems found in a document, before they are tied to a file and position. */
import type { Finding, Severity } from "../model/finding.ts";

/** The keys and indexes that lead from the root of a document to a value. */
export type Path = readonly (string | number)[];

/** A finding without a file. `path` is relative to the validated value. */
export interface Problem {
  readonly severity: Severity;
  readonly rule: string;
  readonly message: string;
  readonly hint?: string;
  readonly path: Path;
}

/** Creates a problem with severity `error`. */
export function problem(rule: string, path: Path, message: string, hint?: string): Problem {
  return { severity: "error", rule, path, message, ...(hint === undefined ? {} : { hint }) };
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
  };
}

/** A document or list item with its path in the file. */
export interface WithPath<T> {
  readonly path: Path;
  readonly value: T;
}

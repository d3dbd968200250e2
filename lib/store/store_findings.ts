/**
 * What a store has to say to a person, newest last; bounded.
 *
 * @module
 */
import type { Finding } from "../model/finding.ts";

/** Findings remembered. */
const MAX_FINDINGS = 20;

/** Remembers findings and tells each as it is made. */
export class StoreFindings {
  readonly #onFinding: ((finding: Finding) => void) | undefined;
  readonly #findings: Finding[] = [];

  /** `onFinding` must not throw. */
  constructor(onFinding?: (finding: Finding) => void) {
    this.#onFinding = onFinding;
  }

  /** The newest 20. */
  list(): readonly Finding[] {
    return [...this.#findings];
  }

  /** Adds one. */
  report(finding: Finding): void {
    this.#findings.push(finding);
    if (this.#findings.length > MAX_FINDINGS) this.#findings.shift();
    this.#onFinding?.(finding);
  }

  /** Adds a warning about a file. */
  warn(rule: string, file: string, message: string, hint?: string): void {
    const right = hint === undefined ? {} : { hint };
    this.report({ severity: "warning", rule, message, ...right, position: { file } });
  }
}

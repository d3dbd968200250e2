/** A bounded list of findings about a store. */
import type { Finding } from "../model/finding.ts";

const MAX_FINDINGS = 20;

/** Keeps the latest findings and passes each new one to a callback. */
export class StoreFindings {
  readonly #onFinding: ((finding: Finding) => void) | undefined;
  readonly #findings: Finding[] = [];

  /** `onFinding` must not throw. */
  constructor(onFinding?: (finding: Finding) => void) {
    this.#onFinding = onFinding;
  }

  /** Returns the latest 20 findings, oldest first. */
  list(): readonly Finding[] {
    return [...this.#findings];
  }

  report(finding: Finding): void {
    this.#findings.push(finding);
    if (this.#findings.length > MAX_FINDINGS) this.#findings.shift();
    this.#onFinding?.(finding);
  }

  /** Adds a warning about a file. */
  warn(rule: string, file: string, message: string, hint?: string): void {
    const optionalHint = hint === undefined ? {} : { hint };
    this.report({ severity: "warning", rule, message, ...optionalHint, position: { file } });
  }
}

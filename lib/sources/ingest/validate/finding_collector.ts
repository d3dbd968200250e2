/**
 * A push can have thousands of invalid objects, and its NACK has room for a few. This file collects
 * a bounded list of its findings, and formats the rejection for the source's operator.
 */
import type { Finding } from "../../../base/model/finding.ts";

/** The maximum number of findings kept per push and severity. */
export const MAX_FINDINGS = 20;

/** The maximum length of a rejection message, in characters. */
export const MAX_MESSAGE = 2000;

/** Characters reserved for the closing "and N more". */
const SUFFIX_RESERVE = 80;

/** The maximum length of one finding in a message, in characters. */
export const MAX_PART = 600;

/** The maximum length of a map key in a finding's path, in characters. */
const MAX_KEY = 80;

export class FindingCollector {
  readonly errors: Finding[] = [];
  readonly warnings: Finding[] = [];
  #rejected = 0;

  /** Adds the findings of one resource. */
  add(findings: readonly Finding[]): void {
    let hasErrors = false;
    for (const finding of findings) {
      const isError = finding.severity === "error";
      hasErrors ||= isError;
      const list = isError ? this.errors : this.warnings;
      if (list.length < MAX_FINDINGS) list.push(truncatePath(finding));
    }
    if (hasErrors) this.#rejected++;
  }

  get hasErrors(): boolean {
    return this.#rejected > 0;
  }

  /**
   * Returns the rejection message for a push of `count` resources: the first errors with their
   * rules, and the number of other invalid resources. At most {@link MAX_MESSAGE} characters.
   */
  message(count: number): string {
    let text = `${this.#rejected} of ${count} resources rejected`;
    const named = new Set<string>();
    for (const finding of this.errors) {
      const part = `${named.size === 0 ? ": " : "; "}${describeFinding(finding)}`;
      if (text.length + part.length > MAX_MESSAGE - SUFFIX_RESERVE) break;
      text += part;
      named.add(finding.subject ?? "");
    }
    const more = this.#rejected - named.size;
    return (more > 0 ? `${text}; and ${more} more` : text).toWellFormed();
  }
}

/** Formats a finding as `shop/billing endpoints[0].address: message; hint [rule]`. */
export function describeFinding({ subject, path, message, hint, rule }: Finding): string {
  const location = path === undefined || path.length === 0 ? "" : ` ${formatPath(path)}`;
  const text = `${subject}${location}: ${message}${hint === undefined ? "" : `; ${hint}`}`;
  const short = text.length > MAX_PART ? `${text.slice(0, MAX_PART - 1)}…` : text;
  return `${short} [${rule}]`;
}

/** Truncates long keys in the path, because the source controls map keys. */
function truncatePath(finding: Finding): Finding {
  const { path } = finding;
  const isLong = (part: string | number) => typeof part === "string" && part.length > MAX_KEY;
  if (path === undefined || !path.some(isLong)) return finding;
  const short = path.map((part) => isLong(part) ? `${`${part}`.slice(0, MAX_KEY - 1)}…` : part);
  return { ...finding, path: short };
}

export function formatPath(path: readonly (string | number)[]): string {
  return path.map((part, index) =>
    typeof part === "number" ? `[${part}]` : index === 0 ? part : `.${part}`
  ).join("");
}

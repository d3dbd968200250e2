/** Limits the number and length of findings, and adds their line and column. */
import type { Finding } from "../model/finding.ts";
import { locate } from "./yaml/positions.ts";
import { strayTextHinter } from "./yaml/syntax_causes.ts";

/** The maximum number of findings listed per rule and file. The rest are only counted. */
const FINDINGS_PER_RULE = 50;

/** Characters kept at each end of a long message or hint, which may quote a value of any length. */
const KEPT_PER_END = 900;

/** Keeps {@link FINDINGS_PER_RULE} findings per rule and file, plus one that counts the rest. */
export function boundFindings(findings: readonly Finding[]): readonly Finding[] {
  const counts = new Map<string, number>();
  const kept = findings.filter((finding) => {
    const key = keyOf(finding);
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count <= FINDINGS_PER_RULE;
  }).map(truncate);
  if (kept.length === findings.length) return kept;
  const summarised = new Set<string>();
  const more = findings.flatMap((finding): Finding[] => {
    const key = keyOf(finding);
    const left = counts.get(key)! - FINDINGS_PER_RULE;
    if (left <= 0 || summarised.has(key)) return [];
    summarised.add(key);
    const { severity, rule, position } = finding;
    const file = position === undefined ? {} : { position: { file: position.file } };
    return [{ severity, rule, message: `${left} more from this rule`, ...file }];
  });
  return [...kept, ...more];
}

function truncate(finding: Finding): Finding {
  const cut = (text: string) =>
    text.length > 2 * KEPT_PER_END
      ? `${text.slice(0, KEPT_PER_END)}…${text.slice(-KEPT_PER_END)}`
      : text;
  const { message, hint } = finding;
  return { ...finding, message: cut(message), ...(hint !== undefined && { hint: cut(hint) }) };
}

/** Adds line and column to findings. `textOf` returns undefined if a file's text is unavailable. */
export function locateFindings(
  findings: readonly Finding[],
  textOf: (file: string) => string | undefined,
): readonly Finding[] {
  const byFile = new Map<string, number[]>();
  findings.forEach(({ position, path }, index) => {
    if (position === undefined || position.line !== undefined || path === undefined) return;
    const indexes = byFile.get(position.file);
    if (indexes === undefined) byFile.set(position.file, [index]);
    else indexes.push(index);
  });
  const located = [...findings];
  for (const [file, indexes] of byFile) {
    const text = textOf(file);
    if (text === undefined) continue;
    const positions = locate(text, indexes.map((index) => findings[index]!.path!));
    const withHint = strayTextHinter(text);
    indexes.forEach((index, at) => {
      const lineColumn = positions[at];
      if (lineColumn !== undefined) {
        located[index] = withHint({ ...findings[index]!, position: { file, ...lineColumn } });
      }
    });
  }
  return located;
}

function keyOf({ severity, rule, position }: Finding): string {
  return `${severity} ${rule} ${position?.file ?? ""}`;
}

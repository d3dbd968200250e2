/** Limits the number and length of findings, and adds their line and column. */
import type { Finding } from "../../base/model/finding.ts";
import type { Path } from "../../base/util/value_path.ts";
import { decode } from "./yaml/encoding.ts";
import { type LineColumn, locate } from "./yaml/positions.ts";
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

/** Adds line and column to findings. `bytesOf` returns undefined if a file is unavailable. */
export function locateFindings(
  findings: readonly Finding[],
  bytesOf: (file: string) => Uint8Array | undefined,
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
    const bytes = bytesOf(file);
    if (bytes === undefined) continue;
    const positions = positionsIn(bytes, indexes.map((index) => findings[index]!.path!));
    const hasError = indexes.some((index) => findings[index]!.severity === "error");
    // Only errors get this hint.
    const withHint = strayTextHinter(hasError ? textOf(bytes) ?? "" : "");
    indexes.forEach((index, at) => {
      const lineColumn = positions[at];
      if (lineColumn !== undefined) {
        located[index] = withHint({ ...findings[index]!, position: { file, ...lineColumn } });
      }
    });
  }
  return located;
}

/** The positions found in each file, by the JSON of their paths. Finding one parses the file. */
const knownPositions = new WeakMap<Uint8Array, Map<string, LineColumn | undefined>>();

/** Positions kept per file, beyond those of the current findings. */
const MAX_KNOWN_POSITIONS = 1000;

function positionsIn(bytes: Uint8Array, paths: readonly Path[]): (LineColumn | undefined)[] {
  const keys = paths.map((path) => JSON.stringify(path));
  const known = knownPositions.get(bytes) ?? new Map<string, LineColumn | undefined>();
  if (keys.some((key) => !known.has(key))) {
    if (known.size > MAX_KNOWN_POSITIONS) known.clear();
    const text = textOf(bytes);
    const found = text === undefined ? [] : locate(text, paths);
    keys.forEach((key, at) => known.set(key, found[at]));
    knownPositions.set(bytes, known);
  }
  return keys.map((key) => known.get(key));
}

function textOf(bytes: Uint8Array): string | undefined {
  const decoded = decode(bytes);
  return "text" in decoded ? decoded.text : undefined;
}

function keyOf({ severity, rule, position }: Finding): string {
  return `${severity} ${rule} ${position?.file ?? ""}`;
}

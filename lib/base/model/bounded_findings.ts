/** Bounds the findings about services that a running instance logs and lists. */
import { plural } from "../util/text.ts";
import type { Finding } from "./finding.ts";

/** The findings of one rule that are listed. */
const MAX_FINDINGS = 20;

/** Keeps the first findings of each rule, and adds one that counts the rest. */
export function boundedFindings(all: readonly Finding[]): Finding[] {
  return [...Map.groupBy(all, ({ rule }) => rule).values()].flatMap((findings) => {
    if (findings.length <= MAX_FINDINGS) return findings;
    const { subject: _, ...first } = findings[0]!;
    const message = `the same applies to ${plural(findings.length - MAX_FINDINGS, "more service")}`;
    return [...findings.slice(0, MAX_FINDINGS), { ...first, message }];
  });
}

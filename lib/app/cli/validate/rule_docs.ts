/** Points from a finding to the documentation of its rule, without loading that documentation. */
import { docAnchor } from "../../../core/convert/rules/rule.ts";

/** Returns the link in the JSON field `docs`, relative to the repository: `docs/reference/rules.md#…`. */
export function ruleLink(rule: string): string {
  return `docs/reference/rules.md#${docAnchor({ id: rule })}`;
}

/** Returns a line with the command that explains these rules, or "" if there are none. */
export function rulesHint(rules: readonly string[]): string {
  if (rules.length === 0) return "";
  return `For an explanation, run: pinnace rules ${[...new Set(rules)].sort().join(" ")}\n`;
}

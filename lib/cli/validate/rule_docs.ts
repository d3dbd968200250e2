/** Documentation links and summaries for validation rules. */
import { docAnchor } from "../../convert/rules/rule.ts";
import { RULE_SUMMARIES } from "./rule_summaries.ts";

/** Returns the rule's documentation link, relative to the repository: `docs/rules.md#…`. */
export function ruleLink(rule: string): string {
  const [part = ""] = rule.split("/");
  return `docs/rules.md#${FILE_RULES.has(part) ? "files-and-settings" : docAnchor({ id: rule })}`;
}

/** Prefixes of the rules for files and settings, which share one documentation section. */
const FILE_RULES: ReadonlySet<string> = new Set(["config", "store"]);

/** Returns a one-sentence summary of the rule, or its ID if it has none. */
export function ruleSummary(rule: string): string {
  return RULE_SUMMARIES[rule] ?? rule;
}

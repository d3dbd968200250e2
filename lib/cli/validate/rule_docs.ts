/**
 * Where the documentation speaks of a rule, and what it says in short.
 *
 * @module
 */
import { docAnchor } from "../../convert/rules/rule.ts";
import { RULE_SUMMARIES } from "./rule_summaries.ts";

/** Where in this project's repository a rule is explained: `docs/rules.md#…`. */
export function ruleLink(rule: string): string {
  const [part = ""] = rule.split("/");
  return `docs/rules.md#${FILE_RULES.has(part) ? "files-and-settings" : docAnchor({ id: rule })}`;
}

/** Parts whose rules are about files and settings; these have one section together. */
const FILE_RULES: ReadonlySet<string> = new Set(["config", "store"]);

/** The rule in one sentence; its name where nothing is written of it. */
export function ruleSummary(rule: string): string {
  return RULE_SUMMARIES[rule] ?? rule;
}

/** `pinnace rules`: lists the validation rules, or prints the documentation of some. */
import { listFirst } from "../../../base/util/text.ts";
import { EXIT } from "../exit.ts";
import {
  createStyler,
  errorText,
  safeJson,
  type Screen,
  type Screens,
} from "../output/terminal.ts";
import { cell, tableLines } from "../output/text_table.ts";
import { findRule, RULE_DOCS, type RuleDoc, rulesUnder, similarRules } from "./catalog.ts";
import { plainText } from "./markdown.ts";

export interface RulesOptions {
  /** Rule ids to explain, and prefixes to list. With none, all rules are listed. */
  readonly ids: readonly string[];
  readonly format: "text" | "json";
}

/** The longest line of an explanation. */
const MAX_WIDTH = 100;

const SEVERITY_STYLE = { error: "bad", warning: "warn", note: "dim" } as const;

/** Prints the rules. Returns 1 if an id is unknown, after printing the others. */
export async function showRules(
  { ids, format }: RulesOptions,
  { out, err }: Screens,
): Promise<number> {
  const explained = [...new Set(ids.flatMap((id) => findRule(id) ?? []))];
  const listed = [...new Set(ids.length === 0 ? RULE_DOCS.values() : ids.flatMap(rulesUnder))]
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  if (format === "json") {
    const rules = [...new Set([...explained, ...listed])].map(ruleJson);
    await out.write(`${safeJson({ rules }, 2)}\n`);
  } else {
    const parts = explained.map((rule) => explanation(rule, out));
    if (listed.length > 0) parts.push(list(listed, out));
    await out.write(parts.join("\n"));
    if (listed.length > 0) await err.write("For an explanation, run: pinnace rules ID\n");
  }
  const unknown = ids.filter((id) => findRule(id) === undefined && rulesUnder(id).length === 0);
  for (const id of unknown) await err.write(errorText(new Error(unknownRule(id))));
  return unknown.length === 0 ? EXIT.ok : EXIT.failure;
}

function ruleJson({ markdown, ...rule }: RuleDoc) {
  return { ...rule, text: plainText(markdown) };
}

function explanation({ id, severity, topic, markdown }: RuleDoc, out: Screen): string {
  const style = createStyler(out.colours);
  const width = Math.min(out.size()?.columns ?? MAX_WIDTH, MAX_WIDTH);
  const title = [
    style(id, "bold"),
    style(severity, SEVERITY_STYLE[severity]),
    style(`(${topic})`, "dim"),
  ];
  return `${title.join("  ")}\n\n${plainText(markdown, width - 2).replace(/^(?=.)/gm, "  ")}\n`;
}

function list(rules: readonly RuleDoc[], out: Screen): string {
  const width = out.size()?.columns;
  const lines = tableLines(
    [{ title: "RULE" }, { title: "SEVERITY" }, { title: "PROBLEM", minWidth: 20 }],
    rules.map(({ id, severity, summary }) => [
      id,
      cell(severity, SEVERITY_STYLE[severity]),
      summary,
    ]),
    { colours: out.colours, ...(width !== undefined && { width }) },
  );
  return `${lines.join("\n")}\n`;
}

function unknownRule(id: string): string {
  const similar = similarRules(id);
  const hint = similar.length === 0 ? "" : `Did you mean ${listFirst(similar, 5)}?\n`;
  return `unknown rule ${JSON.stringify(id.slice(0, 100))}\n` +
    `${hint}To list all rules, run: pinnace rules`;
}

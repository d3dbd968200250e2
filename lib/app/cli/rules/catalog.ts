/** The documentation of every rule, read from the copy of docs/reference/rules.md that is built in. */
import PAGE from "../../../../docs/reference/rules.md" with { type: "text" };
import { editDistance, nearest } from "../../../base/util/nearest.ts";
import type { Severity } from "../../../base/model/finding.ts";
import { plainText } from "./markdown.ts";

export interface RuleDoc {
  readonly id: string;
  /** The usual severity. The text names any exception. */
  readonly severity: Severity;
  /** The heading of the part of the page that has the rule. */
  readonly topic: string;
  /** The first sentence, as plain text without its full stop. */
  readonly summary: string;
  /** The explanation and examples. Links are relative to docs/reference/rules.md. */
  readonly markdown: string;
}

/** All rules by id, in the order of the page. */
export const RULE_DOCS: ReadonlyMap<string, RuleDoc> = new Map(
  PAGE.replaceAll("\r\n", "\n").split(/^## /m).flatMap((part) => {
    const [head = "", ...sections] = part.split(/^### /m);
    return sections.map((section) => parseRule(head.split("\n", 1)[0]!, section));
  }).map((rule) => [rule.id, rule]),
);

function parseRule(topic: string, section: string): RuleDoc {
  const [, id, severity, markdown] = /^(\S+)\n\n_(error|warning|note)_\. (.+)$/s
    .exec(section.trimEnd()) ?? [];
  if (id === undefined || markdown === undefined) {
    throw new Error(`the section of ${section.split("\n", 1)[0]} must start with its severity`);
  }
  return {
    id,
    severity: severity as Severity,
    topic,
    // Only a list needs the Markdown of every rule parsed.
    get summary(): string {
      const paragraph = plainText(markdown.split("\n\n", 1)[0]!);
      return /^.*?[^.](?=\.(?: [A-Z`]|$))/.exec(paragraph)?.[0] ?? paragraph;
    },
    markdown,
  };
}

/** Removes the letter case, and the punctuation that surrounds an id in findings and logs. */
function bareId(text: string): string {
  return text.toLowerCase().replace(/^[\s["'`]*(?:rule=)?["']?|[\s\]"'`.,:;]+$/g, "");
}

/** Returns the rule with this id, which may be pasted with its brackets or quotes. */
export function findRule(text: string): RuleDoc | undefined {
  return RULE_DOCS.get(bareId(text));
}

/** Returns the rules that have this prefix, such as `view` or `view/`. */
export function rulesUnder(text: string): RuleDoc[] {
  const prefix = `${bareId(text).replace(/\/\*?$/, "")}/`;
  return [...RULE_DOCS.values()].filter(({ id }) => id.startsWith(prefix));
}

/** Returns the ids that `text` may stand for, the most likely first. */
export function similarRules(text: string): string[] {
  const wanted = bareId(text).slice(0, 100).replaceAll("_", "-");
  const nameOf = (id: string) => id.slice(id.indexOf("/") + 1);
  const name = nameOf(wanted);
  if (name === "") return [];
  const ids = [...RULE_DOCS.keys()];
  const sameName = ids.filter((id) => nameOf(id) === name);
  if (sameName.length > 0) return sameName;
  const nearName = nearest(name, ids.map(nameOf));
  const distance = (id: string) => editDistance(wanted, id, Infinity);
  return ids.filter((id) => id.includes(name) || nameOf(id) === nearName || distance(id) <= 2)
    .sort((a, b) => distance(a) - distance(b));
}

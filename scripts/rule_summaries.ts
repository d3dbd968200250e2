/**
 * Generates lib/cli/validate/rule_summaries.ts, a one-sentence summary of each rule, from
 * docs/rules.md.
 *
 * @module
 */

/**
 * Extracts a summary for each rule from Markdown in the format of docs/rules.md: the first sentence
 * of the rule's section, or the text of its table row.
 */
export function ruleSummaries(markdown: string): Readonly<Record<string, string>> {
  const sections = markdown.split(/^### /m).slice(1).map((section) => {
    const [id = "", ...lines] = section.split("\n");
    return [id, firstSentence(lines.join("\n").trim().split("\n\n")[0]!)] as const;
  });
  const rows = [...markdown.matchAll(/^\| `([a-z]+\/[a-z-]+)` +\| (.+?) +\|$/gm)]
    .map(([, id, text]) => [id!, plain(text!)] as const);
  return Object.fromEntries([...sections, ...rows].sort(([a], [b]) => (a < b ? -1 : 1)));
}

function firstSentence(paragraph: string): string {
  const text = plain(paragraph.replace(/^_(error|warning)_\. /, ""));
  return /^.*?[^.]\.(?= [A-Z_`]|$)/.exec(text)?.[0].slice(0, -1) ?? text;
}

/** Strips Markdown links and backticks, and collapses whitespace. */
function plain(text: string): string {
  return text.replace(/\s+/g, " ").replace(/\[([^\]]+)\]\([^)]*\)/g, "$1").replaceAll("`", "")
    .trim();
}

if (import.meta.main) {
  const root = new URL("../", import.meta.url);
  const summaries = ruleSummaries(await Deno.readTextFile(new URL("docs/rules.md", root)));
  const text = `/**
 * One-sentence rule summaries. Generated from docs/rules.md by \`deno task schema\`.
 *
 * @module
 */

/** The first sentence of each rule's documentation, by rule ID. */
export const RULE_SUMMARIES: Readonly<Record<string, string>> = ${
    JSON.stringify(summaries, null, 2)
  };
`;
  await Deno.writeTextFile(new URL("lib/cli/validate/rule_summaries.ts", root), text);
}

/**
 * The `helm` commands of the manual, and its additions to `receiver.yaml`.
 *
 * @module
 */
import { globSync } from "node:fs";
import { load } from "js-yaml";
import { ROOT } from "./source_files.ts";

const PAGES = ["README.md", "docs/*.md", "docs/reference/*.md", "packaging/helm/*/README.md"];

function codeBlocks(language: string): string[] {
  const block = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, "gs");
  const pages = globSync(PAGES, { cwd: ROOT }).sort();
  const texts = pages.map((page) => Deno.readTextFileSync(`${ROOT}/${page}`));
  return texts.flatMap((text) => [...text.matchAll(block)].map(([, code]) => code!));
}

/** Returns the distinct commands whose first argument is one of these. */
export function helmCommands(...verbs: readonly string[]): string[] {
  const lines = codeBlocks("sh").flatMap((code) => code.replaceAll("\\\n", "").split("\n"));
  const isWanted = (line: string) => verbs.some((verb) => line.startsWith(`helm ${verb} `));
  return [...new Set(lines.map((line) => line.trim()).filter(isWanted))];
}

export function documentedValues(): Record<string, unknown>[] {
  const blocks = codeBlocks("yaml").filter((code) => code.startsWith("# receiver.yaml\n"));
  return blocks.map((code) => load(code) as Record<string, unknown>);
}

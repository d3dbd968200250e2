/**
 * Extracts sections and code blocks from docs/, so that tests can run them verbatim.
 *
 * @module
 */

/** Returns the section of docs/`file` under the second-level heading `title`. */
export async function section(file: string, title: string): Promise<string> {
  const guide = await Deno.readTextFile(new URL(`../../../docs/${file}`, import.meta.url));
  const text = guide.split(`\n## ${title}\n`)[1];
  if (text === undefined) throw new Error(`docs/${file} has no section "${title}"`);
  return text.split("\n## ")[0]!;
}

/** Returns the fenced code blocks in the given language. */
export function blocks(text: string, language: string): string[] {
  const fenced = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, "gms");
  return [...text.matchAll(fenced)].map(([, body]) => body!);
}

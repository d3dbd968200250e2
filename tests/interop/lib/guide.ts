/**
 * Extracts sections and code blocks from docs/, so that tests can run them verbatim.
 *
 * @module
 */

/** Returns the text of docs/`file`. */
export function page(file: string): Promise<string> {
  return Deno.readTextFile(new URL(`../../../docs/${file}`, import.meta.url));
}

/** Returns the section of docs/`file` under the second-level heading `title`. */
export async function section(file: string, title: string): Promise<string> {
  const text = (await page(file)).split(`\n## ${title}\n`)[1];
  if (text === undefined) throw new Error(`docs/${file} has no section "${title}"`);
  return text.split("\n## ")[0]!;
}

/** Returns the fenced code blocks in the given language. */
export function blocks(text: string, language: string): string[] {
  const fenced = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, "gms");
  return [...text.matchAll(fenced)].map(([, body]) => body!);
}

/** Keeps the copies of a constant current, in files that cannot import it. */
import { join } from "node:path";
import { print, ROOT } from "./script.ts";

/** The pattern that matches the copies in each file, by its path from the repository root. */
export type Copies = Readonly<Record<string, RegExp>>;

/** Returns the new text of each file that has another value. Throws if a file has no copy. */
export function updatesOf(copies: Copies, value: string): Map<string, string> {
  const updates = new Map<string, string>();
  for (const [file, pattern] of Object.entries(copies)) {
    const text = Deno.readTextFileSync(join(ROOT, file));
    if (text.search(pattern) < 0) throw new Error(`${file} has nothing that matches ${pattern}`);
    const updated = text.replace(pattern, value);
    if (updated !== text) updates.set(file, updated);
  }
  return updates;
}

export async function writeUpdates(updates: ReadonlyMap<string, string>): Promise<void> {
  for (const [file, text] of updates) {
    await Deno.writeTextFile(join(ROOT, file), text);
    print(`updated ${file}`);
  }
}

/** An enrolled edge keeps copies of its certificate and CAs, because it needs both to ask for them. */
import { basename, dirname, join } from "node:path";

/** One line of PEM. A certificate that was really issued differs by more, in its signature alone. */
const MAX_DAMAGED_CHARACTERS = 64;

export function sparePathOf(path: string): string {
  return join(dirname(path), `.${basename(path)}.spare`);
}

/** Tells a PEM file that is truncated or corrupted from one that was replaced on purpose. */
export function isDamagedCopy(text: string, spare: string): boolean {
  const found = text.replace(/\s/g, "");
  const expected = spare.replace(/\s/g, "");
  if (found === expected) return false;
  // Zeroed or overwritten disk blocks are not text.
  if (/[\0\uFFFD]/.test(found)) return true;
  const changed = [...found].filter((character, index) => character !== expected[index]);
  return changed.length <= MAX_DAMAGED_CHARACTERS;
}

/** Suggests the known word that a typo most likely stands for. */
import levenshtein from "damerau-levenshtein";

/** Returns the candidate closest to `word`, or undefined if none is close enough to suggest. */
export function nearest(word: string, candidates: Iterable<string>): string | undefined {
  const plain = simplify(word);
  let best: string | undefined;
  let bestDistance = Math.max(1, Math.floor(plain.length / 3)) + 1;
  for (const candidate of candidates) {
    const distance = distanceBetween(plain, simplify(candidate), bestDistance);
    if (distance < bestDistance) [best, bestDistance] = [candidate, distance];
  }
  return best;
}

/** Removes case and separators, which are the most common mistakes. */
function simplify(word: string): string {
  return word.slice(0, 64).toLowerCase().replace(/[-_. ]/g, "");
}

/**
 * Returns the edit distance. A prefix of four or more characters (warn, warning) counts as one
 * edit, plus a fraction that makes the longest of several prefixes the nearest.
 */
function distanceBetween(a: string, b: string, limit: number): number {
  const [short, long] = a.length < b.length ? [a, b] : [b, a];
  if (short.length >= 4 && long.startsWith(short) && a !== b) {
    return 2 - 1 / (long.length - short.length);
  }
  return editDistance(a, b, limit);
}

/** Returns the Damerau-Levenshtein distance. A result of `limit` or more may be too low. */
export function editDistance(a: string, b: string, limit: number): number {
  if (a === b) return 0;
  if (Math.abs(a.length - b.length) >= limit) return limit;
  // The library's own `limit` argument throws on strings longer than the limit.
  return levenshtein(a, b).steps;
}

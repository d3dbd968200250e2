/**
 * The known word that a mistyped one was most likely meant to be.
 *
 * @module
 */
import levenshtein from "damerau-levenshtein";

/** The candidate nearest to `word`, where one is near enough to be worth naming. */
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

/** Case and separators are what people get wrong most; they do not count. */
function simplify(word: string): string {
  return word.slice(0, 64).toLowerCase().replace(/[-_. ]/g, "");
}

/** What only goes on where the other ends (warn, warning) is as near as one slip. */
function distanceBetween(a: string, b: string, limit: number): number {
  const [short, long] = a.length < b.length ? [a, b] : [b, a];
  if (short.length >= 4 && long.startsWith(short) && a !== b) return 1;
  if (long.length - short.length >= limit) return limit;
  // The library's own `limit` argument throws on strings longer than the limit.
  return levenshtein(a, b).steps;
}

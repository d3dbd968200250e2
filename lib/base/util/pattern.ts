/** Name patterns. `*` matches any string, even an empty one; other characters are literal. */

/**
 * Returns whether the whole of `text` matches the pattern. The worst-case time is proportional to
 * the product of their lengths.
 */
export function matchesPattern(pattern: string, text: string): boolean {
  if (!pattern.includes("*")) return text === pattern;
  const [first, ...rest] = pattern.split("*");
  if (!text.startsWith(first!)) return false;
  const last = rest.pop()!;
  let at = first!.length;
  for (const part of rest) {
    const found = text.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return text.length - at >= last.length && text.endsWith(last);
}

export function matchesAny(patterns: readonly string[], text: string): boolean {
  return patterns.some((pattern) => matchesPattern(pattern, text));
}

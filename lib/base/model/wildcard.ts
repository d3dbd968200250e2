/**
 * Matches hosts against Istio's host patterns. A pattern that starts with `*` stands for every host
 * that ends in the rest of it, with any number of labels in front.
 */

/** Whether the pattern matches `host`, or all hosts that a wildcard `host` does. Case counts. */
export function covers(pattern: string, host: string): boolean {
  return pattern.startsWith("*") ? host.endsWith(pattern.slice(1)) : pattern === host;
}

/** Whether some host matches both patterns. */
export function overlap(one: string, other: string): boolean {
  return covers(one, other) || covers(other, one);
}

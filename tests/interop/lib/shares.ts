import { assertAlmostEquals } from "@std/assert";

/**
 * Asserts the share of `count` requests that a peer routed at random. Its choices cannot be seeded,
 * so the tolerance is five standard deviations, which chance exceeds once in a million runs.
 */
export function assertShare(actual: number, expected: number, count: number): void {
  assertAlmostEquals(actual, expected, 5 * Math.sqrt(expected * (1 - expected) / count));
}

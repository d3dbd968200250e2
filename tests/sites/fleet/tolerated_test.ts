import { assertEquals, assertMatch } from "@std/assert";
import {
  formatTolerated,
  readTolerated,
  toleratedProblems,
} from "../../../lib/sites/fleet/tolerated.ts";
import type { BlockedObject } from "../../../lib/base/model/blocks.ts";

const objects = Array.from({ length: 25 }, (_, index): BlockedObject => ({
  kind: "VirtualService",
  name: `shop/route-${index}`,
  code: "rejected",
  reason: `it names \x1b[2J${"x".repeat(1000)}`,
  remedy: "grant it",
}));

Deno.test("tolerated: replicas read what a single receiver shows, bounded and escaped", () => {
  const problems = toleratedProblems(objects);
  assertEquals(readTolerated(JSON.parse(formatTolerated(objects.toReversed())!)), problems);
  assertEquals(problems.length, 11);
  assertMatch(problems[0]!.message, /^\P{Cc}{400}…$/u);
  assertMatch(problems.at(-1)!.message, /15 other served objects/);
});

Deno.test("tolerated: a site within its grants has no annotation, and a damaged one is ignored", () => {
  assertEquals(formatTolerated([]), undefined);
  assertEquals(readTolerated({ problems: "x" }), []);
  assertEquals(readTolerated({ problems: [null, {}] }), []);
});

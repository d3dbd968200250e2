import { assertEquals } from "@std/assert";
import { SourceHistory } from "../../../lib/sources/mcp/source_history.ts";

const HOUR = 3_600_000;

Deno.test("source history: skips a collection if the stream reopens on the same connection", () => {
  const memory = new SourceHistory();
  memory.opened("a:1", 0);
  memory.end({ abrupt: true, unanswered: "A" }, 5);
  memory.opened("a:1", 10);
  assertEquals([...memory.skip], [["A", 10 + HOUR]]);
  memory.answered("B");
  assertEquals(memory.skip.size, 1);
  memory.answered("A");
  assertEquals(memory.skip.size, 0);
});

Deno.test("source history: briefly skips a collection after three lost connections in a row", () => {
  const memory = new SourceHistory();
  const learned = [1, 2, 3, 4].map((port) => {
    memory.opened(`a:${port}`, port);
    const skip = [...memory.skip];
    memory.end({ abrupt: true, unanswered: "A" }, port);
    return skip;
  });
  assertEquals(learned, [[], [], [], [["A", 4 + 60_000]]]);
});

Deno.test("source history: doubles the skip time after each failed retry, up to an hour", () => {
  const memory = new SourceHistory();
  memory.opened("a:1", 0);
  for (const port of [2, 3, 4]) {
    memory.end({ abrupt: true, unanswered: "A" }, 0);
    memory.opened(`a:${port}`, 0);
  }
  const lasts = Array.from({ length: 8 }, () => {
    const before = memory.skip.get("A")!;
    memory.end({ abrupt: true, unanswered: "A" }, before);
    return (memory.skip.get("A")! - before) / 60_000;
  });
  assertEquals(lasts, [2, 4, 8, 16, 32, 60, 60, 60]);
  memory.end({ abrupt: false }, 0);
  assertEquals(memory.skip.size, 1, "a stream ended by the receiver changes nothing");
});

Deno.test("source history: resets the count if a stream ends at another collection or none", () => {
  for (const between of ["B", undefined]) {
    const memory = new SourceHistory();
    for (const collection of ["A", "A", between, "A", "A"]) {
      memory.opened(`a:${Math.random()}`, 0);
      const unanswered = collection === undefined ? {} : { unanswered: collection };
      memory.end({ abrupt: true, ...unanswered }, 0);
    }
    memory.opened("a:0", 0);
    assertEquals(memory.skip.size, 0);
  }
});

Deno.test("source history: becomes cautious after three abrupt ends in a row", () => {
  const memory = new SourceHistory();
  const after = [true, true, false, true, true, true, true, false].map((abrupt) => {
    memory.end({ abrupt }, 0);
    return memory.cautious;
  });
  assertEquals(after, [false, false, false, false, false, true, true, false]);
});

Deno.test("source history: refuses frequent takeovers until the attempts stop", () => {
  const memory = new SourceHistory();
  const takes = (...times: readonly number[]) => times.map((at) => memory.tryTakeover(at));
  assertEquals(takes(0, 1, 2, 3, 4, 5), [true, true, true, true, true, false]);
  assertEquals(takes(50_000, 100_000, 150_000), [false, false, false]);
  assertEquals(takes(210_000), [true]);
});

Deno.test("source history: allows occasional takeovers", () => {
  const memory = new SourceHistory();
  for (let at = 0; at < 1_000_000; at += 13_000) assertEquals(memory.tryTakeover(at), true);
});

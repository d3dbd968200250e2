import { assertEquals } from "@std/assert";
import { SourceHistory } from "../../../../lib/sources/receiver/stream/source_history.ts";

const HOUR = 3_600_000;

Deno.test("source history: skips a collection if the stream reopens on the same connection", () => {
  const history = new SourceHistory();
  history.opened("a:1", 0);
  history.end({ abrupt: true, unanswered: "A" }, 5);
  history.opened("a:1", 10);
  assertEquals([...history.skip], [["A", 10 + HOUR]]);
  history.answered("B");
  assertEquals(history.skip.size, 1);
  history.answered("A");
  assertEquals(history.skip.size, 0);
});

Deno.test("source history: briefly skips a collection after three lost connections in a row", () => {
  const history = new SourceHistory();
  const learned = [1, 2, 3, 4].map((port) => {
    history.opened(`a:${port}`, port);
    const skip = [...history.skip];
    history.end({ abrupt: true, unanswered: "A" }, port);
    return skip;
  });
  assertEquals(learned, [[], [], [], [["A", 4 + 60_000]]]);
});

Deno.test("source history: doubles the skip time after each failed retry, up to an hour", () => {
  const history = new SourceHistory();
  history.opened("a:1", 0);
  for (const port of [2, 3, 4]) {
    history.end({ abrupt: true, unanswered: "A" }, 0);
    history.opened(`a:${port}`, 0);
  }
  const lasts = Array.from({ length: 8 }, () => {
    const before = history.skip.get("A")!;
    history.end({ abrupt: true, unanswered: "A" }, before);
    return (history.skip.get("A")! - before) / 60_000;
  });
  assertEquals(lasts, [2, 4, 8, 16, 32, 60, 60, 60]);
  history.end({ abrupt: false }, 0);
  assertEquals(history.skip.size, 1, "a stream ended by the receiver changes nothing");
});

Deno.test("source history: resets the count if a stream ends at another collection or none", () => {
  for (const between of ["B", undefined]) {
    const history = new SourceHistory();
    for (const collection of ["A", "A", between, "A", "A"]) {
      history.opened(`a:${Math.random()}`, 0);
      const unanswered = collection === undefined ? {} : { unanswered: collection };
      history.end({ abrupt: true, ...unanswered }, 0);
    }
    history.opened("a:0", 0);
    assertEquals(history.skip.size, 0);
  }
});

Deno.test("source history: becomes cautious after three abrupt ends in a row", () => {
  const history = new SourceHistory();
  const after = [true, true, false, true, true, true, true, false].map((abrupt) => {
    history.end({ abrupt }, 0);
    return history.cautious;
  });
  assertEquals(after, [false, false, false, false, false, true, true, false]);
});

Deno.test("source history: refuses frequent takeovers until the attempts stop", () => {
  const history = new SourceHistory();
  const takeovers = (...times: readonly number[]) => times.map((at) => history.tryTakeover(at));
  assertEquals(takeovers(0, 1, 2, 3, 4, 5), [true, true, true, true, true, false]);
  assertEquals(takeovers(50_000, 100_000, 150_000), [false, false, false]);
  assertEquals(takeovers(210_000), [true]);
});

Deno.test("source history: allows occasional takeovers", () => {
  const history = new SourceHistory();
  for (let at = 0; at < 1_000_000; at += 13_000) assertEquals(history.tryTakeover(at), true);
});

Deno.test("source history: of two running processes, the earlier one stays", () => {
  const history = new SourceHistory();
  history.accepted("first");
  assertEquals(history.isRival("clone", "first"), false, "it may be a restart");
  history.accepted("clone");
  assertEquals(history.isRival("first", "clone"), false);
  history.accepted("first");
  assertEquals(history.isRival("clone", "first"), true);
  assertEquals(history.isRival("first", "first"), false);
  assertEquals(history.isRival("clone", undefined), false);
});

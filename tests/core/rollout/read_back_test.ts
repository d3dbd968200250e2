import { assertEquals } from "@std/assert";
import { ReadBack } from "../../../lib/core/rollout/read_back.ts";
import { resource, snapshotOf } from "../snapshot/snapshots.ts";

type Texts = Readonly<Record<string, string>>;

/**
 * Returns a function that records a reading and returns the answered step, followed by the count
 * and message of any NACK.
 */
function reader() {
  const readBack = new ReadBack(5);
  return (step: number, sent: Texts, held: Texts, now: number) => {
    const objects = Object.entries(held).map((one) => ({
      kind: "ServiceEntry",
      ...resource(...one),
    }));
    readBack.record({ step, collections: snapshotOf(sent).collections }, objects, now);
    const { answered, refusal } = readBack.of({ key: 1, name: "istiod", wave: 1, answered: step });
    return refusal === undefined ? [answered] : [answered, refusal.count, refusal.message];
  };
}

Deno.test("read back: ignores resources from other sources and transient differences", () => {
  const read = reader();
  assertEquals(read(1, { a: "1" }, { a: "1", theirs: "x" }, 0), [1]);
  assertEquals(read(2, { a: "2" }, { a: "1" }, 10), [1]);
  assertEquals(read(2, { a: "2" }, { a: "2" }, 20), [2]);
});

Deno.test("read back: reports missing, outdated and leftover resources as one NACK", () => {
  const read = reader();
  const held = { a: "1", c: "1" };
  read(1, held, held, 0);
  read(2, { a: "2", b: "1" }, held, 10);
  const message =
    "it ACKed, but has a different version of ServiceEntry a, lacks ServiceEntry b, " +
    "still has ServiceEntry c";
  assertEquals(read(2, { a: "2", b: "1" }, held, 15), [2, 1, message]);
  assertEquals(read(3, { a: "2", b: "1", d: "1" }, { ...held, d: "1" }, 16), [3, 1, message]);
  assertEquals(read(4, held, held, 17), [4]);
});

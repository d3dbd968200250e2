import { assertEquals } from "@std/assert";
import { kindByName } from "../../../lib/model/kind.ts";
import type { DeliveryReport } from "../../../lib/plugin/destination.ts";
import { DeliveryAnswers } from "../../../lib/sources/mcp/delivery_answers.ts";
import { FakeClock } from "../../base/fake_clock.ts";
import { collectionOf } from "../../protocol/fixtures.ts";

const [ENTRY, ROUTE] = ["ServiceEntry", "VirtualService"];
const STORED = new Map([[ENTRY, collectionOf({ a: "1" })], [ROUTE, collectionOf({ r: "1" })]]);

function start(...kinds: string[]) {
  const clock = new FakeClock();
  const sent: string[] = [];
  const updates: { kinds: string[]; report: (report: DeliveryReport) => void }[] = [];
  const answers = new DeliveryAnswers({
    clock,
    signal: new AbortController().signal,
    collections: kinds.map((kind) => kindByName(kind)!.collection),
    delivery: {
      update: (all: typeof STORED, report: never) =>
        updates.push({ kinds: [...all.keys()], report }),
    } as never,
    answer: ({ nonce }, failure) => sent.push(`${nonce} ${failure ?? "ACK"}`),
    refresh: () => sent.push("refresh"),
  });
  return {
    ...{ clock, updates },
    push: (kind: string, nonce: string) =>
      answers.add(
        { type: kindByName(kind)!.collection, nonce, version: "", incremental: true },
        STORED,
      ),
    /** Reports on an update, and returns what the source is sent. */
    report(index: number, failures: Record<string, string> = {}, pending: string[] = []) {
      updates[index]!.report({
        failures: new Map(Object.entries(failures)),
        pending: new Set(pending),
      });
      return sent.splice(0);
    },
  };
}

Deno.test("delivery answers: the first delivery has all kinds, and each is answered on its own", () => {
  const { push, report, updates } = start(ENTRY, ROUTE);
  push(ROUTE, "1");
  push(ENTRY, "2");
  assertEquals(updates.map(({ kinds }) => kinds), [[ROUTE, ENTRY]]);
  assertEquals(report(0, {}, [ROUTE]), ["2 ACK"]);
  assertEquals(report(0, { [ROUTE]: "denied" }), ["1 denied"]);
});

Deno.test("delivery answers: a kind that the stream has not delivered is left out", async () => {
  const { push, clock, updates } = start(ENTRY, ROUTE);
  push(ENTRY, "1");
  await clock.advance(3000);
  assertEquals(updates.map(({ kinds }) => kinds), [[ENTRY]]);
});

Deno.test("delivery answers: a report does not answer a later push", () => {
  const { push, report } = start(ENTRY);
  push(ENTRY, "1");
  push(ENTRY, "2");
  assertEquals([report(0), report(0), report(1)], [["1 ACK"], [], ["2 ACK"]]);
});

Deno.test("delivery answers: requests a collection once when its answer is no longer true", () => {
  const { push, report } = start(ENTRY);
  const failing = { [ENTRY]: "no namespace" };
  push(ENTRY, "1");
  assertEquals([report(0, failing), report(0, failing)], [["1 no namespace"], []]);
  assertEquals([report(0), report(0)], [["refresh"], []]);
  push(ENTRY, "2");
  assertEquals([report(1), report(1, failing)], [["2 ACK"], ["refresh"]]);
});

/** Tests that a tunnel without a stream permits no more than a stream would publish. */
import { assertEquals } from "@std/assert";
import { ExpectedView, isViewCommon } from "../../../../lib/sites/tunnel/edge/expected_view.ts";
import { NO_ORIGINS, type Snapshot } from "../../../../lib/core/snapshot/snapshot.ts";
import { desiredOf, entry } from "../../../kubernetes/sink/objects.ts";

function expectedNames(settings: object): string[] | undefined {
  const collections = desiredOf([entry("a/own"), entry("a/pulled")]);
  const pulled = [...collections.get("ServiceEntry")!].find(({ name }) => name.endsWith("pulled"))!;
  const origin = NO_ORIGINS.patch([{ ...pulled, version: "xds://hq:1" }], []);
  const view = { collections, origins: new Map([["ServiceEntry", origin]]) };
  const context = {
    settings: () => ({ peers: [], pull: [], ...settings }),
    streams: { sessions: { assignSink: () => ({ state: { view } }) } },
  };
  const marker = { apply: (view: Snapshot) => ({ view }) };
  const found = new ExpectedView({ name: "hq" } as never, context as never, marker as never).get();
  const entries = found?.view.collections.get("ServiceEntry");
  return entries && Array.from(entries, ({ name }) => name.split("/")[1]!).sort();
}

Deno.test("expected view: leaves out what may have been pulled from the receiver", () => {
  assertEquals(expectedNames({}), ["own", "pulled"]);
  assertEquals(expectedNames({ pull: [{ url: "xds://hq:1" }] }), ["own"]);
});

Deno.test("expected view: is unknown if a rule for the receiver's node could limit it", () => {
  const isKnown = (...matches: object[]) =>
    expectedNames({ peers: matches.map((match) => ({ match })) }) !== undefined;
  assertEquals(
    [isKnown({ id: "hq-*" }), isKnown({ identity: "x" }, { sink: "hq" })],
    [false, false],
  );
  assertEquals(
    [isKnown({ sink: "hq" }, { id: "x" }), isKnown({ id: "x", listener: ":1" })],
    [true, true],
  );
});

Deno.test("expected view: receivers may differ by a rule for their node, or by a pull", () => {
  const cases = [{}, { peers: [{ match: { id: "hq-*" } }] }, { pull: [{ url: "xds://hq:1" }] }];
  const results = cases.map((one) => isViewCommon({ peers: [], pull: [], ...one } as never, "hq"));
  assertEquals(results, [true, false, false]);
});

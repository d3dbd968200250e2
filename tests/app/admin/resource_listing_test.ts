import { assert, assertEquals, assertRejects } from "@std/assert";
import { ResourceListings } from "../../../lib/app/admin/resource_listing.ts";
import { type ResourceLine, resourceLineSchema } from "../../../lib/app/admin/resource_schema.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { ORIGINS_ANY_TYPE, type Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { resourcesJsonSchema } from "../../../scripts/status_schema.ts";
import { largeSnapshot, resource, snapshotOf } from "../../core/snapshot/snapshots.ts";
import { HeldTimers } from "../../held_timers.ts";

async function read(stream: ReadableStream<Uint8Array> | undefined): Promise<ResourceLine[]> {
  const text = await new Response(stream).text();
  return text.trimEnd().split("\n").map((line) => resourceLineSchema.parse(JSON.parse(line)));
}

Deno.test("resource listing: streams a header, every resource with its bytes, and an end marker", async () => {
  const origins = new Map([[
    "ServiceEntry",
    Collection.of(ORIGINS_ANY_TYPE, [
      { name: "a/two", version: "edge-1", bytes: new Uint8Array() },
    ]),
  ]]);
  const entries = snapshotOf({ "a/one": "1", "a/two": "2" });
  const gateways = Collection.of(MCP_RESOURCE_TYPE_URL, [resource("a/one", "3")]);
  const collections = new Map([...entries.collections, ["Gateway", gateways]]);
  const snapshot: Snapshot = { ...entries, collections, origins };
  const listings = new ResourceListings();
  const lines = await read(listings.open({ snapshot, instance: "edge", showsSecrets: true }));
  assertEquals(lines[0], { snapshot: snapshot.id, instance: "edge", resources: 3 });
  assertEquals(lines.at(-1), { end: true });
  const found = lines.slice(1, -1).map((line) => {
    assert("kind" in line);
    const resource = snapshot.collections.get(line.kind)!.get(line.name)!;
    assertEquals(
      [Uint8Array.fromBase64(line.bytes), line.version],
      [resource.bytes, resource.version],
    );
    return [line.kind, line.name, line.source];
  });
  assertEquals(found, [
    ["ServiceEntry", "a/one", undefined],
    ["ServiceEntry", "a/two", "edge-1"],
    ["Gateway", "a/one", undefined],
  ]);
  const some = await read(listings.open({ snapshot, instance: "edge", kind: "Gateway" }));
  assertEquals(
    [some.length, some[0]],
    [3, { snapshot: snapshot.id, instance: "edge", resources: 1 }],
  );
});

Deno.test("resource listing: sends small chunks and yields between them", async () => {
  const snapshot = largeSnapshot(10_000);
  let turns = 0;
  const timer = setInterval(() => turns++, 0);
  let [pieces, largest] = [0, 0];
  for await (const piece of new ResourceListings().open({ snapshot, instance: "edge" })!) {
    pieces++;
    largest = Math.max(largest, piece.length);
  }
  clearInterval(timer);
  assert(
    pieces > 30 && largest < 1024 * 1024,
    `${pieces} chunks, the largest has ${largest} bytes`,
  );
  assert(turns > pieces / 2, `${turns} event loop turns during ${pieces} chunks`);
});

Deno.test("resource listing: limits concurrency and frees a slot on completion, cancel or timeout", async () => {
  const listed = { snapshot: largeSnapshot(1000), instance: "edge" };
  using timeouts = new HeldTimers(200);
  const listings = new ResourceListings(200);
  const open = Array.from({ length: 4 }, () => listings.open(listed)!);
  assertEquals(listings.open(listed), undefined);
  await open[0]!.cancel();
  const next = listings.open(listed);
  assertEquals((await read(next)).length, 1002);
  const another = listings.open(listed);
  assert(another !== undefined && listings.open(listed) === undefined);
  await another.cancel();
  const late = open[1]!.getReader();
  await late.read();
  await timeouts.expire();
  await assertRejects(
    async () => {
      while (!(await late.read()).done);
    },
    Error,
    "timed out",
  );
  const again = Array.from({ length: 4 }, () => listings.open(listed));
  assert(again.every((one) => one !== undefined));
  for (const one of again) await one!.cancel();
});

Deno.test("resource listing: docs/api/resources.schema.json is up to date (deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/resources.schema.json"), resourcesJsonSchema());
});

import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import {
  composeDelta,
  composeIncrementalMeshConfig,
  composeMcp,
  composeMeshConfig,
  composeSotw,
  encodeResources,
  type Envelope,
  flatten,
  type Message,
} from "../../../lib/base/wire/compose.ts";
import {
  deltaDiscoveryResponseCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
  resourcesCodec,
} from "../../../lib/base/wire/messages.ts";
import { fullTest } from "../../scale.ts";
import { assertLinearCost } from "../../cpu_time.ts";
import {
  incrementalMeshConfigResponseCodec,
  meshConfigResponseCodec,
} from "./mesh_config_codecs.ts";

const ANY = mcpResourceCodec.typeUrl;

const text = fc.oneof(
  fc.string({ unit: "binary", maxLength: 20 }),
  fc.constantFrom("", "x".repeat(127), "x".repeat(128), "é".repeat(9000), "🚢/日本"),
);
const resource: fc.Arbitrary<Resource> = fc.record({ name: text, version: text }).map((parts) => ({
  ...parts,
  bytes: mcpResourceCodec.encode({
    metadata: { name: parts.name, version: parts.version },
    body: { typeUrl: "t", value: new Uint8Array(parts.name.length) },
  }),
}));
/** Resources split into runs, as a collection stores them. */
const runs = fc.array(fc.array(resource, { maxLength: 3 }), { maxLength: 3 });
const envelope: fc.Arbitrary<Envelope> = fc.record(
  {
    type: text,
    version: text,
    nonce: text,
    removed: fc.array(text, { maxLength: 3 }),
    incremental: fc.boolean(),
    controlPlane: text,
  },
  { requiredKeys: ["type", "version", "nonce"] },
);

/** Flattens a message and checks its declared length. */
function bytesOf(message: Message): Uint8Array {
  const bytes = flatten(message);
  assertEquals(message.pieces.reduce((sum, piece) => sum + piece.length, 0), message.length);
  assertEquals(bytes.length, message.length);
  return bytes;
}

function controlPlane(e: Envelope) {
  return e.controlPlane === undefined ? {} : { controlPlane: { identifier: e.controlPlane } };
}

Deno.test("compose: a state-of-the-world response decodes like one encoded whole", async () => {
  await fc.assert(fc.property(envelope, runs, (e, list) => {
    const pieces = list.map((run) => encodeResources("sotw", ANY, run));
    const whole = discoveryResponseCodec.encode({
      versionInfo: e.version,
      resources: list.flat().map((r) => ({ typeUrl: ANY, value: r.bytes })),
      typeUrl: e.type,
      nonce: e.nonce,
      ...controlPlane(e),
    });
    assertEquals(
      discoveryResponseCodec.decode(bytesOf(composeSotw(e, pieces))),
      discoveryResponseCodec.decode(whole),
    );
  }));
});

Deno.test("compose: a delta response decodes like one encoded whole", async () => {
  await fc.assert(fc.property(envelope, runs, (e, list) => {
    const pieces = list.map((run) => encodeResources("delta", ANY, run));
    const whole = deltaDiscoveryResponseCodec.encode({
      systemVersionInfo: e.version,
      resources: list.flat().map(({ name, version, bytes }) => ({
        name,
        version,
        resource: { typeUrl: ANY, value: bytes },
      })),
      typeUrl: e.type,
      nonce: e.nonce,
      removedResources: e.removed,
      ...controlPlane(e),
    });
    assertEquals(
      deltaDiscoveryResponseCodec.decode(bytesOf(composeDelta(e, pieces))),
      deltaDiscoveryResponseCodec.decode(whole),
    );
  }));
});

Deno.test("compose: an MCP Resources message equals one encoded whole", async () => {
  await fc.assert(fc.property(envelope, runs, (e, list) => {
    const pieces = list.map((run) => encodeResources("mcp", ANY, run));
    const whole = resourcesCodec.encode({
      systemVersionInfo: e.version,
      collection: e.type,
      resources: list.flat().map((r) => mcpResourceCodec.decode(r.bytes)),
      removedResources: e.removed,
      nonce: e.nonce,
      incremental: e.incremental,
    });
    const composed = bytesOf(composeMcp(e, pieces));
    assertEquals(resourcesCodec.decode(composed), resourcesCodec.decode(whole));
    assertEquals(composed.toHex(), whole.toHex(), "the field order matches too");
  }));
});

Deno.test("compose: a MeshConfigResponse equals one encoded whole", async () => {
  await fc.assert(fc.property(envelope, runs, (e, list) => {
    const pieces = list.map((run) => encodeResources("mesh-config", ANY, run));
    const whole = meshConfigResponseCodec.encode({
      versionInfo: e.version,
      resources: list.flat().map((r) => mcpResourceCodec.decode(r.bytes)),
      typeUrl: e.type,
      nonce: e.nonce,
    });
    assertEquals(bytesOf(composeMeshConfig(e, pieces)).toHex(), whole.toHex());
  }));
});

Deno.test("compose: an IncrementalMeshConfigResponse equals one encoded whole", async () => {
  await fc.assert(fc.property(envelope, runs, (e, list) => {
    const pieces = list.map((run) => encodeResources("mesh-config", ANY, run));
    const whole = incrementalMeshConfigResponseCodec.encode({
      systemVersionInfo: e.version,
      resources: list.flat().map((r) => mcpResourceCodec.decode(r.bytes)),
      removedResources: e.removed,
      nonce: e.nonce,
    });
    assertEquals(bytesOf(composeIncrementalMeshConfig(e, pieces)).toHex(), whole.toHex());
  }));
});

Deno.test("compose: an empty response carries its version, type and nonce", () => {
  const e = { type: "istio/x", version: "v", nonce: "1" };
  const mcp = resourcesCodec.decode(bytesOf(composeMcp(e, [])));
  assertEquals(mcp, {
    systemVersionInfo: "v",
    collection: "istio/x",
    resources: [],
    removedResources: [],
    nonce: "1",
    incremental: false,
  });
  const sotw = discoveryResponseCodec.decode(bytesOf(composeSotw(e, [])));
  assertEquals(
    [sotw.versionInfo, sotw.typeUrl, sotw.nonce, sotw.resources],
    ["v", "istio/x", "1", []],
  );
  const delta = deltaDiscoveryResponseCodec.decode(bytesOf(composeDelta(e, [])));
  assertEquals([delta.systemVersionInfo, delta.typeUrl, delta.nonce], ["v", "istio/x", "1"]);
  assertEquals(encodeResources("mcp", ANY, []).length, 0);
});

Deno.test("compose: does not copy shared pieces", () => {
  const shared = encodeResources("sotw", ANY, [
    { name: "a/b", version: "1", bytes: new Uint8Array(1000) },
  ]);
  const e = { type: "t", version: "v", nonce: "1" };
  assert(composeSotw(e, [shared]).pieces.some((piece) => piece === shared));
  assert(composeDelta(e, [shared]).pieces.some((piece) => piece === shared));
  assert(composeMcp(e, [shared]).pieces.some((piece) => piece === shared));
});

fullTest("compose: encodes 100,000 removed names in linear time", () => {
  const removed = Array.from({ length: 100_000 }, (_, i) => `namespace-é-${i % 9}/service-${i}`);
  const e = { type: "t", version: "v", nonce: "1", removed, incremental: true };
  const [delta, mcp] = [composeDelta(e, []), composeMcp(e, [])].map(bytesOf);
  assertEquals(deltaDiscoveryResponseCodec.decode(delta!).removedResources, removed);
  assertEquals(resourcesCodec.decode(mcp!).removedResources, removed);
  assertLinearCost(removed.length, (size) => {
    const part = { ...e, removed: removed.slice(0, size) };
    return () => [composeDelta(part, []), composeMcp(part, [])];
  });
});

Deno.test("compose: handles resources larger than a megabyte", () => {
  const big = [1_100_000, 3_000_000].map((size) => ({
    name: `a/${size}`,
    version: "1",
    bytes: new Uint8Array(size).fill(7),
  }));
  const pieces = [encodeResources("delta", ANY, big)];
  const read = deltaDiscoveryResponseCodec.decode(
    bytesOf(composeDelta({ type: "t", version: "v", nonce: "1" }, pieces)),
  );
  assertEquals(read.resources.map((r) => [r.name, r.resource?.value.length]), [
    ["a/1100000", 1_100_000],
    ["a/3000000", 3_000_000],
  ]);
});

import { assert, assertEquals, assertNotEquals, assertStrictEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { sotwCodec } from "../../../lib/core/server/session/codecs.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { pullNode } from "../../../lib/sources/xds/node.ts";
import { forIstiod } from "../../../lib/core/view/istiod_entries.ts";
import { flatten } from "../../../lib/base/wire/compose.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
  serviceEntryCodec,
} from "../../../lib/base/wire/messages.ts";

/** Field 99, which ServiceEntry does not have. */
const UNKNOWN_FIELD = Buffer.from([0x9a, 0x06, 3, 1, 2, 3]);

function entry(addresses: readonly string[], resolution = "STATIC"): Resource {
  const endpoints = addresses.map((address, at) => ({
    address,
    ports: { http: 8000 + at },
    labels: { app: "a" },
  }));
  const ports = [{ name: "http", number: 80 }, { name: "admin", number: 90, targetPort: 90 }];
  const { typeUrl, value } = serviceEntryCodec.pack({
    hosts: ["a.test"],
    ports,
    resolution,
    endpoints,
  });
  const metadata = { namespace: "shop", name: "a", labels: { team: "shop" }, annotations: {} };
  return encodeResource(metadata, { typeUrl, value: Buffer.concat([value, UNKNOWN_FIELD]) });
}

const collectionOf = (resource: Resource) => Collection.of(MCP_RESOURCE_TYPE_URL, [resource]);
const adapted = (resource: Resource) =>
  forIstiod("ServiceEntry", collectionOf(resource)).get("shop/a")!;

const SHARED = entry(["10.0.0.1", "10.0.0.2", "10.0.0.1"]);

Deno.test("istiod entries: only a repeated address gets a label, and the entry a new version", () => {
  const sent = adapted(SHARED);
  const expected = structuredClone(decodeEntry(SHARED)!);
  expected.entry.endpoints[2].labels["pinnace-repeated-address"] = "true";
  assertEquals(decodeEntry(sent), expected);
  assertNotEquals(sent.version, SHARED.version);
  assert(Buffer.from(sent.bytes).includes(UNKNOWN_FIELD));
  assertStrictEquals(adapted(SHARED), sent);
});

Deno.test("istiod entries: other entries are not encoded again", () => {
  for (const one of [entry(["10.0.0.1", "10.0.0.2"]), entry(["b.test", "b.test"], "DNS")]) {
    const all = collectionOf(one);
    assertStrictEquals(forIstiod("ServiceEntry", all).pieces("sotw")[0], all.pieces("sotw")[0]);
  }
});

Deno.test("istiod entries: a Pinnace that pulls gets the original", () => {
  const codec = sotwCodec("test");
  const content = { kind: "full", collection: collectionOf(SHARED) } as const;
  const push = { type: "networking.istio.io/v1/ServiceEntry", version: "1", nonce: "1", content };
  const sentTo = (node: object) => {
    const peer = codec.identify(codec.decode(discoveryRequestCodec.encode({ node })));
    return [
      ...discoveryResponseCodec.decode(flatten(codec.compose(push, peer))).resources[0].value,
    ];
  };
  assertEquals(sentTo(pullNode("a")), [...SHARED.bytes]);
  assertEquals(sentTo({ ...pullNode("a"), userAgentName: "" }), [...adapted(SHARED).bytes]);
});

Deno.test("istiod entries: a static entry without endpoints gets other target ports, and no label", () => {
  const all = [entry([]), entry([], "DNS"), SHARED].map((one) => decodeEntry(adapted(one))!);
  const targets = all.map(({ entry }) => entry.ports.map(({ targetPort }) => targetPort));
  assertEquals(targets, [[80, 0], [0, 90], [0, 90]]);
  for (const { labels } of all) assertEquals(labels, { team: "shop" });
});

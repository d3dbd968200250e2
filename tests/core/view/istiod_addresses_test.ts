import { assert, assertEquals, assertNotEquals, assertStrictEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { allocateAddress, AUTO_RANGE, ipv6FormOf } from "../../../lib/base/model/auto_address.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { serviceEntryCodec } from "../../../lib/base/wire/messages.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { forIstiod } from "../../../lib/core/view/istiod_entries.ts";

const GENERATED = "orders.shop.svc.cluster.local";
const IN_DNS = "orders.shop.example";

/** Field 99, which ServiceEntry does not have. */
const UNKNOWN_FIELD = Buffer.from([0x9a, 0x06, 3, 1, 2, 3]);

function entriesOf(host: string, protocols: string[], { labels = {}, ...more } = {}) {
  const { typeUrl, value } = serviceEntryCodec.pack({
    hosts: [host],
    ports: protocols.map((protocol, at) => ({ name: `p${at}`, number: 80 + at, protocol })),
    resolution: "STATIC",
    endpoints: [{ address: "192.0.2.1" }],
    ...more,
  });
  const metadata = { namespace: "shop", name: "orders", labels, annotations: {} };
  const body = { typeUrl, value: Buffer.concat([value, UNKNOWN_FIELD]) };
  return Collection.of(MCP_RESOURCE_TYPE_URL, [encodeResource(metadata, body)]);
}

function sent(entries: Collection, defaults = {}) {
  return forIstiod("ServiceEntry", entries, { settings: { defaults } }).get("shop/orders")!;
}

const addressesOf = (...args) => decodeEntry(sent(...args))!.entry.addresses;
const auto = (host: string) => allocateAddress(AUTO_RANGE, "shop", host);

Deno.test("istiod addresses: a generated host gets one, and so does any host with only HTTP", () => {
  for (const protocols of [["HTTP"], ["HTTPS"], ["GRPC", "TLS"]]) {
    assertEquals(addressesOf(entriesOf(GENERATED, protocols)), [auto(GENERATED)]);
  }
  assertEquals(addressesOf(entriesOf(IN_DNS, ["http", "HTTP2", "GRPC", "GRPC-WEB"])), [
    auto(IN_DNS),
  ]);
  assertEquals(addressesOf(entriesOf(IN_DNS, ["HTTPS"]), { domain: "example" }), [auto(IN_DNS)]);
});

Deno.test("istiod addresses: no entry gets one that would divert its callers, or that declines", () => {
  const unchanged = [
    entriesOf(IN_DNS, ["HTTP", "HTTPS"]),
    entriesOf(IN_DNS, ["TLS"]),
    entriesOf(IN_DNS, [""]),
    entriesOf(GENERATED, ["HTTP", "TCP"]),
    entriesOf(GENERATED, ["TLS"], { hosts: [GENERATED, IN_DNS] }),
    entriesOf(GENERATED, ["HTTP"], { addresses: ["192.0.2.7"] }),
    entriesOf(GENERATED, ["HTTP"], { resolution: "NONE" }),
    entriesOf("*.shop.example", ["HTTP"]),
    entriesOf(IN_DNS, ["HTTP"], {
      labels: { "networking.istio.io/enable-autoallocate-ip": "false" },
    }),
  ];
  for (const entries of unchanged) assertStrictEquals(sent(entries), entries.get("shop/orders"));
});

Deno.test("istiod addresses: follow `defaults.addresses`, and the endpoints' family", () => {
  const range = "fd00::/64";
  assertEquals(addressesOf(entriesOf(GENERATED, ["HTTP"]), { addresses: range }), [
    allocateAddress(range, "shop", GENERATED),
  ]);
  const overIpv6 = entriesOf(GENERATED, ["HTTP"], { endpoints: [{ address: "2001:db8::1" }] });
  assertEquals(addressesOf(overIpv6), [auto(GENERATED), ipv6FormOf(auto(GENERATED))]);
});

Deno.test("istiod addresses: the entry keeps its fields, has a new version, and is adapted once", () => {
  const entries = entriesOf(GENERATED, ["HTTP"]);
  const original = entries.get("shop/orders")!;
  const adapted = sent(entries);
  assertEquals(
    { ...decodeEntry(adapted)!.entry, addresses: [] },
    { ...decodeEntry(original)!.entry },
  );
  assert(Buffer.from(adapted.bytes).includes(UNKNOWN_FIELD));
  assertNotEquals(adapted.version, original.version);
  assertStrictEquals(sent(entries), adapted);
});

import { assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { deltaCodec, sotwCodec } from "../../../lib/core/server/session/codecs.ts";
import { encode, WireError } from "../../../lib/base/wire/codec.ts";
import { emptySize, measure } from "../../../lib/base/wire/decoded_size.ts";
import { readDiscoveryHead } from "../../../lib/base/wire/discovery_head.ts";
import { type KindName, specCodec } from "../../../lib/base/wire/istio.ts";
import { discoveryRequestCodec, serviceEntryCodec } from "../../../lib/base/wire/messages.ts";

function sizeOf(kind: KindName, spec: object) {
  const { typeName } = specCodec(kind);
  return measure([typeName], encode(typeName, spec));
}

Deno.test("decoded size: counts at every depth, for every kind", () => {
  const entry = { hosts: ["a", "b"], endpoints: [{ weight: 1, labels: { a: "b" } }] };
  assertEquals(sizeOf("ServiceEntry", entry), { fields: 7, messages: 1, items: 3, embedded: 0 });
  for (const { message } of KINDS) assertEquals(measure([message], new Uint8Array()), emptySize());
});

Deno.test("decoded size: counts the strings that validation parses", () => {
  const route = {
    match: [{ headers: { a: { regex: "ab" } } }],
    rewrite: { uriRegexRewrite: { match: "c" } },
  };
  assertEquals(sizeOf("VirtualService", { http: [route] }).embedded, 3);
  assertEquals(sizeOf("RequestAuthentication", { jwtRules: [{ jwks: "{}" }] }).embedded, 2);
  const configPatches = [{ match: { proxy: { proxyVersion: "1" } } }];
  assertEquals(sizeOf("EnvoyFilter", { configPatches }).embedded, 1);
});

Deno.test("decoded size: a malformed value does not hide the one that replaces it", () => {
  const bytes = Uint8Array.fromHex("1202327f" + "120432003200");
  assertEquals(measure(["google.protobuf.Any", serviceEntryCodec.typeName], bytes).messages, 2);
});

Deno.test("decoded size: refuses dense requests and envelopes", () => {
  const fields = { a: { listValue: { values: Array(20_000).fill({}) } } };
  const request = discoveryRequestCodec.encode({ node: { metadata: { fields } } });
  assertThrows(() => sotwCodec("").decode(request), WireError, "more than 20000 nested messages");
  const integers = Buffer.alloc(2_000_002, "7800", "hex");
  assertThrows(() => deltaCodec("").decode(integers), WireError, "more than 1000000 fields");
  assertThrows(() => readDiscoveryHead(integers, "sotw"), WireError, "too many fields");
});

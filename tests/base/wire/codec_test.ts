import { assert, assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import fc from "../../fast_check.ts";
import { decode, encode, WireError } from "../../../lib/base/wire/codec.ts";
import { arbitraryMessage, messageTypes, nameOf } from "./arbitrary.ts";
import { runs } from "../../scale.ts";

const REQUEST = "istio.mcp.v1alpha1.RequestResources";
const DELTA = "envoy.service.discovery.v3.DeltaDiscoveryRequest";
const ENTRY = "istio.networking.v1alpha3.ServiceEntry";
const SELECTOR = "istio.networking.v1alpha3.WorkloadSelector";

type Fields = Record<string, unknown>;

Deno.test("codec: round-trips every message type", async () => {
  const types = messageTypes();
  assert(types.length > 40, "the descriptor contains all packages");
  for (const type of types) {
    const name = nameOf(type);
    const holds = (value: object) => assertEquals(decode<object>(name, encode(name, value)), value);
    await fc.assert(fc.property(arbitraryMessage(type), holds), runs(20));
  }
});

Deno.test("codec: produces standard protobuf bytes", () => {
  const bytes = encode(REQUEST, {
    incremental: true,
    errorDetail: { code: 13, message: "é" },
    collection: "c",
    sinkNode: { id: "x" },
    initialResourceVersions: { b: "1", a: "" },
  });
  assertEquals(
    bytes.toHex(),
    "0a030a0178" + // 1: { 1: "x" }
      "120163" + // 2: "c"
      "1a050a01611200" + // 3: { 1: "a", 2: "" }
      "1a060a0162120131" + // 3: { 1: "b", 2: "1" }
      "2a06080d1202c3a9" + // 5: { 1: 13, 2: "é" }
      "3001", // 6: true
  );
});

Deno.test("codec: decodes absent fields as zero, empty or omitted", () => {
  assertEquals(decode<object>(REQUEST, new Uint8Array(0)), {
    collection: "",
    initialResourceVersions: {},
    responseNonce: "",
    incremental: false,
  });
  const entry = decode<Fields>(ENTRY, new Uint8Array(0));
  assertEquals([entry.location, entry.resolution], ["MESH_EXTERNAL", "NONE"]);
  assertEquals(entry.hosts, []);
});

Deno.test("codec: preserves the presence of an empty error_detail", () => {
  const bytes = encode(REQUEST, { errorDetail: {} });
  assertEquals(bytes.toHex(), "2a00");
  assertEquals(decode<Fields>(REQUEST, bytes).errorDetail, { code: 0, message: "", details: [] });
  assert(!("errorDetail" in decode<Fields>(REQUEST, encode(REQUEST, { incremental: true }))));
});

Deno.test("codec: preserves an empty oneof member, and the last member wins", () => {
  const node = "envoy.config.core.v3.Node";
  assertEquals(decode<Fields>(node, encode(node, { userAgentVersion: "" })).userAgentVersion, "");
  assert(!("userAgentVersion" in decode<Fields>(node, encode(node, {}))));
  const both = Uint8Array.fromHex("3a0131" + "4200"); // 7: "1", 8: {}
  const read = decode<Fields>(node, both);
  assertEquals([read.userAgentVersion, read.userAgentBuildVersion], [undefined, {}]);
});

Deno.test("codec: a duplicate scalar overwrites and a duplicate message merges", () => {
  const bytes = Uint8Array.fromHex("120161" + "120162" + "2a020805" + "2a03120178");
  const read = decode<Fields>(REQUEST, bytes);
  assertEquals(read.collection, "b");
  assertEquals(read.errorDetail, { code: 5, message: "x", details: [] });
});

Deno.test("codec: map insertion order does not affect the bytes", async () => {
  const names = fc.uniqueArray(fc.string({ unit: "binary" }), { maxLength: 20 });
  const twice = names.chain((list) =>
    fc.tuple(fc.constant(list), fc.shuffledSubarray(list, { minLength: list.length }))
  );
  await fc.assert(fc.property(twice, ([one, other]) => {
    const map = (keys: string[]) => Object.fromEntries(keys.map((key) => [key, `${key}'s`]));
    const [a, b] = [one, other].map((keys) =>
      encode(REQUEST, { initialResourceVersions: map(keys) })
    );
    assertEquals(a!.toHex(), b!.toHex());
  }));
});

Deno.test("codec: orders numeric map keys first, by value", () => {
  const labels = { "b": "", "10": "", "9": "", "-": "", "09": "" };
  const text = new TextDecoder().decode(encode(SELECTOR, { labels }));
  assertEquals(text.match(/[-\w]+/g), ["9", "10", "-", "09", "b"]);
});

Deno.test("codec: a failed or large encoding does not affect the next", () => {
  const value = { hosts: ["a"], ports: [{ number: 80 }] };
  const expected = encode(ENTRY, value);
  assertThrows(() => encode(ENTRY, { ...value, ports: [{ name: "a", number: -1 }] }), WireError);
  assertEquals(encode(ENTRY, value), expected);
  encode(ENTRY, { hosts: ["a".repeat(100_000)] });
  assertEquals(encode(ENTRY, value), expected);
});

Deno.test("codec: treats Object.prototype property names as ordinary map keys", () => {
  const map = Object.create(null);
  for (const key of ["__proto__", "constructor", "toString", "hasOwnProperty"]) map[key] = "1";
  const read = decode<Fields>(DELTA, encode(DELTA, { initialResourceVersions: map }))
    .initialResourceVersions as Record<string, string>;
  assertEquals(Object.keys(read).sort(), Object.keys(map).sort());
  assertEquals(read["__proto__"], "1");
  assertStrictEquals(Object.getPrototypeOf(read), null);
  assertStrictEquals(({} as Fields)["1"], undefined);

  const none = decode<Fields>(DELTA, new Uint8Array(0)).initialResourceVersions as Fields;
  assertStrictEquals(none["constructor"], undefined);
});

Deno.test("codec: nested map keys cannot pollute Object.prototype", () => {
  const struct = {
    fields: { ["__proto__"]: { structValue: { fields: { polluted: { boolValue: true } } } } },
  };
  const bytes = encode(DELTA, { node: { metadata: struct } });
  decode(DELTA, bytes);
  assertStrictEquals(({} as Fields).polluted, undefined);
  assertStrictEquals(({} as Fields).fields, undefined);
});

Deno.test("codec: decodes 64-bit integers as numbers if safe and as bigints otherwise", () => {
  const roundTrip = (type: string, value: number | bigint) =>
    decode<{ value: unknown }>(type, encode(type, { value })).value;
  const signed = "google.protobuf.Int64Value";
  const unsigned = "google.protobuf.UInt64Value";
  assertStrictEquals(roundTrip(signed, -1), -1);
  assertStrictEquals(roundTrip(signed, 2 ** 53 - 1), 2 ** 53 - 1);
  assertStrictEquals(roundTrip(signed, 5n), 5);
  assertStrictEquals(roundTrip(signed, 2n ** 53n), 2n ** 53n);
  assertStrictEquals(roundTrip(signed, -(2n ** 63n)), -(2n ** 63n));
  assertStrictEquals(roundTrip(unsigned, 2n ** 64n - 1n), 2n ** 64n - 1n);
  assertThrows(() => encode(signed, { value: 2n ** 63n }), WireError, "value");
  assertThrows(() => encode(unsigned, { value: -1 }), WireError, "value");
  assertThrows(() => encode(signed, { value: 2 ** 53 }), WireError, "bigint");
});

Deno.test("codec: round-trips an unknown enum value as a number", () => {
  const bytes = Uint8Array.fromHex("2863"); // 5: 99
  const read = decode<Fields>(ENTRY, bytes);
  assertStrictEquals(read.resolution, 99);
  assertEquals(encode(ENTRY, read).toHex(), "2863");
});

Deno.test("codec: encode returns an unshared buffer and does not mutate its input", () => {
  const value = Object.freeze({ hosts: Object.freeze(["a"]), ports: Object.freeze([]) });
  const bytes = encode(ENTRY, value);
  assertEquals([bytes.byteOffset, bytes.buffer.byteLength], [0, bytes.length]);
  assertStrictEquals(Object.getPrototypeOf(bytes), Uint8Array.prototype);
});

Deno.test("codec: decodes bytes fields of a Node Buffer as plain Uint8Arrays", () => {
  const any = "google.protobuf.Any";
  const bytes = Buffer.from(encode(any, { typeUrl: "t", value: Uint8Array.of(1, 2) }));
  const { value } = decode<{ value: Uint8Array }>(any, bytes);
  assertStrictEquals(Object.getPrototypeOf(value), Uint8Array.prototype);
  assertEquals(value, Uint8Array.of(1, 2));
});

Deno.test("codec: rejects an invalid value with its path and the expected type", () => {
  const refused: [object, string][] = [
    [{ ports: [{ number: 80 }, { number: -1 }] }, ".ports[1].number: expected an integer from 0"],
    [
      { ports: [{ number: "80" }] },
      '.ports[0].number: expected an integer from 0 to 4294967295, got "80"',
    ],
    [{ endpoints: [{ ports: { http: 1.5 } }] }, '.endpoints[0].ports["http"]: expected an integer'],
    [
      { endpoints: [{ labels: { a: null } }] },
      '.endpoints[0].labels["a"]: expected a string, got null',
    ],
    [{ endpoints: [{ labels: [] }] }, ".endpoints[0].labels: expected a map, got a list"],
    [{ endpoints: {} }, ".endpoints: expected a list"],
    [{ resolution: "dns" }, ".resolution: expected one of NONE, STATIC, DNS"],
    [{ hosts: ["\ud800"] }, ".hosts[0]: expected well-formed Unicode"],
    [{ workloadSelector: { labels: { "\udc00": "" } } }, "expected keys of well-formed Unicode"],
    [{ workloadSelector: null }, ".workloadSelector: expected an object, got null"],
    [{ host: [] }, 'unknown field "host"'],
    [{ workload_selector: {} }, 'unknown field "workload_selector"'],
  ];
  for (const [value, message] of refused) {
    const error = assertThrows(() => encode(ENTRY, value), WireError, message);
    assert(error.message.startsWith(`cannot encode ${ENTRY}`), error.message);
  }
  assertThrows(
    () => encode("google.protobuf.Value", { boolValue: true, stringValue: "" }),
    WireError,
    "only one of boolValue and stringValue",
  );
  assertThrows(() => encode("google.protobuf.BoolValue", { value: 1 }), WireError, "true or false");
  assertThrows(() => encode("google.protobuf.BytesValue", { value: "" }), WireError, "Uint8Array");
  assertThrows(() => encode("google.protobuf.DoubleValue", { value: "1" }), WireError, "a number");
});

Deno.test("codec: treats undefined as absent", () => {
  assertEquals(encode(ENTRY, { hosts: undefined, workloadSelector: undefined }).length, 0);
});

Deno.test("codec: rejects a cyclic value", () => {
  const value: Fields = {};
  value.structValue = { fields: { a: value } };
  assertThrows(() => encode("google.protobuf.Value", value), WireError);
});

Deno.test("codec: names an unknown type in the error", () => {
  for (
    const name of ["istio.mcp.v1alpha1.Nothing", "istio.mcp", "RequestResources", "", "__proto__"]
  ) {
    assertThrows(() => encode(name, {}), WireError, `unknown message type ${name}`);
    assertThrows(
      () => decode(name, new Uint8Array(0)),
      WireError,
      `unknown message type ${name}`,
    );
  }
  const notMessages = [`${ENTRY}.Resolution`, "istio.mcp.v1alpha1.ResourceSource"];
  for (const name of notMessages) assertThrows(() => encode(name, {}), WireError, name);
});

import { assert, assertEquals, assertInstanceOf, assertThrows } from "@std/assert";
import fc from "../../fast_check.ts";
import { decode, encode, MAX_FIELDS, WireError } from "../../../lib/base/wire/codec.ts";
import { arbitraryMessage, messageTypes, nameOf, root } from "./arbitrary.ts";
import { fullTest, runs, scaled } from "../../scale.ts";
import { assertLinearCost } from "../../cpu_time.ts";

const REQUEST = "istio.mcp.v1alpha1.RequestResources";
const DELTA = "envoy.service.discovery.v3.DeltaDiscoveryRequest";
const STRUCT = "google.protobuf.Struct";

/** Whether the bytes decode as `name`. Any error other than a WireError fails the test. */
function accepted(name: string, bytes: Uint8Array): boolean {
  try {
    decode(name, bytes);
    return true;
  } catch (error) {
    assertInstanceOf(error, WireError);
    assertInstanceOf(error.cause, Error);
    assert(error.message.includes(name));
    return false;
  }
}

Deno.test("hostile bytes: random input decodes or throws a WireError", async () => {
  const type = fc.constantFrom(...messageTypes().map(nameOf));
  let good = 0;
  let bad = 0;
  await fc.assert(
    fc.property(type, fc.uint8Array({ maxLength: 60 }), (name, bytes) => {
      if (accepted(name, bytes)) good++;
      else bad++;
    }),
    runs(3000),
  );
  assert(
    good > scaled(10) && bad > scaled(1000),
    `expected both outcomes: ${good} good, ${bad} bad`,
  );
});

Deno.test("hostile bytes: a corrupted message decodes or throws a WireError", async () => {
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 });
  const message = arbitraryMessage(root.lookupType(DELTA));
  let bad = 0;
  await fc.assert(
    fc.property(message, changes, (value, list) => {
      const bytes = encode(DELTA, value);
      if (bytes.length === 0) return;
      for (const [place, byte] of list) bytes[place % bytes.length] = byte;
      if (!accepted(DELTA, bytes)) bad++;
    }),
    runs(1000),
  );
  assert(bad > scaled(100), `${bad} were rejected`);
});

Deno.test("hostile bytes: rejects a message truncated inside a field", () => {
  const bytes = encode(REQUEST, {
    sinkNode: { id: "sink", annotations: { a: "b" } },
    initialResourceVersions: { "shop/billing": "0123456789abcdef" },
    errorDetail: { code: 13, message: "no", details: [{ typeUrl: "t", value: Uint8Array.of(1) }] },
  });
  const ends = new Set([0, ...topLevelEnds(bytes)]);
  for (let length = 0; length <= bytes.length; length++) {
    assertEquals(accepted(REQUEST, bytes.subarray(0, length)), ends.has(length), `${length}`);
  }
});

Deno.test("hostile bytes: limits nesting to 100 levels", () => {
  assert(accepted(STRUCT, nested(49)));
  assert(!accepted(STRUCT, nested(51)));
  assertThrows(() => decode(STRUCT, nested(5000)), WireError, "max depth exceeded");
  const groups = new Uint8Array(200_000).fill((15 << 3) | 3); // each opens an unknown group
  assertThrows(() => decode(STRUCT, groups), WireError, "max depth exceeded");
});

Deno.test("hostile bytes: skips unknown fields of every wire type", () => {
  const fields = [
    "f80701", // 127: varint
    "f907" + "0102030405060708", // 64 bits
    "fa07" + "03616263", // 3 bytes
    "fb07" + "0801" + "120178" + "fc07", // a group
    "fd07" + "01020304", // 32 bits
  ];
  const bytes = Uint8Array.fromHex("120163" + fields.join("") + "3001");
  assertEquals(decode<object>(REQUEST, bytes), {
    collection: "c",
    initialResourceVersions: {},
    responseNonce: "",
    incremental: true,
  });
});

Deno.test("hostile bytes: skips a known field with the wrong wire type", () => {
  const bytes = Uint8Array.fromHex("1005" + "320101" + "2801"); // 2: 5, 6: "\x01", 5: 1
  assertEquals(decode<Record<string, unknown>>(REQUEST, bytes).collection, "");
  assert(!("errorDetail" in decode<object>(REQUEST, bytes)));
});

Deno.test("hostile bytes: rejects invalid protobuf", () => {
  const refused = {
    "field number 0": "0000",
    "a varint of 11 bytes": "30" + "ff".repeat(10) + "01",
    "a length beyond the end": "12ff01",
    "a length of 4 GB": "12ffffffff0f61",
    "a string that is not UTF-8": "1202ff61",
    "a surrogate in a string": "1203eda080",
    "an overlong encoding in a string": "1202c080",
    "a key that is not UTF-8": "1a050a01ff1200",
    "a group that never ends": "fb07",
    "a group with a mismatched end tag": "fb07" + "f407",
    "an end tag without a group": "fc07",
    "wire type 6": "06",
    "wire type 7": "07",
    "an entry beyond its map": "1a020a05",
  };
  for (const [what, hex] of Object.entries(refused)) {
    assert(!accepted(REQUEST, Uint8Array.fromHex(hex)), what);
  }
});

Deno.test("hostile bytes: limits the number of decoded fields", () => {
  const bytes = new Uint8Array(16_000_000);
  for (let i = 0; i < bytes.length; i += 2) bytes[i] = (8 << 3) | 2; // an empty ResourceLocator
  const error = assertThrows(() => decode(DELTA, bytes), WireError);
  assert(error.message.includes(`more than ${MAX_FIELDS} fields`), error.message);
});

Deno.test("hostile bytes: the field limit is configurable and counts nested and unknown fields", () => {
  const value = { fields: { a: { listValue: { values: [{ stringValue: "x" }, {}] } } } };
  const bytes = encode(STRUCT, value); // entry, key, value, list, two values, string
  decode(STRUCT, bytes, { fields: 7 });
  assertThrows(() => decode(STRUCT, bytes, { fields: 6 }), WireError, "more than 6 fields");
  const unknown = Uint8Array.fromHex("fa0700fa0700");
  decode(STRUCT, unknown, { fields: 2 });
  assertThrows(() => decode(STRUCT, unknown, { fields: 1 }), WireError, "more than 1 fields");
});

fullTest("hostile bytes: decodes 100,000 initial_resource_versions in linear time", () => {
  assertLinearCost(100_000, (size) => {
    const versions: Record<string, string> = {};
    for (let i = 0; i < size; i++) {
      versions[`namespace-${i % 50}/service-${i}`] = i.toString(16).padStart(16, "0");
    }
    const bytes = encode(DELTA, { initialResourceVersions: versions });
    const last = `namespace-49/service-${size - 1}`;
    return () => {
      const read = decode<{ initialResourceVersions: Record<string, string> }>(DELTA, bytes);
      assertEquals(Object.keys(read.initialResourceVersions).length, size);
      assertEquals(read.initialResourceVersions[last], versions[last]);
    };
  });
});

/** Returns `depth` nested Structs. Each level is two messages. */
function nested(depth: number): Uint8Array {
  let bytes = new Uint8Array(0);
  for (let i = 0; i < depth; i++) {
    bytes = field(1, concat(field(1, new Uint8Array(0)), field(2, field(5, bytes))));
  }
  return bytes;
}

function field(number: number, content: Uint8Array): Uint8Array<ArrayBuffer> {
  const length: number[] = [];
  let rest = content.length;
  for (; rest > 127; rest >>>= 7) length.push((rest & 127) | 128);
  return concat(Uint8Array.of((number << 3) | 2, ...length, rest), content);
}

function concat(...parts: Uint8Array[]): Uint8Array<ArrayBuffer> {
  const out = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    out.set(part, at);
    at += part.length;
  }
  return out;
}

/** Returns the end offset of each top-level field. Fields must be shorter than 128 bytes. */
function topLevelEnds(bytes: Uint8Array): number[] {
  const ends: number[] = [];
  for (let at = 0; at < bytes.length;) ends.push(at += 2 + bytes[at + 1]!);
  return ends;
}

Deno.test("hostile bytes: rejects a tag over 32 bits but accepts a padded one", () => {
  const value = [4, ...new TextEncoder().encode("name")];
  const read = (...tag: number[]) =>
    decode<{ name: string }>("istio.mcp.v1alpha1.Metadata", Uint8Array.from([...tag, ...value]))
      .name;
  assertEquals(read(0x0a), "name");
  assertEquals(read(0x8a, 0x80, 0x80, 0x80, 0x00), "name");
  for (
    const tag of [
      [0x8a, 0x80, 0x80, 0x80, 0x10],
      [0x8a, 0x80, 0x80, 0x80, 0x80, 0x01],
      [0x8a, 0x80, 0x80, 0xf0, 0xff, 0x01],
    ]
  ) assertThrows(() => read(...tag), WireError);
});

Deno.test("hostile bytes: rejects a varint over ten bytes in an unknown field", () => {
  const read = (bytes: number) => {
    const varint = [...Array.from({ length: bytes - 1 }, () => 0x80), 1];
    return decode("istio.mcp.v1alpha1.Metadata", Uint8Array.from([0xc0, 0x3e, ...varint]));
  };
  read(10);
  assertThrows(() => read(11), WireError, "longer than 10 bytes");
});

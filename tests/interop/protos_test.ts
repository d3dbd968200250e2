// timing: none
import { assert, assertEquals } from "@std/assert";
import fc from "../fast_check.ts";
import { KINDS } from "../../lib/base/model/kind.ts";
import { decode, encode, WireError } from "../../lib/base/wire/codec.ts";
import { arbitraryMessage, root } from "../base/wire/arbitrary.ts";
import { describeOurs, parseTheirs } from "./protos/describe.ts";
import { differences } from "./protos/differences.ts";
import { CURRENT_PROTOS, GoProgram, LEGACY_PROTOS } from "./protos/go_program.ts";
import { PARTIAL_XDS, PARTLY_CODED_XDS } from "./protos/partial_xds.ts";
import { plainMessage, sparseMessage } from "./protos/plain_value.ts";
import { SEED } from "../seed.ts";
import { interopTest } from "./lib/binaries.ts";

const MCP = "istio.mcp.v1alpha1";
const ENTRY = "istio.networking.v1alpha3.ServiceEntry";

/** The only MCP messages that current Go modules still have. */
const MCP_RESOURCES = [`${MCP}.Metadata`, `${MCP}.Resource`];

/** Messages exchanged by sinks and sources. */
const MCP_MESSAGES = [
  `${MCP}.RequestResources`,
  `${MCP}.Resources`,
  `${MCP}.MeshConfigRequest`,
  `${MCP}.MeshConfigResponse`,
  `${MCP}.IncrementalMeshConfigRequest`,
  `${MCP}.IncrementalMeshConfigResponse`,
];

/** Istio types that MCP carries in every release. */
const ENTRY_TYPES = [
  ENTRY,
  `${ENTRY}.Location`,
  `${ENTRY}.Resolution`,
  "istio.networking.v1alpha3.ServicePort",
  "istio.networking.v1alpha3.WorkloadEntry",
  "istio.networking.v1alpha3.WorkloadSelector",
];

/** Former names of types that later releases renamed. The wire format is unchanged. */
const FORMER_NAMES: Readonly<Record<string, string>> = {
  "istio.networking.v1alpha3.ServicePort": "istio.networking.v1alpha3.Port",
  "istio.networking.v1alpha3.WorkloadEntry": `${ENTRY}.Endpoint`,
};

/** All differences between the legacy and the current release: additions and the two renames. */
const CHANGES_SINCE_LEGACY = [
  `${ENTRY}.Resolution: only we have DNS_ROUND_ROBIN`,
  `${ENTRY}.Resolution: only we have DYNAMIC_DNS`,
  `${ENTRY}.endpoints: typeName is istio.networking.v1alpha3.WorkloadEntry, theirs ${ENTRY}.Endpoint`,
  `${ENTRY}.ports: typeName is istio.networking.v1alpha3.ServicePort, theirs istio.networking.v1alpha3.Port`,
  `${ENTRY}: only they have ${ENTRY}.Endpoint`,
  `${ENTRY}: only we have workload_selector`,
  "istio.networking.v1alpha3.ServicePort: only we have target_port",
  "istio.networking.v1alpha3.WorkloadEntry: only we have service_account",
];

/** Types that are sent on their own or in an Any. */
const CODED = [
  ...KINDS.map(({ message }) => message),
  `${MCP}.Resource`,
  "google.rpc.Status",
  "envoy.config.core.v3.Node",
  "envoy.service.discovery.v3.DiscoveryRequest",
  "envoy.service.discovery.v3.DiscoveryResponse",
  "envoy.service.discovery.v3.DeltaDiscoveryRequest",
  "envoy.service.discovery.v3.DeltaDiscoveryResponse",
];

/** The subset of `CODED` that peers send to Pinnace. */
const REQUESTED = CODED.filter((type) => !type.endsWith("Response"));

interface Line {
  readonly type: string;
  readonly bytes: string;
  readonly value?: object;
  readonly error?: string;
  readonly unknown?: boolean;
}

/** Parses JSON lines and drops nulls, which Go prints for empty lists. */
function lines(text: string): Line[] {
  const withoutNull = (_key: string, value: unknown) => value === null ? undefined : value;
  return text.trimEnd().split("\n").map((line) => JSON.parse(line, withoutNull));
}

function print(text: string): void {
  // deno-lint-ignore no-console
  console.log(`  ${text}`);
}

/** Decodes the bytes into the form that Go prints. */
function decodePlain(type: string, bytes: Uint8Array): object {
  return plainMessage(root.lookupType(type), decode(type, bytes));
}

interopTest("protos: definitions match the current Istio, Envoy and Google modules", [
  CURRENT_PROTOS,
], async () => {
  const go = new GoProgram(CURRENT_PROTOS);
  const ours = [...describeOurs().values()].filter(({ name }) =>
    !name.startsWith(`${MCP}.`) || MCP_RESOURCES.includes(name)
  );
  const theirs = parseTheirs(await go.run(["describe", ...ours.map((d) => d.name)]));
  const found = ours.map((d) => {
    const all = differences(d, theirs.get(d.name));
    return { ...d, all, wrong: all.filter((line) => !line.includes(": only they have ")) };
  });
  assertEquals(
    found.flatMap(({ name, all, wrong }) => PARTIAL_XDS.includes(name) ? wrong : all),
    [],
  );
  assertEquals(
    found.filter((d) => PARTIAL_XDS.includes(d.name) && d.all.length === 0).map((d) => d.name),
    [],
  );
  const fields = ours.reduce((sum, d) => sum + d.fields.length, 0);
  print(`${fields} fields of ${ours.length} types compared`);
  assert(fields > 900 && theirs.size === ours.length);
});

interopTest("protos: MCP definitions match the last Go module that had all of them", [
  LEGACY_PROTOS,
], async () => {
  const go = new GoProgram(LEGACY_PROTOS);
  const ours = [...describeOurs().values()].filter(({ name }) =>
    name.startsWith(`${MCP}.`) || ENTRY_TYPES.includes(name)
  );
  const formerly = (name: string) => FORMER_NAMES[name] ?? name;
  const theirs = parseTheirs(await go.run(["describe", ...ours.map((d) => formerly(d.name))]));
  const found = ours.flatMap((d) => differences(d, theirs.get(formerly(d.name))));
  assertEquals(found.sort(), CHANGES_SINCE_LEGACY);
  const fields = ours.reduce((sum, d) => sum + d.fields.length, 0);
  print(`${fields} fields of ${ours.length} types compared`);
  assert(fields >= 60);
});

interopTest(
  "protos: messages encoded by Go round-trip through Pinnace",
  [CURRENT_PROTOS],
  async () => {
    const go = new GoProgram(CURRENT_PROTOS);
    const made = lines(await go.run(["generate", `${SEED}`, "100", ...CODED]));
    assertEquals(made.length, 100 * CODED.length);
    for (const { type, bytes, value } of made) {
      assertEquals(decodePlain(type, Uint8Array.fromBase64(bytes)), value);
    }
    const again = made.map(({ type, bytes }) => ({
      type,
      bytes: encode(type, decode(type, Uint8Array.fromBase64(bytes))).toBase64(),
    }));
    const read = lines(await go.run(["read"], jsonLines(again)));
    assertEquals(read.map((l) => l.value), made.map((l) => l.value));
    const later = made.filter((l) => l.unknown).length;
    print(`${made.length} messages, ${later} of them with fields of a later release`);
    assert(later > 50 && read.every((l) => l.unknown !== true));
  },
);

interopTest(
  "protos: messages encoded by Pinnace round-trip through Go",
  [CURRENT_PROTOS],
  async () => {
    const go = new GoProgram(CURRENT_PROTOS);
    const made = await randomMessages(CODED);
    const read = lines(await go.run(["read"], jsonLines(made)));
    assertEquals(read.length, made.length);
    read.forEach((line, i) => {
      const { type, value } = made[i]!;
      assertEquals(line.error, undefined);
      assert(line.unknown !== true, `${type}: Go found an unknown field`);
      assertEquals(line.value, plainMessage(root.lookupType(type), value));
      assertEquals(decode<object>(type, Uint8Array.fromBase64(line.bytes)), value);
    });
    print(`${made.length} messages`);
  },
);

interopTest("protos: partially defined types round-trip through Go", [CURRENT_PROTOS], async () => {
  const go = new GoProgram(CURRENT_PROTOS);
  const made = await randomMessages(PARTLY_CODED_XDS);
  const read = lines(await go.run(["read"], jsonLines(made)));
  assertEquals(read.length, made.length);
  read.forEach((line, i) => {
    const { type, value } = made[i]!;
    assertEquals(line.error, undefined);
    assert(line.unknown !== true, `${type}: Go found an unknown field`);
    const plain = plainMessage(root.lookupType(type), value);
    assertEquals(partOf(line.value, plain), plain);
    assertEquals(decode<object>(type, Uint8Array.fromBase64(line.bytes)), value);
  });
  print(`${made.length} messages`);
});

/** Restricts `theirs`, recursively, to the fields that `ours` has. */
function partOf(theirs: unknown, ours: unknown): unknown {
  if (Array.isArray(theirs) && Array.isArray(ours)) {
    return theirs.map((item, i) => partOf(item, ours[i]));
  }
  if (!isObject(theirs) || !isObject(ours)) return theirs;
  const fields = Object.keys(ours).filter((name) => Object.hasOwn(theirs, name));
  return Object.fromEntries(fields.map((name) => [name, partOf(theirs[name], ours[name])]));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

interopTest("protos: MCP requests and responses round-trip through the legacy Go module", [
  LEGACY_PROTOS,
], async () => {
  const go = new GoProgram(LEGACY_PROTOS);
  const made = await randomMessages(MCP_MESSAGES);
  const read = lines(await go.run(["read"], jsonLines(made)));
  assertEquals(read.length, made.length);
  read.forEach((line, i) => {
    const { type, value } = made[i]!;
    assertEquals(line.error, undefined);
    assertEquals(line.value, sparseMessage(root.lookupType(type), value));
    assertEquals(decode<object>(type, Uint8Array.fromBase64(line.bytes)), value);
  });
  print(`${made.length} messages`);
});

interopTest(
  "protos: corrupted messages are rejected or decoded as in Go",
  [CURRENT_PROTOS],
  async () => {
    const go = new GoProgram(CURRENT_PROTOS);
    const broken = lines(await go.run(["generate", `${SEED}`, "300", ...REQUESTED]))
      .map((line, i) => ({ type: line.type, bytes: corrupt(line.bytes, SEED + i) }));
    const read = lines(await go.run(["read"], jsonLines(broken)));
    let refused = 0;
    broken.forEach(({ type, bytes }, i) => {
      const line = read[i]!;
      let ours: object | undefined;
      try {
        ours = decodePlain(type, Uint8Array.fromBase64(bytes));
      } catch (error) {
        assert(error instanceof WireError);
        refused++;
      }
      if (line.error !== undefined && overflows(Uint8Array.fromBase64(bytes))) return;
      assertEquals(ours, line.value, `${type} ${bytes}: ${line.error}`);
    });
    print(`${broken.length} corrupted messages, ${refused} rejected`);
    assert(refused > 100 && refused < broken.length - 100);
  },
);

/**
 * Whether the bytes may contain a varint of over 64 bits. Go rejects it; protobufjs, like C++,
 * drops the extra bits.
 */
function overflows(bytes: Uint8Array): boolean {
  return /(?:[89a-f][0-9a-f]){9}(?:0[2-9a-f]|[1-7][0-9a-f])/.test(bytes.toHex());
}

interface Made {
  readonly type: string;
  readonly value: object;
  readonly bytes: string;
}

/** Returns 100 random messages of each type. */
async function randomMessages(types: readonly string[]): Promise<Made[]> {
  const made: Made[] = [];
  for (const type of types) {
    const values = await fc.sample(arbitraryMessage(root.lookupType(type)), { numRuns: 100 });
    for (const value of values) made.push({ type, value, bytes: encode(type, value).toBase64() });
  }
  return made;
}

function jsonLines(list: readonly { type: string; bytes: string }[]): string {
  return list.map(({ type, bytes }) => JSON.stringify({ type, bytes })).join("\n");
}

/** Returns the bytes either truncated or with up to three of them changed. */
function corrupt(base64: string, salt: number): string {
  const bytes = Uint8Array.fromBase64(base64);
  let state = salt >>> 0;
  const random = (below: number) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
  if (random(4) === 0) return bytes.subarray(0, random(bytes.length + 1)).toBase64();
  for (let i = 0; i <= random(3) && bytes.length > 0; i++) {
    bytes[random(bytes.length)] = random(256);
  }
  return bytes.toBase64();
}

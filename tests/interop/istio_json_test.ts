// timing: none
import { assert, assertEquals } from "@std/assert";
import protobuf from "protobufjs/light.js";
import { KINDS } from "../../lib/base/model/kind.ts";
import { encode } from "../../lib/base/wire/codec.ts";
import { type IstioJson, type JsonPath, readIstioJson } from "../../lib/base/wire/istio_json.ts";
import { nameOf, root } from "../base/wire/arbitrary.ts";
import { CURRENT_PROTOS, GoProgram } from "./protos/go_program.ts";
import { IstioValues, jsonOf } from "./protos/istio_values.ts";
import { SEED } from "../seed.ts";
import { interopTest } from "./lib/binaries.ts";
import { scaled } from "../scale.ts";

/** Number of values per type. */
const COUNT = Number(Deno.env.get("JSON_COUNT") ?? scaled(200, 40));

/** Well-known types that no Istio kind uses, and the MCP type that uses some of them. */
const OTHERS = [
  ...["Any", "Timestamp", "BytesValue", "FloatValue", "Int64Value", "StringValue", "UInt64Value"]
    .map((name) => `google.protobuf.${name}`),
  "istio.mcp.v1alpha1.Resource",
];

const SPECS = KINDS.map(({ message }) => message);

/** Returns these types and all types nested in their fields. */
function reachableTypes(names: readonly string[]): protobuf.Type[] {
  const found = new Set<protobuf.Type>();
  const visit = (type: protobuf.Type) => {
    if (found.has(type)) return;
    found.add(type);
    for (const { resolvedType } of type.fieldsArray.map((field) => field.resolve())) {
      if (resolvedType instanceof protobuf.Type) visit(resolvedType);
    }
  };
  for (const name of names) visit(root.lookupType(name));
  return [...found];
}

interface Read {
  readonly type: string;
  readonly json: string;
  readonly read: IstioJson;
  readonly ours?: string;
}

/** Go's result for the same JSON. */
interface Answer {
  readonly error?: string;
  readonly bytes: string | null;
  readonly again: string | null;
  readonly equal: boolean;
}

function readBoth(type: string, value: unknown): Read {
  // Round-trip through JSON, as for a value read from a file.
  const json = jsonOf(value);
  const read = readIstioJson(type, JSON.parse(json));
  const { message } = read;
  const ours = message === undefined ? {} : { ours: encode(type, message).toBase64() };
  return { type, json, read, ...ours };
}

async function askGo(go: GoProgram, list: readonly Read[]): Promise<Answer[]> {
  const lines = list.map(({ type, json, ours }) => JSON.stringify({ type, json, ours }));
  const text = await go.run(["json"], lines.join("\n"));
  const answers = text.trimEnd().split("\n").map((line) => JSON.parse(line) as Answer);
  assertEquals(answers.length, list.length);
  return answers;
}

/** Describes how the two results differ, or returns undefined if they agree. */
function disagreement({ type, json, read, ours }: Read, answer: Answer): string | undefined {
  const what = `${type} ${json}`;
  if (ours === undefined) {
    if (answer.error !== undefined) return undefined;
    return `${what}: only Pinnace rejects it: ${JSON.stringify(read.problems)}`;
  }
  if (answer.error !== undefined) return `${what}: only Go rejects it: ${answer.error}`;
  const { bytes, again, equal } = answer;
  // The encodings may differ in map order and in the bits of NaN.
  const same = equal && sizeOf(ours) === sizeOf(bytes) && (again === bytes || json.includes("NaN"));
  return same ? undefined : `${what}: Pinnace encodes ${ours}, Go ${answer.bytes}`;
}

function sizeOf(base64: string | null): number {
  return Uint8Array.fromBase64(base64 ?? "").length;
}

function print(text: string): void {
  // deno-lint-ignore no-console
  console.log(`  ${text}`);
}

interopTest("istio json: accepts, rejects and parses every message type as Istio does", [
  CURRENT_PROTOS,
], async () => {
  const go = new GoProgram(CURRENT_PROTOS);
  const types = reachableTypes([...SPECS, ...OTHERS]);
  const values = new IstioValues(SEED);
  const totals = { taken: 0, refused: 0, conflicts: 0, identical: 0 };
  for (const type of types) {
    const name = nameOf(type);
    const list = Array.from({ length: COUNT }, (_, i) => readBoth(name, values.value(type, i)));
    const answers = await askGo(go, list);
    const wrong = list.map((one, i) => disagreement(one, answers[i]!)).filter(Boolean);
    assertEquals(wrong.slice(0, 5), []);
    totals.taken += list.filter(({ ours }) => ours !== undefined).length;
    totals.refused += list.filter(({ ours }) => ours === undefined).length;
    totals.conflicts += list.filter(({ read }) => hasConflict(read)).length;
    totals.identical += list.filter(({ ours }, i) => ours === (answers[i]!.bytes ?? "")).length;
  }
  print(`${types.length} types, ${types.length * COUNT} values: ${JSON.stringify(totals)}`);
  assert(types.length > 140);
  assert(totals.taken > types.length * COUNT / 3 && totals.refused > types.length * COUNT / 10);
  assert(totals.conflicts > types.length * COUNT / 200);
});

function hasConflict({ problems }: IstioJson): boolean {
  return problems.some(({ kind }) => kind === "conflict");
}

interopTest("istio json: reports unknown fields at any depth, which Istio ignores", [
  CURRENT_PROTOS,
], async () => {
  const go = new GoProgram(CURRENT_PROTOS);
  const values = new IstioValues(SEED);
  let count = 0;
  for (const type of reachableTypes(SPECS)) {
    const name = nameOf(type);
    const made = Array.from({ length: COUNT / 4 }, (_, i) => {
      const value = values.rightValue(type, i);
      const clean = readBoth(name, value);
      assertEquals(clean.read.problems, []);
      const paths = values.addUnknown(type, value);
      return { clean, paths, json: jsonOf(value) };
    });
    for (const { json, paths } of made) {
      const { message, problems } = readIstioJson(name, JSON.parse(json));
      assertEquals(problems.map(({ kind }) => kind), paths.map(() => "unknown-field"), json);
      assertEquals(sorted(problems.map(({ path }) => path)), sorted(paths), json);
      assertEquals(message === undefined, paths.length > 0);
      count += paths.length;
    }
    const answers = await askGo(go, made.map(({ clean, json }) => ({ ...clean, json })));
    made.forEach(({ clean, json }, i) =>
      assertEquals(disagreement({ ...clean, json }, answers[i]!), undefined)
    );
  }
  print(`${count} unknown fields`);
  assert(count > 10 * COUNT);
});

function sorted(paths: readonly JsonPath[]): string[] {
  return paths.map((path) => JSON.stringify(path)).sort();
}

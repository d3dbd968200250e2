import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { briefNode } from "../../../../lib/core/server/session/brief_node.ts";
import {
  compileNodeMatchers,
  NodeMatcherError,
} from "../../../../lib/core/server/services/node_matching.ts";
import {
  clientStatusRequestCodec,
  deltaDiscoveryRequestCodec,
  type Node,
  type NodeMatcher,
  type Partially,
  type StringMatcher,
  type Value,
  type ValueMatcher,
} from "../../../../lib/base/wire/messages.ts";

/** Round-trips matchers through the wire format. */
function read(...nodeMatchers: readonly Partially<NodeMatcher>[]): readonly NodeMatcher[] {
  return clientStatusRequestCodec.decode(clientStatusRequestCodec.encode({ nodeMatchers }))
    .nodeMatchers;
}

/** Round-trips a node through the wire format. */
function node(parts: Partially<Node>): Node {
  return deltaDiscoveryRequestCodec.decode(deltaDiscoveryRequestCodec.encode({ node: parts }))
    .node!;
}

function matches(parts: Partially<Node>, ...matchers: readonly Partially<NodeMatcher>[]): boolean {
  return compileNodeMatchers(read(...matchers))(briefNode(node(parts)));
}

function withMetadata(fields: Record<string, Value>): Partially<Node> {
  return { id: "n", metadata: { fields } };
}

function at(path: string, value: Partially<ValueMatcher>): Partially<NodeMatcher> {
  return { nodeMetadatas: [{ path: path.split("/").map((key) => ({ key })), value }] };
}

Deno.test("node matching: supports every string matcher, with and without ignore_case", () => {
  const table: [Partially<StringMatcher>, string, boolean][] = [
    [{ exact: "edge-1" }, "edge-1", true],
    [{ exact: "edge" }, "edge-1", false],
    [{ exact: "EDGE-1" }, "edge-1", false],
    [{ exact: "EDGE-1", ignoreCase: true }, "edge-1", true],
    [{ prefix: "edge" }, "edge-1", true],
    [{ prefix: "dge" }, "edge-1", false],
    [{ prefix: "Edge", ignoreCase: true }, "eDGE-1", true],
    [{ suffix: "-1" }, "edge-1", true],
    [{ suffix: "-1" }, "edge-10", false],
    [{ contains: "ge-" }, "edge-1", true],
    [{ contains: "GE-", ignoreCase: true }, "edge-1", true],
    [{ contains: "xx" }, "edge-1", false],
    [{ safeRegex: { regex: "edge-[0-9]+" } }, "edge-12", true],
    [{ safeRegex: { regex: "edge" } }, "edge-12", false], // The regex must match the whole string.
    [{ exact: "" }, "", true],
  ];
  for (const [nodeId, id, expected] of table) {
    assertEquals(matches({ id }, { nodeId }), expected, JSON.stringify([nodeId, id]));
  }
});

Deno.test("node matching: ORs matchers, ANDs their fields, and matches all if empty", () => {
  assertEquals(matches({ id: "a" }), true);
  assertEquals(matches({ id: "a" }, {}), true);
  assertEquals(matches({ id: "b" }, { nodeId: { exact: "a" } }, { nodeId: { exact: "b" } }), true);
  assertEquals(matches({ id: "c" }, { nodeId: { exact: "a" } }, { nodeId: { exact: "b" } }), false);
  const both = { nodeId: { exact: "n" }, ...at("ROLE", { stringMatch: { exact: "edge" } }) };
  assertEquals(matches(withMetadata({ ROLE: { stringValue: "edge" } }), both), true);
  assertEquals(matches(withMetadata({ ROLE: { stringValue: "core" } }), both), false);
  assertEquals(matches({ id: "n" }, both), false);
});

Deno.test("node matching: matches metadata of every value type by path", () => {
  const metadata = withMetadata({
    text: { stringValue: "edge" },
    yes: { boolValue: true },
    number: { numberValue: 5 },
    nothing: { nullValue: "NULL_VALUE" },
    list: { listValue: { values: [{ stringValue: "a" }, { numberValue: 2 }] } },
    deep: {
      structValue: { fields: { inner: { structValue: { fields: { x: { stringValue: "y" } } } } } },
    },
  });
  const table: [string, Partially<ValueMatcher>, boolean][] = [
    ["text", { stringMatch: { prefix: "ed" } }, true],
    ["yes", { stringMatch: { prefix: "" } }, false],
    ["yes", { boolMatch: true }, true],
    ["yes", { boolMatch: false }, false],
    ["no-such", { boolMatch: false }, false],
    ["number", { doubleMatch: { exact: 5 } }, true],
    ["number", { doubleMatch: { range: { start: 4, end: 5 } } }, false],
    ["number", { doubleMatch: { range: { start: 5, end: 6 } } }, true],
    ["text", { doubleMatch: { exact: 5 } }, false],
    ["nothing", { nullMatch: {} }, true],
    ["no-such", { nullMatch: {} }, false],
    ["text", { presentMatch: true }, true],
    ["text", { presentMatch: false }, false],
    ["no-such", { presentMatch: true }, false],
    ["list", { listMatch: { oneOf: { stringMatch: { exact: "a" } } } }, true],
    ["list", { listMatch: { oneOf: { stringMatch: { exact: "b" } } } }, false],
    ["text", { listMatch: { oneOf: { stringMatch: { exact: "edge" } } } }, false],
    ["deep/inner/x", { stringMatch: { exact: "y" } }, true],
    ["deep/inner", { presentMatch: true }, true],
    ["deep/x", { presentMatch: true }, false],
    ["constructor", { presentMatch: true }, false],
    ["__proto__", { presentMatch: true }, false],
    [
      "number",
      { orMatch: { valueMatchers: [{ boolMatch: true }, { doubleMatch: { exact: 5 } }] } },
      true,
    ],
    ["number", { orMatch: { valueMatchers: [{ boolMatch: true }] } }, false],
  ];
  for (const [path, value, expected] of table) {
    assertEquals(matches(metadata, at(path, value)), expected, JSON.stringify([path, value]));
  }
});

Deno.test("node matching: names the invalid field in errors", () => {
  const errorFor = (matcher: Partially<NodeMatcher>, ...others: Partially<NodeMatcher>[]) =>
    assertThrows(() => compileNodeMatchers(read(...others, matcher)), NodeMatcherError).message;
  assertStringIncludes(errorFor({ nodeId: {} }, {}), "node_matchers[1].node_id");
  assertStringIncludes(errorFor({ nodeId: { safeRegex: { regex: "(" } } }), "safe_regex");
  assertStringIncludes(errorFor({ nodeId: { safeRegex: { regex: "a(?!b)" } } }), "safe_regex");
  const long = { nodeId: { safeRegex: { regex: "a".repeat(1001) } } };
  assertStringIncludes(errorFor(long), "1000 characters");
  assertStringIncludes(errorFor({ nodeMetadatas: [{ value: { boolMatch: true } }] }), "no path");
  assertStringIncludes(errorFor({ nodeMetadatas: [{ path: [{ key: "a" }] }] }), "no value");
  assertStringIncludes(errorFor({ nodeMetadatas: [{ path: [{}], value: {} }] }), "path[0]");
  assertStringIncludes(errorFor(at("a", {})), "has no supported match pattern");
  assertThrows(
    () => compileNodeMatchers(read(...Array(101).fill({}))),
    NodeMatcherError,
    "the limit is 100",
  );
});

Deno.test("node matching: evaluates a regex without catastrophic backtracking", () => {
  const nodeId = { safeRegex: { regex: "(a+)+b" } };
  assertEquals(matches({ id: "a".repeat(200) }, { nodeId }), false);
});

Deno.test("node matching: limits the size of each regex and of all regexes combined", () => {
  const regexes = (count: number, regex: string) =>
    read(...Array<Partially<NodeMatcher>>(count).fill({ nodeId: { safeRegex: { regex } } }));
  const errorFor = (count: number, regex: string) =>
    assertThrows(() => compileNodeMatchers(regexes(count, regex)), NodeMatcherError).message;
  assertStringIncludes(errorFor(1, ".{1000}".repeat(142)), "too large");
  assertStringIncludes(errorFor(1, ".{200}"), "too large");
  assertStringIncludes(errorFor(100, ".{100}"), "combined limit");
  assertStringIncludes(errorFor(1, "((a{100}){100}){100}"), "portable RE2 syntax");
  compileNodeMatchers(regexes(100, "edge-[0-9]+\\.example\\.com"));
});

Deno.test("brief node: limits the length, count and depth of retained fields", () => {
  const fields: Record<string, Value> = {};
  for (let i = 0; i < 1000; i++) fields[`key-${i}`] = { stringValue: "x".repeat(10_000) };
  const { metadata, id, locality } = briefNode(node({
    id: "i".repeat(1000),
    locality: { region: "r".repeat(1000) },
    metadata: { fields },
  }));
  assertEquals([id.length, locality!.region.length], [256, 256]);
  assertEquals(Object.keys(metadata!.fields).length, 64);
  assertEquals(metadata!.fields["key-0"]!.stringValue!.length, 256);
  let deep: Value = { stringValue: "deep" };
  for (let i = 0; i < 40; i++) deep = { structValue: { fields: { a: deep } } };
  const kept = briefNode(node({ id: "a", metadata: { fields: { a: deep } } }));
  assertEquals(JSON.stringify(kept).match(/fields/g)!.length, 9);
  const wide = Array.from(
    { length: 1000 },
    () => ({ listValue: { values: Array(100).fill({ boolValue: true }) } }),
  );
  const lists = briefNode(
    node({ id: "a", metadata: { fields: { a: { listValue: { values: wide } } } } }),
  );
  assertEquals(JSON.stringify(lists).match(/true/g)!.length <= 64, true);
  const proto = briefNode(
    node({ id: "a", metadata: { fields: JSON.parse('{"__proto__":{"boolValue":true}}') } }),
  );
  assertEquals(Object.keys(proto.metadata!.fields), ["__proto__"]);
});

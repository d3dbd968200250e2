import { assert, assertEquals, assertThrows } from "@std/assert";
import { KINDS } from "../../../lib/base/model/kind.ts";
import { decode, encode } from "../../../lib/base/wire/codec.ts";
import {
  type JsonProblem,
  MAX_PROBLEMS,
  readIstioJson,
} from "../../../lib/base/wire/istio_json.ts";
import { WireError } from "../../../lib/base/wire/wire_error.ts";

const NETWORKING = "istio.networking.v1alpha3";
const GOOGLE = "google.protobuf";

/** Returns a JSON value after parsing, encoding and decoding it. */
function roundTrip(typeName: string, value: unknown): unknown {
  const { message, problems } = readIstioJson(typeName, value);
  assertEquals(problems, [], JSON.stringify(value));
  return decode(typeName, encode(typeName, message!));
}

/** Round-trips a value as the field `name` of a message. */
function field(typeName: string, name: string, value: unknown): unknown {
  const read = roundTrip(typeName, { [name]: value }) as Record<string, unknown>;
  const camel = name.replaceAll(/_(.)/g, (_, letter) => letter.toUpperCase());
  return read[camel];
}

/** Returns the problems of a value and asserts that it yields no message. */
function problemsOf(typeName: string, value: unknown): readonly JsonProblem[] {
  const { message, problems } = readIstioJson(typeName, value);
  assertEquals(message, undefined);
  return problems;
}

/** Returns the only problem of a field value, as `message (hint)`. */
function onlyProblem(typeName: string, name: string, value: unknown): string {
  const problems = problemsOf(typeName, { [name]: value });
  assertEquals(problems.length, 1, JSON.stringify(problems));
  const { message, hint } = problems[0]!;
  return hint === undefined ? message : `${message} (${hint})`;
}

Deno.test("Istio JSON: accepts the field values that Istio accepts", () => {
  const entry = `${NETWORKING}.ServiceEntry`;
  const port = `${NETWORKING}.ServicePort`;
  const route = `${NETWORKING}.HTTPRoute`;
  const rows: [string, string, unknown, unknown][] = [
    [entry, "hosts", ["a", null], ["a", ""]],
    [entry, "exportTo", ["*"], ["*"]],
    [entry, "export_to", ["*"], ["*"]],
    [entry, "location", "MESH_INTERNAL", "MESH_INTERNAL"],
    [entry, "location", 1, "MESH_INTERNAL"],
    [entry, "location", 99, 99],
    [entry, "location", null, "MESH_EXTERNAL"],
    [entry, "endpoints", [null], [decode(`${NETWORKING}.WorkloadEntry`, new Uint8Array())]],
    [port, "number", 443, 443],
    [port, "number", "443", 443],
    [port, "number", " 443 ", 443],
    [port, "number", "null", 0],
    [port, "number", -0, 0],
    [port, "name", "half \ud83d", "half \ufffd"],
    [route, "timeout", "30ms", { seconds: 0, nanos: 30_000_000 }],
    [route, "timeout", "1h30m", { seconds: 5400, nanos: 0 }],
    [route, "timeout", "24h", { seconds: 86_400, nanos: 0 }],
    [route, "timeout", "-1.5s", { seconds: -1, nanos: -500_000_000 }],
    [route, "timeout", ".5µs", { seconds: 0, nanos: 500 }],
    [route, "timeout", "0", { seconds: 0, nanos: 0 }],
    [route, "timeout", null, undefined],
    [`${NETWORKING}.HTTPRetry`, "retryRemoteLocalities", true, { value: true }],
    [`${NETWORKING}.HTTPRetry`, "retryRemoteLocalities", null, undefined],
    [`${NETWORKING}.Percent`, "value", "NaN", NaN],
    [`${NETWORKING}.Percent`, "value", "1.50", 1.5],
    [
      "istio.security.v1beta1.PeerAuthentication",
      "portLevelMtls",
      { "80": {} },
      { 80: { mode: "UNSET" } },
    ],
    [`${NETWORKING}.HTTPBody`, "bytes", "AAE=", new Uint8Array([0, 1])],
    [`${NETWORKING}.HTTPBody`, "bytes", [0, 1], new Uint8Array([0, 1])],
  ];
  for (const [type, name, value, expected] of rows) {
    assertEquals(field(type, name, value), expected, `${name}: ${JSON.stringify(value)}`);
  }
});

Deno.test("Istio JSON: reads 64-bit integers exactly from strings and rejects rounded numbers", () => {
  const type = `${NETWORKING}.ConnectionPoolSettings.TCPSettings.TcpKeepalive`;
  const int64 = `${GOOGLE}.Int64Value`;
  assertEquals(roundTrip(int64, "9007199254740993"), { value: 9007199254740993n });
  assertEquals(roundTrip(int64, 9007199254740991), { value: 9007199254740991 });
  assertEquals(problemsOf(int64, 9007199254740992), [{
    kind: "value",
    path: [],
    message: "the value is too large to be exact as a number",
    hint: "quote the value",
  }]);
  assertEquals(
    onlyProblem(type, "probes", 9007199254740992),
    "`probes` must be an integer from 0 to 4294967295, not the number 9007199254740992",
  );
});

Deno.test("Istio JSON: parses well-known types", () => {
  const rows: [string, unknown, unknown][] = [
    ["Timestamp", "2020-01-31T12:00:00.5Z", { seconds: 1580472000, nanos: 500_000_000 }],
    ["Timestamp", "1969-12-31T23:59:59.5Z", { seconds: -1, nanos: 500_000_000 }],
    ["Timestamp", "2020-01-31T5:00:00,25+02:00", { seconds: 1580439600, nanos: 250_000_000 }],
    ["Value", null, { nullValue: "NULL_VALUE" }],
    ["Value", [1, "a"], { listValue: { values: [{ numberValue: 1 }, { stringValue: "a" }] } }],
    ["Value", { a: true }, { structValue: { fields: mapOf({ a: { boolValue: true } }) } }],
    ["Struct", { a: null }, { fields: mapOf({ a: { nullValue: "NULL_VALUE" } }) }],
    ["ListValue", [null], { values: [{ nullValue: "NULL_VALUE" }] }],
    ["ListValue", null, { values: [] }],
    ["UInt32Value", "7", { value: 7 }],
    ["BytesValue", "AB==\n", { value: new Uint8Array([0]) }],
    ["FloatValue", 0.1, { value: Math.fround(0.1) }],
    ["StringValue", null, { value: "" }],
  ];
  for (const [name, value, expected] of rows) {
    assertEquals(
      roundTrip(`${GOOGLE}.${name}`, value),
      expected,
      `${name} ${JSON.stringify(value)}`,
    );
  }
});

function mapOf(entries: Record<string, unknown>): Record<string, unknown> {
  return Object.assign(Object.create(null), entries);
}

Deno.test("Istio JSON: parses an Any by its @type", () => {
  const read = (value: unknown) => roundTrip(`${GOOGLE}.Any`, value);
  const duration = `type.googleapis.com/${GOOGLE}.Duration`;
  assertEquals(read({ "@type": duration, value: "1h" }), {
    typeUrl: duration,
    value: encode(`${GOOGLE}.Duration`, { seconds: 3600 }),
  });
  const port = `type.googleapis.com/${NETWORKING}.ServicePort`;
  assertEquals(read({ "@type": port, target_port: "80" }), {
    typeUrl: port,
    value: encode(`${NETWORKING}.ServicePort`, { targetPort: 80 }),
  });
  const messages = (value: unknown) =>
    problemsOf(`${GOOGLE}.Any`, value).map(({ message }) => message);
  assertEquals(messages({ "@type": duration }), ["the value must have `value` as well as `@type`"]);
  assertEquals(messages({ "@type": duration, value: "1h", and: 1 }), [
    "unknown field `and` in an Any of this type",
  ]);
  assertEquals(messages({ "@type": "a/no.such.Type" }), [
    "the value has an unknown type: a/no.such.Type",
  ]);
  assertEquals(messages({ "@type": port, number: "http", nam: "a" }).length, 2);
});

Deno.test("Istio JSON: rejects what Istio rejects and suggests a fix", () => {
  const route = `${NETWORKING}.HTTPRoute`;
  const entry = `${NETWORKING}.ServiceEntry`;
  const aDuration = "must be a duration such as 30s or 1h30m, not";
  const rows: [string, string, unknown, string][] = [
    [route, "timeout", 5, `\`timeout\` ${aDuration} the number 5 (use 5s if you mean seconds)`],
    [route, "timeout", "5", `\`timeout\` ${aDuration} "5" (use 5s if you mean seconds)`],
    [route, "timeout", "1d", `\`timeout\` ${aDuration} "1d" (use 24h)`],
    [route, "timeout", "2 days", `\`timeout\` ${aDuration} "2 days" (use 48h)`],
    [route, "timeout", "30sec", `\`timeout\` ${aDuration} "30sec" (use 30s)`],
    [route, "timeout", "1h 30m", `\`timeout\` ${aDuration} "1h 30m" (use 1h30m)`],
    [route, "timeout", "30S", `\`timeout\` ${aDuration} "30S" (use 30s)`],
    [
      route,
      "timeout",
      "soon",
      `\`timeout\` ${aDuration} "soon" (valid units are h, m, s, ms, us and ns)`,
    ],
    [
      entry,
      "location",
      "MESH_EXTERN",
      "`location` must be one of MESH_EXTERNAL, MESH_INTERNAL, " +
      'not "MESH_EXTERN" (did you mean MESH_EXTERNAL?)',
    ],
    [
      entry,
      "hosts",
      "a.example",
      '`hosts` must be a list, not "a.example" (start each item with `- `)',
    ],
    [
      entry,
      "hosts",
      [1.1],
      "item 1 of `hosts` must be a string, not the number 1.1 (quote the value, or YAML reads " +
      "it as a number (1.10 becomes 1.1))",
    ],
    [
      entry,
      "hosts",
      [true],
      'item 1 of `hosts` must be a string, not true (use "true" with the quotes)',
    ],
    [
      `${NETWORKING}.HTTPMatchRequest`,
      "uri",
      "/shop",
      '`uri` must be a mapping, not "/shop" (valid fields: exact, prefix, regex)',
    ],
    [
      `${NETWORKING}.HTTPMatchRequest`,
      "ignoreUriCase",
      "yes",
      '`ignoreUriCase` must be true or false, not "yes" (use true without quotes)',
    ],
    [
      `${NETWORKING}.Percent`,
      "value",
      Infinity,
      '`value` must be a finite number, not the number Infinity (use "Infinity" with the ' +
      "quotes)",
    ],
    [
      `${NETWORKING}.HTTPBody`,
      "bytes",
      "-_-_",
      '`bytes` must be base64-encoded bytes, not "-_-_" (use the standard alphabet with + and ' +
      "/, not the URL-safe one)",
    ],
    [
      "istio.security.v1beta1.PeerAuthentication",
      "portLevelMtls",
      { http: {} },
      '`portLevelMtls` must have keys that are integers from 0 to 4294967295, not "http"',
    ],
    [
      "istio.security.v1beta1.PeerAuthentication",
      "portLevelMtls",
      { "80": {}, " 80": {} },
      "`portLevelMtls` has the key 80 twice, with different spellings",
    ],
  ];
  for (const [type, name, value, expected] of rows) {
    assertEquals(onlyProblem(type, name, value), expected);
  }
});

Deno.test("Istio JSON: reports all problems with their paths as written", () => {
  const value = {
    hosts: ["a"],
    http: [
      { match: [{ uri: { prefx: "/" } }], per_try_timeout: "1s" },
      { cors_policy: { max_age: 5 }, route: [{ destination: { port: { number: 0.5 } } }] },
    ],
    htpp: [],
    exact: "a",
  };
  const problems = problemsOf(`${NETWORKING}.VirtualService`, value);
  assertEquals(problems.map(({ kind, path, hint }) => [kind, path.join("."), hint]), [
    ["unknown-field", "http.0.match.0.uri.prefx", "did you mean prefix?"],
    ["unknown-field", "http.0.per_try_timeout", "move it under `retries`"],
    ["value", "http.1.cors_policy.max_age", "use 5s if you mean seconds"],
    ["value", "http.1.route.0.destination.port.number", undefined],
    ["unknown-field", "htpp", "did you mean http?"],
    ["unknown-field", "exact", "valid fields: hosts, gateways, http, tls, tcp, exportTo"],
  ]);
});

Deno.test("Istio JSON: finds a field's place two levels down, and notices a percent sign", () => {
  const value = { tcpKeepalive: {}, outlierDetection: { maxEjectionPercent: "50%" } };
  assertEquals(problemsOf(`${NETWORKING}.TrafficPolicy`, value).map(({ hint }) => hint), [
    "move it under `connectionPool.tcp`",
    "remove the percent sign",
  ]);
});

Deno.test("Istio JSON: reports conflicting fields and keeps the one Istio would", () => {
  const type = `${NETWORKING}.StringMatch`;
  const both = readIstioJson(type, { regex: "c", exact: "a", prefix: "b" });
  assertEquals(both.message, { regex: "c" });
  assertEquals(both.problems.map(({ kind, path }) => [kind, ...path]), [
    ["conflict", "exact"],
    ["conflict", "prefix"],
  ]);
  assertEquals(both.problems[0], {
    kind: "conflict",
    path: ["exact"],
    message: "only one of `exact` and `regex` may be set; Istio uses the latter",
    hint: "remove `exact`",
  });
  assertEquals(readIstioJson(type, { exact: "a", prefix: null }), {
    message: { exact: "a" },
    problems: [],
  });
  const port = readIstioJson(`${NETWORKING}.ServicePort`, { targetPort: null, target_port: 80 });
  assertEquals(port.message, {});
  assertEquals(port.problems, [{
    kind: "conflict",
    path: ["target_port"],
    message: "`target_port` and `targetPort` are the same field; Istio uses the latter",
    hint: "remove `target_port`",
  }]);
});

Deno.test("Istio JSON: null and {} are the empty message for every kind", () => {
  for (const { message } of KINDS) {
    for (const value of [null, {}]) assertEquals(readIstioJson(message, value).message, {});
    for (const value of [[], "", 5, true]) assertEquals(problemsOf(message, value).length, 1);
  }
  assertThrows(() => readIstioJson("no.such.Type", {}), WireError, "no.such.Type");
});

Deno.test("Istio JSON: treats Object.prototype property names as ordinary keys", () => {
  for (const key of ["constructor", "toString", "hasOwnProperty"]) {
    assertEquals(problemsOf(`${NETWORKING}.ServiceEntry`, { [key]: 1 })[0]!.path, [key]);
    const labels = roundTrip(`${NETWORKING}.WorkloadEntry`, { labels: { [key]: "a" } });
    assertEquals((labels as { labels: object }).labels, mapOf({ [key]: "a" }));
  }
});

Deno.test("Istio JSON: limits the number of problems and the nesting depth", () => {
  const hosts = Array.from({ length: 1000 }, () => 5);
  assertEquals(problemsOf(`${NETWORKING}.ServiceEntry`, { hosts }).length, MAX_PROBLEMS);
  const conflicts = Array.from({ length: MAX_PROBLEMS }, () => ({ exact: "a", prefix: "b" }));
  const beyond = problemsOf(`${NETWORKING}.CorsPolicy`, { allowOrigins: [...conflicts, 5] });
  assertEquals(beyond.length, MAX_PROBLEMS);
  assertEquals(beyond.at(-1)!.kind, "value", "the fatal problem is always reported");

  const nested = (levels: number): unknown => levels === 0 ? "x" : [nested(levels - 1)];
  const type = `${GOOGLE}.ListValue`;
  const deepest = roundTrip(type, nested(50));
  assert(JSON.stringify(deepest).includes("x"));
  const [problem] = problemsOf(type, nested(51));
  assertEquals(problem!.path.length, 51);
  assertEquals(
    problem!.message,
    "item 1 is nested more than 100 messages deep, which proxies reject",
  );
});

import { assert, assertEquals, assertMatch } from "@std/assert";
import fc from "../../../fast_check.ts";
import { sourceRule } from "../../../../lib/base/model/identity_pattern.ts";
import { matchesPattern } from "../../../../lib/base/util/pattern.ts";
import {
  nameSource,
  type NamingOptions,
  type SourceNaming,
} from "../../../../lib/sources/receiver/stream/source_name.ts";
import { isAuthenticated } from "../../../../lib/sources/ingest/source_rules.ts";
import { TokenIndex } from "../../../../lib/core/net/auth/token_index.ts";

interface Dialled {
  readonly uris?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly token?: string;
  readonly instance?: string;
  readonly address?: string;
}

const TOKENS = new TokenIndex([["edge-a", "aaaa-secret"], ["edge-b", "bbbb-secret"]]);
const SPIFFE = "spiffe://example.org/edge/fra";

function name(dialled: Dialled, options: Partial<NamingOptions> = {}): SourceNaming {
  const { uris, dnsNames = [], token, instance, address = "192.0.2.7" } = dialled;
  const identity = uris === undefined && dialled.dnsNames === undefined
    ? {}
    : { identity: { uris: uris ?? [], dnsNames } };
  return nameSource(
    {
      peer: { address, port: 4321, ...identity },
      metadata: {
        ...(token === undefined ? {} : { authorization: [`Bearer ${token}`] }),
        ...(instance === undefined ? {} : { "x-pinnace-instance": [instance] }),
      },
    },
    { tokens: () => TOKENS, allowUnauthenticated: true, from: [], ...options },
  );
}

function named(dialled: Dialled, options: Partial<NamingOptions> = {}) {
  const naming = name(dialled, options);
  assert(naming.kind === "named", JSON.stringify(naming));
  return [naming.by, naming.name];
}

function denied(dialled: Dialled, options: Partial<NamingOptions> = {}) {
  const naming = name(dialled, options);
  assert(naming.kind === "denied", JSON.stringify(naming));
  return naming;
}

Deno.test("source name: prefers SPIFFE URI, DNS name, token, instance, then address", () => {
  const all = {
    uris: ["https://example.org/x", SPIFFE],
    dnsNames: ["fra.edge.example", "other.example"],
    token: "bbbb-secret",
    instance: "edge-fra-1",
  };
  assertEquals(named(all), ["uri", SPIFFE]);
  assertEquals(named({ ...all, uris: ["https://example.org/x"] }), ["dns", "fra.edge.example"]);
  assertEquals(named({ ...all, uris: [], dnsNames: [] }), ["token", "edge-b"]);
  assertEquals(named({ instance: "edge-fra-1" }), ["instance", "edge-fra-1"]);
  assertEquals(named({}), ["address", "192.0.2.7"]);
  assertEquals(
    ["uri", "dns", "token", "instance", "address"].map((by) => isAuthenticated(by as "uri")),
    [
      true,
      true,
      true,
      false,
      false,
    ],
  );
});

Deno.test("source name: reports a valid instance header alongside the authenticated name", () => {
  const naming = name({ uris: [SPIFFE], instance: "edge-fra-1" });
  assertEquals(naming, {
    kind: "named",
    name: SPIFFE,
    by: "uri",
    instance: "edge-fra-1",
    resumes: false,
    namespaces: [],
  });
  const garbled = name({ uris: [SPIFFE], instance: "edge\u0007" });
  assert(garbled.kind === "named" && garbled.instance === undefined);
});

Deno.test("source name: only the x-pinnace-resumes header enables resuming", () => {
  const resumes = (metadata: Readonly<Record<string, readonly string[]>>) => {
    const peer = { address: "192.0.2.7", port: 4321 };
    const naming = nameSource(
      { peer, metadata },
      { ...{ tokens: () => new TokenIndex([]), allowUnauthenticated: true, from: [] } },
    );
    return naming.kind === "named" && naming.resumes;
  };
  assertEquals(resumes({ "x-pinnace-resumes": ["1"] }), true);
  for (const not of [{}, { "x-pinnace-instance": ["edge-1"] }, { "x-pinnace-resumes": ["0"] }]) {
    assertEquals(resumes(not), false);
  }
});

Deno.test("source name: strips the IPv4-mapped prefix from an address", () => {
  assertEquals(named({ address: "::ffff:192.0.2.7" }), ["address", "192.0.2.7"]);
  assertEquals(named({ address: "2001:db8::1" }), ["address", "2001:db8::1"]);
});

Deno.test("source name: rejects an instance or address if authentication is required", () => {
  for (const dialled of [{}, { instance: "edge-a" }, { uris: [], instance: "x" }]) {
    const { code, message } = denied(dialled, { allowUnauthenticated: false });
    assertEquals(code, "UNAUTHENTICATED");
    assertMatch(message, /client certificate or a token/);
  }
  assertEquals(named({ token: "aaaa-secret" }, { allowUnauthenticated: false }), [
    "token",
    "edge-a",
  ]);
});

Deno.test("source name: rejects a wrong token even if authentication is optional", () => {
  for (const token of ["aaaa-secreT", "aaaa-secret2", "a", "edge-a"]) {
    const { code, message } = denied({ token, instance: "edge-x" });
    assertEquals(code, "UNAUTHENTICATED");
    assert(!message.includes(token), "the message does not contain the token");
  }
});

Deno.test("source name: never matches an empty token, and ignores tokens if none is configured", () => {
  const empty = { tokens: () => new TokenIndex([["edge-a", ""]]) };
  assertEquals(denied({ token: "x" }, empty).code, "UNAUTHENTICATED");
  assertEquals(named({ token: "" }, empty), ["address", "192.0.2.7"]);
  assertEquals(named({ token: "x", instance: "edge-1" }, { tokens: () => new TokenIndex([]) }), [
    "instance",
    "edge-1",
  ]);
});

Deno.test("source name: reads the current tokens for every stream", () => {
  let tokens = new TokenIndex([["edge-a", "one"]]);
  assertEquals(named({ token: "one" }, { tokens: () => tokens })[1], "edge-a");
  tokens = new TokenIndex([["edge-a", "two"]]);
  assertEquals(denied({ token: "one" }, { tokens: () => tokens }).code, "UNAUTHENTICATED");
});

Deno.test("source name: rejects an instance that is malformed or imitates another kind of name", () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [SPIFFE, /must not be a URI/],
    ["x://y", /must not be a URI/],
    ["192.0.2.9", /must not be an IP address/],
    ["edge-a", /is the name of a token/],
    ["edge a", /letters, digits/],
    ["edge\u0000a", /letters, digits/],
    ["edge\na", /letters, digits/],
    ["", /letters, digits/],
    ["x".repeat(254), /at most 253/],
  ];
  for (const [instance, why] of cases) {
    const { code, message } = denied({ instance });
    assertEquals(code, "PERMISSION_DENIED");
    assertMatch(message, why);
  }
});

Deno.test("source name: names from an instance contain only letters, digits and -_.", async () => {
  await fc.assert(fc.property(fc.string({ unit: "binary", maxLength: 30 }), (instance) => {
    const naming = name({ instance });
    if (naming.kind === "named") assertMatch(naming.name, /^[\w.-]+$/);
  }));
});

Deno.test("source name: rejects a certificate name that is unsafe to log", () => {
  for (const uri of ["spiffe://a/\u001b[31m", "spiffe://a/b c", `spiffe://${"a".repeat(2050)}`]) {
    assertEquals(denied({ uris: [uri] }).code, "PERMISSION_DENIED");
  }
});

Deno.test("source name: takes namespaces from the first matching rule, or allows all without rules", () => {
  const from = [
    { source: "spiffe://example.org/edge/*", namespaces: ["shop", "edge-*"] },
    { source: "edge-?", namespaces: ["never"] },
    { source: "edge-b", namespaces: [] },
    { source: "edge-*", namespaces: ["last"] },
  ];
  const namespaces = (dialled: Dialled) => {
    const naming = name(dialled, { from });
    return naming.kind === "named" ? naming.namespaces : undefined;
  };
  assertEquals(namespaces({ uris: [SPIFFE] }), ["shop", "edge-*"]);
  assertEquals(namespaces({ token: "bbbb-secret" }), []);
  assertEquals(namespaces({ token: "aaaa-secret" }), ["last"]);
  assertEquals(sourceRule([], "anyone", "token")?.namespaces, []);
});

Deno.test("source name: rules ignore case for DNS names but not for token names", () => {
  const from = [{ source: "Edge-A.example", namespaces: ["a"] }, { source: "*", namespaces: [] }];
  assertEquals(sourceRule(from, "edge-a.example", "dns")?.namespaces, ["a"]);
  assertEquals(sourceRule(from, "edge-a.example", "token")?.namespaces, []);
});

Deno.test("source name: names the source and receive.from if no rule matches", () => {
  const from = [{ source: "edge-b", namespaces: [] }];
  const { code, message } = denied({ uris: [SPIFFE] }, { from });
  assertEquals(code, "PERMISSION_DENIED");
  assert(message.startsWith(`${SPIFFE}: `), message);
  assertMatch(message, /receive\.from/);
});

Deno.test("source name: rule matching agrees with matchesPattern", async () => {
  const text = fc.stringMatching(/^[ab*]{0,5}$/);
  await fc.assert(
    fc.property(fc.array(text, { minLength: 1, maxLength: 4 }), text, (patterns, who) => {
      const from = patterns.map((source, index) => ({ source, namespaces: [`${index}`] }));
      const first = patterns.findIndex((pattern) => matchesPattern(pattern, who));
      const namespaces = sourceRule(from, who, "token")?.namespaces;
      assertEquals(namespaces, first < 0 ? undefined : [`${first}`]);
    }),
  );
});

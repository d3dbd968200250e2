import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import fc from "../../../fast_check.ts";
import {
  composeDelta,
  composeMcp,
  composeSotw,
  encodeResources,
  flatten,
} from "../../../../lib/base/wire/compose.ts";
import { convertManifest } from "../../../../lib/core/convert/manifest/manifest.ts";
import {
  KINDS,
  MCP_RESOURCE_TYPE_URL,
  TRIGGER_COLLECTION,
} from "../../../../lib/base/model/kind.ts";
import { validatePush } from "../../../../lib/sources/ingest/validate/validate_push.ts";
import type {
  ValidationOptions,
  ValidationResult,
} from "../../../../lib/sources/ingest/received.ts";
import { isKindName, specCodec } from "../../../../lib/base/wire/istio.ts";
import { discoveryResponseCodec, mcpResourceCodec } from "../../../../lib/base/wire/messages.ts";
import { objectsOf } from "../../../interop/validation/samples.ts";
import {
  COLLECTION,
  converted,
  deltaPush,
  ENTRY,
  mcpPush,
  mcpResource,
  sotwPush,
  TYPE_URL,
} from "../pushes.ts";
import { fullTest, runs } from "../../../scale.ts";

const MCP: ValidationOptions = { protocol: "mcp", namespaces: [] };
const SOTW: ValidationOptions = { protocol: "sotw", namespaces: [] };
const DELTA: ValidationOptions = { protocol: "delta", namespaces: [] };

function accepted(result: ValidationResult): Extract<ValidationResult, { kind: "accepted" }> {
  assert(result.kind === "accepted", JSON.stringify(result));
  return result;
}

function refused(result: ValidationResult): Extract<ValidationResult, { kind: "refused" }> {
  assert(result.kind === "refused", result.kind);
  return result;
}

/** Returns the rules that an MCP push of these resources violates. */
function rulesOf(...args: Parameters<typeof mcpPush>): string[] {
  const { findings, message } = refused(validatePush(mcpPush(...args), MCP));
  for (const { rule } of findings) assertStringIncludes(message, `[${rule}]`);
  return findings.map(({ rule }) => rule);
}

Deno.test("push validation: preserves resources from Pinnace in all three protocols", () => {
  const resources = converted(300);
  const envelope = { version: "abc", nonce: "n1", removed: ["shop/gone"], incremental: true };
  const layOut = (format: "mcp" | "sotw" | "delta") => [
    encodeResources(format, MCP_RESOURCE_TYPE_URL, resources),
  ];
  const pushes = [
    [composeMcp({ ...envelope, type: COLLECTION }, layOut("mcp")), MCP, ["shop/gone"]],
    [composeSotw({ ...envelope, type: TYPE_URL }, layOut("sotw")), SOTW, []],
    [composeDelta({ ...envelope, type: TYPE_URL }, layOut("delta")), DELTA, ["shop/gone"]],
  ] as const;
  for (const [message, options, removed] of pushes) {
    const result = accepted(validatePush(flatten(message), options));
    assertEquals(result.kindName, "ServiceEntry");
    assertEquals(result.head.incremental, removed.length > 0);
    assertEquals(result.removed, removed);
    assertEquals(result.resources.map(({ resource }) => resource), resources);
    assertEquals(
      result.resources.map(({ upstreamVersion: upstream }) => upstream),
      resources.map((r) => r.version),
    );
  }
});

Deno.test("push validation: assigns a local version and keeps the body and metadata", () => {
  const metadata = {
    createTime: { seconds: 1700000000, nanos: 5 },
    labels: { app: "x" },
    annotations: { "example.com/note": "hello there" },
  };
  // The fields are out of order, and one is unknown.
  const value = new Uint8Array([
    0x28,
    2,
    0x0a,
    5,
    ...new TextEncoder().encode("a.b.c"),
    0xf8,
    7,
    1,
  ]);
  const push = mcpPush([{
    ...mcpResource("shop/orders", ENTRY, metadata),
    body: { typeUrl: "type.googleapis.com/istio.networking.v1beta1.ServiceEntry", value },
  }]);
  const [one] = accepted(validatePush(push, MCP)).resources;
  const { metadata: written, body } = mcpResourceCodec.decode(one!.resource.bytes);
  assertEquals(one!.upstreamVersion, "v-shop/orders");
  assertEquals(written!.version, one!.resource.version);
  assert(/^[0-9a-f]{16}$/.test(one!.resource.version));
  assertEquals(written!.createTime, metadata.createTime);
  assertEquals<Record<string, string>>({ ...written!.labels }, metadata.labels);
  assertEquals<Record<string, string>>({ ...written!.annotations }, metadata.annotations);
  assertEquals(body!.typeUrl, "type.googleapis.com/istio.networking.v1alpha3.ServiceEntry");
  assertEquals(new Uint8Array(body!.value), value);
});

Deno.test("push validation: the version ignores the upstream version and creation time", () => {
  const versionOf = (...args: Parameters<typeof mcpResource>) =>
    accepted(validatePush(mcpPush([mcpResource(...args)]), MCP)).resources[0]!.resource.version;
  const plain = versionOf("a/b");
  assertEquals(versionOf("a/b", ENTRY, { version: "other", createTime: { seconds: 5 } }), plain);
  assert(versionOf("a/b", ENTRY, { labels: { x: "y" } }) !== plain);
  assert(versionOf("a/b", { ...ENTRY, location: "MESH_INTERNAL" }) !== plain);
});

Deno.test("push validation: replaces a missing or invalid creation time with the fixed one", () => {
  const timeOf = (createTime: { seconds: number | bigint; nanos?: number } | undefined) => {
    const push = mcpPush([mcpResource("a/b", ENTRY, { createTime })]);
    const { bytes } = accepted(validatePush(push, MCP)).resources[0]!.resource;
    return mcpResourceCodec.decode(bytes).metadata!.createTime;
  };
  const fixed = { seconds: 1577836800, nanos: 0 };
  for (
    const time of [
      undefined,
      { seconds: 0 },
      { seconds: -62135596800 },
      { seconds: 253402300800 },
      { seconds: 2n ** 62n },
      { seconds: 5, nanos: -1 },
      { seconds: 5, nanos: 1e9 },
    ]
  ) assertEquals(timeOf(time), fixed);
  assertEquals(timeOf({ seconds: 0, nanos: 1 }), { seconds: 0, nanos: 1 });
});

Deno.test("push validation: requires namespace/name and suggests a fix", () => {
  const hints: Record<string, string> = {
    "/shop/orders": 'use "shop/orders"',
    "/orders": 'use "namespace/name"',
    "orders": "use namespace/name",
    "a/b/c": "exactly one slash",
    "shop/": "use namespace/name",
    "shop/a\nb": "no control characters",
    "shop\u009b/a": "no control characters",
    "/": "use",
    [`x/${"n".repeat(1023)}`]: "at most 1024",
    "": "metadata.name",
  };
  for (const [name, hint] of Object.entries(hints)) {
    const { findings } = refused(validatePush(mcpPush([mcpResource(name)]), MCP));
    assertEquals(findings.map(({ rule }) => rule), ["receive/name"], name);
    assertStringIncludes(
      `${findings[0]!.hint}`,
      hint.replaceAll('"namespace/name"', "namespace/name"),
    );
    assert(findings[0]!.subject !== "" && findings[0]!.subject!.length <= 320);
  }
  accepted(validatePush(mcpPush([mcpResource("shop/orders.v1"), mcpResource("0/0")]), MCP));
});

Deno.test("push validation: accepts the names that istiod accepts", () => {
  const names = [
    "public/orders.DEFAULT-GROUP.public",
    "Dev_1/providers:com.x.Greeter:1.0:",
    '../a "b" 订单',
    `${"n".repeat(64)}/${"n".repeat(300)}`,
  ];
  const entry = { ...ENTRY, hosts: ["orders.DEFAULT-GROUP.public.nacos"] };
  const push = mcpPush(names.map((name) => mcpResource(name, entry)));
  const { resources, findings } = accepted(validatePush(push, MCP));
  assertEquals(resources.map(({ resource }) => resource.name), names);
  assertEquals(findings.filter(({ rule }) => /\/name(space)?$/.test(rule)), []);
});

Deno.test("push validation: only warns about labels that Kubernetes does not allow", () => {
  const push = mcpPush([mcpResource("a/b", ENTRY, { labels: { "a b": "c", d: "e f" } })]);
  const { findings } = accepted(validatePush(push, MCP));
  assertEquals(findings.map(({ rule }) => rule), ["receive/label", "receive/label"]);
});

Deno.test("push validation: warns about a WorkloadEntry of unknown health", () => {
  const rules = (annotations: Record<string, string>) => {
    const body = specCodec("WorkloadEntry").pack({ address: "10.0.0.1" });
    const collection = "istio/networking/v1alpha3/workloadentries";
    const push = mcpPush([{ metadata: { name: "a/b", annotations }, body }], { collection });
    return accepted(validatePush(push, MCP)).findings.map(({ rule }) => rule);
  };
  const checked = { "proxy.istio.io/health-checks-enabled": "true" };
  assertEquals(rules(checked), ["receive/unknown-health"]);
  assertEquals(rules({ ...checked, "pinnace/healthy": "false" }), []);
  assertEquals(rules({}), []);
});

Deno.test("push validation: rejects each defect under its own rule", () => {
  const one = mcpResource("shop/orders");
  assertEquals(rulesOf([{ body: one.body! }]), ["receive/name"]);
  assertEquals(rulesOf([{ metadata: one.metadata! }]), ["receive/body"]);
  const typeUrl = "type.googleapis.com/istio.networking.v1alpha3.ServiceEntry";
  const other = "type.googleapis.com/istio.networking.v1alpha3.Gateway";
  for (const wrong of [other, "istio.networking.v1alpha3.ServiceEntry", "", "x/ServiceEntry"]) {
    const body = { typeUrl: wrong, value: one.body!.value! };
    assertEquals(rulesOf([{ ...one, body }]), ["receive/body"], wrong);
  }
  assertEquals(rulesOf([{ ...one, body: { typeUrl, value: Uint8Array.of(0x0a, 9) } }]), [
    "receive/body",
  ]);
  assertEquals(rulesOf([one, mcpResource("shop/bills"), one]), ["receive/duplicate"]);
  const removal = { incremental: true, removedResources: ["shop/orders"] };
  assertEquals(rulesOf([one], removal), ["receive/duplicate"]);
  accepted(validatePush(mcpPush([one], { ...removal, incremental: false }), MCP));
  assertEquals(rulesOf([mcpResource("a/b", { ...ENTRY, hosts: [] })]), ["istio/hosts-required"]);
  const annotations = { "internal.istio.io/parents": "x" };
  assertEquals(rulesOf([mcpResource("a/b", ENTRY, { annotations })]), [
    "istio/internal-annotation",
  ]);
});

Deno.test("push validation: restricts a source to its namespaces", () => {
  const options: ValidationOptions = { protocol: "mcp", namespaces: ["shop", "team-*"] };
  accepted(validatePush(mcpPush([mcpResource("shop/a"), mcpResource("team-1/a")]), options));
  const push = mcpPush([mcpResource("shop/a"), mcpResource("kube-system/a")]);
  const { findings, message } = refused(validatePush(push, options));
  assertEquals(findings.map((f) => [f.rule, f.subject]), [["receive/namespace", "kube-system/a"]]);
  assertStringIncludes(message, "1 of 2 resources rejected: kube-system/a: ");
  assertStringIncludes(message, "namespace kube-system, only to shop, team-*");
});

Deno.test("push validation: a Pinnace-only rule gives a warning", () => {
  const hosts = ["a.example.com", "A.example.com"];
  const result = accepted(validatePush(mcpPush([mcpResource("a/b", { ...ENTRY, hosts })]), MCP));
  assertEquals(result.findings.map((f) => [f.rule, f.severity, f.subject]), [
    ["pinnace/repeated-host", "warning", "a/b"],
  ]);
  assertEquals(result.resources.length, 1);
});

Deno.test("push validation: the rejection names the first resources and counts the rest", () => {
  const bad = Array.from(
    { length: 500 },
    (_, i) => mcpResource(`shop/svc-${i}`, { hosts: ["é ".repeat(2000)] }),
  );
  const { findings, message } = refused(validatePush(mcpPush([...bad, mcpResource("a/b")]), MCP));
  assertEquals(findings.length, 20);
  assert(message.length <= 2000, `${message.length}`);
  assert(message.isWellFormed());
  assert(message.startsWith("500 of 501 resources rejected: shop/svc-0 hosts[0]: "), message);
  const named = new Set(message.match(/shop\/svc-\d+/g));
  assert(named.size > 2);
  assertStringIncludes(message, `and ${500 - named.size} more`);
  for (const finding of findings) assert(JSON.stringify(finding).length < 2000);
});

fullTest("push validation: findings stay short for names, keys and values of any length", () => {
  const long = "\u{1f980} ".repeat(100_000);
  const resources = [
    mcpResource(long),
    mcpResource(`a/${long}`),
    mcpResource("a/b", ENTRY, { labels: { [long]: long }, annotations: { [long]: long } }),
    mcpResource("a/c", {
      hosts: [long],
      addresses: [long],
      exportTo: [long],
      subjectAltNames: [long],
      resolution: "STATIC",
      ports: [{ number: 80, name: long, protocol: long }],
      endpoints: [{
        address: long,
        labels: { [long]: long },
        ports: { [long]: 70_000 },
        network: long,
        locality: long,
      }],
      workloadSelector: { labels: { [long]: long } },
    }),
    { ...mcpResource("a/d"), body: { typeUrl: long, value: new Uint8Array() } },
  ];
  const { findings, message } = refused(validatePush(mcpPush(resources), MCP));
  assert(findings.length > 8, `${findings.length}`);
  for (const finding of findings) assert(JSON.stringify(finding).length < 3000);
  assert(message.length <= 2000 && message.isWellFormed());
  const unknown = refused(validatePush(mcpPush([mcpResource("a/b")], { collection: long }), MCP));
  assert(JSON.stringify(unknown.findings).length < 3000 && unknown.message.length <= 2000);
  const any = { typeUrl: long, value: new Uint8Array() };
  const xds = discoveryResponseCodec.encode({ typeUrl: TYPE_URL, resources: [any] });
  assert(JSON.stringify(refused(validatePush(xds, SOTW)).findings).length < 3000);
});

Deno.test("push validation: ignores triggers, and rejects unknown kinds unless empty", () => {
  for (const collection of [TRIGGER_COLLECTION, ""]) {
    const result = accepted(validatePush(mcpPush([mcpResource("///")], { collection }), MCP));
    assertEquals([result.head.type, result.kindName], [collection, undefined]);
    assertEquals(result.resources, []);
  }
  const collection = "k8s/core/v1/nodes";
  assertEquals(accepted(validatePush(mcpPush([], { collection }), MCP)).kindName, undefined);
  assertEquals(rulesOf([mcpResource("a/b")], { collection }), ["receive/kind"]);
  assertEquals(
    accepted(validatePush(sotwPush([], "core/v1alpha1/MeshConfig"), SOTW)).kindName,
    undefined,
  );
  const { findings } = refused(validatePush(sotwPush([mcpResource("a/b")], "a.b/v1/C"), SOTW));
  assertEquals(findings[0]!.rule, "receive/kind");
  assertEquals(refused(validatePush(sotwPush([mcpResource("a/b")], ""), SOTW)).findings.length, 1);
});

Deno.test("push validation: xDS resources must be valid MCP resources with matching names", () => {
  const value = mcpResourceCodec.encode(mcpResource("a/b"));
  for (
    const any of [
      { typeUrl: TYPE_URL, value },
      { typeUrl: MCP_RESOURCE_TYPE_URL, value: value.subarray(0, 10) },
    ]
  ) {
    const push = discoveryResponseCodec.encode({ typeUrl: TYPE_URL, resources: [any] });
    const { findings } = refused(validatePush(push, SOTW));
    assertEquals(findings.map((f) => [f.rule, f.subject]), [["receive/resource", "resources[0]"]]);
  }
  const result = accepted(validatePush(deltaPush([mcpResource("a/b")], ["a/c"]), DELTA));
  assertEquals(result.resources[0]!.upstreamVersion, "d-a/b");
  const renamed = deltaPush([mcpResource("a/b")]).slice();
  const at = renamed.findLastIndex((byte) => byte === "b".charCodeAt(0));
  renamed[at] = "c".charCodeAt(0);
  assertEquals(refused(validatePush(renamed, DELTA)).findings[0]!.rule, "receive/name");
});

/** An unknown string field, number 15000, as a newer Istio release might add. */
const UNKNOWN_FIELD = Uint8Array.of(0xc2, 0xa9, 0x07, 1, 65);

Deno.test("push validation: accepts every kind and API version, with unknown fields", () => {
  for (const { collection, kind, versions, message } of KINDS) {
    assert(isKindName(kind));
    const group = message.split(".").slice(0, 2).join(".");
    const push = (value: Uint8Array, version: string, annotations = {}) =>
      mcpPush([{
        metadata: { name: "a/b", annotations },
        body: { typeUrl: `type.googleapis.com/${group}.${version}.${kind}`, value },
      }], { collection });
    const [sample] = objectsOf(kind, "samples");
    const body = new Uint8Array([...specCodec(kind).encode(sample!.spec), ...UNKNOWN_FIELD]);
    for (const version of versions) {
      const result = accepted(validatePush(push(body, version), MCP));
      assertEquals(result.kindName, kind);
      const { bytes } = result.resources[0]!.resource;
      assertEquals(new Uint8Array(mcpResourceCodec.decode(bytes).body!.value), body);
    }
    const broken = refused(validatePush(push(Uint8Array.of(0x0a, 2, 65), versions[0]!), MCP));
    assertEquals(broken.findings[0]!.rule, "receive/body");
    const dry = validatePush(push(body, versions[0]!, { "istio.io/dry-run": "true" }), MCP);
    assertEquals(dry.kind, kind === "AuthorizationPolicy" ? "accepted" : "refused");
  }
  const workload = (address: string) =>
    mcpPush([{
      metadata: { name: "a/b" },
      body: {
        typeUrl: "type.googleapis.com/istio.networking.v1.WorkloadEntry",
        value: new Uint8Array([0x0a, address.length, ...new TextEncoder().encode(address)]),
      },
    }], { collection: "istio/networking/v1alpha3/workloadentries" });
  accepted(validatePush(workload("10.0.0.1"), MCP));
  assertEquals(
    refused(validatePush(workload("not an address"), MCP)).findings[0]!.rule,
    "istio/endpoint-address",
  );
});

fullTest("push validation: accepts 50,000 small resources but not a flood of empty ones", () => {
  const security = "istio/security/v1beta1/peerauthentications";
  const body = {
    typeUrl: "type.googleapis.com/istio.security.v1beta1.PeerAuthentication",
    value: new Uint8Array(),
  };
  const many = Array.from({ length: 50_000 }, (_, i) => ({
    metadata: { name: `a/${i}`, version: "1", labels: { a: "b" } },
    body,
  }));
  const push = mcpPush(many, { collection: security });
  assertEquals(accepted(validatePush(push, MCP)).resources.length, 50_000);
  const empty = new Uint8Array(1 << 20);
  for (let at = 0; at < empty.length; at += 2) empty[at] = 0x1a; // resources, of length 0
  assertEquals(validatePush(empty, MCP).kind, "unreadable");
});

Deno.test("push validation: returns a result for arbitrary bytes", async () => {
  const whole = mcpPush([mcpResource("shop/orders"), mcpResource("shop/bills")]);
  const mangled = fc.array(fc.tuple(fc.nat(whole.length - 1), fc.nat(255)), { maxLength: 4 }).map(
    (changes) => {
      const bytes = whole.slice();
      for (const [at, byte] of changes) bytes[at] = byte;
      return bytes;
    },
  );
  const protocol = fc.constantFrom("mcp" as const, "sotw" as const, "delta" as const);
  await fc.assert(
    fc.property(fc.oneof(mangled, fc.uint8Array()), protocol, (bytes, protocol) => {
      const before = bytes.slice();
      const result = validatePush(bytes, { protocol, namespaces: [] });
      assertEquals(bytes, before);
      if (result.kind === "unreadable") assert(result.message.length > 0);
      if (result.kind === "refused") assert(result.findings.length > 0);
      if (result.kind === "accepted") {
        for (const { resource } of result.resources) mcpResourceCodec.decode(resource.bytes);
      }
    }),
    runs(2000),
  );
});

Deno.test("push validation: a manifest's explicit creation time stays part of the version", () => {
  const versions = ["2021", "2022"].map((year) => {
    const metadata = { name: "b", creationTimestamp: `${year}-01-01T00:00:00Z` };
    const spec = { hosts: ["b.example.com"] };
    const manifest = { apiVersion: "networking.istio.io/v1", kind: "ServiceEntry", metadata, spec };
    const { bytes, version } = convertManifest(manifest, { namespace: "a", domain: "svc.test" })
      .resource!;
    const push = mcpPush([mcpResourceCodec.decode(bytes)]);
    assertEquals(accepted(validatePush(push, MCP)).resources[0]!.resource.version, version);
    return version;
  });
  assert(versions[0] !== versions[1]);
});

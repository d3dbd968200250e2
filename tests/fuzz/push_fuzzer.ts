/**
 * Fuzzes the receiver's push validation. Each push must be accepted, rejected or found unreadable
 * within a second, and a rejection must have a reason of bounded length. Accepted resources must
 * render, and validating them again must give the same result.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { renderResource } from "../../lib/core/convert/render.ts";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../lib/base/model/kind.ts";
import type { Finding } from "../../lib/base/model/finding.ts";
import type { Resource } from "../../lib/base/model/resource.ts";
import { validatePush } from "../../lib/sources/ingest/validate/validate_push.ts";
import type { ValidationOptions, ValidationResult } from "../../lib/sources/ingest/received.ts";
import { MAX_FINDINGS, MAX_MESSAGE } from "../../lib/sources/ingest/validate/finding_collector.ts";
import { specCodec } from "../../lib/base/wire/istio.ts";
import {
  deltaDiscoveryResponseCodec,
  discoveryResponseCodec,
  type McpResource,
  mcpResourceCodec,
  type Partially,
  resourcesCodec,
} from "../../lib/base/wire/messages.ts";
import type { Chance } from "../interop/validation/chance.ts";
import type { KindObject } from "../interop/validation/samples.ts";
import { cpuTime } from "./cpu_time.ts";
import { DAMAGE_NAMES, damaged, shrinkBytes } from "./byte_mutation.ts";
import type { CaseFuzzer } from "./fuzzer.ts";
import { objectOf } from "./mutated_objects.ts";

/** A push as sent by a source. */
interface Pushed {
  readonly protocol: ValidationOptions["protocol"];
  readonly bytes: Uint8Array;
}

/** The CPU time limit for validating a push, in milliseconds. */
const MAX_CPU_TIME = 1000;

/**
 * Attempts for a slow push, because CPU time includes background compilation and garbage
 * collection.
 */
const TRIES = 3;

const NAMES = ["shop/orders", "orders", "/a/b", "a/b/c", "", "shop/\u0000", "A/B", "shop/", "x/y"];

const PROTOCOLS = ["mcp", "sotw", "delta"] as const;

export const pushFuzzer: CaseFuzzer<Pushed> = {
  name: "pushes",
  count: 50_000,

  make(chance) {
    const protocol = chance.of(PROTOCOLS);
    const { before } = objectOf(chance);
    const resources = chance.list(4, () => resourceOf(chance, before));
    const removed = chance.list(2, () => chance.of(NAMES));
    const bytes = encoded(protocol, before, resources, removed);
    if (!chance.once(3)) return { protocol, bytes };
    const other = encoded(protocol, before, [resourceOf(chance, before)], []);
    return { protocol, bytes: damaged(chance, chance.of(DAMAGE_NAMES), bytes, other) };
  },

  check({ protocol, bytes }) {
    const options = { protocol, namespaces: [] };
    const before = bytes.slice();
    let least = Infinity;
    let result: ValidationResult | undefined;
    for (let tries = 0; tries < TRIES && least > MAX_CPU_TIME; tries++) {
      const start = cpuTime();
      result = validatePush(bytes, options);
      least = Math.min(least, cpuTime() - start);
    }
    assert(least <= MAX_CPU_TIME, `validation took ${Math.round(least)} ms`);
    assertEquals(bytes, before, "the input is not modified");
    checkResult(result!);
    if (result!.kind === "accepted") checkAccepted(result!);
    return result!.kind;
  },

  *shrink({ protocol, bytes }) {
    for (const less of shrinkBytes(bytes)) yield { protocol, bytes: less };
  },

  show: ({ protocol, bytes }) =>
    `${bytes.length} bytes of ${protocol}, in base64:\n${bytes.toBase64()}`,
};

function resourceOf(chance: Chance, like: KindObject): Partially<McpResource> {
  const other = chance.once(20);
  const { before, changed } = objectOf(chance, other ? undefined : like);
  const object = chance.once(3) ? before : changed;
  const { namespace, name, labels, annotations } = object.metadata;
  const own = name === "orders" ? `orders-${chance.below(20)}` : name;
  const metadata = {
    name: chance.once(12) ? chance.of(NAMES) : `${namespace}/${own}`,
    version: chance.once(8) ? "" : `${chance.below(9)}`,
    labels,
    annotations,
    ...(chance.once(3) ? { createTime: timeOf(chance) } : {}),
  };
  const codec = specCodec(object.kind);
  const value = codec.encode(object.spec as never);
  const typeUrl = `type.googleapis.com/${codec.typeName}`;
  const body = chance.once(20) ? { typeUrl: "type.googleapis.com/x", value } : { typeUrl, value };
  return { metadata, ...(chance.once(30) ? {} : { body }) };
}

function timeOf(chance: Chance) {
  const seconds = chance.of([0n, 1n, -1n, 253402300799n, 253402300800n, 2n ** 62n]);
  return { seconds, nanos: chance.of([0, 1, -1, 999_999_999, 2_000_000_000]) };
}

function encoded(
  protocol: ValidationOptions["protocol"],
  { kind }: KindObject,
  resources: readonly Partially<McpResource>[],
  removed: readonly string[],
): Uint8Array {
  const { collection, group, versions } = KINDS.find((one) => one.kind === kind)!;
  const typeUrl = `${group}/${versions[0]}/${kind}`;
  const nonce = "1";
  const packed = resources.map((one) => ({
    name: one.metadata?.name ?? "",
    version: one.metadata?.version ?? "",
    resource: { typeUrl: MCP_RESOURCE_TYPE_URL, value: mcpResourceCodec.encode(one) },
  }));
  if (protocol === "mcp") {
    const message = { collection, nonce, resources, removedResources: removed, incremental: true };
    return resourcesCodec.encode({ systemVersionInfo: "7", ...message });
  }
  if (protocol === "sotw") {
    const all = packed.map(({ resource }) => resource);
    return discoveryResponseCodec.encode({ versionInfo: "7", typeUrl, nonce, resources: all });
  }
  const message = { typeUrl, nonce, resources: packed, removedResources: removed };
  return deltaDiscoveryResponseCodec.encode({ systemVersionInfo: "7", ...message });
}

function checkResult(result: ValidationResult): void {
  if (result.kind !== "accepted") {
    const { message } = result;
    assert(message.length > 0 && message.length <= MAX_MESSAGE, "the reason is present and short");
    assert(message.isWellFormed(), "the reason is well-formed Unicode");
  }
  if (result.kind === "unreadable") return;
  const { findings, kind } = result;
  assert(findings.length <= MAX_FINDINGS + 1, `${findings.length} findings`);
  assert(kind !== "refused" || findings.length > 0, "a rejection has a finding");
  const severity: Finding["severity"] = kind === "refused" ? "error" : "warning";
  for (const finding of findings) {
    assertEquals(finding.severity, severity);
    assert(finding.message.length > 0, "a finding has a message");
  }
}

/**
 * Checks that a resource renders. The only exception is unknown fields from a newer source, which
 * are forwarded but cannot be rendered.
 */
function checkRendered(resource: Resource, kind: string | undefined): void {
  try {
    assertEquals(renderResource(resource).kind, kind);
  } catch (error) {
    if (!(error instanceof TypeError && /its body has unknown fields$/.test(error.message))) {
      throw error;
    }
  }
}

function checkAccepted(result: Extract<ValidationResult, { kind: "accepted" }>): void {
  const { resources, removed, kindName } = result;
  const names = resources.map(({ resource }) => resource.name);
  assertEquals(new Set([...names, ...removed]).size, names.length + new Set(removed).size);
  for (const { resource } of resources) checkRendered(resource, kindName);
  if (kindName === undefined) return;
  const { collection } = KINDS.find(({ kind }) => kind === kindName)!;
  const bytes = resourcesCodec.encode({
    collection,
    nonce: "2",
    resources: resources.map(({ resource }) => mcpResourceCodec.decode(resource.bytes)),
  });
  const again = validatePush(bytes, { protocol: "mcp", namespaces: [] });
  assert(again.kind === "accepted", "accepted resources are accepted again");
  const versions = (all: typeof resources) =>
    all.map(({ resource }) => `${resource.name} ${resource.version}`);
  assertEquals(versions(again.resources), versions(resources), "the versions are unchanged");
}

/**
 * Golden tests for the view served to Envoy. Each folder in tests/testdata/views/envoy is a case:
 * `in.yaml` has the services, and `out.yaml` has the messages by name and the findings.
 * UPDATE_GOLDEN=1 regenerates `out.yaml`.
 */
import { isDeepStrictEqual } from "node:util";
import { assert, assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import type { JsonObject } from "../../../../lib/base/wire/proto_json.ts";
import { caseFolder, readCases, resourcesOf } from "./envoy_world.ts";
import { printedFindings } from "../printed_findings.ts";

const UPDATE = Deno.env.get("UPDATE_GOLDEN") === "1";

const cases = readCases();

Deno.test("envoy view: golden cases exist", () => assert(cases.length >= 15, `${cases.length}`));

for (const { name, view } of cases) {
  Deno.test(`envoy view: golden case ${name}`, () => {
    const resources = Object.entries(resourcesOf(view))
      .filter(([, of]) => Object.keys(of).length > 0);
    const shown = { ...Object.fromEntries(resources), findings: printedFindings(view.findings) };
    const text = dump(JSON.parse(JSON.stringify(shown, shorten)), { lineWidth: 100, noRefs: true });
    const out = new URL("out.yaml", caseFolder(name));
    if (UPDATE) Deno.writeTextFileSync(out, text);
    else assertEquals(text, Deno.readTextFileSync(out));
  });
}

const UNBOUNDED = 2 ** 32 - 1;

/** The unlimited circuit breakers of every cluster that no DestinationRule limits. */
const DEFAULT_BREAKERS = {
  thresholds: [{
    maxConnections: UNBOUNDED,
    maxPendingRequests: UNBOUNDED,
    maxRequests: UNBOUNDED,
    maxRetries: UNBOUNDED,
  }],
};

const DEFAULT_RETRY_ON = "connect-failure,refused-stream,reset-before-request";

/** JSON replacer that omits or abbreviates values common to all cases. */
function shorten(key: string, value: unknown): unknown {
  if (key === "circuitBreakers" && isDeepStrictEqual(value, DEFAULT_BREAKERS)) return undefined;
  if (key === "retryPolicy" && (value as JsonObject)["retryOn"] === DEFAULT_RETRY_ON) {
    return undefined;
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const { "@type": type, ...message } = value as JsonObject;
  if (type === undefined) return value;
  const name = String(type).replace(/^.*\./, "");
  return Object.keys(message).length === 0 ? name : { "@type": name, ...message };
}

Deno.test("envoy view: defaults to unlimited circuit breakers and a retry policy", () => {
  const plain = cases.filter(({ name }) => !name.startsWith("policies"));
  const clusters = plain.flatMap(({ view }) => Object.values(resourcesOf(view)["CDS"]!));
  for (const { circuitBreakers } of clusters) assertEquals(circuitBreakers, DEFAULT_BREAKERS);
  const hosts = cases.flatMap(({ view }) => Object.values(resourcesOf(view)["RDS"]!))
    .flatMap(({ virtualHosts }) => virtualHosts as unknown as JsonObject[]);
  for (const { retryPolicy } of hosts) {
    assertEquals((retryPolicy as JsonObject)["retryOn"], DEFAULT_RETRY_ON);
  }
  assert(clusters.length > 20 && hosts.length > 10);
});

import { assertEquals, assertMatch } from "@std/assert";
import { MAX_ANNOTATION_BYTES, MAX_OBJECT_BYTES } from "../../../../lib/core/convert/crd/limits.ts";
import { convertManifest } from "../../../../lib/core/convert/manifest/manifest.ts";
import { renderResource } from "../../../../lib/core/convert/render.ts";
import { BOUNDARIES, entry, list, manifest } from "./boundaries.ts";
import { fullTest } from "../../../scale.ts";

const convert = (object: Readonly<Record<string, unknown>>) =>
  convertManifest(object, { namespace: "shop", domain: "svc.cluster.local" });

/** Returns the errors and exceeded limits as `severity rule path`. */
function found(object: Readonly<Record<string, unknown>>): string[] {
  return convert(object).findings
    .filter(({ severity, rule }) => severity === "error" || rule === "pinnace/crd-limit")
    .map(({ severity, rule, path }) => `${severity} ${rule} ${path!.join(".")}`);
}

fullTest("CRD limits: each field passes at its limit and warns beyond it", () => {
  for (const [kind, path, max, spec] of BOUNDARIES) {
    assertEquals(found(manifest(kind, spec(max))), [], `${kind} ${path}`);
    assertEquals(found(manifest(kind, spec(max + 1))), [`warning pinnace/crd-limit spec.${path}`]);
  }
});

Deno.test("CRD limits: annotations count keys and UTF-8 bytes, on any kind", () => {
  const sized = (bytes: number) =>
    manifest("Telemetry", {}, { annotations: { a: "é".repeat(100), b: "x".repeat(bytes - 202) } });
  assertEquals(found(sized(MAX_ANNOTATION_BYTES)), []);
  assertEquals(found(sized(MAX_ANNOTATION_BYTES + 1)), [
    "warning pinnace/crd-limit metadata.annotations",
  ]);
});

Deno.test("CRD limits: an object is measured as the JSON that the API server stores", () => {
  const padded = (text: string) => manifest("ServiceEntry", entry({ subjectAltNames: [text] }));
  const room = MAX_OBJECT_BYTES + 1 -
    JSON.stringify(renderResource(convert(padded("a")).resource!)).length;
  const tooLarge = ["warning pinnace/crd-limit spec"];
  assertEquals(found(padded("a".repeat(room))), []);
  assertEquals(found(padded("a".repeat(room + 1))), tooLarge);
  assertEquals(found(padded("<".repeat(room / 5))), tooLarge);
});

Deno.test("CRD limits: lists 20 findings of an object and counts the rest", () => {
  const endpoints = list(25, (i) => ({ address: `10.0.0.${i}`, serviceAccount: "a".repeat(254) }));
  const { findings } = convert(manifest("ServiceEntry", entry({ endpoints })));
  assertEquals(findings.length, 21);
  assertMatch(findings.at(-1)!.message, /^5 more/);
});

/** Tests single-object checks that mirror Istio's analyzers. Test names give the analyzer code. */
import { assertEquals } from "@std/assert";
import type { KindName } from "../../../../lib/base/wire/istio.ts";
import { findingsFor } from "./findings.ts";

function findingsOfRule(rule: string, kind: KindName, spec: unknown): string[] {
  return findingsFor(kind, spec).filter((line) => line.includes(rule))
    .map((line) => line.replace(`warning ${rule} `, ""));
}

Deno.test("EnvoyFilter: warns about a relative operation without a priority [IST0151]", () => {
  const filter = (operation: string, applyTo: string, more = {}) => ({
    configPatches: [{
      applyTo,
      match: { context: "SIDECAR_INBOUND" },
      patch: { operation, ...(operation === "REMOVE" ? {} : { value: { name: "x" } }) },
    }],
    ...more,
  });
  const orderFindings = (operation: string, applyTo: string, more = {}) =>
    findingsOfRule("pinnace/envoy-patch-order", "EnvoyFilter", filter(operation, applyTo, more));
  for (const operation of ["INSERT_BEFORE", "INSERT_AFTER", "REPLACE", "REMOVE"]) {
    assertEquals(orderFindings(operation, "HTTP_FILTER"), [
      `configPatches.0.patch.operation: ${operation} depends on what other EnvoyFilters add ` +
      "or remove, and their order is not specified → give the EnvoyFilter a `priority`, or " +
      "use INSERT_FIRST or ADD",
    ]);
    assertEquals(orderFindings(operation, "HTTP_FILTER", { priority: 10 }), []);
  }
  for (const operation of ["INSERT_FIRST", "ADD", "MERGE"]) {
    assertEquals(orderFindings(operation, "HTTP_FILTER"), []);
  }
  assertEquals(
    orderFindings("REMOVE", "ROUTE_CONFIGURATION"),
    [],
    "another rule reports the no-op",
  );
});

Deno.test("VirtualService: warns about the deprecated delay percent [IST0002]", () => {
  const delay = (share: object) => ({
    hosts: ["a.example.com"],
    http: [{
      route: [{ destination: { host: "a.example.com" } }],
      fault: { delay: { fixedDelay: "1s", ...share } },
    }],
  });
  assertEquals(findingsOfRule("pinnace/fault-percent", "VirtualService", delay({ percent: 5 })), [
    "http.0.fault.delay.percent: `percent` is deprecated → use percentage: { value: 5 }",
  ]);
  assertEquals(
    findingsOfRule("pinnace/fault-percent", "VirtualService", delay({ percentage: { value: 5 } })),
    [],
  );
});

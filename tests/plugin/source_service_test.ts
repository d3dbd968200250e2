import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { validatePush } from "../../lib/ingest/validate/validate_push.ts";
import { normaliseServices } from "../../lib/plugin/source_service.ts";

const GOOD = {
  name: "a",
  namespace: "shop",
  hosts: ["a.example"],
  ports: [{ name: "tls", number: 443, protocol: "TLS" }],
  resolution: "STATIC",
  endpoints: [{ address: "192.0.2.1" }],
};

function validate(...services: unknown[]) {
  const bytes = new TextEncoder().encode(JSON.stringify(normaliseServices(services)));
  return validatePush(bytes, { protocol: "services", namespaces: [] });
}

Deno.test("source services: an endpoint needs only an address", () => {
  const result = validate(GOOD);
  assert(result.kind === "accepted");
  assertEquals(result.resources.map(({ resource }) => resource.name), ["shop/a"]);
});

Deno.test("source services: a malformed service rejects the set and names the field", () => {
  const cases: [object, RegExp][] = [
    [{ resolution: undefined }, /shop\/a: resolution: .*STATIC/],
    [{ resolution: "static" }, /shop\/a: resolution: /],
    [{ location: "INSIDE" }, /shop\/a: location: /],
    [{ hosts: undefined, ports: undefined, resolution: undefined }, /shop\/a: hosts: /],
    [{ hosts: "a.example" }, /shop\/a: hosts: .*expected array/],
    [{ ports: [{ name: "tls", number: 443 }] }, /ports\[0\]\.protocol: /],
    [{ ports: ["443/TLS"] }, /ports\[0\]: .*expected object/],
    [{ endpoints: [{ address: "192.0.2.1", weight: -1 }] }, /endpoints\[0\]\.weight: /],
    [{ labels: { v: 1 } }, /labels\.v: .*expected string/],
    [{ endpionts: [] }, /shop\/a: .*"endpionts"/],
    [{ name: undefined }, /services\[1\]: name: /],
  ];
  for (const [change, expected] of cases) {
    const result = validate({ ...GOOD, name: "b" }, { ...GOOD, ...change });
    assert(result.kind === "refused", JSON.stringify(change));
    assertMatch(result.message, expected);
  }
  assertEquals(validate(null).kind, "refused");
  assertThrows(() => normaliseServices(GOOD as never), TypeError, "array of services");
});

import { assert, assertEquals, assertMatch } from "@std/assert";
import { checkService, decodeService } from "../../../lib/sources/plugin/source_service.ts";

const GOOD = {
  name: "a",
  namespace: "shop",
  hosts: ["a.example"],
  ports: [{ name: "tls", number: 443, protocol: "TLS" }],
  resolution: "STATIC",
  endpoints: [{ address: "192.0.2.1" }],
};

Deno.test("source services: an endpoint needs only an address", () => {
  const checked = checkService(GOOD, 0, []);
  assert("resource" in checked);
  assertEquals(checked.resource.name, "shop/a");
});

Deno.test("source services: a decoded service encodes to the same resource", () => {
  const checked = checkService(
    {
      ...GOOD,
      ports: [{ name: "http", number: 80, protocol: "HTTP", targetPort: 8080 }],
      endpoints: [{ address: "192.0.2.1", weight: 3, locality: "a/b", labels: { v: "1" } }],
      location: "MESH_INTERNAL",
      annotations: { "example.com/id": "A b" },
    },
    0,
    [],
  );
  assert("resource" in checked);
  assertEquals(checkService(decodeService(checked.resource), 0, []), checked);
});

Deno.test("source services: a malformed service is rejected with the field", () => {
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
    const checked = checkService({ ...GOOD, ...change }, 1, []);
    assert("error" in checked, JSON.stringify(change));
    assertMatch(`${checked.name}: ${checked.error.message}`, expected);
  }
  assert("error" in checkService(null, 0, []));
});

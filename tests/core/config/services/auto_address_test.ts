import { assert, assertEquals, assertMatch } from "@std/assert";
import { allocateAddress, AUTO_RANGE } from "../../../../lib/base/model/auto_address.ts";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { folder, pinnace } from "../../../app/cli/command.ts";
import { malformed, normalise } from "../testdata/settings_input.ts";

const AUTO = "defaults: { addresses: auto }\n";

Deno.test("defaults.addresses: an address is stable, and inside the range", () => {
  assertEquals(allocateAddress(AUTO_RANGE, "shop", "DB.test"), "250.78.191.85");
  const all = Array.from({ length: 50 }, (_, n) => allocateAddress("198.18.0.5/30", "a", `h${n}`));
  assertEquals(new Set(all), new Set(["198.18.0.5", "198.18.0.6"]));
});

Deno.test("defaults.addresses: is absent unless set, and refuses unusable ranges", () => {
  assert(!("addresses" in normalise("{}").defaults));
  const ipv6 = ["fd00::/124", "2001:2::/64", "fe80::/64", "0::ffff:0:0/96", "fd00::%a/64"];
  for (const range of ["240.0.0.0/4", "240.240.1.0/24", "10.0.0.0/28", "true", ...ipv6]) {
    assertMatch(
      malformed(`defaults: { addresses: ${range} }`).join(),
      /`addresses` .*write `auto`/,
    );
  }
});

Deno.test("defaults.addresses: applies to opaque TCP that a virtual IP can reach", async () => {
  await using dir = await folder({
    "p.yaml": `${AUTO}services:
  - { name: a, ports: 5432, endpoints: 192.0.2.1 }
  - { name: b, ports: [80/HTTP, 5432/MYSQL], endpoints: 192.0.2.2 }
  - { name: c, ports: [80/HTTP, 443/TLS], endpoints: 192.0.2.2 }
  - { name: d, ports: 1, endpoints: 192.0.2.2, addresses: [] }
  - { name: e, ports: 2, hosts: "*.e.test", addresses: [], endpoints: 192.0.2.2 }
  - { name: f, ports: 3, hosts: f.test, resolution: NONE }
`,
  });
  const { services, findings } = readConfig(dir.path);
  assertEquals(services.map(({ service }) => service.addresses.length), [1, 1, 0, 0, 0, 0]);
  assert(findings.every(({ rule }) => rule !== "pinnace/tcp-port-taken"));
});

Deno.test("defaults.addresses: directly served clients reach a service as before", async () => {
  const render = async (defaults: string, kind: string, more = ""): Promise<string> => {
    await using dir = await folder({
      "p.yaml": `${defaults}services: [{ name: a, ports: 5432, endpoints: 192.0.2.1${more} }]\n`,
    });
    return (await pinnace("render", "--config", dir.path, "--as", kind)).stdout;
  };
  for (const defaults of ["", AUTO, "defaults: { addresses: 198.18.0.0/15 }\n"]) {
    // Its own chain keeps its connections open when another service joins the port.
    const ownChain = /^ {2}- filterChainMatch:\n +prefixRanges:\n(?: {4}.*\n)+/m;
    const envoy = await render(defaults, "envoy");
    assertMatch(envoy, ownChain);
    assertEquals(envoy.replace(ownChain, ""), await render("", "envoy", ", addresses: []"));
    assertMatch(await render(defaults, "grpc"), /name: "?a.default.svc.cluster.local:5432/);
  }
});

Deno.test("defaults.addresses: takes an IPv6 range", () => {
  const { addresses } = normalise("defaults: { addresses: fd00::/64 }").defaults;
  assertMatch(allocateAddress(addresses!, "shop", "db.test"), /^fd00::\w+:\w+:\w+$/);
  const all = Array.from({ length: 50 }, (_, n) => allocateAddress("fd00::5/126", "a", `h${n}`));
  assertEquals(new Set(all), new Set(["fd00::5", "fd00::6"]));
});

Deno.test("addresses: `auto` in a list is the address that the default would give", async () => {
  const read = async (defaults: string, keys: string) => {
    await using dir = await folder({
      "p.yaml": `${defaults}services: [{ name: a, ports: 5432, endpoints: 192.0.2.1, ${keys} }]\n`,
    });
    const { services, findings } = readConfig(dir.path);
    return services[0]?.service.addresses ?? findings.map(({ message }) => message);
  };
  for (const defaults of [AUTO, "defaults: { addresses: 198.18.0.0/15 }\n"]) {
    const [own] = await read(defaults, "hosts: a.test");
    const both = await read(defaults, "hosts: a.test, addresses: [192.0.2.0/24, auto]");
    assertEquals(both, ["192.0.2.0/24", own]);
  }
  assertEquals(await read("", "hosts: a.test, addresses: Auto"), await read(AUTO, "hosts: a.test"));
  assertMatch(
    (await read("", "hosts: '*.a.test', addresses: [auto]")).join(),
    /gets no virtual IP/,
  );
});

Deno.test("virtual IPs: a collision is an error only with a port and a caller in common", async () => {
  const rulesWith = async (keys: string) => {
    await using dir = await folder({
      "p.yaml": `defaults: { namespace: shop }
services:
  - { name: db-6463, ports: 5432, endpoints: 192.0.2.1, exportTo: [a, b] }
  - { name: db-18261, endpoints: 192.0.2.2, ${keys} }
`,
    });
    return readConfig(dir.path).findings.map(({ rule }) => rule);
  };
  for (
    const keys of [
      "ports: 5432",
      "ports: 5432/MYSQL, exportTo: b",
      "ports: 5432, addresses: [192.0.2.0/24, auto]",
    ]
  ) {
    assertEquals(new Set(await rulesWith(keys)), new Set(["pinnace/address-collision"]), keys);
  }
  for (
    const keys of ["ports: 3306", "ports: 5432, exportTo: c", "ports: 5432, addresses: 240.0.0.10"]
  ) {
    assertEquals(await rulesWith(keys), [], keys);
  }
});

Deno.test("virtual IPs: the key in the remedy of a collision ends it, as it is printed", async () => {
  const services = (keys: string) => `defaults: { namespace: shop }
services:
  - { name: db-6463, ports: 5432, endpoints: 192.0.2.1 }
  - { name: db-18261, ports: 5432, endpoints: 192.0.2.2, ${keys} }
`;
  await using colliding = await folder({ "p.yaml": services("") });
  const [{ hint }] = readConfig(colliding.path).findings;
  const [, key] = /`(addresses: .+?)`/.exec(hint!)!;
  await using cured = await folder({ "p.yaml": services(key!) });
  assertEquals(readConfig(cured.path).findings, []);
});

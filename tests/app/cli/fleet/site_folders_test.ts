import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { readSiteFolders } from "../../../../lib/app/cli/fleet/site_folders.ts";
import { registerKinds } from "../../../../lib/app/daemon/config/kinds.ts";
import { ConfigReader } from "../../../../lib/core/config/load.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";
import { Checkout } from "./checkout.ts";

const serviceFile = (name: string): string =>
  `services:\n  - { name: ${name}, hosts: [${name}.test], ports: [80/HTTP], endpoints: [10.0.0.1] }\n`;

function digestIn(checkout: Checkout, site: string): string {
  const expected = readSiteFolders(checkout.path).get(site)!;
  assert("digest" in expected, JSON.stringify(expected));
  return expected.digest;
}

Deno.test("site folders: the digest is that of the edge, without its variables", async () => {
  await using checkout = new Checkout();
  const include = ["services", "../shared/*.yaml", "!draft.yaml", "consul://127.0.0.1:1"];
  checkout.write(
    "fra/pinnace.yaml",
    `include: ${JSON.stringify(include)}\ndefaults: { namespace: "\${SHOP}" }\n${serviceFile("a")}`,
  );
  checkout.write("fra/services/b.yaml", serviceFile("b"));
  checkout.write("fra/services/draft.yaml", "not: [valid\n");
  checkout.write("shared/c.yaml", serviceFile("c"));
  registerKinds();
  const environment = (name: string) => name === "SHOP" ? "shop" : undefined;
  const options = { converter: istioConverter(), environment };
  const edge = new ConfigReader(`${checkout.path}/fra/pinnace.yaml`, options);
  const { ok, stats } = edge.load();
  assertEquals([ok, stats.services], [true, 3]);
  assertEquals([...readSiteFolders(checkout.path).keys()], ["fra"]);
  assertEquals(digestIn(checkout, "fra"), edge.textDigest());
  checkout.write("shared/c.yaml", `${serviceFile("c")}# comment\n`);
  assertNotEquals(digestIn(checkout, "fra"), edge.textDigest());
});

Deno.test("site folders: names, line ends and encodings do not change the digest", async () => {
  await using checkout = new Checkout();
  const forms: Record<string, (text: string) => string | Uint8Array> = {
    plain: (text) => text,
    crlf: (text) => text.replaceAll("\n", "\r\n"),
    marked: (text) => `\ufeff${text}`,
    wide: (text) => Buffer.from(`\ufeff${text}`, "utf16le"),
  };
  for (const [site, encode] of Object.entries(forms)) {
    checkout.write(`${site}/pinnace.yaml`, encode("include: services\n"));
    checkout.write(`${site}/services/${site}.yaml`, encode(serviceFile("a")));
    checkout.write(`${site}/services/other.yaml`, encode(serviceFile("b")));
  }
  // Other releases compare their digests with this one.
  const released = "0e3bbdee4976202f94a1c58f10fe62d257e41e308e1f1aebdd09029768cb2c1d";
  for (const site of Object.keys(forms)) assertEquals(digestIn(checkout, site), released, site);
});

Deno.test("site folders: an include that cannot be followed is named", async () => {
  await using checkout = new Checkout();
  const cases: [string, RegExp][] = [
    ["include: [/etc/pinnace/services]", /`include`: \/etc\/pinnace\/services is an absolute path/],
    ["include: ['C:\\pinnace\\a.yaml']", /is an absolute path/],
    ["include: ['.', '!/etc/a.yaml']", /is an absolute path/],
    ["include: [missing.yaml]", /`include`: missing\.yaml does not exist/],
    ["instance: a\ninclude: [", /pinnace\.yaml:\d+:\d+: /],
  ];
  for (const [text, message] of cases) {
    checkout.write("fra/pinnace.yaml", `${text}\n`);
    const expected = readSiteFolders(checkout.path).get("fra")!;
    assert("error" in expected, text);
    assertMatch(expected.error, message);
  }
});

Deno.test("site folders: only an unloaded file with services or Istio objects is an error", async () => {
  await using checkout = new Checkout();
  checkout.write("fra/pinnace.yaml", 'include: ["services/", "!draft.yaml"]\n');
  checkout.write("fra/services/draft.yaml", serviceFile("draft"));
  const cases: [string, boolean][] = [
    [serviceFile("a"), true],
    ["services:\n  - { name: a\n", true],
    ["{ apiVersion: networking.istio.io/v1, kind: Sidecar, metadata: { name: a } }", true],
    ["services: []", false],
    ["services: { web: { image: nginx } }", false],
    ["{ apiVersion: v1, kind: Config, clusters: [] }", false],
    ["not: [valid", false],
  ];
  for (const [text, isError] of cases) {
    checkout.write("fra/services/deeper/a.yaml", text);
    const { error = "" } = readSiteFolders(checkout.path).get("fra")!;
    assertEquals(error.includes("nothing loads services/deeper/a.yaml,"), isError, text);
  }
});

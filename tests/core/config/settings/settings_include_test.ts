import { assert, assertEquals } from "@std/assert";
import type { XdsSourceSettings } from "../../../../lib/base/model/settings.ts";
import { loadOnce } from "../testdata/load_once.ts";
import { includedFiles, includedServers } from "../../../../lib/core/config/settings/include.ts";
import { formatFinding } from "../../../../lib/base/model/finding.ts";
import { PLAIN_CONVERTER } from "../testdata/plain_converter.ts";
import { hints, input, malformed, normalise, wrong } from "../testdata/settings_input.ts";
import { TempFolder } from "../testdata/temp_folder.ts";

Deno.test("include: separates pull sources from file patterns", () => {
  const { include, pull } = normalise(`
include:
  - xds://tier.example:15010
  - services/
  - xds: "\${TIER}:15012"
    tls: { folder: tls/tier, serverName: tier }
    tokenFile: tier.token
    proxy: "http://proxy:3128"
    headers: { x-site: fra }
    namespaces: [shop, "team-*"]
  - more/*.yaml
`);
  assertEquals(include, ["services/", "more/*.yaml"]);
  assertEquals(pull as readonly XdsSourceSettings[], [
    {
      url: "xds://tier.example:15010",
      address: "tier.example:15010",
      headers: {},
      namespaces: [],
    },
    {
      url: "xds://${TIER}:15012",
      address: "${TIER}:15012",
      tls: { files: { kind: "folder", folder: "tls/tier" }, serverName: "tier" },
      tokenFile: "tier.token",
      proxy: "http://proxy:3128",
      headers: { "x-site": "fra" },
      namespaces: ["shop", "team-*"],
    },
  ]);
});

Deno.test("include: classifies each item as a file or a server", () => {
  const items = input("include: [a, 'xds://b:1', { xds: 'c:1' }, './xds:/d']").include!;
  assertEquals(includedFiles(items), [
    { pattern: "a", index: 0 },
    { pattern: "./xds:/d", index: 3 },
  ]);
  assertEquals(includedServers(items).map(({ url }) => url), ["xds://b:1", "xds://c:1"]);
});

Deno.test("include: a server needs a dialable host:port", () => {
  assertEquals(wrong("include: ['xds://']"), ['error include.0: invalid address ""']);
  assertEquals(wrong("include: ['xds://a']"), [
    'error include.0: invalid address "a"',
  ]);
  assertEquals(wrong("include: ['xds://a:0']"), [
    "error include.0: cannot connect to a:0: the port must not be 0",
  ]);
  assertEquals(wrong("include: [a, { xds: 'xds://a:1' }]"), [
    'error include.1.xds: invalid address "xds://a:1"',
  ]);
  assertEquals(wrong("include: ['xds://${HOST}:1']", { HOST: "a" }), []);
  assertEquals(wrong("include: ['xds://${HOST}:1']"), [
    "error include.0: environment variable HOST is not set",
  ]);
});

Deno.test("include: rejects a duplicate server in any notation", () => {
  assertEquals(wrong("include: ['xds://a:1', b, { xds: '${A}' }]", { A: "a:1" }), [
    "error include.2.xds: items 1 and 3 of `include` refer to the same server",
  ]);
  assertEquals(wrong("include: ['xds://a:1', 'xds://a:2']"), []);
});

Deno.test("include: validates a server's connection settings like a sink's", () => {
  assertEquals(
    wrong(
      "include: [{ xds: 'a.example:1', tokenFile: t, proxy: 'proxy:1', headers: { grpc-x: y } }]",
    ),
    [
      "error include.0.proxy: `proxy` must start with http://",
      "error include.0.headers.grpc-x: header grpc-x cannot be set",
      "warning include.0.tokenFile: token for xds://a.example:1 is sent in plaintext, " +
      "including through the proxy, and can be intercepted",
    ],
  );
  assertEquals(malformed("include: [{ xds: 'a:1', wave: 1 }]"), [
    "include.0.wave: unknown key `wave`; valid keys: xds, tls, tokenFile, proxy, headers, " +
    "namespaces, warmup",
  ]);
  assertEquals(malformed("include: [{ xds: 'a:1', namespaces: [] }]"), [
    "include.0.namespaces: `namespaces` must not be empty; list namespaces, or omit it to " +
    "select all",
  ]);
});

Deno.test("include: rejects schemes other than xds://", () => {
  assertEquals(wrong("include: ['https://a/b.yaml', 'XDS://a:1']"), [
    "error include.0: unsupported scheme https:// in `include`",
    "error include.1: unsupported scheme XDS:// in `include`",
  ]);
  assertEquals(hints("include: ['grpc://a:1']"), [
    "to pull from an MCP-over-xDS server, write xds://a:1",
  ]);
});

Deno.test("include: rejects more than 5000 items", () => {
  const items = (count: number) => `include: [${new Array(count).fill("a").join(", ")}]`;
  assertEquals(malformed(items(5001)), [
    "include: `include` must have at most 5000 items; use a folder or a glob pattern instead",
  ]);
  assertEquals(input(items(5000)).include!.length, 5000);
});

Deno.test("include: shortens an overlong file name in the finding", () => {
  using folder = new TempFolder();
  const long = "x".repeat(9000);
  for (const entry of [long, `${long}/*`, `a/${long}/b.yaml`]) {
    const config = folder.write("c.yaml", `services: []\ninclude: [${entry}]\n`);
    const { findings } = loadOnce(config, { converter: PLAIN_CONVERTER, hostName: "test" });
    assertEquals(findings.length, 1);
    const { message } = findings[0]!;
    assert(
      message.length < 600 && / (?:has a name that is too long|does not exist)$/.test(message),
      message,
    );
  }
});

Deno.test("include: locates a missing file that follows server entries", () => {
  using folder = new TempFolder();
  const config = folder.write(
    "c.yaml",
    "include:\n  - xds://127.0.0.1:1\n  - there.yaml\n  - { xds: '127.0.0.1:2' }\n  - gone.yaml\n",
  );
  folder.write("there.yaml", "services: []\n");
  const { findings, settings } = loadOnce(config, {
    converter: PLAIN_CONVERTER,
    hostName: "test",
  });
  assertEquals(findings.map((f) => formatFinding(f).replace(`${folder.path}/`, "")), [
    "c.yaml:5:5: error: gone.yaml does not exist [config/include]",
  ]);
  assertEquals(settings, undefined);
});

Deno.test("include: an included file cannot include a server", () => {
  using folder = new TempFolder();
  const config = folder.write("c.yaml", "include: [more.yaml]\n");
  folder.write("more.yaml", "include: ['xds://127.0.0.1:1']\nservices: []\n");
  const { findings } = loadOnce(config, { converter: PLAIN_CONVERTER, hostName: "test" });
  assert(
    findings.some(({ message, hint }) =>
      message === "`include` is not allowed here" && hint!.includes("--config file")
    ),
  );
});

import { assert, assertEquals, assertMatch } from "@std/assert";
import { load } from "js-yaml";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import type { Settings } from "../../../../lib/base/model/settings.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { certificateAt, contentOf, fails, modeOf, succeeds } from "../certs/support.ts";
import { pinnace } from "../command.ts";

/** Returns a folder with a CA. The default place depends on the working directory. */
async function withCa(): Promise<TempFolder> {
  const root = await TempFolder.create();
  await succeeds("certs", "ca", root.at("ca"));
  return root;
}

function initArgs(root: TempFolder, role: string, name: string, ...flags: string[]): string[] {
  return ["init", role, name, "--dir", root.at(name), "--ca", root.at("ca"), ...flags];
}

/** Loads a configuration that must have no findings. */
function settingsOf(folder: string): Settings {
  const { findings, result } = readConfig(`${folder}/pinnace.yaml`);
  assertEquals(findings, []);
  return result.settings!;
}

Deno.test("init: without arguments, writes one file that serves on loopback", async () => {
  await using root = await TempFolder.create();
  const folder = root.at("it's new");
  const printed = await succeeds("init", "--dir", folder, "--stdout");
  assertEquals(contentOf(root.path), {});
  const output = await succeeds("init", "--dir", folder);
  assert(output.includes(`  pinnace --config '${root.path}/it'\\''s new/pinnace.yaml'\n`), output);
  assertEquals(contentOf(folder), { "pinnace.yaml": printed });
  assertEquals(settingsOf(folder).listen.map(({ address }) => address), ["127.0.0.1:15010"]);

  await Deno.writeTextFile(`${folder}/pinnace.yaml`, "mine");
  await fails(root.path, [1, /already exists\n.*--force/], "init", "--dir", folder);
  await succeeds("init", "--dir", folder, "--force");
  assertEquals(contentOf(folder), { "pinnace.yaml": printed, "pinnace.yaml.bak": "mine" });
});

Deno.test("init: edges and a receiver in one folder have their own files and ports", async () => {
  await using root = await withCa();
  const hosts = ["--host", "r.example", "--host", "192.0.2.1", "--xds-host", "r.istio-system"];
  const output = await succeeds(...initArgs(root, "receiver", "r", ...hosts));
  assertMatch(output, /pinnace init edge \S+ --receiver r.example --ca \S+\n/);
  for (const name of ["fra", "muc"]) {
    await succeeds(...initArgs(root, "edge", name, "--receiver", "r.example"));
  }
  await succeeds(...initArgs(root, "edge", "fra", "--receiver", "192.0.2.1:443", "--force"));
  const names = ["r", "fra", "muc"];
  assertEquals(names.map((name) => settingsOf(root.at(name)).admin), [
    "127.0.0.1:15114",
    "127.0.0.1:15014",
    "127.0.0.1:15014",
  ]);
  const local = await pinnace(...initArgs(root, "edge", "local"));
  assertMatch(local.stdout, /address is 127.0.0.1:15115/);
  for (const name of names) {
    const files = Object.keys(contentOf(root.at(name)));
    const backups = name === "fra" ? ["pinnace.yaml.bak"] : [];
    assertEquals(files, [
      "pinnace.yaml",
      ...backups,
      "tls",
      "tls/ca.crt",
      "tls/tls.crt",
      "tls/tls.key",
    ]);
    assertEquals(modeOf(root.at(`${name}/tls/tls.key`)), 0o600);
  }
  const renewed = await succeeds(
    "certs",
    "renew",
    root.at("r"),
    root.at("fra/tls/tls.crt"),
    "--ca",
    root.at("ca"),
  );
  assertEquals(renewed.match(/\w+\/tls\/tls.crt/g), ["r/tls/tls.crt", "fra/tls/tls.crt"]);
  assertEquals(names.map((name) => certificateAt(root.at(`${name}/tls/tls.crt`)).subjectAltName), [
    "DNS:r.example, IP Address:192.0.2.1, DNS:r.istio-system",
    "URI:spiffe://pinnace.local/edge/fra",
    "URI:spiffe://pinnace.local/edge/muc",
  ]);
});

Deno.test("init: a receiver opens only the ports that other machines dial", async () => {
  const cases: [string[], string, string][] = [
    [[], "127.0.0.1:9901", "127.0.0.1:15012"],
    [["--host", "::1"], "[::1]:9901", "127.0.0.1:15012"],
    [["--host", "r.example"], ":9901", "127.0.0.1:15012"],
    [["--host", "2001:db8::1", "--xds-host", "r.mesh"], ":9901", ":15012"],
  ];
  await using root = await TempFolder.create();
  for (const [flags, receive, listen] of cases) {
    await succeeds("init", "receiver", ...flags, "--dir", root.at("r"), "--tls", "/t", "--force");
    const settings = settingsOf(root.at("r"));
    assertEquals([settings.receive!.address, settings.listen[0]!.address], [receive, listen]);
    assertEquals(settings.receive!.insecure, false);
  }
});

Deno.test("init: values stay text in the YAML", async () => {
  await using root = await TempFolder.create();
  const cases = [
    ["true", "/a: b #c"],
    ["1e3", "/${HOME}/$&"],
    ["010", `/"q'\\`],
    ["no", "/ä\u2028"],
  ];
  for (const [name, tls] of cases as [string, string][]) {
    const flags = ["--tls", tls, "--receiver", "[::1]:1", "--dir", root.at("e"), "--stdout"];
    const config = load(await succeeds("init", "edge", name, ...flags)) as Record<string, unknown>;
    assertEquals(
      [config.instance, config.sinks],
      [name, [
        { name: "receiver", address: "[::1]:1", tls: tls.replaceAll("$", () => "$$") },
      ]],
    );
  }
  assertEquals(contentOf(root.path), {});
});

Deno.test("init: warns if the receiver beside an edge would not work with it", async () => {
  await using root = await withCa();
  await succeeds(...initArgs(root, "receiver", "r", "--host", "r.example"));
  const warning = async (name: string, ...flags: string[]) =>
    (await pinnace(...initArgs(root, "edge", name, ...flags))).stderr;
  assertMatch(await warning("a", "--receiver", "x.example"), /^warning: .* not for x.example/);
  const otherDomain = ["--receiver", "r.example", "--trust-domain", "example.org"];
  assertMatch(await warning("b", ...otherDomain), /^warning: .* does not allow spiffe:/);
});

Deno.test("init: bad input is explained and writes nothing", async () => {
  await using root = await withCa();
  const cases: [RegExp, string, string, ...string[]][] = [
    [/not a valid name/, "edge", "a b"],
    [/not a valid name/, "edge", "192.0.2.1"],
    [/only the host/, "edge", "e", "--receiver", "https://r.example"],
    [/would be invalid/, "edge", "e", "--receiver", "r.example:0"],
    [/cannot be a wildcard/, "edge", "e", "--receiver", "*.a.example"],
    [/would be invalid/, "edge", "e", "--admin", "x\nlisten: 0.0.0.0:1"],
    [/not a valid trust domain/, "edge", "e", "--trust-domain", "*"],
    [/cannot be used with/, "edge", "e", "--tls", "t"],
    [/too many arguments/, "edge", "e", "extra"],
    [/omit the port/, "receiver", "r", "--host", "r.example:9901"],
    [/also used by/, "receiver", "r", "--admin", "127.0.0.1:9901"],
  ];
  for (const [message, role, name, ...flags] of cases) {
    await fails(root.path, [2, message], ...initArgs(root, role, name, ...flags));
  }
  await fails(
    root.path,
    [2, /use cluster, edge or receiver/],
    "init",
    "reciever",
    "--dir",
    root.path,
  );
  await fails(root.path, [2, /Did you mean receiver/], "init", "reciever", "--host", "x");
  await fails(root.path, [1, /pass --ca \S+\/ca\n/], "init", "edge", "--dir", root.at("e"));
  await fails(root.path, [1, /CA key .* would be copied/], ...initArgs(root, "edge", "ca"));
  const mistyped = ["--dir", root.at("e"), "--ca", root.at("typo")];
  await fails(root.path, [1, /typo\/ca.crt does not exist/], "init", "edge", ...mistyped);

  await Deno.mkdir(root.at("e/pinnace.yaml"), { recursive: true });
  await fails(root.path, [1, /cannot write/], ...initArgs(root, "edge", "e", "--force"));
});

Deno.test("init: each edge has its own example service", async () => {
  const names = ["fra", "Fra", "a-b", "a.b", "a_b", ...[55, 56, 63].map((n) => "a".repeat(n))];
  const hosts = new Set<string>();
  for (const name of names) {
    const config = await succeeds("init", "edge", name, "--tls", "/t", "--stdout");
    hosts.add(/name: ([a-z\d-]{1,63}) # the host/.exec(config)![1]!);
  }
  assertEquals(hosts.size, names.length);
});

Deno.test("init: --force keeps every replaced configuration, unread by the loader", async () => {
  await using root = await withCa();
  const init = initArgs(root, "edge", "fra");
  await succeeds(...init);
  const choices = /--force replaces .*backup.*\n.*change the receiver.*\n.*certs issue \S+ spiffe:/;
  await fails(root.path, [1, choices], ...init);
  await succeeds(...init, "--force");
  const backups = { "pinnace.yaml.bak": [0xff, 1], "pinnace.yaml.2.bak": [0xff, 2] };
  for (const [name, bytes] of Object.entries(backups)) {
    await Deno.writeFile(root.at("fra/pinnace.yaml"), new Uint8Array(bytes));
    assert((await succeeds(...init, "--force")).includes(`as ${root.at("fra")}/${name}.\n`));
  }
  for (const [name, bytes] of Object.entries(backups)) {
    assertEquals([...Deno.readFileSync(root.at(`fra/${name}`))], bytes);
  }
  assertEquals(readConfig(root.at("fra")).findings, []);
});

Deno.test("init: a receiver's hints cover istiod and the names it already has", async () => {
  await using root = await withCa();
  const init = (host: string) => initArgs(root, "receiver", "r", "--host", host);
  assertMatch(await succeeds(...init("a.example")), /add --xds-host/);
  await fails(root.path, [1, /issue \S+ a.example b.example --server/], ...init("b.example"));
  assertMatch((await pinnace(...init("b.example"), "--force")).stderr, /drops a.example;/);
});

Deno.test("init: --force never replaces a certificate with one from a new CA", async () => {
  await using root = await withCa();
  await succeeds(...initArgs(root, "receiver", "r"));
  await fails(
    root.path,
    [1, /no CA in \.\/ca to reissue/],
    "init",
    "receiver",
    "--force",
    "--dir",
    root.at("r"),
  );
});

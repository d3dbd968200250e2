/** Tests the keys of tunnels, and the findings of `validate` about them. */
import { assertEquals, assertMatch } from "@std/assert";
import { readConfig } from "../../../lib/app/cli/read_config.ts";
import { expandTunnel } from "../../../lib/core/config/settings/expand_tunnel.ts";
import { formatFinding } from "../../../lib/base/model/finding.ts";
import { pinnace } from "../../app/cli/command.ts";
import { Authority, TempFolder } from "../net/tls/certificates.ts";

const sink = (keys: string) => `sinks: [{ name: hq, address: "hq.example.org:9901", ${keys} }]\n`;
const receive = (tunnel: string) => `receive: { address: ":9901", tls: tls, tunnel: ${tunnel} }\n`;
const at = (address: string) => receive(`{ address: "${address}", ports: 21000-21999 }`);
const range = (ports: string) => receive(`{ address: 10.0.0.5, ports: ${ports} }`);

Deno.test("tunnel keys: the short forms get their defaults, and `false` leaves no trace", async () => {
  await using folder = await TempFolder.create();
  const settingsOf = async (text: string) => {
    const { findings, result } = readConfig(await folder.write("a.yaml", text));
    assertEquals(findings.filter(({ severity }) => severity === "error"), []);
    return result.settings!;
  };
  const both = await settingsOf(sink("tls: tls, tunnel: true") + at("${POD_IP:-10.0.0.5}"));
  assertEquals(both.sinks[0]!.tunnel, { allowLocal: false });
  const ports = { first: 21000, last: 21999 };
  assertEquals(expandTunnel(both.receive!.tunnel!, () => "FD00:0::5"), {
    ok: true,
    tunnel: { address: "fd00::5", ports, portsPerSite: 250, connectionsPerSite: 2048 },
  });
  assertEquals(await settingsOf(sink("tunnel: false")), await settingsOf(sink("wave: 1")));
});

Deno.test("tunnel keys: each mistake has one error, with its position and a remedy", async () => {
  await using folder = await TempFolder.create();
  const cases: readonly (readonly [string, RegExp])[] = [
    [sink("tunnel: true"), /requires mutual TLS.*; set `tls`/],
    [sink("tls: { ca: ca.crt }, tunnel: true"), /no client certificate/],
    [sink("tls: tls, tunnel: { ports: 1-2 }"), /set it in `receive.tunnel`/],
    ["sinks: [{ kubernetes: {}, tunnel: true }]", /a tunnel ends at a Pinnace receiver/],
    [at("10.0.0.5").replace("tls: tls", "insecure: true"), /requires mutual TLS/],
    [receive("true"), /write \{ address: 10.0.0.5, ports/],
    ...["0.0.0.0", "::", "::ffff:0.0.0.0", "224.0.0.1"].map((one) =>
      [at(one), /one machine/] as const
    ),
    ...["hq.example.org", "10.0.0.05", "fe80::1%eth0"].map((one) =>
      [at(one), /not an IP/] as const
    ),
    [at("10.0.0.5:21000"), /belongs in `ports`/],
    [at("${PINNACE_UNSET}"), /PINNACE_UNSET is not set/],
    ...["21000", "[21000, 21999]", "2-1", "0-5", "1-70000", "1..5"]
      .map((one) => [range(one), /write FIRST-LAST/] as const),
    [range("21000-21999, mesh: sidecar"), /ambient/],
    [range("21000-21999, mesh: ambient"), /needs a receiver replica.*; install the receiver chart/],
    [range("15002-15008, mesh: ambient"), /15006, on which ztunnel listens/],
    [range("21000-21999, trustDomain: a/b"), /lower-case name/],
    [range("9000-9999"), /includes the port of `receive`/],
    [range("15014-15020"), /includes the port of `admin`/],
    [
      'services: [{ name: a, ports: [80], annotations: { pinnace-tunnel: "true" } }]',
      /only be "false"/,
    ],
    [
      "{ apiVersion: networking.istio.io/v1, kind: WorkloadEntry, spec: { address: 10.0.0.1 }, " +
      'metadata: { name: a, annotations: { pinnace-tunnel: "off" } } }',
      /only be "false"/,
    ],
  ];
  const wrong: string[] = [];
  for (const [text, expected] of cases) {
    const errors = readConfig(await folder.write("a.yaml", text)).findings
      .filter(({ severity }) => severity === "error").map(formatFinding).join("\n");
    if (!expected.test(errors) || !/^\S+:1:\d+: .*$/.test(errors)) wrong.push(`${text}: ${errors}`);
  }
  assertEquals(wrong, []);
});

Deno.test("validate: reports the services that a sink is sent but its tunnel cannot carry", async () => {
  await using folder = await TempFolder.create();
  const config = `${
    sink("tls: ., tunnel: true")
  }peers: [{ match: { sink: hq }, namespaces: [default] }]
services:
  - { name: dns, ports: [53/UDP], endpoints: [10.0.0.1] }
  - { name: wild, hosts: ["*.example.com"], ports: [443/TLS] }
  - { name: direct, ports: [54/UDP], endpoints: [10.0.0.1], tunnel: false }
  - { name: unsent, namespace: lab, ports: [55/UDP], endpoints: [10.0.0.1] }
  - { name: own, ports: [80/HTTP], endpoints: [127.0.0.1] }
`;
  await folder.writeTls({ ca: (await Authority.create("test")).cert });
  const { code, stdout } = await pinnace("validate", await folder.write("a.yaml", config));
  const lines = stdout.split("\n").filter((line) => line.includes("[tunnel/"));
  assertEquals([code, lines.length], [1, 2], stdout);
  assertMatch(lines[0]!, /:4:\d+: error: default\/dns: .*UDP port 53.*`tunnel: false`/);
  assertMatch(lines[1]!, /:5:\d+: error: default\/wild: .*resolution NONE/);
  assertMatch(stdout, /the folder has no client certificate/);
});

Deno.test("tunnel keys: one that has no effect gets a warning", async () => {
  await using folder = await TempFolder.create();
  const warningsOf = async (text: string) =>
    readConfig(await folder.write("a.yaml", text)).findings
      .filter(({ rule }) => rule === "config/value").map(formatFinding).join("\n");
  const service = (keys: string) =>
    `services: [{ name: a, ports: 80/HTTP, endpoints: 10.0.0.1, ${keys} }]\n`;
  const manifest = (keys: string) =>
    "{ apiVersion: networking.istio.io/v1, kind: WorkloadEntry, spec: { address: 10.0.0.1 }, " +
    `metadata: { name: a, ${keys} } }`;

  const expecting = service("tunnel: true");
  assertMatch(await warningsOf(expecting + sink("tls: tls")), /:1:\d+: warning: .*no sink has a/);
  assertEquals(await warningsOf(expecting + sink("tls: tls, tunnel: true")), "");
  const mistakes = [
    'labels: { pinnace-tunnel: "false" }',
    'annotations: { pinnace/tunnel: "false" }',
    'annotations: { pinnace.io/tunnel: "false" }',
  ];
  const labelled = `address: 10.0.0.1, ${mistakes[0]}`;
  const onEndpoints = [
    service("").replace("10.0.0.1", `[{ ${labelled} }]`),
    manifest("").replace("address: 10.0.0.1", labelled),
  ];
  for (const text of onEndpoints) assertMatch(await warningsOf(text), /no effect on the tunnel/);
  for (const form of [service, manifest]) {
    assertEquals(await warningsOf(form('annotations: { pinnace-tunnel: "false" }')), "");
    for (const keys of mistakes) {
      assertMatch(await warningsOf(form(keys)), /:1:\d+: warning: .*no effect on the tunnel/);
    }
  }
});

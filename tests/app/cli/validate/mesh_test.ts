import { assertEquals, assertMatch } from "@std/assert";
import type { FindingsReport } from "../../../../lib/app/cli/validate/findings_report.ts";
import { folder, pinnace } from "../command.ts";

/** Returns the line and rule of each warning. */
async function warnings(text: string, kind: string): Promise<string[]> {
  await using dir = await folder({ "p.yaml": text });
  const { code, stdout } = await pinnace("validate", dir.path, "--as", kind, "-o", "json");
  assertEquals(code, 0, stdout);
  const { findings }: FindingsReport = JSON.parse(stdout);
  return findings.filter(({ severity }) => severity === "warning").map(({ line, rule }) =>
    `${line} ${rule}`
  );
}

function manifest(kind: string, spec: string): string {
  return `---\napiVersion: networking.istio.io/v1\nkind: ${kind}\nmetadata: { name: x }\nspec:\n${spec}\n`;
}

const WAYPOINT = "  labels: { istio.io/use-waypoint: w }\n";
const SERVICE = `services:
- name: a
  ports: 80/HTTP
  endpoints: [{ address: 192.0.2.1, labels: { version: v1 }, locality: eu }]
`;

Deno.test("validate --as ambient: traffic settings need a waypoint, and exportTo is lost", async () => {
  const text = `${SERVICE}  split: { v1: 1 }\n  failover: eu\n  exportTo: .\n`;
  assertEquals(await warnings(text, "ambient"), [
    "5 ambient/waypoint",
    "6 ambient/waypoint",
    "7 ambient/export-to",
  ]);
  assertEquals(await warnings(text + WAYPOINT, "ambient"), ["7 ambient/export-to"]);
  assertEquals(await warnings(text, "istio"), []);
});

Deno.test("validate --as ambient: rules need a waypoint", async () => {
  for (
    const rule of [
      manifest("DestinationRule", "  host: a"),
      manifest(
        "VirtualService",
        "  hosts: [a]\n  http: [{ route: [{ destination: { host: a } }] }]",
      ),
    ]
  ) {
    assertEquals(await warnings(SERVICE + rule, "ambient"), ["10 ambient/waypoint"]);
    assertEquals(await warnings(SERVICE + WAYPOINT + rule, "ambient"), []);
  }
});

Deno.test("validate --as ambient: reports the misread endpoints of manifests only", async () => {
  const spec = `  hosts: [a.test]
  ports: [{ name: http, number: 80, protocol: HTTP }]
  resolution: STATIC
  endpoints:
  - { address: 192.0.2.1 }
  - { address: 192.0.2.1, ports: { http: 81 }, network: east }
  - { address: 192.0.2.2 }`;
  assertEquals(await warnings(manifest("ServiceEntry", spec), "ambient"), [
    "11 ambient/same-address",
    "12 ambient/network",
  ]);
  assertEquals(await warnings(`services:\n- name: a\n${spec}\n`, "ambient"), []);
});

Deno.test("validate --as ambient: reports a DNS entry that selects nothing", async () => {
  const entry = (resolution: string) =>
    manifest(
      "ServiceEntry",
      `  hosts: [a.test]
  ports: [{ name: http, number: 80, protocol: HTTP }]
  resolution: ${resolution}
  workloadSelector: { labels: { app: a } }`,
    );
  const workload = manifest("WorkloadEntry", "  address: vm.example.org\n  labels: { app: a }");
  assertEquals(await warnings(entry("DNS"), "ambient"), ["9 ambient/empty-dns-entry"]);
  assertEquals(await warnings(entry("DNS") + workload, "ambient"), []);
  assertEquals(await warnings(entry("STATIC"), "ambient"), []);
});

Deno.test("validate --as sidecar: reports names without DNS, and captured ports", async () => {
  const text = `include: consul://127.0.0.1:8500
services:
- { name: a, ports: 80/HTTP, endpoints: 192.0.2.1 }
- { name: b, ports: 443/TLS, hosts: api.example.com }
- { name: c, ports: 5432, hosts: db.example.com, endpoints: 192.0.2.1 }
`;
  const names = ["1 sidecar/dns-capture", "3 sidecar/dns-capture"];
  assertEquals(await warnings(text.replace("5432,", "5432, addresses: [],"), "sidecar"), names);
  const spec = "  hosts: [a.example.com]\n  resolution: DNS\n  ports: [{ name: a, number: 1 }]";
  assertMatch((await warnings(manifest("ServiceEntry", spec), "sidecar")).join(), /captured-port/);
  assertEquals(await warnings(`${text}defaults: { addresses: auto }\n`, "sidecar"), [
    ...names,
    "5 sidecar/dns-capture",
  ]);
});

Deno.test("validate: a shared host is reported once, for a mesh or with a sink", async () => {
  const text = `services:
- { name: a, ports: 80/HTTP, hosts: a.example.com }
- { name: b, ports: 81/TLS, hosts: a.example.com }
`;
  const withSink = `${text}sinks: 127.0.0.1:1\n`;
  assertEquals(await warnings(text, "istio"), []);
  assertEquals(await warnings(text, "sidecar"), ["3 pinnace/shared-host"]);
  assertEquals(await warnings(withSink, "istio"), ["3 pinnace/shared-host"]);
  assertEquals(await warnings(withSink, "ambient"), ["3 pinnace/shared-host"]);
});

Deno.test("validate --as sidecar: finds a registry's entry in a later document", async () => {
  const rule = manifest("DestinationRule", "  host: a.service.consul");
  const text = `${rule}---\ninclude: consul://127.0.0.1:8500\n`;
  assertEquals(await warnings(text, "sidecar"), ["8 sidecar/dns-capture"]);
});

Deno.test("validate --as: names a split that gateways ignore, and a network that needs one", async () => {
  const notes = async (text: string, kind: string): Promise<string[]> => {
    await using dir = await folder({ "p.yaml": text });
    const { stdout } = await pinnace("validate", dir.path, "--as", kind, "-o", "json");
    const { findings }: FindingsReport = JSON.parse(stdout);
    return findings.filter(({ rule }) => rule.startsWith("mesh/"))
      .map(({ line, rule }) => `${line} ${rule}`);
  };
  const text = `${SERVICE.replace("locality", "network")}  split: { v1: 1 }\n`;
  const both = ["4 mesh/network-gateway", "5 mesh/gateway-split"];
  for (const kind of ["sidecar", "ambient"]) assertEquals(await notes(text, kind), both);
  assertEquals(await notes(SERVICE, "ambient"), []);
  const sinks = "sinks: [{ address: 127.0.0.1:1, tls: tls, tunnel: true }]\n";
  assertEquals(await notes(text + sinks, "ambient"), ["5 mesh/gateway-split"]);
  assertEquals(await notes(`${text}  tunnel: false\n${sinks}`, "ambient"), both);
  const workload = manifest("WorkloadEntry", "  address: 192.0.2.1\n  network: fra");
  assertEquals(await notes(workload, "ambient"), ["7 mesh/network-gateway"]);
});

/** Tests the Envoy view where a listener must detect the protocol or go by address. */
import { sortedMapOf } from "../../../../lib/base/util/sorted_map.ts";
import { assertEquals } from "@std/assert";
import type { Service } from "../../../../lib/base/model/service.ts";
import { PLAIN_TRAFFIC } from "../../../../lib/core/view/rules/traffic_rules.ts";
import type { JsonObject } from "../../../../lib/base/wire/proto_json.ts";
import { httpOptions } from "../../../../lib/core/view/envoy/upstream.ts";
import type { ClusterPolicy } from "../../../../lib/core/view/rules/traffic_policies.ts";
import { aService, CONTEXT } from "../services.ts";
import { resourcesOf, viewOf } from "./envoy_world.ts";

function on(name: string, protocol: string, extra: Partial<Service> = {}): Service {
  return aService(`x/${name}`, { ports: [{ name: "p", number: 90, protocol }], ...extra });
}

/** Summarizes port 90: its chains, who takes unknown hosts in each route configuration, findings. */
function portOf(...services: Service[]) {
  const view = viewOf({
    services: sortedMapOf(services.map((service) => {
      const key = `x/${service.name}`;
      return [key, { key, service, traffic: PLAIN_TRAFFIC }];
    })),
    context: CONTEXT,
  });
  const { LDS, RDS, CDS } = resourcesOf(view);
  const listener = LDS!["outbound|90"]!;
  const anyHost = Object.entries(RDS!).flatMap(([routes, { virtualHosts }]) =>
    (virtualHosts as JsonObject[]).filter(({ domains }) => (domains as string[]).includes("*"))
      .map(({ name }) => `${routes} to ${name}`)
  );
  return {
    listener,
    clusters: CDS!,
    chains: (listener["filterChains"] as JsonObject[]).map(({ name }) => name),
    anyHost,
    findings: view.findings.map(({ key, rule }) => `${key} ${rule}`),
  };
}

Deno.test("envoy detection: serves HTTP and TCP, and does not wait long for a silent client", () => {
  const { listener, clusters, chains, anyHost, findings } = portOf(on("a", ""));
  assertEquals(chains, ["http", "tcp outbound|90||a.x"]);
  assertEquals([anyHost, findings], [["90 to other hosts as a.x:90"], []]);
  assertEquals(listener["listenerFiltersTimeout"], "1s");
  assertEquals(listener["continueOnListenerFiltersTimeout"], true);
  const [options] = Object.values(clusters["outbound|90||a.x"]!["typedExtensionProtocolOptions"]!);
  assertEquals(Object.keys(options), ["@type", "useDownstreamProtocolConfig"]);
});

Deno.test("envoy detection: unknown hosts follow the other connections unless HTTP is declared", () => {
  const two = portOf(on("a", ""), on("b", ""));
  assertEquals(
    [two.anyHost, two.findings],
    [["90 to other hosts as a.x:90"], ["x/b view/port-taken"]],
  );
  assertEquals(portOf(on("a", ""), on("b", "HTTP")).anyHost, []);
  assertEquals(portOf(on("a", "TCP"), on("b", "")).anyHost, []);
  assertEquals(portOf(on("a", ""), on("b", "TCP")).anyHost, ["90 to other hosts as a.x:90"]);
});

Deno.test("envoy detection: an address selects its service unless HTTP is declared there", () => {
  const at = { addresses: ["240.0.0.1"] };
  const beside = portOf(on("a", "", at), on("b", "TCP"));
  assertEquals(beside.chains, [
    "http outbound|90||a.x at 240.0.0.1/32",
    "tcp outbound|90||a.x at 240.0.0.1/32",
    "tcp outbound|90||b.x",
  ]);
  assertEquals([beside.anyHost, beside.findings], [["a.x:90 to a.x:90"], ["x/b view/shared-port"]]);
  assertEquals(portOf(on("a", "", at), on("b", "HTTP", at)).chains, [
    "http",
    "http beside tcp at 240.0.0.1/32",
    "tcp outbound|90||a.x at 240.0.0.1/32",
  ]);
});

Deno.test("envoy detection: only the first of several DNS hosts gets TCP connections", () => {
  const dns = { hosts: ["a.test", "b.test"], resolution: "DNS", endpoints: [] } as const;
  const { chains, findings } = portOf(on("a", "TCP", { ...dns, addresses: ["240.0.0.1"] }));
  assertEquals(chains, ["tcp outbound|90||a.test at 240.0.0.1/32"]);
  assertEquals(findings, ["x/a view/port-taken"]);
});

Deno.test("envoy detection: an address of only one TLS service selects it whatever the SNI", () => {
  const at = { addresses: ["240.0.0.1", "10.0.0.0/8"] };
  const dns = { hosts: ["a.test", "b.test"], resolution: "DNS", endpoints: [] } as const;
  assertEquals(portOf(on("a", "TLS", { ...dns, ...at })).chains.slice(2), [
    "tls outbound|90||b.test at 240.0.0.1/32",
    "any name outbound|90||a.test at 240.0.0.1/32",
  ]);
  assertEquals(portOf(on("a", "TLS", at), on("b", "TLS", at)).chains.length, 2);
});

Deno.test("envoy detection: keeps the client's HTTP version despite h2UpgradePolicy", () => {
  const service = on("a", "");
  const optionsWith = (h2UpgradePolicy: string) => {
    const policy = { connectionPool: { http: { h2UpgradePolicy } } } as ClusterPolicy;
    return httpOptions({ service, port: service.ports[0]!, policy });
  };
  assertEquals(optionsWith("UPGRADE"), optionsWith("DEFAULT"));
});

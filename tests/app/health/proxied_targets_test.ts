import { once } from "node:events";
import net from "node:net";
import { assertEquals, assertStrictEquals } from "@std/assert";
import { ProxiedTargets } from "../../../lib/app/health/proxied_targets.ts";
import { checkedEndpoints } from "../../../lib/app/health/target.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { destinationRuleCodec } from "../../../lib/base/wire/messages.ts";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { recordResource } from "../../../lib/core/config/services/records.ts";
import { emptySnapshot } from "../../../lib/core/snapshot/snapshot.ts";
import { loadKeys } from "../../core/config/services/load_service.ts";
import { SETTINGS } from "../../core/snapshot/snapshots.ts";
import { until } from "../../interop/lib/wait.ts";
import { flagsOf, ping } from "../cli/ping/rig.ts";
import { quickLaunch, Running } from "../daemon/running.ts";

const V2 = { proxyProtocol: { version: "V2" } };

function serviceWith(keys: object) {
  const all = {
    ports: ["80:8080/HTTP"],
    endpoints: ["10.0.0.1"],
    healthCheck: { http: "/" },
    ...keys,
  };
  const lines = Object.entries(all).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
  return loadKeys(lines.join("\n")).loaded!.service;
}

/** A snapshot with the service's own rules, and with `manifests` in its namespace. */
function snapshotOf(service, manifests: object[] = []) {
  const { name, namespace } = service;
  const own = convertService(service).resources.filter(({ kind }) => kind === "DestinationRule");
  const written = manifests.map((spec, index) => {
    const metadata = { name: `rule-${index}`, namespace, labels: {}, annotations: {} };
    return encodeResource(metadata, destinationRuleCodec.pack({ host: service.hosts[0], ...spec }));
  });
  const empty = emptySnapshot(SETTINGS);
  const rules = empty.collections.get("DestinationRule")!
    .patch([...own.map(({ resource }) => resource), ...written], []);
  return {
    ...empty,
    collections: new Map(empty.collections).set("DestinationRule", rules),
    services: empty.services.patch(
      [recordResource(`${namespace}/${name}`, { file: "p.yaml", service })],
      [],
    ),
  };
}

function headersOf(keys: object, ...manifests: object[]): string {
  const service = serviceWith(keys);
  const snapshot = snapshotOf(service, manifests);
  const proxied = new ProxiedTargets(() => [snapshot]);
  return checkedEndpoints(service).map(({ target }) => proxied.of(target).proxyProtocol ?? "none")
    .join();
}

Deno.test("proxied targets: a service's key gives a check the header on the ports on which callers have it", () => {
  const pool = { connectionPool: { tcp: { maxConnections: 9 } } };
  const ownSettings = (number) => ({ ...V2, portLevelSettings: [{ port: { number }, ...pool }] });
  const headers = [
    { trafficPolicy: { proxyProtocol: {} } },
    { trafficPolicy: V2, healthCheck: { tcp: true } },
    { trafficPolicy: ownSettings(81), ports: ["80/HTTP", "81/HTTP"] },
    { trafficPolicy: V2, toCluster: 20 },
    { trafficPolicy: ownSettings(80) },
    { trafficPolicy: V2, healthCheck: { http: "/", port: 9000 } },
    { trafficPolicy: pool },
  ].map((keys) => headersOf(keys));
  assertEquals(headers.join(), "V1,V2,V2,V2,none,none,none");
});

Deno.test("proxied targets: so does the manifest that Istio applies to the endpoint", () => {
  const hosts = { hosts: ["a.corp.test", "b.corp.test"] };
  const wildcard = { host: "*.corp.test", trafficPolicy: V2 };
  const endpoints = ["v1", "v2"].map((version, n) => ({
    address: `10.0.0.${n}`,
    labels: { version },
  }));
  const subsets = [{ name: "new", labels: { version: "v2" }, trafficPolicy: V2 }];
  assertEquals(headersOf({}, { trafficPolicy: V2 }), "V2");
  assertEquals(headersOf({}, { host: "other.test", trafficPolicy: V2 }), "none");
  assertEquals(headersOf(hosts, wildcard), "V2");
  assertEquals(headersOf(hosts, { host: "b.corp.test", trafficPolicy: V2 }), "V2");
  assertEquals(headersOf({ hosts: ["a.corp.test"] }, wildcard, {}), "none");
  assertEquals(headersOf({ endpoints }, { subsets }), "none,V2");
});

Deno.test("proxied targets: the newest snapshot with the service decides, and a copy keeps its identity", () => {
  const service = serviceWith({});
  const [{ target }] = checkedEndpoints(service);
  const withRule = snapshotOf(service, [{ trafficPolicy: V2 }]);
  let snapshots = [emptySnapshot(SETTINGS), withRule];
  const proxied = new ProxiedTargets(() => snapshots);
  const copy = proxied.of(target);
  assertEquals(copy.proxyProtocol, "V2");
  assertStrictEquals(proxied.of(target), copy);
  snapshots = [];
  assertStrictEquals(proxied.of(target), copy);
  snapshots = [snapshotOf(service), withRule];
  assertEquals(proxied.of(target).proxyProtocol, undefined);
});

const SIMPLE = { tls: { mode: "SIMPLE" } };
const OWN_CA = { tls: { mode: "SIMPLE", caCertificates: "/etc/own-ca.crt" } };
const TCP_CHECK = { healthCheck: { tcp: true } };

/** Returns for each endpoint "plain", or the CA that its check trusts. */
function trustOf(keys: object, ...manifests: object[]): string {
  const service = serviceWith({ hosts: ["a.corp.test"], ...keys });
  const snapshot = snapshotOf(service, manifests);
  const proxied = new ProxiedTargets(() => [snapshot]);
  return checkedEndpoints(service).map(({ target }) => proxied.of(target).check.tls)
    .map((tls) => tls === undefined ? "plain" : tls.files.ca ?? "system").join();
}

Deno.test("proxied targets: a check encrypts on the ports on which `trafficPolicy` does", () => {
  const onPort = (number) => ({ portLevelSettings: [{ port: { number }, ...SIMPLE }] });
  const ports = ["80:8080/HTTP", "81/HTTP"];
  assertEquals(trustOf({ ports, trafficPolicy: onPort(80) }), "system");
  assertEquals(trustOf({ ports, trafficPolicy: onPort(81) }), "plain");
  assertEquals(trustOf({ trafficPolicy: OWN_CA }), "/etc/own-ca.crt");
  assertEquals(trustOf({ trafficPolicy: SIMPLE, ...TCP_CHECK }), "system");
  assertEquals(trustOf({ trafficPolicy: OWN_CA, ...TCP_CHECK }), "plain");
  assertEquals(trustOf({ trafficPolicy: SIMPLE, healthCheck: { http: "/", tls: false } }), "plain");
});

Deno.test("proxied targets: a check encrypts where a manifest does, without opening its files", () => {
  const endpoints = ["v1", "v2"]
    .map((version, n) => ({ address: `10.0.0.${n}`, labels: { version } }));
  const subsets = (trafficPolicy) => [{ name: "new", labels: { version: "v2" }, trafficPolicy }];
  const disabled = subsets({ tls: { mode: "DISABLE" } });
  assertEquals(trustOf({}, { host: "*.corp.test", trafficPolicy: SIMPLE }), "system");
  assertEquals(trustOf({}, { trafficPolicy: OWN_CA }), "system");
  assertEquals(trustOf(TCP_CHECK, { trafficPolicy: OWN_CA }), "plain");
  assertEquals(trustOf({ endpoints }, { subsets: subsets(SIMPLE) }), "plain,system");
  assertEquals(
    trustOf({ endpoints }, { trafficPolicy: SIMPLE, subsets: disabled }),
    "system,plain",
  );
  const byNumber = { ports: ["80/HTTP"], healthCheck: { http: "/", port: 9443 }, tls: true };
  assertEquals(trustOf({ ...byNumber, endpoints: ["10.0.0.1:9443", "10.0.0.2"] }), "system,plain");
});

Deno.test("proxied targets: a wave's check keeps its TLS when the newest version leaves the port", () => {
  const [old, newest] = ["80:9443/HTTP", "80:8080/HTTP"].map((one) =>
    serviceWith({ ports: [one] })
  );
  const snapshots = [snapshotOf(newest), snapshotOf(old, [{ trafficPolicy: SIMPLE }])];
  const proxied = new ProxiedTargets(() => snapshots);
  const encrypts = (service) => "tls" in proxied.of(checkedEndpoints(service)[0].target).check;
  assertEquals([encrypts(old), encrypts(newest)], [true, false]);
});

Deno.test("proxied targets: checks and ping follow a manifest that is added while they run", async () => {
  const heard: string[] = [];
  await using backend = net.createServer((socket) => {
    let text = "";
    socket.on("error", () => {}).on("data", (chunk) => {
      text += chunk;
      if (!text.startsWith("PROXY ")) return void socket.destroy();
      if (!text.endsWith("\r\n\r\n")) return;
      heard.push(text.split("\r\n")[1]!.split(" ")[1]!);
      socket.end("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    });
  });
  await once(backend.listen(0, "127.0.0.1"), "listening");
  const { port } = backend.address() as net.AddressInfo;
  const services = (web: number) => `services:
  - name: web
    hosts: [web.corp.test]
    ports: ["${web}:${port}/HTTP"]
    endpoints: [127.0.0.1]
    healthCheck: { http: /health, interval: 200ms }
  - name: db
    hosts: [db.corp.test]
    addresses: [auto]
    ports: ["${web + 1}:${port}/TCP"]
    endpoints: [127.0.0.1]
    healthCheck: { http: /primary, port: ${port}, interval: 200ms, primary: true }`;
  const rule = `
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: proxied }
spec:
  host: "*.corp.test"
  trafficPolicy:
    proxyProtocol: {}
    portLevelSettings:
      - { port: { number: 80 }, loadBalancer: { simple: RANDOM } }
      - { port: { number: 81 }, loadBalancer: { simple: RANDOM } }`;
  await using running = await Running.start(quickLaunch(), services(80));
  const pingWeb = () => ping("web", "--path", "/ping", ...flagsOf(running));
  assertEquals((await pingWeb()).ok, false);
  // The rule leaves out the first ports, so the checks need the services' new ones too.
  await running.write(services(90) + rule);
  await until("both checks pass", () => heard.includes("/health") && heard.includes("/primary"));
  await until("ping passes", async () => (await pingWeb()).ok);
  assertEquals(heard.includes("/ping"), true);
});

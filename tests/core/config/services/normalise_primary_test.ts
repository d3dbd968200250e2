import { assertEquals, assertMatch } from "@std/assert";
import { renderResource } from "../../../../lib/core/convert/render.ts";
import { Case } from "../testdata/manifest_case.ts";

const HOST = "db.corp.example";
const CHECK = { http: "/primary", port: 8008, primary: true };
const DATABASE = {
  name: "db",
  hosts: [HOST],
  addresses: [],
  ports: ["5432/TCP"],
  endpoints: ["192.0.2.1", "192.0.2.2"],
  healthCheck: CHECK,
};
const TWICE = [50, 50].map((weight) => ({ destination: { host: HOST }, weight }));

function load(...documents: object[]) {
  const text = documents.map((one) => JSON.stringify(one)).join("\n---\n");
  using conf = new Case({ "istio/a.yaml": `${text}\n` });
  const { ok, findings } = conf.load();
  const rendered = (kind: string) =>
    ok ? [...conf.snapshot.collections.get(kind)!].map(renderResource) : [];
  return {
    findings: findings.filter(({ severity }) => severity !== "note")
      .map(({ severity, rule, path }) =>
        `${severity} ${rule} ${path?.slice(path.indexOf("services") + 2).join(".")}`
      ),
    notes: findings.filter(({ severity }) => severity === "note").map(({ rule }) => rule),
    hints: findings.map(({ hint }) => hint).join("\n"),
    entries: rendered("ServiceEntry"),
    routes: rendered("VirtualService").map(({ spec }) => spec),
  };
}

const loadWith = (keys: object) => load({ services: [{ ...DATABASE, ...keys }] });

Deno.test("primary: it marks the entry, and routes every port whose bytes a proxy passes on", () => {
  const { findings, entries, routes } = loadWith({ ports: ["5432/TCP", "443/HTTPS", "80/HTTP"] });
  assertEquals(findings, []);
  assertEquals(entries[0]!.metadata.annotations, { "pinnace-primary": "true" });
  const { http, tcp, tls } = routes[0]!;
  const to = (number: number) => ({ destination: { host: HOST, port: { number } } });
  const twice = (number: number) => TWICE.map((one) => ({ ...one, ...to(number) }));
  assertEquals(http, [{ match: [{ port: 80 }], route: [to(80)] }]);
  assertEquals(tcp, [{ match: [{ port: 5432 }], route: twice(5432) }]);
  assertEquals(tls, [{ match: [{ sniHosts: [HOST], port: 443 }], route: twice(443) }]);
  assertEquals(loadWith({ ports: ["80/HTTP"] }).routes, []);
});

Deno.test("primary: `any` gives the same objects and has the same limits", () => {
  const healthCheck = { ...CHECK, primary: "any" };
  assertEquals(loadWith({ healthCheck }), loadWith({}));
  assertEquals(loadWith({ healthCheck, minHealthy: "50%" }).findings, [
    "error pinnace/primary minHealthy",
  ]);
});

Deno.test("primary: it is an error if two endpoints would get the same check", () => {
  for (
    const address of [["192.0.2.1", "192.0.2.1"], ["[fd00::1]", "[fd00:0::1]"], ["a.b", "A.b"]]
  ) {
    const endpoints = [`${address[0]}:5432`, `${address[1]}:5433`];
    const errors = loadWith({ endpoints }).findings.filter((one) => one.startsWith("error"));
    assertEquals(errors, ["error pinnace/primary healthCheck.primary"], address[0]);
  }
  const endpoints = [0, 1].map((n) => (
    { address: "192.0.2.1", ports: { "tcp-5432": 5432 + n, "tcp-8008": 8008 + n } }
  ));
  assertEquals(loadWith({ endpoints, ports: ["5432/TCP", "8008/TCP"] }).findings, []);
});

Deno.test("primary: `false` is the same as no key", () => {
  const off = loadWith({ healthCheck: { ...CHECK, primary: false } });
  assertEquals(off, loadWith({ healthCheck: { ...CHECK, primary: undefined } }));
  assertEquals([off.routes, off.entries[0]!.metadata.annotations], [[], undefined]);
});

Deno.test("primary: the user's own VirtualService follows it, or a warning says where not", () => {
  const own = (spec: object) => ({
    apiVersion: "networking.istio.io/v1",
    kind: "VirtualService",
    metadata: { name: "own", namespace: "default" },
    spec: { hosts: [HOST], ...spec },
  });
  const route = [{ destination: { host: HOST } }];
  const followed = load({ services: [DATABASE] }, own({ tcp: [{ route }] }));
  assertEquals(
    [followed.findings, followed.routes.map(({ tcp }) => tcp)],
    [
      [],
      [[{
        route: TWICE,
      }]],
    ],
  );
  const ports = ["5432/TCP", "6432/TCP"];
  const partly = own({ tcp: [{ match: [{ port: 6432 }], route }] });
  assertEquals(load({ services: [{ ...DATABASE, ports }] }, partly).findings, [
    "warning pinnace/route-keys-lost healthCheck.primary",
  ]);
});

Deno.test("primary: it is an error beside the keys that contradict it", () => {
  const labelled = [{ address: "192.0.2.1", labels: { version: "v1" }, locality: "eu" }];
  for (
    const [keys, place] of [
      [{ split: { v1: 100 }, endpoints: labelled }, "split"],
      [{ failover: ["eu"], endpoints: labelled }, "failover"],
      [{ minHealthy: "50%" }, "minHealthy"],
      [{ endpoints: undefined, workloadSelector: { labels: { a: "b" } } }, "workloadSelector"],
      [{ healthCheck: { ...CHECK, unhealthyAfter: 3 } }, "healthCheck.unhealthyAfter"],
      [{ healthCheck: { ...CHECK, healthyAfter: 1 } }, "healthCheck.healthyAfter"],
      [{ endpoints: undefined }, "healthCheck.primary"],
      [{ endpoints: ["192.0.2.1", "unix:///run/db"] }, "healthCheck.primary"],
      [{ ports: ["53/UDP"] }, "healthCheck.primary"],
    ] as const
  ) {
    const errors = loadWith(keys).findings.filter((one) => one.startsWith("error"));
    assertEquals(errors, [`error pinnace/primary ${place}`]);
  }
});

Deno.test("primary: one endpoint and `drain` get a warning, and the drained one stays listed", () => {
  assertEquals(loadWith({ endpoints: ["192.0.2.1"] }).findings, [
    "warning pinnace/primary healthCheck.primary",
  ]);
  const drained = loadWith({ endpoints: ["192.0.2.1", { address: "192.0.2.2", drain: true }] });
  assertEquals(drained.findings, ["warning pinnace/drain-ignored endpoints.1.drain"]);
  assertEquals(drained.entries, loadWith({}).entries);
});

Deno.test("primary: with `any`, the remedy for `drain` needs no switchover", () => {
  const endpoints = ["192.0.2.1", { address: "192.0.2.2", drain: true }];
  assertMatch(loadWith({ endpoints }).hints, /switch over in the database/);
  const { hints } = loadWith({ endpoints, healthCheck: { ...CHECK, primary: "any" } });
  assertMatch(hints, /remove it from `endpoints`/);
});

Deno.test("primary: a check of the database's own port is reported", () => {
  const healthCheck = { http: "/primary", primary: true };
  for (const port of ["5432/TCP", "5000:5432/TCP", "7000/REDIS"]) {
    const { findings } = loadWith({ ports: [port], healthCheck });
    assertEquals(findings, ["warning pinnace/primary healthCheck"], port);
  }
  assertEquals(loadWith({ ports: ["8200/TCP"], healthCheck }).findings, []);
  assertEquals(loadWith({ ports: ["5432/TCP", "8008/HTTP"], healthCheck }).findings, []);

  const byTcp = loadWith({ healthCheck: { tcp: true, primary: true } });
  assertEquals([byTcp.findings, byTcp.notes.includes("pinnace/primary")], [[], true]);
  assertEquals(loadWith({}).notes.includes("pinnace/primary"), false);
});

Deno.test("primary: a TLS port with an address takes every connection to it", () => {
  const declared = (keys: object) => {
    const { findings, entries: [entry], routes: [route] } = loadWith({
      addresses: undefined,
      ...keys,
    });
    assertEquals(findings, []);
    const { addresses = [], ports: [{ protocol }] } = entry!.spec;
    return [addresses.length, protocol, route!.tcp?.length ?? 0, route!.tls.length];
  };
  for (const protocol of ["TLS", "HTTPS"]) {
    const ports = [`8200/${protocol}`];
    assertEquals(declared({ ports, addresses: ["240.0.0.1"] }), [1, "TCP", 1, 1]);
    assertEquals(declared({ ports, hosts: undefined }), [1, "TCP", 1, 1]);
    assertEquals(declared({ ports }), [0, protocol, 0, 1]);
    assertEquals(declared({ ports, hosts: undefined, addresses: [] }), [0, protocol, 0, 1]);
    assertEquals(declared({ ports, addresses: ["198.51.100.0/24"] }), [1, protocol, 0, 1]);
  }
});

Deno.test("primary: several hosts on a TLS port with an address get a warning", () => {
  const keys = { ports: ["8200/HTTPS"], hosts: [HOST, "b.corp.example"], addresses: ["240.0.0.1"] };
  assertEquals(loadWith(keys).findings, ["warning pinnace/primary healthCheck.primary"]);
});

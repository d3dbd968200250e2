/** Hosts that several sites serve through replicas, as sidecars and ztunnel get them from istiod. */
import { assertEquals, assertMatch } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { pinnace } from "../../app/cli/command.ts";
import { readConfig, valuesOf } from "../behind_istiod/proxy_config.ts";
import { A, B, C, LEASE_RULE, many } from "../kubernetes/scenario.ts";
import { ownerOf } from "../lib/edit_history.ts";
import { SERVICE_ENTRIES, WORKLOAD_ENTRIES } from "../lib/kube_resources.ts";
import { MeshProxy } from "../lib/mesh_proxy.ts";
import { until } from "../lib/wait.ts";
import { freePort } from "../lib/ports.ts";

const RULES = { ...SERVICE_ENTRIES, plural: "destinationrules" };
const SUBSETS = { subsets: { blue: { colour: "blue" } } };

export class Sites {
  static async start(s, { istiod }, receive = {}, count = 1, kubernetes = {}) {
    await s.kube.grant(s.name, [{ ...LEASE_RULE, verbs: ["list", "watch", "delete"] }]);
    const sinks = [await s.sink({}, kubernetes)];
    const config = { sinks, services: undefined, receive: { merge: "endpoints", ...receive } };
    const replicas = [];
    while (replicas.length < count) replicas.push(await s.receiver(`r${replicas.length}`, config));
    const ztunnel = s.stack.use(MeshProxy.ztunnel(istiod.xds));
    return Object.assign(new Sites(), { s, istiod, replicas, ztunnel, started: 0 });
  }

  pos(address, more = {}) {
    const endpoints = [{ address, labels: { colour: "blue" } }];
    return this.s.service("pos", "", { endpoints, ...more });
  }

  launch(name, services, more = {}) {
    const { sink } = this.replicas[this.started++ % this.replicas.length];
    return this.s.start({ instance: `${this.s.name}-${name}`, sinks: [sink], services, ...more });
  }

  async join(name, services, more) {
    const edge = await this.launch(name, services, more);
    await edge.synced();
    return edge;
  }

  async sidecar(type, port, subset = "") {
    const client = { type: "sidecar", namespace: this.s.name, labels: {} };
    const config = await readConfig(this.istiod, client, "cluster.local");
    return config.get(`${type} outbound|${port}|${subset}|${this.s.host("pos")}`);
  }

  /** Waits until both kinds of client have these backends. The default port is that of the service. */
  serve(addresses, { port = 80, subset = "", namespace = this.s.name } = {}) {
    const expected = addresses.map((one) => one.includes(":") ? one : `${one}:${port}`);
    return until(`the backends ${expected}`, async () => {
      assertEquals(this.ztunnel.backends(`${namespace}/${this.s.host("pos")}`, port), expected);
      const assignment = await this.sidecar("ClusterLoadAssignment", port, subset);
      assertEquals(backendsOf(assignment), expected);
      return assignment ?? true;
    }, { every: 300 });
  }

  finding(rule) {
    const [replica] = this.replicas;
    return replica.expect(
      rule,
      async () =>
        (await replica.status()).findings.find((one) =>
          one.rule === rule && one.message.includes(`${this.s.name}-`)
        ),
    );
  }
}

export function backendsOf(resource) {
  return valuesOf(resource, "socketAddress").map((one) => `${one.address}:${one.portValue}`).sort();
}

async function withdrawFailingSite(s, peers, kubernetes) {
  const sites = await Sites.start(s, peers, { mergeSameName: true }, 1, kubernetes);
  const port = freePort();
  const hosts = ["127.0.0.2", "127.0.0.3"];
  const both = hosts.map((host) => `${host}:${port}`);
  const listen = (hostname) =>
    s.stack.use(Deno.serve({ hostname, port, onListen() {} }, () => new Response()));
  const servers = hosts.map(listen);
  const healthCheck = {
    tcp: true,
    interval: "1s",
    timeout: "1s",
    unhealthyAfter: 1,
    healthyAfter: 1,
  };
  for (const [at, endpoint] of both.entries()) {
    await sites.join(`${at}`, [sites.pos("", { endpoints: [endpoint], healthCheck })]);
  }
  await sites.serve(both);
  await servers[0].shutdown();
  await sites.serve([both[1]]);
  await servers[1].shutdown();
  await sites.serve(both);
  listen(hosts[0]);
  await sites.serve([both[0]]);
}

/** The owner leaves an entry with a rule, while `disturb` interferes with the API requests. */
async function keepRuleInHandover(s, peers, disturb) {
  const { proxy, sink } = await s.proxiedSink();
  const sites = await Sites.start(s, peers, {}, 2, sink.kubernetes);
  const a = await sites.join("a", [sites.pos(A, SUBSETS), s.service("own")]);
  const b = await sites.join("b", [sites.pos(B, SUBSETS)]);
  await sites.serve([A, B], { subset: "blue" });
  const [before] = await s.kube.list(RULES, s.name);
  disturb(proxy);
  await a.edit({ services: [s.service("own")] });
  await sites.serve([B], { subset: "blue" });
  await b.edit({ services: [sites.pos(C, SUBSETS)] });
  await sites.serve([C], { subset: "blue" });
  const rule = await until("the rule's new owner", async () => {
    const rules = await s.kube.list(RULES, s.name);
    return rules.find((one) => ownerOf(one) === `${s.name}-b`);
  });
  assertEquals(rule.metadata.uid, before.metadata.uid);
}

export const SHARED_HOSTS = {
  "shared: the owner alone removes no port, and most sites can rename and change one": async (
    s,
    peers,
  ) => {
    const sites = await Sites.start(s, peers);
    const at = (address, name, port) =>
      s.service(name, address, { hosts: [s.host("pos")], ports: [`${port}/HTTP`] });
    const a = await sites.join("a", [at(A, "pos", 80)]);
    const b = await sites.join("b", [at(B, "pos", 80)]);
    // Sidecars get only the older entry, so the other is checked in the cluster.
    const hasStatsOn = (addresses) =>
      a.eventually("the endpoints of the second entry", async () => {
        const id = (await s.entry("stats")).spec.workloadSelector.labels["pinnace-entry"];
        return (await s.kube.list(WORKLOAD_ENTRIES, s.name))
          .filter(({ spec }) => spec.labels["pinnace-entry"] === id)
          .map(({ spec }) => spec.address).sort();
      }, addresses);
    const servesOn = (port, addresses) =>
      until(`the backends of port ${port}`, async () => {
        const assignment = await sites.sidecar("ClusterLoadAssignment", port);
        assertEquals(backendsOf(assignment), addresses.map((one) => `${one}:${port}`));
        return true;
      }, { every: 300 });
    await a.edit({ services: [at(A, "pos", 80), at(A, "stats", 90)] });
    await hasStatsOn([A]);
    await b.edit({ services: [at(B, "pos", 80), at(B, "stats", 90)] });
    await hasStatsOn([A, B]);
    assertEquals((await s.entry("stats")).spec.exportTo, ["~"]);
    await a.edit({ services: [at(A, "pos", 80)] });
    await hasStatsOn([B]);
    await servesOn(80, [A, B]);
    await b.edit({ services: [at(B, "pos", 80)] });
    await until("one entry", async () => (await s.kube.list(SERVICE_ENTRIES, s.name)).length === 1);
    await a.edit({ services: [at(A, "till", 81)] });
    await b.edit({ services: [at(B, "till", 81)] });
    await servesOn(81, [A, B]);
    const entries = await until("the renamed entry alone", async () => {
      const all = await s.kube.list(SERVICE_ENTRIES, s.name);
      return all.length === 1 && all;
    });
    assertEquals(entries.map(ownerOf), [`${s.name}-a`]);
  },

  "shared: a handover keeps the rules if the watch of entries lags": (s, peers) =>
    keepRuleInHandover(s, peers, (proxy) => proxy.silenceWatches("serviceentries")),

  "shared: a handover keeps the rules if their write is slow": (s, peers) =>
    keepRuleInHandover(s, peers, (proxy) => {
      proxy.intercept = async ({ method, url }) => {
        if (method === "PATCH" && url.pathname.includes(RULES.plural)) await delay(4000);
      };
    }),

  "shared: replicas withdraw a site without a healthy endpoint, unless most fail":
    withdrawFailingSite,

  "shared: so does a single receiver": (s, peers) =>
    withdrawFailingSite(s, peers, { replicated: false }),

  async "shared: a disconnected site is withdrawn, unless it is the last or most are gone"(
    s,
    peers,
  ) {
    const sites = await Sites.start(s, peers, { withdrawAfter: "5s" }, 2);
    const a = await sites.join("a", [sites.pos(A), s.service("own")]);
    const b = await sites.join("b", [sites.pos(B)]);
    const c = await sites.join("c", [sites.pos(C)]);
    await Promise.all([a.stop(), b.stop()]);
    await sites.finding("receive/withdrawal-suspended");
    await sites.serve([A, B, C]);
    await b.start();
    await sites.serve([B, C]);
    assertMatch((await sites.finding("receive/withdrawn")).message, /-a\b/);
    assertEquals(sites.ztunnel.backends(`${s.name}/${s.host("own")}`, 80), [`${A}:80`]);
    for (const edge of [b, c]) await edge.edit({ services: [s.service("other", C)] });
    await sites.serve([A]);
    await b.edit({ services: [sites.pos(B)] });
    await sites.serve([B]);
    await a.start();
    await sites.serve([A, B]);
  },

  async "shared: sites that start together from one file leave one by one"(s, peers) {
    const sites = await Sites.start(s, peers, {}, 2);
    const external = s.service("external", "", { resolution: "DNS" });
    const addresses = { a: A, b: B, c: C };
    const edges = {};
    await Promise.all(
      Object.entries(addresses).map(async ([name, address]) => {
        edges[name] = await sites.join(name, [sites.pos(address, SUBSETS), external]);
      }),
    );
    await sites.serve([A, B, C], { subset: "blue" });
    const identities = async () =>
      [await s.entry("pos"), ...await s.kube.list(RULES, s.name)].map(({ metadata }) =>
        metadata.uid
      );
    const takeOwner = async () => {
      const name = ownerOf(await s.entry("pos")).at(-1);
      delete addresses[name];
      return name;
    };
    for (const edge of Object.values(edges)) await edge.synced();
    const before = await identities();
    await edges[await takeOwner()].edit({ services: [external] });
    await sites.serve(Object.values(addresses), { subset: "blue" });
    const second = await takeOwner();
    await edges[second].stop();
    const flags = ["--kubeconfig", s.kube.kubeconfig, "--yes"];
    await until("the removal", async () => {
      const { code, stderr } = await pinnace("cluster", "remove", `${s.name}-${second}`, ...flags);
      assertEquals(code, 0, stderr);
      return true;
    }, { every: 500 });
    await sites.serve(Object.values(addresses), { subset: "blue" });
    assertEquals(await identities(), before);
    await edges[await takeOwner()].edit({ services: [external] });
    await s.holds({ external: "" });
    await until(
      "no endpoints",
      async () => (await s.kube.list(WORKLOAD_ENTRIES, s.name)).length === 0,
    );
  },

  async "shared: one site changes neither the ports nor the rules of the others"(s, peers) {
    const sites = await Sites.start(s, peers);
    const portsOf = (number, targetPort) => ({
      ports: [{ name: "http", protocol: "HTTP", number, targetPort }],
    });
    const a = await sites.join("a", [sites.pos(A, portsOf(80, 8001))]);
    const b = await sites.join("b", [sites.pos(B, portsOf(80, 8002))]);
    await b.edit({ services: [sites.pos(B, { ...portsOf(80, 8002), ...SUBSETS })] });
    await b.behind(/decides the rules/);
    assertEquals(await s.kube.list(RULES, s.name), []);
    await b.edit({ services: [sites.pos(C, portsOf(81, 8002))] });
    await b.behind(/differs from/);
    await sites.serve([`${A}:8001`, `${C}:8002`]);
    await a.edit({ services: [sites.pos(A, portsOf(82, 9000))] });
    await a.behind(/only 1 of its 2 sites/);
    await sites.serve([`${A}:8001`, `${C}:8002`]);
    await b.edit({ services: [sites.pos(B, portsOf(82, 9002))] });
    await sites.serve([`${A}:9000`, `${B}:9002`], { port: 82 });
    for (const edge of [a, b]) await edge.synced();
    assertEquals((await s.kube.list(WORKLOAD_ENTRIES, s.name)).length, 2);
    const writes = await s.writesDuring(async () => {
      for (const one of [a, b, ...sites.replicas]) await one.stop();
      for (const one of [...sites.replicas, b, a]) await one.start();
      for (const edge of [a, b]) await edge.synced();
    });
    assertEquals(writes, []);
  },

  async "shared: a site joins an offline owner with its locality, and weights take no share"(
    s,
    peers,
  ) {
    const sites = await Sites.start(s, peers);
    const at = (address, locality, weight) =>
      sites.pos(address, { endpoints: [{ address, locality, weight }] });
    await (await sites.join("a", [at(A, "eu/fra")])).stop();
    const b = await sites.join("b", [{ ...at(B, "eu/ams", 60_000), name: "till" }]);
    const { endpoints } = await sites.serve([A, B]);
    assertEquals(endpoints.map(({ locality }) => locality.zone).sort(), ["ams", "fra"]);
    assertEquals(endpoints[0].loadBalancingWeight, endpoints[1].loadBalancingWeight);
    await b.edit({ services: [at(A, "eu/ams")] });
    assertMatch((await sites.finding("receive/same-address")).message, /10\.0\.0\.1/);
  },

  async "shared: a confined site joins only by a grant, also from its own namespace"(s, peers) {
    const namespace = await s.namespace("b");
    const rule = (name, own, host) => ({
      source: `${s.name}-${name}`,
      confined: true,
      namespaces: [own],
      hosts: [host],
    });
    const from = [
      rule("a", s.name, s.host("pos")),
      rule("b", namespace, s.host("pos")),
      rule("c", s.name, s.host("*")),
    ];
    const sites = await Sites.start(s, peers, { from });
    const a = await sites.join("a", [sites.pos(A, SUBSETS)]);
    const b = await sites.join("b", [sites.pos(B, { namespace, ...SUBSETS })]);
    const c = await sites.launch("c", [sites.pos(C)]);
    await c.behind(/another owner/);
    await sites.serve([A, B], { subset: "blue" });
    await a.edit({ services: [s.service("other", A, { hosts: undefined })] });
    await sites.serve([B], { subset: "blue", namespace });
    await s.holds({ other: "" });
    await b.synced();
  },

  async "shared: an entry from another namespace serves until its heir has its own"(s, peers) {
    const namespace = await s.namespace("b");
    const from = Object.entries({ a: s.name, b: namespace, c: s.name }).map(([name, own]) => (
      { source: `${s.name}-${name}`, confined: true, namespaces: [own], hosts: [s.host("pos")] }
    ));
    const { proxy, sink } = await s.proxiedSink();
    const sites = await Sites.start(s, peers, { from }, 1, sink.kubernetes);
    const leave = (edge, name) =>
      edge.edit({ services: [s.service(name, A, { hosts: undefined })] });
    const a = await sites.join("a", [sites.pos(A, SUBSETS)]);
    const b = await sites.join("b", [sites.pos(B, { namespace, ...SUBSETS })]);
    const c = await sites.join("c", [sites.pos(C, SUBSETS)]);
    const { uid } = (await s.entry("pos")).metadata;
    await leave(a, "one");
    await b.behind(/namespace/);
    await sites.serve([B, C], { subset: "blue" });

    const refusal = { kind: "Status", code: 422, reason: "Invalid", message: "not today" };
    proxy.intercept = ({ method, url }) => {
      const isWrite = method !== "GET" && url.pathname.includes(`${namespace}/serviceentries`);
      return isWrite ? Response.json(refusal, { status: refusal.code }) : undefined;
    };
    await leave(c, "two");
    await b.behind(/not today/);
    await b.edit({ services: [sites.pos(A, { namespace, ...SUBSETS })] });
    await sites.serve([A], { subset: "blue" });
    assertEquals((await s.entry("pos")).metadata.uid, uid);

    proxy.intercept = () => undefined;
    await b.edit({ services: [sites.pos(B, { namespace, ...SUBSETS })] });
    await sites.serve([B], { subset: "blue", namespace });
    await s.holds({ one: "", two: "" });
    await b.synced();
    assertEquals(await s.kube.list(RULES, s.name), []);
  },

  async "shared: endpoints with DNS names are merged"(s, peers) {
    const sites = await Sites.start(s, peers);
    for (const name of ["a", "b"]) await sites.join(name, [sites.pos(`${name}.example.com`)]);
    await until("both names", async () => {
      assertEquals(backendsOf(await sites.sidecar("Cluster", 80)), [
        "a.example.com:80",
        "b.example.com:80",
      ]);
      return true;
    }, { every: 500 });
  },

  async "shared: the guard holds a site that would leave most of its hosts"(s, peers) {
    const sites = await Sites.start(s, peers);
    const services = s.services(many(22), { exportTo: ["."] });
    const count = async () => (await s.kube.list(WORKLOAD_ENTRIES, s.name)).length;
    await sites.join("a", services);
    const b = await sites.join("b", services, { push: { guard: 1 } });
    await b.edit({ services: services.slice(0, 1) });
    const [, id] = (await b.behind(/confirm=\w+/)).match(/confirm=(\w+)/);
    assertEquals(await count(), 44);
    await sites.replicas[0].confirm(id);
    await b.eventually("the endpoints are gone", count, 23);
  },
};

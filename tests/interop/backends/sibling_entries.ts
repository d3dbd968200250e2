/** Hosts with one entry for each port, of which istiod may give sidecars only one. */
import { assertEquals, assertMatch } from "@std/assert";
import { pinnace } from "../../app/cli/command.ts";
import { readConfig } from "../behind_istiod/proxy_config.ts";
import { A, B } from "../kubernetes/scenario.ts";
import { SERVICE_ENTRIES, WORKLOAD_ENTRIES } from "../lib/kube_resources.ts";
import { until } from "../lib/wait.ts";
import { backendsOf, Sites } from "./shared_hosts.ts";

function onPort(s, name, port, endpoints) {
  const hosts = [s.host("pos")];
  return s.service(name, "", { hosts, ports: [`${port}/HTTP`], resolution: "STATIC", endpoints });
}

/** Reads all ports from one configuration, because istiod may choose another entry for the next. */
function sidecarsGet(s, istiod, expected) {
  return until("the backends of all ports", async () => {
    const client = { type: "sidecar", namespace: s.name, labels: {} };
    const ports = {};
    for (const [name, resource] of await readConfig(istiod, client, "cluster.local")) {
      const [type, port, , host] = name.split("|");
      if (type !== "ClusterLoadAssignment outbound" || host !== s.host("pos")) continue;
      ports[port] = backendsOf(resource);
    }
    assertEquals(ports, expected);
    return true;
  }, { every: 1000 });
}

function hasWorkloads(s, count) {
  return until(
    `${count} WorkloadEntries`,
    async () => (await s.kube.list(WORKLOAD_ENTRIES, s.name)).length === count,
    { every: 200 },
  );
}

export const SIBLING_ENTRIES = {
  async "siblings: instances on one address cost sidecars no port"(s, { istiod }) {
    const instances = [`${A}:1`, `${A}:2`];
    const pos = onPort(s, "pos", 80, instances);
    const edge = await s.start({ services: [pos, onPort(s, "admin", 90, [B])] });
    await edge.synced();
    await hasWorkloads(s, 0);
    await sidecarsGet(s, istiod, { 80: instances, 90: [`${B}:90`] });
    assertMatch((await edge.finding("shared-address")).hint, /all ports in one service/);
    await edge.edit({ services: [pos] });
    await hasWorkloads(s, 2);
  },

  async "siblings: nor does an entry without endpoints"(s, { istiod }) {
    const edge = await s.start({ services: [onPort(s, "admin", 90, [A])] });
    await edge.synced();
    const empty = onPort(s, "admin", 90, []);
    await edge.edit({ services: [empty] });
    await s.holds({ admin: "" });
    await edge.edit({ services: [empty, onPort(s, "pos", 80, [B])] });
    await sidecarsGet(s, istiod, { 80: [`${B}:80`], 90: [] });
    await edge.edit({ services: [onPort(s, "admin", 90, [A]), onPort(s, "pos", 80, [])] });
    await sidecarsGet(s, istiod, { 80: [], 90: [`${A}:90`] });
  },

  async "siblings: nor do replicas that merge"(s, peers) {
    const sites = await Sites.start(s, peers);
    const pos = onPort(s, "pos", 80, [A]);
    const a = await sites.join("a", [pos, onPort(s, "admin", 90, [B])]);
    await hasWorkloads(s, 0);
    await sidecarsGet(s, peers.istiod, { 80: [`${A}:80`], 90: [`${B}:90`] });
    await a.edit({ services: [pos] });
    await hasWorkloads(s, 1);
  },

  async "siblings: a further entry takes nothing from a host with WorkloadEntries"(s, peers) {
    const sites = await Sites.start(s, peers);
    const admin = onPort(s, "admin", 90, [A]);
    const both = { 80: [`${A}:80`, `${B}:80`] };
    const a = await sites.join("a", [onPort(s, "pos", 80, [A])]);
    await hasWorkloads(s, 1);
    await a.edit({ services: [onPort(s, "pos", 80, [A]), admin] });
    await hasWorkloads(s, 2);
    await sites.join("b", [onPort(s, "pos", 80, [B])]);
    await sidecarsGet(s, peers.istiod, both);
    await a.edit({ services: [onPort(s, "till", 80, [A]), admin] });
    await s.holds({ admin: "", till: "" });
    await a.synced();
    assertEquals((await s.entry("admin")).spec.exportTo, ["~"]);
    await sidecarsGet(s, peers.istiod, both);
  },

  async "siblings: a registry's further port cannot displace its main port"(s, { istiod, consul }) {
    const instances = [[A, 8080, "http"], [A, 8081, "http"], [B, 9090, "grpc"]];
    await consul.registerAll(instances.map(([address, port, protocol]) => (
      { service: "pos", id: `pos-${port}`, address, port, meta: { protocol } }
    )));
    const host = s.host("{service}");
    const edge = await s.start({
      include: [{ consul: consul.url, services: ["pos"], namespace: s.name, host }],
    });
    assertMatch((await edge.finding("hidden-entry")).hint, /portHosts/);
    await edge.synced();
    await sidecarsGet(s, istiod, { 8080: [`${A}:8080`, `${A}:8081`] });
    const entries = await s.kube.list(SERVICE_ENTRIES, s.name);
    const hidden = entries.filter(({ spec }) => spec.exportTo?.includes("~"));
    assertEquals(hidden.map(({ metadata }) => metadata.name), [`${s.host("pos")}.9090`]);
    const diff = await pinnace("diff", "--sink", "cluster", edge.running.config);
    assertEquals(diff.code, 0, diff.stdout + diff.stderr);
    await edge.stop();
    assertEquals(await s.writesDuring(async () => (await edge.start()).synced()), []);
  },
};

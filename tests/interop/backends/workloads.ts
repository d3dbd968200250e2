/** The WorkloadEntries that the Kubernetes sink generates for instances on one address. */
import { assertEquals, assertMatch } from "@std/assert";
import { pinnace } from "../../app/cli/command.ts";
import { A, entryRule, ISTIO_RULE } from "../kubernetes/scenario.ts";
import { SERVICE_ENTRIES, WORKLOAD_ENTRIES } from "../lib/kube_resources.ts";
import { until } from "../lib/wait.ts";

function shared(s, ports, more = {}, labels = {}) {
  const endpoints = ports.map((http) => ({ address: A, ports: { http }, labels }));
  const port = { name: "http", number: 80, protocol: "HTTP" };
  return s.service("web", "", { ports: [port], endpoints, ...more });
}

/** Waits until the cluster has these target ports, inline and as WorkloadEntries. */
function holds(s, inline, generated) {
  const portsOf = (specs) => specs.map(({ ports }) => ports.http).sort();
  return until("the endpoints", async () => {
    const entries = await s.kube.list(SERVICE_ENTRIES, s.name);
    const workloads = await s.kube.list(WORKLOAD_ENTRIES, s.name);
    assertEquals(portsOf(entries.flatMap(({ spec }) => spec.endpoints ?? [])), inline);
    assertEquals(portsOf(workloads.map(({ spec }) => spec)), generated);
    return entries.some(({ spec }) => spec.workloadSelector) === generated.length > 0;
  }, { every: 200 });
}

export const WORKLOADS = {
  async "one instance change is one write, and a restart is none"(s, { consul }) {
    const instance = (port) => ({ service: "one", id: `${port}`, address: A, port });
    await consul.registerAll([instance(1), instance(2)]);
    const include = [{ consul: consul.url, services: ["one"], namespace: s.name }];
    const edge = await s.start({ include });
    await holds(s, [], [1, 2]);
    const changes = [
      [() => consul.register(instance(3)), [1, 2, 3]],
      [() => consul.deregister(instance(1)), [2, 3]],
      [() => consul.deregister(instance(2)), [3]],
    ];
    for (const [change, ports] of changes) {
      const writes = await s.writesDuring(async () => {
        await change();
        await holds(s, [], ports);
        await edge.synced();
      });
      assertEquals(writes.length, 1, writes.join());
    }
    await edge.stop();
    assertEquals(await s.writesDuring(async () => (await edge.start()).synced()), []);
  },

  async "a Service that would select the instances keeps them inline"(s) {
    const labels = { app: "payments", team: "x" };
    const subsets = { pay: { app: "payments" } };
    const edge = await s.start({ services: [shared(s, [1, 2], { subsets }, labels)] });
    await holds(s, [], [1, 2]);
    const [{ spec }] = await s.kube.list(WORKLOAD_ENTRIES, s.name);
    assertEquals(Object.keys(spec.labels), ["app", "pinnace-entry"]);
    await edge.synced();
    const diff = await pinnace("diff", "--sink", "cluster", edge.running.config);
    assertEquals(diff.code, 0, diff.stdout + diff.stderr);
    await s.kube.kubectl(["create", "service", "clusterip", "payments", "--tcp=80", "-n", s.name]);
    assertMatch((await edge.finding("shared-address")).message, /Service \S+payments would select/);
    await holds(s, [1, 2], []);
    await edge.edit({ services: [shared(s, [1, 2], {}, labels)] });
    await holds(s, [], [1, 2]);
  },

  async "a missing permission is named, and the endpoints stay inline until it is granted"(s) {
    await s.kube.grant(s.limitedUser, [entryRule()], s.name);
    const edge = await s.start({ sinks: [await s.limitedSink()], services: [shared(s, [1, 2])] });
    assertMatch((await edge.finding("shared-address")).hint, /grant .* on workloadentries/);
    await s.kube.grant(s.limitedUser, [{ ...ISTIO_RULE, verbs: ["list", "watch"] }], s.name);
    await edge.edit({ services: [shared(s, [1, 3])] });
    await until(
      "a refused write",
      async () => /cannot patch/.test((await edge.findings())[0].message),
    );
    await holds(s, [1, 3], []);
    await edge.synced();
    await s.kube.grant(s.limitedUser, [ISTIO_RULE], s.name);
    await holds(s, [], [1, 3]);
    await edge.noFindings();
  },

  async "they stay while a kept split uses them"(s) {
    const at = (ports, version, more) =>
      shared(s, ports, { split: { [version]: 100 }, ...more }, { version });
    const edge = await s.start({ services: [at([1, 2], "v1")] });
    await holds(s, [], [1, 2]);
    await edge.edit({ services: [at([3, 4], "v2", { namespace: `${s.name}-typo` })] });
    await edge.behind(/6 objects blocked/);
    await holds(s, [], [1, 2, 3, 4]);
    await edge.edit({ services: [at([3, 4], "v2")] });
    await holds(s, [], [3, 4]);
  },

  async "on a replica they follow a blocked rename, and go with their entry"(s) {
    const from = [{ source: "*", namespaces: [s.name] }];
    const collections = ["istio/networking/v1alpha3/serviceentries"];
    const replica = await s.receiver("replica", {
      services: undefined,
      receive: { from, collections },
    });
    const other = s.service("other", "", { resolution: "DNS" });
    const edge = await s.start({ sinks: [replica.sink], services: [other, shared(s, [1, 2])] });
    await holds(s, [], [1, 2]);
    await edge.edit({
      services: [other, shared(s, [2, 3], { namespace: "typo", hosts: undefined })],
    });
    await holds(s, [], [2, 3]);
    await replica.stop({ loseStore: true });
    await edge.edit({ services: [other] });
    await replica.start();
    await holds(s, [], []);
  },
};

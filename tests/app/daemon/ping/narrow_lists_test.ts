/** What `ping` and `fleet SITE` read of a cluster with many sites. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ClusterDestination } from "../../../../lib/app/daemon/ping/cluster.ts";
import { followRequest } from "../../../../lib/app/daemon/ping/follow.ts";
import { meshSteps } from "../../../../lib/app/daemon/ping/mesh.ts";
import { ApiClient } from "../../../../lib/kubernetes/api/client.ts";
import { readAccess } from "../../../../lib/kubernetes/api/kubeconfig.ts";
import { ApiResources } from "../../../../lib/kubernetes/api/resources.ts";
import { portLease } from "../../../../lib/kubernetes/replica/tunnel/records.ts";
import { writersOf } from "../../../../lib/kubernetes/replica/writers.ts";
import { ObjectIndex } from "../../../../lib/kubernetes/sink/live/object_index.ts";
import { summarizeLive } from "../../../../lib/kubernetes/sink/live/objects.ts";
import { StubCluster } from "../../cli/cluster/stub_cluster.ts";
import { pinnace } from "../../cli/command.ts";

const HOST = "till.shop.svc.cluster.local";
const PORTS = [{ name: "http", number: 80, protocol: "HTTP" }];
const TLS = { tls: { mode: "SIMPLE" } };

const KINDS: Readonly<Record<string, string>> = {
  destinationrules: "DestinationRule",
  virtualservices: "VirtualService",
  workloadentries: "WorkloadEntry",
};

function add(cluster: StubCluster, plural: string, name: string, owner: string, spec: object) {
  const labels = owner ? { "pinnace/owner": owner } : {};
  const metadata = { namespace: "shop", name, uid: name, resourceVersion: "1", labels };
  cluster.objects.push({ plural, metadata, spec });
}

function addEntry(cluster: StubCluster, key: string, owner: string, address: string, host = HOST) {
  const spec = { hosts: [host], ports: PORTS, resolution: "STATIC", endpoints: [{ address }] };
  cluster.addEntry(key, owner, {}, spec);
}

/** `fra` has the service `till`, and everything that is named `other…` is for a service of `ams`. */
async function startCluster(): Promise<StubCluster> {
  const cluster = await StubCluster.start();
  cluster.selectsLabels = true;
  cluster.addLease("fra", 1);
  cluster.addLease("ams", 1);
  addEntry(cluster, "shop/till", "fra", "192.0.2.1");
  add(cluster, "destinationrules", "till", "fra", { host: HOST, trafficPolicy: TLS });
  const host = "other.example";
  addEntry(cluster, "shop/other", "ams", "192.0.2.9", host);
  add(cluster, "destinationrules", "other", "ams", { host });
  add(cluster, "virtualservices", "other", "ams", { hosts: [host] });
  add(cluster, "workloadentries", "other", "ams", { labels: { "pinnace-entry": "other" } });
  const { metadata, spec = {} } = portLease({ port: 21000, site: "ams", target: "192.0.2.9:80" });
  const named = {
    ...metadata,
    namespace: "hub",
    name: "other-port",
    uid: "1",
    resourceVersion: "1",
  };
  cluster.objects.push({ plural: "leases", metadata: named, spec });
  return cluster;
}

/** Pings as a replica does, with an index of the cluster's objects. */
async function follow(cluster: StubCluster, service: string, callerNamespace?: string) {
  const objects = new ObjectIndex();
  for (const object of cluster.objects.filter(({ plural }) => plural in KINDS)) {
    objects.observe(summarizeLive(KINDS[object.plural], object));
  }
  using client = new ApiClient(await readAccess({ kubeconfig: cluster.at("kubeconfig") }, "."));
  const request = { service, callerNamespace, timeout: 60_000 };
  const destination = await ClusterDestination.read({
    ...{ resources: new ApiResources(client), request, namespace: "hub", fallback: [] },
    writersOf: (one) => Promise.resolve(writersOf({ objects, isWatched: () => true }, one)),
    signal: new AbortController().signal,
  });
  return await followRequest(request, destination, {
    mesh: (delivered) => meshSteps(client, delivered, request.timeout),
    dial: (_, endpoints) => Promise.resolve(endpoints.map(() => ({ status: "ok", detail: "" }))),
    isStaged: () => false,
  });
}

function othersRead({ listed }: StubCluster): string[] {
  return listed.filter((name) => name.startsWith("other"));
}

Deno.test("ping: reads nothing of other sites' services for a known name", async () => {
  await using cluster = await startCluster();
  for (const name of ["till", "shop/till"]) {
    assertEquals((await follow(cluster, name)).result, "passed");
    assertEquals((await follow(cluster, name, "web")).result, "passed");
    await pinnace("ping", name, ...cluster.flags, "--timeout", "1m");
  }
  assertEquals(othersRead(cluster), []);
  assertEquals((await follow(cluster, HOST)).service, "shop/till");
  assertMatch((await follow(cluster, "tilll")).steps[0]!.remedy!, /did you mean till\?/);
});

Deno.test("ping: reads the workloads of every site that shares the host, and no others", async () => {
  await using cluster = await startCluster();
  const labels = { "pinnace-entry": "shared" };
  const spec = { hosts: ["a.example"], ports: PORTS, resolution: "STATIC" };
  cluster.addEntry("shop/shared", "fra", {}, { ...spec, workloadSelector: { labels } });
  add(cluster, "workloadentries", "shared-1", "fra", { address: "192.0.2.1", labels });
  add(cluster, "workloadentries", "shared-2", "lis", { address: "192.0.2.2", labels });
  add(cluster, "workloadentries", "vm", "", { address: "192.0.2.3", labels });
  const { endpoints } = await follow(cluster, "shared");
  assertEquals(endpoints.map(({ address }) => address), ["192.0.2.1", "192.0.2.2", "192.0.2.3"]);
  assertEquals(othersRead(cluster), []);
});

Deno.test("ping: still finds a rival rule, whoever has written it", async () => {
  for (const [owner, host] of [["", HOST], ["platform", HOST], ["platform", "till"]]) {
    await using cluster = await startCluster();
    add(cluster, "destinationrules", "limits", owner, { host, trafficPolicy: {} });
    assertMatch(JSON.stringify((await follow(cluster, "till")).steps), /not be encrypted.*limits/);
    assertEquals(othersRead(cluster), []);
  }
});

Deno.test("ping: still finds an entry with the same name, or with the same host", async () => {
  await using cluster = await startCluster();
  addEntry(cluster, "shop/till-b", "fra", "192.0.2.2");
  const { served } = await follow(cluster, "till", "web");
  assertEquals(served!.targets[0]!.sharedWith, ["192.0.2.2"]);
  addEntry(cluster, "depot/till", "ams", "192.0.2.3", "till.example");
  assertMatch((await follow(cluster, "till")).steps[0]!.detail, /^2 services match/);
});

Deno.test("ping: takes nothing but names from the API server's cache", async () => {
  await using cluster = await startCluster();
  cluster.cached = cluster.objects;
  cluster.objects = cluster.objects.filter(({ metadata }) => metadata.name !== "till");
  assertMatch((await follow(cluster, "till", "web")).steps[0]!.detail, /has no service till/);
  addEntry(cluster, "shop/till", "fra", "192.0.2.2");
  addEntry(cluster, "shop/fresh", "fra", "192.0.2.3", "fresh.example");
  assertEquals((await follow(cluster, "till", "web")).endpoints[0]!.address, "192.0.2.2");
  assertEquals((await follow(cluster, "fresh", "web")).result, "passed");
});

Deno.test("ping: a sink reads its own rules by name, and those of other owners", async () => {
  await using cluster = await startCluster();
  cluster.objects = cluster.objects.filter(({ metadata }) => metadata.name !== "other");
  add(cluster, "destinationrules", "other", "fra", { host: "other.example" });
  add(cluster, "destinationrules", "limits", "platform", { host: HOST, trafficPolicy: {} });
  using client = new ApiClient(await readAccess({ kubeconfig: cluster.at("kubeconfig") }, "."));
  const service = {
    name: "till",
    namespace: "shop",
    hosts: [HOST],
    addresses: [],
    exportTo: [],
    ports: PORTS,
  };
  const rules = [{ kind: "DestinationRule", name: "shop/till", spec: { host: HOST } }];
  const steps = await meshSteps(client, { service, endpoints: [], rules }, 60_000);
  assertMatch(JSON.stringify(steps), /not be encrypted.*limits/);
  assertEquals(othersRead(cluster), []);
});

Deno.test("fleet SITE: lists no object a second time", async () => {
  await using cluster = await startCluster();
  const { stdout } = await pinnace("fleet", "fra", ...cluster.flags);
  assertMatch(stdout, /shop\/till/);
  assertEquals(cluster.listed.filter((name) => name === "other"), ["other"]);
});

Deno.test("ping: shows no shares without the Service, and reads a move's machines for a caller", async () => {
  await using cluster = await startCluster();
  const host = "cart.shop.svc.cluster.local";
  const machines = "cart-pinnace-machines.shop.svc.cluster.local";
  const spec = {
    hosts: [host],
    ports: PORTS,
    resolution: "STATIC",
    endpoints: [{ address: "192.0.2.5" }],
  };
  cluster.addEntry("shop/cart", "fra", { annotations: { "pinnace-to-cluster": "5" } }, spec);
  addEntry(cluster, "shop/cart-pinnace-machines", "fra", "192.0.2.5", machines);
  const textOf = ({ steps }) =>
    steps.map(({ status, detail }) => `${status}: ${detail}`).join("\n");
  assertMatch(
    textOf(await follow(cluster, "cart")),
    /^warning: .*there is no Kubernetes Service shop\/cart/m,
  );

  const answer = await follow(cluster, "cart", "web");
  assertEquals(answer.result, "passed");
  assertNotMatch(textOf(answer), /5% to the Kubernetes Service/);
  assertEquals(answer.served.targets.map(({ host, share }) => [host, share]), [
    [host, { of: "cluster", percent: 0 }],
    [machines, { of: "machines", percent: 100 }],
  ]);
});

/** Compares the intended backends with those that istiod gives each sort of client. */
import { assert, assertEquals } from "@std/assert";
import { scaled } from "../../scale.ts";
import { SEED } from "../../seed.ts";
import { readConfig, valuesOf } from "../behind_istiod/proxy_config.ts";
import { SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { MeshProxy } from "../lib/mesh_proxy.ts";
import { until } from "../lib/wait.ts";
import { generateServices } from "./generate.ts";

/** The answer of a DNS server that knows nothing of the mesh. */
const ANY_ADDRESS = "198.51.100.1";

export async function compareWithIstiod(s, { istiod, consul }) {
  const { services, instances, intended } = await generateServices(s, SEED, scaled(30, 10));
  await consul.registerAll(instances);
  const registry = { consul: consul.url, services: ["s*x"], host: s.host("{service}") };
  const defaults = { namespace: s.name, exportTo: ["."], addresses: "auto" };
  const edge = await s.start({ services, defaults, include: [registry] });
  const findings = async () => (await edge.status()).findings;
  const clients = {
    istiod,
    ztunnel: s.stack.use(MeshProxy.ztunnel(istiod.xds)),
    dns: s.stack.use(MeshProxy.sidecar(istiod.xds, s.name)),
  };
  await edge.synced();
  await until("every difference has a finding", async () => {
    const reported = (await findings()).map(({ message }) => message).join();
    const all = await differences(s, clients, intended);
    const unnamed = all.filter(({ name }) => !reported.includes(name));
    // A long list of findings ends with a count of the rest.
    const counted = Number(/the same applies to (\d+) more/.exec(reported)?.[1] ?? 0);
    assert(new Set(unnamed.map(({ name }) => name)).size <= counted, JSON.stringify(unnamed));
    assertEquals(all.filter(({ port }) => port === 8080), [], "a main HTTP port always works");
    return all.length > 0;
  }, { every: 1000 });

  const overrides = {};
  for (const { rule, message } of await findings()) {
    if (rule !== "pinnace/registry-ports") continue;
    for (const one of intended.filter(({ host, port }) => message.includes(`${host}:${port}`))) {
      overrides[one.name] = { portHosts: true };
      one.host = `port-${one.port}.${one.host}`;
    }
  }
  assert(Object.keys(overrides).length > 0);
  await edge.edit({ defaults, include: [{ ...registry, overrides }] });
  await until("the remedies leave no difference", async () => {
    assertEquals(await findings(), []);
    assertEquals(await differences(s, clients, intended), []);
    return true;
  }, { every: 1000 });
}

async function differences(s, { istiod, ztunnel, dns }, intended) {
  const read = (capturesDns) =>
    readConfig(
      istiod,
      { type: "sidecar", namespace: s.name, labels: {}, capturesDns },
      "cluster.local",
    );
  const plain = await read(false);
  const capturing = await read(true);
  const entries = await s.kube.list(SERVICE_ENTRIES, s.name);
  return intended.flatMap((target) => {
    const { name, host, port, backends } = target;
    const own = entries.find(({ spec }) => spec.hosts.includes(host))?.spec.addresses?.[0];
    const resolved = dns.names().get(host)?.filter((ip) => ip.includes(".")) ?? ["unresolved"];
    const stranger = { ...target, host: "other.example.org" };
    const results = [
      ["ztunnel", ztunnel.backends(`${s.name}/${host}`, port), backends],
      ["sidecar", reached(plain, own ?? ANY_ADDRESS, target), backends],
      ["another host", reached(plain, ANY_ADDRESS, stranger), []],
      ...resolved.map((ip) => ["DNS capture", reached(capturing, ip, target), backends]),
    ];
    return results.filter(([, actual, expected]) => actual.join() !== expected.join())
      .map(([client, actual]) => ({ name, port, client, actual }));
  });
}

/** Follows a connection through a sidecar's listener, route and cluster. */
function reached(config, address, { host, port, protocol }) {
  const listener = config.get(`Listener ${address}_${port}`) ??
    config.get(`Listener 0.0.0.0_${port}`);
  const routes = valuesOf(listener, "routeConfigName")
    .flatMap((name) => config.get(`RouteConfiguration ${name}`).virtualHosts)
    .filter(({ domains }) => domains.includes(host));
  const chains = (listener?.filterChains ?? []).filter(({ filterChainMatch }) =>
    !filterChainMatch || (protocol === "HTTPS" && filterChainMatch.serverNames?.includes(host))
  );
  const [cluster] = valuesOf(["HTTP", "GRPC"].includes(protocol) ? routes : chains, "cluster");
  return valuesOf(config.get(`ClusterLoadAssignment ${cluster}`), "socketAddress")
    .map(({ address, portValue }) => `${address}:${portValue}`).sort();
}

/** istiod builds the DNS clusters of confined sites under `failoverPriority`, and keeps running. */
import { assert } from "@std/assert";
import { Istiod } from "../lib/istiod.ts";
import { fetchAsSidecar } from "../lib/sidecar.ts";

const CLUSTER = "type.googleapis.com/envoy.config.cluster.v3.Cluster";

/** Without a cluster, the operator's rule is in the receiver's configuration. */
export async function sparesIstiod(s, sinks, clusterIstiod) {
  const rule = JSON.stringify({
    apiVersion: "networking.istio.io/v1",
    kind: "DestinationRule",
    metadata: { name: s.name, namespace: "istio-system" },
    spec: {
      host: s.host("*.ranked"),
      trafficPolicy: {
        loadBalancer: { localityLbSetting: { failoverPriority: ["topology.kubernetes.io/zone"] } },
        outlierDetection: { consecutive5xxErrors: 5 },
      },
    },
  });
  const grants = {
    namespaces: [s.name],
    confined: true,
    hosts: ["till.ranked", "pos"].map((one) => s.host(one)),
  };
  const from = [
    { source: `${s.name}-member`, ...grants, fields: ["ServiceEntry.endpoints.locality"] },
    { source: "*", ...grants },
  ];
  const receiver = await s.receiver(`${s.name}-hq`, {
    sinks: sinks.map((one) => ({
      ...one,
      kubernetes: { ...one.kubernetes, namespaces: [s.name] },
    })),
    receive: { warmup: "0s", merge: "endpoints", from },
    ...(sinks.length === 0 && { include: [await s.folder.write("rule.yaml", rule)] }),
  });
  const istiod = sinks.length > 0
    ? await clusterIstiod(s)
    : s.stack.use(await Istiod.start(receiver.running.address));
  if (sinks.length > 0) {
    // The other routes create it too.
    await s.kube.request("POST", "/api/v1/namespaces", { metadata: { name: "istio-system" } })
      .catch(() => s.kube.request("GET", "/api/v1/namespaces/istio-system"));
    await s.kube.kubectl(["apply", "-f", await s.folder.write("rule.yaml", rule)]);
  }

  const at = (name, locality) => ({ address: `${name}.${s.name}.test`, locality });
  const hasCluster = (...texts) =>
    istiod.process.expect(`a cluster has ${texts}`, async () => {
      const clusters = await fetchAsSidecar(istiod.xds, CLUSTER);
      return clusters.map(({ value }) => new TextDecoder().decode(value))
        .some((cluster) => texts.every((text) => cluster.includes(text)));
    }, { every: 300 });
  const edge = (name, services) =>
    s.start({ instance: `${s.name}-${name}`, sinks: [receiver.sink], services });
  const till = s.service("till", "", {
    hosts: [s.host("till.ranked")],
    endpoints: [at("a", "eu/fra"), { ...at("b"), labels: { "istio-locality": "us.nyc" } }],
  });
  const pos = (endpoints, more) => s.service("pos", "", { endpoints, ...more });

  const owner = await edge("owner", [till, pos([at("c")])]);
  await owner.synced();
  await hasCluster(at("a").address, at("b").address);
  const { findings } = await owner.status();
  assert(findings.some(({ rule }) => rule === "receive/left-out"), JSON.stringify(findings));

  const member = await edge("member", [{ ...pos([at("d", "eu/ams")]), name: "pos-ams" }]);
  await member.synced();
  await hasCluster(at("c").address, at("d").address, "ams");
  await member.stop();
  const endpoints = [at("c", "eu/fra"), at("e", "eu/muc")];
  await owner.edit({ services: [till, pos(endpoints, { failover: ["eu/fra", "eu/muc"] })] });
  await owner.synced();
  await istiod.process.expect("it has the owner's rule", async () => {
    const own = (await istiod.allObjects()).filter(({ metadata }) => metadata.namespace === s.name);
    return JSON.stringify(own).includes("failoverPriority");
  });
  await hasCluster(...["c", "d", "e"].map((name) => at(name).address));
}

/** Starts Envoy as a new sidecar or gateway in a namespace that is not the site's. */
import { sidecarBootstrap } from "../envoy_meaning/agent.ts";
import { Envoy } from "../lib/envoy.ts";
import { bootstrapFor, type JsonObject } from "../lib/envoy_bootstrap.ts";
import type { Istiod } from "../lib/istiod.ts";
import { AbortWaitError, until } from "../lib/wait.ts";
import { Relay } from "./relay.ts";

export const OTHER_NAMESPACE = "bank";

export const PROXIES = {
  "sidecar": { type: "sidecar", ip: "10.9.9.9", wildcard: "0.0.0.0" },
  "gateway": { type: "router", ip: "10.9.9.8", wildcard: "0.0.0.0" },
  "IPv6 sidecar": { type: "sidecar", ip: "2001:db8::9", wildcard: "::" },
} as const;

export type ProxyName = keyof typeof PROXIES;

/** The listeners of Istio's bootstrap. */
const STATIC_PORTS = { ENVOY_STATUS_PORT: 15_021, ENVOY_PROMETHEUS_PORT: 15_090 };

/** An ingress server, and an east-west server, which has a filter chain for each subset. */
export const GATEWAY = {
  apiVersion: "networking.istio.io/v1",
  kind: "Gateway",
  metadata: { name: "gateway", namespace: OTHER_NAMESPACE },
  spec: {
    selector: { app: "router" },
    servers: [
      { port: { name: "http", number: 8080, protocol: "HTTP" }, hosts: ["*"] },
      {
        port: { name: "tls", number: 15_443, protocol: "TLS" },
        hosts: ["*.local"],
        tls: { mode: "AUTO_PASSTHROUGH" },
      },
    ],
  },
};

/** Returns Envoy's answers to its whole configuration. Throws if it never starts. */
export async function answersOf(
  proxy: ProxyName,
  istiod: Istiod,
): Promise<Pick<Relay, "accepted" | "rejections"> | "crashed"> {
  using relay = new Relay(istiod.xds);
  await using envoy = await Envoy.run(bootstrapOf(proxy, await relay.listen()), "error");
  relay.open();
  let idlePolls = 0;
  await until(`the ${proxy} has answered everything`, async () => {
    if (envoy.process.ended !== undefined) return true;
    if (relay.error !== undefined) {
      throw new AbortWaitError(`${relay.error.message}\n${istiod.process.describe()}`);
    }
    const response = await fetch(`http://${envoy.admin}/ready`);
    const state = await response.text();
    idlePolls = relay.unanswered.length === 0 ? idlePolls + 1 : 0;
    if (response.ok && idlePolls > 0) return true;
    // After some rejections, Envoy never becomes ready.
    if (relay.rejections.length > 0 && idlePolls > 100) return true;
    throw new Error(`${state}unanswered: ${relay.unanswered}\n${envoy.process.describe()}`);
  }, { every: 50, deadline: 120_000 });
  if (envoy.process.ended !== undefined) return "crashed";
  envoy.process.signal("SIGKILL");
  return relay;
}

function bootstrapOf(proxy: ProxyName, ads: string): JsonObject {
  const { type, ip, wildcard } = PROXIES[proxy];
  const bootstrap = sidecarBootstrap(bootstrapFor({
    ads,
    delta: true,
    nodeOnce: true,
    id: `${type}~${ip}~${type}-1.${OTHER_NAMESPACE}~${OTHER_NAMESPACE}.svc.cluster.local`,
    locality: "region0/zone",
    metadata: {
      ...STATIC_PORTS,
      NAMESPACE: OTHER_NAMESPACE,
      CLUSTER_ID: "Kubernetes",
      ISTIO_VERSION: "1.31.0",
      LABELS: { app: type, version: "v1" },
    },
  }));
  const listeners = Object.values(STATIC_PORTS).map((port_value) => ({
    address: { socket_address: { address: wildcard, port_value } },
    filter_chains: [{}],
  }));
  const withoutTimeout = { ads: {}, initial_fetch_timeout: "0s" };
  return {
    ...bootstrap,
    static_resources: { ...bootstrap.static_resources as JsonObject, listeners },
    dynamic_resources: {
      ...bootstrap.dynamic_resources as JsonObject,
      cds_config: withoutTimeout,
      lds_config: withoutTimeout,
    },
    // Statistics for each cluster take most of Envoy's start-up time.
    stats_config: { stats_matcher: { reject_all: true } },
  };
}

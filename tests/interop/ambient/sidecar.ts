/**
 * Reads what istiod sends to a sidecar in `shop`, and runs its clusters in an official Envoy.
 *
 * @module
 */
import { Envoy } from "../lib/envoy.ts";
import type { JsonObject } from "../lib/envoy_bootstrap.ts";
import { MeshProxy } from "../lib/mesh_proxy.ts";
import { run } from "../lib/run_command.ts";
import { hostOf, type World } from "./world.ts";
import { meshAuthority } from "./ztunnel.ts";

const PREFIX = "type.googleapis.com/envoy.";
const CLUSTER = `${PREFIX}config.cluster.v3.Cluster`;
const ENDPOINTS = `${PREFIX}config.endpoint.v3.ClusterLoadAssignment`;
const LISTENER = `${PREFIX}config.listener.v3.Listener`;

/** The listener and the cluster through which a sidecar sends HBONE. */
const HBONE = "connect_originate";

const PORT = 18080;

export function clusterOf(service: string): string {
  return `outbound|80||${hostOf(service)}`;
}

export class Sidecar {
  readonly #world: World;
  readonly #services: readonly string[];

  constructor(world: World, services: readonly string[]) {
    this.#world = world;
    this.#services = services;
    const id = "sidecar~10.9.9.9~web.shop~shop.svc.cluster.local";
    const metadata = { NAMESPACE: "shop", LABELS: { "istio-locality": "here" } };
    const proxy = MeshProxy.envoy(world.istiod.xds, id, metadata, [CLUSTER, LISTENER]);
    world.stack.use(proxy).subscribe(ENDPOINTS, services.map(clusterOf));
  }

  async resource(type: "cds" | "eds" | "lds", name: string): Promise<JsonObject> {
    const all = await this.#world.istiod.proxyConfig("web.shop", [type]);
    const { "@type": _, ...found } = all.find((one) => (one.name ?? one.clusterName) === name)!;
    return found;
  }

  /** Returns `hbone` or `plain` for each endpoint of a service, sorted. */
  async transports(service: string): Promise<string[]> {
    const { endpoints } = await this.resource("eds", clusterOf(service));
    return (endpoints as { lbEndpoints: object[] }[]).flatMap(({ lbEndpoints }) => lbEndpoints)
      .map((one) => JSON.stringify(one).includes(HBONE) ? "hbone" : "plain").sort();
  }

  /** There is no agent, so the configuration and its secrets are static. */
  async start(): Promise<Envoy> {
    const clusters = [await this.resource("cds", HBONE)];
    for (const name of this.#services.map(clusterOf)) {
      const { edsClusterConfig: _, ...cluster } = await this.resource("cds", name);
      clusters.push({
        ...cluster,
        type: "STATIC",
        loadAssignment: await this.resource("eds", name),
      });
    }
    const listeners = [await this.resource("lds", HBONE), clientListener()];
    const resources = { clusters, listeners, secrets: await this.#secrets() };
    const envoy = await Envoy.run({
      bootstrapExtensions: [extension("bootstrap.internal_listener.v3.InternalListener")],
      staticResources: JSON.parse(JSON.stringify(resources), withoutIstioParts),
    });
    await this.#world.stack.use(envoy).ready();
    return envoy;
  }

  /** Returns the name of the backend that answers, or Envoy's error. */
  async call(service: string): Promise<string> {
    // `fetch` cannot set the host.
    const headers = ["-H", `cluster: ${clusterOf(service)}`, "-H", `host: ${hostOf(service)}`];
    const body = await run("curl", "--silent", "--noproxy", "*", ...headers, `127.0.0.1:${PORT}`);
    return body.startsWith("{") ? JSON.parse(body).who : body;
  }

  async #secrets(): Promise<object[]> {
    const { bench: { root }, authority } = this.#world;
    const ca = await meshAuthority(this.#world);
    const [cert, key] = [root.at("sidecar.crt"), root.at("sidecar.key")];
    await run(
      ...["openssl", "req", "-newkey", "rsa:2048", "-noenc", "-subj", "/O=shop"],
      ...["-CA", ca.cert, "-CAkey", ca.key, "-out", cert, "-keyout", key],
      ...["-addext", "subjectAltName=URI:spiffe://cluster.local/ns/shop/sa/web"],
      ...["-addext", "basicConstraints=CA:FALSE"],
    );
    const tlsCertificate = { certificateChain: { filename: cert }, privateKey: { filename: key } };
    const trustedCa = { inlineString: authority.cert };
    return [
      { name: "default", tlsCertificate },
      { name: "ROOTCA", validationContext: { trustedCa: { filename: ca.cert } } },
      { name: "file-root:system", validationContext: { trustedCa } },
    ];
  }
}

/** Drops the agent's address, and the telemetry filters that only Istio's build has. */
function withoutIstioParts(key: string, value: unknown): unknown {
  if (key === "sdsConfig") return undefined;
  if (key !== "filters") return value;
  return (value as { name: string }[]).filter(({ name }) => !/istio|peer_metadata/.test(name));
}

function extension(type: string, fields: object = {}): object {
  return { name: type, typedConfig: { "@type": `${PREFIX}extensions.${type}`, ...fields } };
}

function clientListener(): object {
  const routes = [{ match: { prefix: "/" }, route: { clusterHeader: "cluster" } }];
  const manager = extension("filters.network.http_connection_manager.v3.HttpConnectionManager", {
    statPrefix: "client",
    routeConfig: { virtualHosts: [{ name: "all", domains: ["*"], routes }] },
    httpFilters: [extension("filters.http.router.v3.Router")],
  });
  const address = { socketAddress: { address: "127.0.0.1", portValue: PORT } };
  return { address, filterChains: [{ filters: [manager] }] };
}

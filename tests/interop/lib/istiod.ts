/**
 * Runs an unmodified istiod, with one config source or with a real Kubernetes API.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { EmptyKube } from "./empty_kube.ts";
import { Metrics } from "./metrics.ts";
import { freePorts } from "./ports.ts";
import { Process } from "./process.ts";
import type { WaitOptions } from "./wait.ts";

/** The variable has the absolute path of another binary, such as that of a release. */
const ISTIOD = Deno.env.get("ISTIOD") || binary("istiod");

/** An object as returned by istiod's debug endpoint. */
export interface IstioObject {
  readonly kind: string;
  readonly apiVersion: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly resourceVersion: string;
    readonly creationTimestamp: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: Readonly<Record<string, unknown>>;
}

/** Counters that increase when a config source causes istiod to do work or push to proxies. */
export interface ActivityCounts {
  /** The number of objects added, changed or removed. */
  readonly updates: number;
  /** The number of pushes, which are counted even if no proxy is connected. */
  readonly pushes: number;
}

/** Settings with which istiod configures an official Envoy as Pinnace does. */
export const PLAIN_ENVOY = {
  /** Turns off the filters that only Istio's build of Envoy has. None of them routes. */
  env: { PILOT_ENABLE_METADATA_EXCHANGE: "false", PILOT_ENABLE_ALPN_FILTER: "false" },
  /** Pinnace has neither passthrough nor mesh certificates. */
  mesh: { outboundTrafficPolicy: { mode: "REGISTRY_ONLY" }, enableAutoMtls: false },
} as const;

export class Istiod implements AsyncDisposable {
  readonly process: Process;
  /**
   * The `host:port` of its plaintext xDS server, which also serves its config to other control
   * planes.
   */
  readonly xds: string;
  readonly #kube: EmptyKube | undefined;
  readonly #folder: string;
  readonly #http: number;
  readonly #monitoring: number;

  private constructor(
    process: Process,
    parts: { kube?: EmptyKube; folder: string; http: number; grpc: number; monitoring: number },
  ) {
    this.xds = `127.0.0.1:${parts.grpc}`;
    this.process = process;
    this.#kube = parts.kube;
    this.#folder = parts.folder;
    this.#http = parts.http;
    this.#monitoring = parts.monitoring;
  }

  /**
   * Starts istiod with `xds://<source>` as its only source, and waits until all its requests are
   * answered. `more` adds keys to the source, such as `tlsSettings`, `env` adds environment
   * variables, and `mesh` adds to its MeshConfig.
   */
  static start(
    source: string,
    more: Readonly<Record<string, unknown>> = {},
    env: Readonly<Record<string, string>> = {},
    mesh: object = {},
  ): Promise<Istiod> {
    const configSources = [{ address: `xds://${source}`, ...more }];
    return Istiod.#start(new EmptyKube(), { configSources, ...mesh }, env);
  }

  /** Starts istiod with a folder of manifests as its only source. `mesh` adds to its MeshConfig. */
  static fromFiles(
    folder: string,
    mesh: object = {},
    env: Readonly<Record<string, string>> = {},
    wait: WaitOptions = {},
  ): Promise<Istiod> {
    const configSources = [{ address: `fs://${folder}` }];
    return Istiod.#start(new EmptyKube(), { configSources, ...mesh }, env, {}, wait);
  }

  /** Starts istiod with one `fs://` or `xds://` source, in a cluster with this DNS domain. */
  static inDomain(address: string, domain: string): Promise<Istiod> {
    return Istiod.#start(new EmptyKube(), { configSources: [{ address }] }, {}, { domain });
  }

  /** Starts istiod in ambient mode, with the cluster of a kubeconfig file as its only source. */
  static inCluster(
    kubeconfig: string,
    mesh: object = {},
    env: Readonly<Record<string, string>> = {},
    moreFlags: Readonly<Record<string, string>> = {},
  ): Promise<Istiod> {
    return Istiod.#start(kubeconfig, mesh, { PILOT_ENABLE_AMBIENT: "true", ...env }, moreFlags);
  }

  /** `cluster` is the path of a kubeconfig, or a fake that is disposed with istiod. */
  static async #start(
    cluster: string | EmptyKube,
    mesh: object,
    env: Readonly<Record<string, string>>,
    moreFlags: Readonly<Record<string, string>> = {},
    wait: WaitOptions = {},
  ): Promise<Istiod> {
    const folder = await Deno.makeTempDir({ prefix: "pinnace-istiod-" });
    await Deno.writeTextFile(`${folder}/mesh.yaml`, JSON.stringify(mesh));
    if (typeof cluster === "string") await Deno.copyFile(cluster, `${folder}/kubeconfig`);
    else await Deno.writeTextFile(`${folder}/kubeconfig`, cluster.kubeconfig);
    const [http, grpc, monitoring] = freePorts(3) as [number, number, number];
    const process = Process.start({
      name: "istiod",
      command: ISTIOD,
      args: flags({
        registries: "Kubernetes",
        kubeconfig: `${folder}/kubeconfig`,
        meshConfig: `${folder}/mesh.yaml`,
        networksConfig: "NONE",
        httpAddr: `127.0.0.1:${http}`,
        grpcAddr: `127.0.0.1:${grpc}`,
        httpsAddr: "",
        secureGRPCAddr: "",
        monitoringAddr: `127.0.0.1:${monitoring}`,
        ctrlz_port: "0",
        ...moreFlags,
      }),
      cwd: folder,
      env: {
        CLOUD_PLATFORM: "none", // otherwise istiod queries cloud metadata addresses
        PILOT_JWT_ENABLE_REMOTE_JWKS: "envoy", // otherwise istiod fetches every jwksUri
        POD_NAME: "istiod-1",
        POD_NAMESPACE: "istio-system",
        ENABLE_CA_SERVER: "false",
        PILOT_CERT_PROVIDER: "none",
        PILOT_ENABLE_ANALYSIS: "false",
        INJECTION_WEBHOOK_CONFIG_NAME: "",
        VALIDATION_WEBHOOK_CONFIG_NAME: "",
        UNSAFE_ENABLE_ADMIN_ENDPOINTS: "true",
        ...env,
      },
    });
    const owned = typeof cluster === "string" ? {} : { kube: cluster };
    const istiod = new Istiod(process, { ...owned, folder, http, grpc, monitoring });
    try {
      await process.expect("/ready is 200", async () => {
        if (process.ended !== undefined) return undefined;
        const response = await fetch(`http://127.0.0.1:${http}/ready`);
        await response.body?.cancel();
        return response.ok;
      }, wait);
      return istiod;
    } catch (error) {
      await istiod[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The URL of the monitoring port. */
  get monitoring(): string {
    return `http://127.0.0.1:${this.#monitoring}`;
  }

  /** Returns all objects by `namespace/name`. */
  async objects(): Promise<ReadonlyMap<string, IstioObject>> {
    const objects = await this.allObjects();
    return new Map(objects.map((o) => [`${o.metadata.namespace}/${o.metadata.name}`, o]));
  }

  /** Returns all objects as a list, because objects of different kinds may share a name. */
  async allObjects(): Promise<readonly IstioObject[]> {
    const response = await fetch(`http://127.0.0.1:${this.#http}/debug/configz`);
    if (!response.ok) throw new Error(`configz ${response.status}: ${await response.text()}`);
    return await response.json() as IstioObject[];
  }

  /** Returns the resources that a connected proxy subscribes to, as proto3 JSON with `@type`. */
  async proxyConfig(proxyId: string, types: readonly string[]): Promise<Record<string, unknown>[]> {
    const query = new URLSearchParams({ proxyID: proxyId, types: types.join(",") });
    const response = await fetch(`http://127.0.0.1:${this.#http}/debug/config_dump?${query}`);
    if (!response.ok) throw new Error(`config_dump ${response.status}: ${await response.text()}`);
    return (await response.json()).configs ?? [];
  }

  /** Returns the update and push counts since startup. */
  async disturbance(): Promise<ActivityCounts> {
    const metrics = await Metrics.scrape(`${this.monitoring}/metrics`);
    return {
      updates: metrics.sum("pilot_inbound_updates"),
      pushes: metrics.sum("pilot_debounce_time_count"),
    };
  }

  /** Returns the number of ServiceEntry responses received since startup. */
  responses(): number {
    const received = /\badsc\b.*\bReceived\b.*type=networking\.istio\.io\/\w+\/ServiceEntry/;
    return this.process.text.filter((line) => received.test(line)).length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
    await this.#kube?.[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

function flags(values: Readonly<Record<string, string>>): string[] {
  return ["discovery", ...Object.entries(values).map(([name, value]) => `--${name}=${value}`)];
}

/**
 * Runs an official Envoy release: configured by a local control plane, with a static bootstrap, or
 * in validation mode. Each instance has its own admin address, so several can run at once. Envoys
 * that receive the same listeners need different ports (`envoy.portOffset`).
 *
 * @module
 */
import { bootstrapFor, type EnvoyNode, type JsonObject } from "./envoy_bootstrap.ts";
import { binary } from "./binaries.ts";
import { Process } from "./process.ts";

/** The name of the peer binary. */
export const ENVOY = "envoy";

export interface EnvoyOptions extends EnvoyNode {
  /** The `host:port` of the control plane. */
  readonly ads: string;
  /** Whether to use delta xDS instead of state of the world. */
  readonly delta: boolean;
  /** Whether to wait until Envoy is ready. Defaults to true. */
  readonly ready?: boolean;
  /** Further command-line flags. */
  readonly flags?: readonly string[];
}

/** The result of validating a configuration with Envoy. */
export type Verdict =
  | { readonly kind: "accepted" }
  | { readonly kind: "refused"; readonly reason: string };

/** An endpoint as currently known to Envoy. */
export interface EnvoyHost {
  /** `address:port`, or the path of a pipe. */
  readonly address: string;
  readonly weight: number;
  readonly priority: number;
  /** `region/zone/subzone`, without the empty parts. */
  readonly locality: string;
  /** The EDS health status, such as `HEALTHY` or `DRAINING`. */
  readonly health: string;
  /** Per-host statistics, such as `rq_total`. */
  readonly stats: Readonly<Record<string, number>>;
}

/** A running Envoy. Disposing it ends the process. */
export class Envoy implements AsyncDisposable {
  readonly process: Process;
  /** The `host:port` of the admin interface. */
  readonly admin: string;
  readonly #folder: string;

  private constructor(process: Process, folder: string, admin: string) {
    this.process = process;
    this.#folder = folder;
    this.admin = admin;
  }

  /** Starts an Envoy that gets its whole configuration over ADS, and waits until it is ready. */
  static async start(options: EnvoyOptions): Promise<Envoy> {
    const envoy = await Envoy.run(bootstrapFor(options), "info", options.flags);
    try {
      if (options.ready ?? true) {
        await envoy.ready();
        // Envoy also becomes ready if the initial fetch times out.
        const answers = await envoy.stats("(cds|lds)\\.update_success$");
        if ([...answers.values()].some((count) => count === 0)) {
          throw new Error(
            `Envoy received no response from ${options.ads}\n${envoy.process.describe()}`,
          );
        }
      }
      return envoy;
    } catch (error) {
      await envoy[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Starts an Envoy with the given bootstrap plus an admin address, and waits until that address
   * responds.
   */
  static async run(
    bootstrap: JsonObject,
    logLevel = "info",
    flags: readonly string[] = [],
  ): Promise<Envoy> {
    const folder = await Deno.makeTempDir({ prefix: "pinnace-envoy-" });
    const file = `${folder}/bootstrap.json`;
    const admin = { address: { socket_address: { address: "127.0.0.1", port_value: 0 } } };
    await Deno.writeTextFile(file, JSON.stringify({ ...bootstrap, admin }));
    const process = Process.start({
      name: "envoy",
      command: binary(ENVOY),
      args: [
        ...["--config-path", file, "--admin-address-path", `${folder}/admin`],
        ...["--disable-hot-restart", "--concurrency", "1", "--log-level", logLevel],
        ...flags,
      ],
      cwd: folder,
    });
    try {
      const address = await process.expect("the admin interface responds", async () => {
        if (process.ended !== undefined) return undefined;
        const written = await Deno.readTextFile(`${folder}/admin`);
        if (written === "") return undefined; // created, but not written yet
        await (await fetch(`http://${written}/server_info`)).body?.cancel();
        return written;
      });
      return new Envoy(process, folder, address);
    } catch (error) {
      await process[Symbol.asyncDispose]();
      await Deno.remove(folder, { recursive: true });
      throw error;
    }
  }

  /** Waits until Envoy has received and warmed its configuration. */
  async ready(): Promise<void> {
    await this.process.expect("Envoy is ready", async () => {
      const response = await fetch(`http://${this.admin}/ready`);
      const body = (await response.text()).trim();
      if (!response.ok) throw new Error(body);
      return true;
    });
  }

  /** Returns the sections of the config dump, including endpoints, keyed by short type name. */
  async configDump(): Promise<ReadonlyMap<string, JsonObject>> {
    const { configs } = JSON.parse(await this.#get("/config_dump?include_eds"));
    return new Map((configs as JsonObject[]).map((part) => {
      const type = String(part["@type"]);
      return [type.slice(type.lastIndexOf(".") + 1), part];
    }));
  }

  /** Returns the counters and gauges whose names match `filter`. */
  async stats(filter = ""): Promise<ReadonlyMap<string, number>> {
    const { stats } = JSON.parse(
      await this.#get(`/stats?format=json&filter=${encodeURIComponent(filter)}`),
    );
    const named = (stats as { name?: string; value?: number }[]).filter((s) =>
      s.name !== undefined && s.value !== undefined
    );
    return new Map(named.map(({ name, value }) => [name!, value!]));
  }

  /** Returns a counter or gauge, or 0 if it does not exist. */
  async stat(name: string): Promise<number> {
    return (await this.stats(`^${name.replaceAll(/[.|]/g, "\\$&")}$`)).get(name) ?? 0;
  }

  /** Returns the endpoints by cluster name. */
  async hosts(): Promise<ReadonlyMap<string, readonly EnvoyHost[]>> {
    const { cluster_statuses } = JSON.parse(await this.#get("/clusters?format=json"));
    return new Map((cluster_statuses as ClusterStatus[]).map((cluster) => [
      cluster.name,
      (cluster.host_statuses ?? []).map(hostOf),
    ]));
  }

  /** Returns the bound addresses by listener name. */
  async listeners(): Promise<ReadonlyMap<string, string>> {
    const { listener_statuses = [] } = JSON.parse(await this.#get("/listeners?format=json"));
    return new Map((listener_statuses as ListenerStatus[]).map(({ name, local_address }) => [
      name,
      addressOf(local_address),
    ]));
  }

  /** Returns the number of requests that fault injection has delayed. */
  async delaysInjected(): Promise<number> {
    const counts = await this.stats("fault.delays_injected");
    return counts.values().reduce((sum, count) => sum + count, 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #get(path: string): Promise<string> {
    const response = await fetch(`http://${this.admin}${path}`);
    const text = await response.text();
    if (!response.ok) {
      throw new Error(`Envoy admin ${path}: ${response.status} ${text.slice(0, 200)}`);
    }
    return text;
  }
}

/**
 * Validates a complete bootstrap with Envoy. Its `static_resources` may hold anything that a
 * control plane sends.
 */
export async function validate(bootstrap: JsonObject): Promise<Verdict> {
  const file = await Deno.makeTempFile({ prefix: "pinnace-envoy-", suffix: ".json" });
  try {
    await Deno.writeTextFile(file, JSON.stringify(bootstrap));
    const { success, stderr } = await new Deno.Command(binary(ENVOY), {
      args: ["--mode", "validate", "--config-path", file, "--log-level", "error"],
      stdin: "null",
      stderr: "piped",
    }).output();
    if (success) return { kind: "accepted" };
    return { kind: "refused", reason: new TextDecoder().decode(stderr).trim() };
  } finally {
    await Deno.remove(file);
  }
}

interface Address {
  readonly socket_address?: { readonly address: string; readonly port_value: number };
  readonly pipe?: { readonly path: string };
}

interface HostStatus {
  readonly address: Address;
  readonly weight?: number;
  readonly priority?: number;
  readonly locality?: { region?: string; zone?: string; sub_zone?: string };
  readonly health_status?: { readonly eds_health_status?: string };
  readonly stats?: readonly { readonly name: string; readonly value?: string }[];
}

interface ClusterStatus {
  readonly name: string;
  readonly host_statuses?: readonly HostStatus[];
}

interface ListenerStatus {
  readonly name: string;
  readonly local_address: Address;
}

function hostOf(status: HostStatus): EnvoyHost {
  const { region, zone, sub_zone } = status.locality ?? {};
  const stats = (status.stats ?? []).map(({ name, value }) => [name, Number(value ?? 0)] as const);
  return {
    address: addressOf(status.address),
    weight: status.weight ?? 1,
    priority: status.priority ?? 0,
    locality: [region, zone, sub_zone].filter((part) => part).join("/"),
    health: status.health_status?.eds_health_status ?? "UNKNOWN",
    stats: Object.fromEntries(stats),
  };
}

function addressOf({ socket_address, pipe }: Address): string {
  if (socket_address === undefined) return pipe?.path ?? "";
  return `${socket_address.address}:${socket_address.port_value}`;
}

/**
 * Runs Pilot 1.5.10, an MCP sink, with a single ResourceSource.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { freePorts } from "./ports.ts";
import { Process } from "./process.ts";

/** An object as returned by Pilot 1.5's debug endpoint. */
export interface PilotObject {
  readonly type: string;
  readonly name: string;
  readonly namespace: string;
  readonly resourceVersion: string;
  readonly creationTimestamp: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly Spec: Readonly<Record<string, unknown>>;
}

export class Pilot15 implements AsyncDisposable {
  readonly process: Process;
  readonly #folder: string;
  readonly #http: number;

  private constructor(process: Process, folder: string, http: number) {
    this.process = process;
    this.#folder = folder;
    this.#http = http;
  }

  /** Starts Pilot and waits for its HTTP port, which opens once all collections are answered. */
  static async start(source: string): Promise<Pilot15> {
    const folder = await Deno.makeTempDir({ prefix: "pinnace-pilot-" });
    const mesh = { configSources: [{ address: source }] };
    await Deno.writeTextFile(`${folder}/mesh.yaml`, JSON.stringify(mesh));
    const [http, grpc, monitoring] = freePorts(3) as [number, number, number];
    const process = Process.start({
      name: "pilot 1.5.10",
      command: binary("pilot-1.5"),
      args: [
        "discovery",
        "--registries=",
        `--meshConfig=${folder}/mesh.yaml`,
        "--networksConfig=NONE",
        `--httpAddr=127.0.0.1:${http}`,
        `--grpcAddr=127.0.0.1:${grpc}`,
        "--httpsAddr=",
        "--secureGrpcAddr=",
        `--monitoringAddr=127.0.0.1:${monitoring}`,
        "--ctrlz_port=0",
      ],
      cwd: folder,
      env: {
        POD_NAME: "pilot-1",
        POD_NAMESPACE: "istio-system",
        ISTIOD_ADDR: "",
        ENABLE_LEADER_ELECTION: "false",
      },
    });
    const pilot = new Pilot15(process, folder, http);
    try {
      await process.expect("the HTTP port is open", async () => {
        if (process.ended !== undefined) return undefined;
        const response = await fetch(`http://127.0.0.1:${http}/ready`);
        await response.body?.cancel();
        return response.ok;
      });
      return pilot;
    } catch (error) {
      await pilot[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns all objects by `namespace/name`. */
  async objects(): Promise<ReadonlyMap<string, PilotObject>> {
    const objects = await this.allObjects();
    return new Map(objects.map((o) => [`${o.namespace}/${o.name}`, o]));
  }

  /** Returns all objects as a list, because objects of different kinds may share a name. */
  async allObjects(): Promise<readonly PilotObject[]> {
    const list = await this.#debug("configz") as PilotObject[];
    return list.filter(({ name }) => name !== undefined);
  }

  /** Returns the host names in Pilot's service registry. */
  async hosts(): Promise<readonly string[]> {
    const list = await this.#debug("registryz") as { readonly hostname?: string }[];
    return list.flatMap((service) => service.hostname ?? []).sort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #debug(page: string): Promise<unknown> {
    const response = await fetch(`http://127.0.0.1:${this.#http}/debug/${page}`);
    if (!response.ok) throw new Error(`${page} ${response.status}: ${await response.text()}`);
    return await response.json();
  }
}

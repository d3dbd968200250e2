/**
 * Runs Pinnace for the benchmark: the bundle that the binary is built from, with default settings,
 * generated files and a store on disk.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { ChangeEvent } from "../lib/app/admin/event_schema.ts";
import type { Status } from "../lib/app/admin/status_schema.ts";
import { PERMISSIONS } from "../packaging/runtime_flags.js";
import type { Kube } from "../tests/interop/lib/kube.ts";
import { freePorts } from "../tests/interop/lib/ports.ts";
import { Process } from "../tests/interop/lib/process.ts";
import type { TlsFolders } from "./load.ts";
import { LONG_WAIT, pause } from "./programs.ts";
import type { Change, Server } from "./push_workload.ts";

/** State shared by all runs of a benchmark. */
export interface BenchContext {
  /** A temporary folder that is removed at the end. */
  readonly folder: string;
  /** The `deno run` arguments for Pinnace: any options, followed by the bundle. */
  readonly program: readonly string[];
  /** The `deno run` arguments for `deno_floor.ts`. */
  readonly floor: readonly string[];
  /** The Kubernetes API, during a workload that needs one. */
  readonly kube?: Kube | undefined;
}

/** The namespace of the generated services. */
export const NAMESPACE = "edge";

const DENO_RUN = ["run", "--no-config", "--no-prompt", ...PERMISSIONS];

/** Describes the configuration to generate. */
export interface GeneratedConfig {
  readonly services: number;
  /** Index of the first service. Default: 0. */
  readonly first?: number;
  /** Number of files to spread the services over. Default: 1. */
  readonly files?: number;
  readonly settings?: Readonly<Record<string, unknown>>;
  /** A store that has been prepared. Default: a new one. */
  readonly store?: string | undefined;
  /** If set, the listener requires mutual TLS. */
  readonly tls?: TlsFolders | undefined;
  /** Returns an item of `services`, which must differ for each revision. */
  readonly serviceYaml?: (number: number, revision: number) => string;
}

/** A Pinnace instance with its own files and store. */
export class PinnaceServer implements Server {
  readonly address: string;
  /** URL of the admin listener. */
  readonly admin: string;
  readonly #context: BenchContext;
  readonly #site: GeneratedConfig;
  readonly #folder: string;
  #process: Process | undefined;
  #revision = 0;

  /** Writes the configuration files without starting the process. */
  constructor(context: BenchContext, site: GeneratedConfig) {
    const [address, admin] = freePorts(2).map((port) => `127.0.0.1:${port}`);
    this.address = address!;
    this.admin = `http://${admin}`;
    this.#context = context;
    this.#site = site;
    this.#folder = Deno.makeTempDirSync({ dir: context.folder });
    const listen = [site.tls ? { address, tls: site.tls.server } : address];
    const settings = { listen, admin, include: ["services"], ...site.settings };
    Deno.mkdirSync(`${this.#folder}/services`);
    Deno.writeTextFileSync(`${this.#folder}/pinnace.yaml`, JSON.stringify(settings));
    for (let file = 0; file < (site.files ?? 1); file++) this.#write(file, true);
  }

  /** Starts an instance and waits until it is serving. */
  static async start(context: BenchContext, site: GeneratedConfig): Promise<PinnaceServer> {
    await using starting = new AsyncDisposableStack();
    const pinnace = starting.use(new PinnaceServer(context, site));
    await pinnace.serve();
    starting.move();
    return pinnace;
  }

  get process(): Process {
    return this.#process!;
  }

  /** Starts the process. `denoFlags` are further flags of `deno run`. */
  launch(denoFlags: readonly string[] = []): Process {
    const { store } = this.#site;
    const storeFlag = store === undefined ? [] : ["--store", store];
    const args = [...this.#context.program, ...this.#configFlag, ...storeFlag];
    return this.#process = denoRun([...denoFlags, ...args]);
  }

  /** Starts the process and waits until it is serving. */
  async serve(): Promise<void> {
    const process = this.launch();
    const isUp = () => process.text.some((line) => line.includes("snapshots are kept"));
    await process.expect("Pinnace is serving", isUp, LONG_WAIT);
  }

  /** Replaces the process with a new one, which finds the store of the old. */
  async restart(): Promise<void> {
    await pause(1000); // the store records the files' hashes this long after an edit
    await this.process[Symbol.asyncDispose]();
    await this.serve();
  }

  /** Rejects while the admin port is closed. */
  async isReady(): Promise<boolean> {
    const response = await fetch(`${this.admin}/readyz`);
    await response.body?.cancel();
    return response.ok;
  }

  async status(): Promise<Status> {
    return await (await fetch(`${this.admin}/api/v1/status`)).json();
  }

  /** Saves the output of `pinnace render`, and returns the file's path. */
  async render(): Promise<string> {
    const args = [...DENO_RUN, ...this.#context.program, "render", ...this.#configFlag];
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
    if (!success) throw new Error(`render failed: ${new TextDecoder().decode(stderr)}`);
    const path = `${this.#folder}/rendered.yaml`;
    await Deno.writeFile(path, stdout);
    return path;
  }

  /** Changes one endpoint address or, with `every`, one in each service of the first file. */
  change(every = false): Change {
    this.#revision++;
    const renamedAt = this.#write(0, every);
    return { renamedAt, publishedAt: async () => Date.parse((await this.published(renamedAt)).at) };
  }

  /** Waits for a publication at or after the time `after` that satisfies `also`. */
  published(after: number, also = (_: ChangeEvent) => true): Promise<ChangeEvent> {
    return this.process.expect("Pinnace publishes", async () => {
      const answer = await fetch(`${this.admin}/api/v1/events?limit=1`);
      const [event]: ChangeEvent[] = (await answer.json()).events;
      return Date.parse(event!.at) >= after && also(event!) && event;
    }, LONG_WAIT);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process?.[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  get #configFlag(): string[] {
    return ["--config", `${this.#folder}/pinnace.yaml`];
  }

  /** Replaces a service file atomically and returns the time of the rename. */
  #write(file: number, every: boolean): number {
    const { services, files = 1, first = 0, serviceYaml = usualService } = this.#site;
    const length = services / files;
    const items = Array.from({ length }, (_, at) => {
      const isChanged = every || at === length >> 1;
      return serviceYaml(first + file * length + at, isChanged ? this.#revision : 0);
    });
    const temporary = `${this.#folder}.new`;
    Deno.writeTextFileSync(temporary, `services:${items.join("") || " []"}\n`);
    const at = Date.now();
    Deno.renameSync(temporary, `${this.#folder}/services/${file}.yaml`);
    return at;
  }
}

/**
 * Creates a CA and a server certificate for 127.0.0.1 with `pinnace certs`, which also gets `more`.
 * Later runs get the same ones.
 */
export async function issueCertificates(
  { folder, program }: BenchContext,
  ...more: string[]
): Promise<TlsFolders> {
  const root = `${folder}/certificates-${encodeURIComponent(more.join())}`;
  const [ca, server] = [`${root}/ca`, `${root}/server`];
  if (existsSync(server)) return { ca, server };
  await Deno.mkdir(root, { recursive: true });
  for (
    const args of [["ca", ca], ["issue", server, "127.0.0.1", ...more, "--server", "--ca", ca]]
  ) {
    await using certs = denoRun([...program, "certs", ...args]);
    if (!(await certs.end(LONG_WAIT.deadline)).success) throw new Error(certs.describe());
  }
  return { ca, server };
}

/** Runs a module with the same permissions as the binary. */
export function denoRun(args: readonly string[]): Process {
  return Process.start({
    name: "pinnace",
    command: Deno.execPath(),
    args: [...DENO_RUN, ...args],
  });
}

/** Returns the YAML of a service, which is about 300 bytes both as YAML and on the wire. */
export function usualService(number: number, revision: number): string {
  const name = `svc-${String(number).padStart(5, "0")}`;
  const net = `${number >> 16}.${(number >> 8) & 255}.${number & 255}`;
  return `
  - name: ${name}
    namespace: ${NAMESPACE}
    hosts: [${name}.edge.example]
    addresses: [240.${net}]
    location: MESH_INTERNAL
    ports: [80/HTTP, 9090/GRPC]
    endpoints:
      - { address: 10.${net}, labels: { version: v1 } }
      - { address: ${11 + revision}.${net}, labels: { version: v1 } }`;
}

/** Returns a service on one line. Its endpoints have their own ports, so it is about 350 bytes. */
export function flowService(number: number, revision: number): string {
  const name = `svc-${String(number).padStart(5, "0")}`;
  const net = `${number >> 8}.${number & 255}`;
  const ports = `{ http-80: ${8000 + revision}, grpc-9090: 9090 }`;
  const endpoints = [1, 2].map((host) =>
    `{ address: 10.${net}.${host}, ports: ${ports}, labels: { version: v1 } }`
  );
  return `\n  - { name: ${name}, namespace: ${NAMESPACE}, hosts: [${name}.edge.example], ` +
    `addresses: [240.${net}.1], location: MESH_INTERNAL, ports: [80/HTTP, 9090/GRPC], ` +
    `endpoints: [${endpoints.join(", ")}] }`;
}

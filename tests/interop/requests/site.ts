/**
 * An invited site behind NAT: its router, edge and backends.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { processLaunch } from "../../program.ts";
import type { Bench } from "../enrolment/bench.ts";
import type { ServiceConfig } from "../lib/pinnace.ts";
import type { Process } from "../lib/process.ts";
import { PRIVATE, type SiteNetwork } from "../tunnel/network.ts";
import { hostOf } from "../tunnel/site.ts";
import { execute, launch } from "./programs.ts";
import { RECEIVER_HOST } from "./receiver.ts";

const DROP_ALL =
  "table ip stall { chain forward { type filter hook forward priority -1; policy drop; }; }";

export class Site {
  edge!: Process;

  constructor(
    readonly name: string,
    readonly services: readonly ServiceConfig[],
    readonly network: SiteNetwork,
    readonly bench: Bench,
  ) {}

  /** Joins with `invite --tunnel`, changes only the services in the written file, and starts. */
  async join(): Promise<void> {
    const { bench, name } = this;
    const grants = this.services.flatMap((service) => ["--host", hostOf(`${service.name}`)]);
    const token = await bench.invite(name, "--tunnel", "--address", RECEIVER_HOST, ...grants);
    await execute(...this.#pinnace(bench.joinArguments(token, name)));
    await this.publish([]);
    this.startEdge();
  }

  /** Writes the site's usual services, and these as well. */
  async publish(more: readonly ServiceConfig[]): Promise<void> {
    const text = `services: ${JSON.stringify([...this.services, ...more])}\n`;
    await this.bench.edit(`${this.name}/pinnace.yaml`, /^services:.*/ms, text);
  }

  startEdge(): void {
    this.edge = launch(`edge-${this.name}`, ...this.#pinnace(this.bench.config(this.name)));
  }

  async stopEdge(): Promise<void> {
    this.edge.signal("SIGTERM");
    await this.edge.end(60_000);
  }

  /** Starts an HTTP server that answers with `name`. */
  startBackend(name: string, port: number): Process {
    return this.#startScript("./backend.ts", name, PRIVATE, `${port}`);
  }

  startTcpBackends(): void {
    this.#startScript("../tunnel/backends.ts", this.name, PRIVATE);
  }

  /** Drops every packet in both directions, until the result is disposed. */
  async silence(): Promise<AsyncDisposable> {
    const { router } = this.network;
    await router.run("nft", DROP_ALL);
    return {
      async [Symbol.asyncDispose](): Promise<void> {
        await router.run("nft", "delete table ip stall");
      },
    };
  }

  #startScript(path: string, ...args: readonly string[]): Process {
    const script = fileURLToPath(new URL(path, import.meta.url));
    const deno = [Deno.execPath(), "run", "--allow-all", "--no-check"];
    return this.network.machine.start("backend", ...deno, script, ...args);
  }

  #pinnace(words: readonly string[]): string[] {
    const { command, args } = processLaunch();
    return [...this.network.machine.prefix, command, ...args, ...words];
  }
}

/**
 * An invited site behind NAT: its router, edge and backends.
 *
 * @module
 */
import { assertMatch, assertNotMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import type { ServiceConfig } from "../lib/pinnace.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { PRIVATE, type SiteNetwork } from "../tunnel/network.ts";
import { hostOf } from "../tunnel/site.ts";
import type { Machine } from "./machine.ts";
import { commandIn, documented } from "./manual.ts";
import { PATIENTLY } from "./node.ts";
import { shell } from "./programs.ts";

/** The file to edit after `service install`. */
const INSTALLED_CONFIG = "/etc/pinnace/pinnace.yaml";

const DROP_ALL =
  "table ip stall { chain forward { type filter hook forward priority -1; policy drop; }; }";

export class Site {
  constructor(
    readonly name: string,
    readonly services: readonly ServiceConfig[],
    readonly network: SiteNetwork,
    readonly machine: Machine,
  ) {}

  /** Follows the README, with the site's name, its services, and grants for a tunnel and its hosts. */
  async join(): Promise<void> {
    const { machine, name } = this;
    const command = (start: string): string => documented(start).replace(/\bfra\b/, name);
    const grants = this.services.map((service) => `--host ${hostOf(`${service.name}`)}`);
    const invited = await shell([command("pinnace invite"), "--tunnel", ...grants].join(" "));
    const token = commandIn(invited, "pinnace join").split(" ")[2]!;
    await machine.shell(command("pinnace join").replace("TOKEN", token));
    await this.publish([], `/root/${name}/pinnace.yaml`);
    await machine.shell(command("sudo pinnace service install"));
  }

  /** Repeats the installation. Then `status` must need no flags, and the journal have priorities. */
  async checkService(): Promise<void> {
    const { machine, name } = this;
    await machine.shell(`sudo pinnace service install --config ${name}/pinnace.yaml`);
    assertMatch(await machine.shell("sudo pinnace status"), /Status page/);
    await this.publish([{ name: "broken", ports: ["80/HTPT"] }]);
    const warnings = () => machine.shell("journalctl --unit=pinnace --priority=warning");
    await until("the error is logged", async () => (await warnings()).includes("HTPT"), PATIENTLY);
    assertNotMatch(await warnings(), /\bINFO\b/);
    await this.publish([]);
  }

  /** Writes the site's usual services, and these as well. */
  async publish(more: readonly ServiceConfig[], file = INSTALLED_CONFIG): Promise<void> {
    const path = this.machine.root + file;
    const services = `services: ${JSON.stringify([...this.services, ...more])}\n`;
    const before = await Deno.readTextFile(path);
    await Deno.writeTextFile(path, before.replace(/^services:.*/ms, services));
  }

  async startEdge(): Promise<void> {
    await this.machine.shell("systemctl start pinnace");
  }

  async stopEdge(): Promise<void> {
    await this.machine.shell("systemctl stop pinnace");
  }

  /** The stop cancels systemd's restart. */
  async killEdge(): Promise<void> {
    await this.machine.shell("systemctl kill --signal=KILL pinnace; systemctl stop pinnace");
  }

  /** Whether the edge has exited since the test last started it. */
  async hasEdgeExited(): Promise<boolean> {
    const state = await this.machine.shell("systemctl show --property=SubState,NRestarts pinnace");
    return !state.includes("SubState=running") || !state.includes("NRestarts=0");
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
}

/**
 * Three PostgreSQL servers under Patroni, with their etcd. It needs the machine of `mesh.ts`.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { binary } from "../lib/binaries.ts";
import { DATABASE_PYTHON } from "../lib/database_peers.ts";
import { Process } from "../lib/process.ts";
import { run } from "../lib/run_command.ts";
import { until } from "../lib/wait.ts";
import type { Machine } from "../recipes/machine.ts";
import { ACCOUNT, PARAMETERS, postgresPrograms, query } from "./postgres.ts";
import { makeServerFolder, startServer } from "./unprivileged.ts";

/** The addresses of the guide's recipe. */
export const MEMBERS: readonly string[] = ["192.0.2.21", "192.0.2.22", "192.0.2.23"];

export const API_PORT = 8008;

const ETCD = "127.0.0.1:2379";

/** Creating a server takes long on a busy machine. */
const SLOW = { deadline: 240_000 } as const;

/** Patroni's `ttl`, `loop_wait` and `retry_timeout`, in seconds. Empty for its defaults. */
export type Timing = Readonly<Record<string, number>>;

/** The shortest lease that Patroni accepts. */
export const QUICK_TIMING: Timing = { ttl: 20, loop_wait: 2, retry_timeout: 9 };

interface Member {
  readonly patroni: Process;
  readonly folder: string;
}

export class Patroni {
  /** The members that have power, by address. */
  readonly #members = new Map<string, Member>();

  /** The first primary is not the first in the list, which a proxy might serve by default. */
  static async start(
    stack: AsyncDisposableStack,
    machine: Machine,
    timing: Timing = {},
  ): Promise<Patroni> {
    const cluster = new Patroni();
    await startEtcd(stack, machine.folder.at("etcd"));
    stack.defer(() => cluster.#stop());
    const [standby, first, last] = MEMBERS;
    const patroni = await cluster.#add(machine, first!, timing);
    await patroni.expect("it is the primary", () => answers(first!, "/primary"), SLOW);
    await query(first!, "CREATE TABLE writes (at timestamptz DEFAULT now())");
    for (const address of [standby!, last!]) await cluster.#add(machine, address, timing);
    await cluster.settled();
    return cluster;
  }

  /** Waits until one member is the primary and the others stream from it. Returns the primary. */
  settled(): Promise<string> {
    return until(`Patroni has a primary and its standbys`, async () => {
      const [asked] = this.#members.keys();
      const { members } = await (await fetch(`http://${asked}:${API_PORT}/cluster`)).json();
      const alive: { host: string; role: string; state: string }[] = members
        .filter(({ host }: { host: string }) => this.#members.has(host));
      const leader = alive.find(({ role, state }) => role === "leader" && state === "running");
      const standbys = alive.filter(({ state }) => state === "streaming");
      assertEquals(standbys.length, this.#members.size - 1, this.#describe());
      return leader !== undefined && await answers(leader.host, "/primary") && leader.host;
    }, SLOW);
  }

  /** Makes a planned switchover, as `patronictl switchover` does. */
  async switchOver(from: string): Promise<void> {
    const candidate = MEMBERS.find((address) => address !== from)!;
    const body = JSON.stringify({ leader: nameOf(from), candidate: nameOf(candidate) });
    const response = await fetch(`http://${from}:${API_PORT}/switchover`, { method: "POST", body });
    assertEquals(response.status, 200, await response.text());
  }

  /** The machine falls silent before its processes die, so that no connection is closed. */
  async cutPower(address: string): Promise<void> {
    const rules = [
      "add table ip power",
      "add chain ip power off { type filter hook input priority 0; }",
      `add rule ip power off ip daddr ${address} drop`,
      `add rule ip power off ip saddr ${address} drop`,
    ];
    await run("nft", rules.join("; "));
    await this.#kill(address);
  }

  async #add(machine: Machine, address: string, timing: Timing): Promise<Process> {
    const name = nameOf(address);
    const folder = await makeServerFolder(machine.folder.at(name));
    const file = `${folder}/patroni.yaml`;
    await Deno.writeTextFile(file, JSON.stringify(configOf(address, folder, timing)));
    const python = binary(DATABASE_PYTHON.binary);
    const patroni = startServer(name, folder, python, "-m", "patroni", file);
    this.#members.set(address, { patroni, folder });
    return patroni;
  }

  async #kill(address: string): Promise<void> {
    const { patroni, folder } = this.#members.get(address)!;
    this.#members.delete(address);
    patroni.signal("SIGKILL");
    // The children of the postmaster end when they notice that it has gone.
    const pidFile = await Deno.readTextFile(`${folder}/data/postmaster.pid`).catch(() => undefined);
    if (pidFile !== undefined) Deno.kill(parseInt(pidFile), "SIGKILL");
    await patroni.end();
  }

  async #stop(): Promise<void> {
    await Promise.all(Array.from(this.#members.keys(), (address) => this.#kill(address)));
  }

  #describe(): string {
    return Array.from(this.#members.values(), ({ patroni }) => patroni.describe()).join("\n");
  }
}

function nameOf(address: string): string {
  return `pg-${MEMBERS.indexOf(address) + 1}`;
}

async function answers(address: string, path: string): Promise<boolean> {
  const response = await fetch(`http://${address}:${API_PORT}${path}`);
  await response.body?.cancel();
  return response.ok;
}

async function startEtcd(stack: AsyncDisposableStack, folder: string): Promise<void> {
  const args = [
    ...[`--data-dir=${folder}`, "--unsafe-no-fsync"],
    ...[`--listen-client-urls=http://${ETCD}`, `--advertise-client-urls=http://${ETCD}`],
  ];
  const etcd = stack.use(Process.start({ name: "etcd", command: binary("etcd"), args }));
  await etcd.expect("it is healthy", async () => {
    const { health } = await (await fetch(`http://${ETCD}/health`)).json();
    return health === "true";
  });
}

/** https://patroni.readthedocs.io/en/latest/yaml_configuration.html */
function configOf(address: string, folder: string, timing: Timing): object {
  return {
    scope: "ledger",
    name: nameOf(address),
    restapi: { listen: `${address}:${API_PORT}`, connect_address: `${address}:${API_PORT}` },
    etcd3: { host: ETCD },
    watchdog: { mode: "off" },
    bootstrap: { dcs: timing, initdb: ["no-sync", { locale: "C" }, { encoding: "UTF8" }] },
    postgresql: {
      listen: `${address}:5432`,
      connect_address: `${address}:5432`,
      data_dir: `${folder}/data`,
      bin_dir: postgresPrograms(),
      pgpass: `${folder}/pgpass`,
      authentication: { superuser: ACCOUNT, replication: { ...ACCOUNT, username: "replicator" } },
      pg_hba: ["host all all all scram-sha-256", "host replication all all scram-sha-256"],
      basebackup: [{ checkpoint: "fast" }, "no-sync"],
      parameters: PARAMETERS,
    },
  };
}

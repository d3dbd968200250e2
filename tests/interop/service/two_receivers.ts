/**
 * A site that runs as a service joins a second receiver, by the steps that `join` prints. It is also
 * edited and renamed, by the guide's commands.
 *
 * @module
 */
import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { fileURLToPath } from "node:url";
import { processLaunch } from "../../program.ts";
import { blocks, section } from "../lib/guide.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import type { Machine } from "../requests/machine.ts";
import { PATIENTLY } from "../requests/node.ts";
import { execute, HOME, launch, write } from "../requests/programs.ts";
import { type Host, PRIVATE, PUBLIC } from "../tunnel/network.ts";
import { INSTALLED } from "./upgrades.ts";

const BACKEND = fileURLToPath(new URL("../requests/backend.ts", import.meta.url));

const { command, args } = processLaunch();
const PINNACE = [command, ...args];

/** A single receiver with a CA of its own, for a site that tunnels one service. */
class Receiver {
  readonly #name: string;
  readonly #config: string;
  readonly #ports: Readonly<Record<"receive" | "admin", number>>;
  readonly #tunnelPorts: readonly number[];
  #process: Process | undefined;

  constructor(name: string, firstPort: number, tunnelPorts = 1) {
    this.#name = name;
    this.#config = `${HOME}/${name}/receiver/pinnace.yaml`;
    this.#ports = { receive: firstPort, admin: firstPort + 1 };
    this.#tunnelPorts = Array.from({ length: tunnelPorts }, (_, at) => firstPort + 2 + at);
  }

  /** Returns the token of the site. */
  async setUp(): Promise<string> {
    const { receive, admin } = this.#ports;
    const ports = `${this.#tunnelPorts[0]}-${this.#tunnelPorts.at(-1)}`;
    const folder = `${HOME}/${this.#name}`;
    await Deno.mkdir(folder);
    await execute("env", `--chdir=${folder}`, ...PINNACE, "init", "receiver", "--host", PUBLIC);
    await write(this.#config, {
      admin: `127.0.0.1:${admin}`,
      listen: [],
      receive: {
        address: `${PUBLIC}:${receive}`,
        tls: "tls",
        enrol: {},
        tunnel: { address: "127.0.0.1", ports },
      },
      services: [],
    });
    await this.start();
    return await this.invite();
  }

  async invite(site = "fra"): Promise<string> {
    const invitation = await this.run("invite", site, "--namespace=shop", "--tunnel", "-ojson");
    return JSON.parse(invitation).token;
  }

  async start(): Promise<void> {
    this.#process = launch(this.#name, ...PINNACE, "--config", this.#config);
    await until(`${this.#name} runs`, () => this.run("status"));
  }

  async kill(): Promise<void> {
    this.#process!.signal("SIGKILL");
    await this.#process!.end();
  }

  run(...words: readonly string[]): Promise<string> {
    return execute(...PINNACE, ...words, "--config", this.#config);
  }

  /** Sends a request through the tunnel. */
  async request(): Promise<string> {
    const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(10_000) };
    const attempts = this.#tunnelPorts.map((port) => fetch(`http://127.0.0.1:${port}/0`, options));
    return await (await Promise.any(attempts)).text();
  }

  async reachesSite(): Promise<void> {
    const isAnswered = async () => await this.request() === "orders";
    await until(`${this.#name} reaches the site`, isAnswered, PATIENTLY);
  }
}

export async function joinTwoReceivers(machine: Machine, host: Host): Promise<void> {
  const first = new Receiver("first", 9901);
  const standby = new Receiver("standby", 9911);
  host.start("backend", Deno.execPath(), "run", "-A", BACKEND, "orders", PRIVATE, "9000");
  await machine.shell(`pinnace join ${await first.setUp()} --dir fra`);
  await addService(machine, "/root/fra/pinnace.yaml");
  await machine.shell("pinnace service install --config fra/pinnace.yaml");
  await first.reachesSite();

  const steps = await machine.shell(`pinnace join ${await standby.setUp()} --dir standby`);
  await addService(machine, "/root/standby/pinnace.yaml");
  const replace = () => machine.shell("pinnace service install --config standby/pinnace.yaml");
  await assertRejects(replace, Error, `the service pushes to ${PUBLIC}:9901`);
  await follow(steps, machine);
  for (const receiver of [first, standby]) await receiver.reachesSite();

  await machine.shell("pinnace service install --config fra/pinnace.yaml");
  for (const receiver of [first, standby]) await receiver.reachesSite();

  await first.kill();
  assertEquals(await standby.request(), "orders");
  await first.start();
  await first.reachesSite();

  await standby.run("revoke", "fra");
  await until("the tunnel is closed", () => standby.request().then(() => false, () => true));
  assertEquals(await first.request(), "orders");

  const again = await machine.shell(`pinnace join ${await standby.invite()} --dir standby --force`);
  const [, tls, command] = /set `tls` of the sink standby to (\S+), and run:\n +(.*)/.exec(again)!;
  await edit(machine, INSTALLED, (text) => text.replace(/tls: \/etc\S+/, `tls: ${tls}`));
  await machine.shell(command!);
  for (const receiver of [first, standby]) await receiver.reachesSite();

  // Each key goes with its address, whichever certificate is newer.
  await machine.shell(`rm ${INSTALLED}`);
  await replace();
  await machine.shell(`rm ${INSTALLED}; pinnace service install --config fra/pinnace.yaml`);
  await first.reachesSite();
}

export async function editAndRename(machine: Machine, host: Host): Promise<void> {
  // The old name's tunnel port stays reserved, so the new name needs a second one.
  const receiver = new Receiver("only", 9921, 2);
  host.start("backend", Deno.execPath(), "run", "-A", BACKEND, "orders", PRIVATE, "9000");
  await machine.shell(`pinnace join ${await receiver.setUp()} --dir fra`);
  await machine.shell("pinnace service install --config fra/pinnace.yaml");

  const task = await section("changes.md", "Make an edit, and know that it has arrived");
  const [copy, check, apply] = blocks(task, "sh");
  await machine.shell(copy!);
  await addService(machine, "/etc/pinnace/next.yaml");
  // The last command is `diff`, which exits with 1 if there are differences.
  const checked = await machine.shell(`${check!.trimEnd()} || test $? = 1`);
  assertStringIncludes(checked, "passed");
  assertStringIncludes(checked, "+ shop/orders  80:9000/HTTP at");
  await machine.shell(apply!);
  await receiver.reachesSite();

  const [_invite, join, install] = blocks(await section("recipes.md", "Rename a site"), "sh");
  const steps = await machine.shell(join!.replace("TOKEN", await receiver.invite("ber")));
  const [, tls] = /set `tls` of the sink receiver to (\S+),/.exec(steps)!;
  await edit(machine, INSTALLED, (text) => text.replace(/tls: tls\b/, `tls: ${tls}`));
  await machine.shell(install!);
  await receiver.run("revoke", "fra", "--remove", "--wait");
  await receiver.reachesSite();
  assertMatch(await receiver.run("fleet", "ber"), /^shop\/orders /m);
}

/** Pastes the printed lines into the file, and runs the printed command. */
async function follow(steps: string, machine: Machine): Promise<void> {
  const printed = /under `sinks` in (\S+):\n((?: .*\n)+).*\n +(sudo .*)/;
  assertMatch(steps, printed);
  const [, file, lines, command] = printed.exec(steps)!;
  await edit(machine, file!, (text) => text.replace("sinks:\n", `sinks:\n${lines}`));
  await machine.shell(command!);
}

function addService(machine: Machine, file: string): Promise<void> {
  const service = `{ name: orders, ports: ["80:9000/HTTP"], endpoints: [${PRIVATE}] }`;
  return edit(machine, file, (text) => text.replace("services: []", `services: [${service}]`));
}

async function edit({ root }: Machine, file: string, change: (text: string) => string) {
  await Deno.writeTextFile(root + file, change(await Deno.readTextFile(root + file)));
}

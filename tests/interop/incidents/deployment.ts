/** A single receiver and the tunnelled site `fra`, on one machine with a network of its own. */
import { assertEquals } from "@std/assert";
import type { Process } from "../lib/process.ts";
import { onSingleReceiver, withoutSystemd } from "../lib/set_ups.ts";
import { until } from "../lib/wait.ts";
import { type Machine, tokenIn } from "../recipes/machine.ts";

/** The folder in which a command runs. */
export type Place = "receiver" | "fra";

/** A service in configuration syntax. */
export type Service = Readonly<Record<string, unknown>>;

export const ORDERS: Service = {
  name: "orders",
  ports: ["80:8080/HTTP"],
  endpoints: ["192.0.2.10"],
};

const TUNNEL = "  tunnel: { address: 192.0.2.2, ports: 21000-21099 }";

/** Returns a script that runs a command of the guide in a folder. */
export function at(folder: string, command: string): string {
  return `cd ${folder}\n${withoutSystemd(onSingleReceiver(command, "."), ".")}`;
}

export class Deployment {
  readonly #servers = new Map<Place, Process>();

  private constructor(readonly machine: Machine) {}

  /** Writes the files of both places. The CAs are old enough to have signed expired certificates. */
  static async prepare(machine: Machine): Promise<Deployment> {
    const hosts = "--host receiver.example.org --xds-host receiver.istio-system";
    await machine.run(`faketime -f -10d pinnace init receiver ${hosts}`);
    await machine.edit("receiver/pinnace.yaml", /^receive:.*/m, `$&\n${TUNNEL}`);
    const invite = "pinnace invite fra --tunnel --namespace shop --config receiver/pinnace.yaml";
    const token = tokenIn(await machine.run(`faketime -f -10d ${invite} --expires 264h`));
    const deployment = new Deployment(machine);
    await deployment.start("receiver");
    await machine.run(`pinnace join ${token} --dir fra`);
    await deployment.setServices(ORDERS);
    return deployment;
  }

  /** `variables` are assignments such as `A=b`. */
  async start(place: Place, variables = ""): Promise<Process> {
    const command = `env ${variables} pinnace --config ${place}/pinnace.yaml`;
    const server = await this.machine.serve(command);
    this.#servers.set(place, server);
    return server;
  }

  async stop(place: Place): Promise<void> {
    const server = this.#servers.get(place)!;
    server.signal("SIGTERM");
    assertEquals((await server.end()).code, 0);
  }

  /** Until the result is disposed, the server's ports accept connections, but nothing answers. */
  freeze(place: Place): Disposable {
    const server = this.#servers.get(place)!;
    server.signal("SIGSTOP");
    return { [Symbol.dispose]: () => server.signal("SIGCONT") };
  }

  log(place: Place): string {
    return this.#servers.get(place)!.text.join("\n");
  }

  /** Runs a command that must succeed. */
  run(place: Place, command: string): Promise<string> {
    return this.machine.run(at(place, command));
  }

  /** Repeats a command until `check` accepts its output, because a test is faster than a user. */
  repeat(place: Place, command: string, check: (output: string) => void): Promise<string> {
    return until(`the expected output of ${command}`, async () => {
      const { output } = await this.machine.attempt(at(place, command));
      check(output);
      return output;
    }, { every: 500 });
  }

  setServices(...services: readonly Service[]): Promise<void> {
    const text = `services: ${JSON.stringify(services)}\n`;
    return this.machine.edit("fra/pinnace.yaml", /^services:.*/ms, text);
  }

  /** Adds a top-level setting to the site's file. */
  addSetting(yaml: string): Promise<void> {
    return this.machine.edit("fra/pinnace.yaml", /^services:/m, `${yaml.trimEnd()}\nservices:`);
  }
}

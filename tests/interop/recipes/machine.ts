/**
 * One folder in which the commands of docs/recipes.md run. It needs a network namespace of its own.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { blocks, section } from "../lib/guide.ts";
import { Istiod, PLAIN_ENVOY } from "../lib/istiod.ts";
import { Process } from "../lib/process.ts";
import { onSingleReceiver, withoutSystemd } from "../lib/set_ups.ts";
import { installPinnace } from "../lib/terminals.ts";

export const HOSTS = {
  "receiver.example.org": "192.0.2.1",
  "receiver.istio-system": "192.0.2.2",
  "standby.example.org": "192.0.2.3",
  "api.example.org": "192.0.2.4",
};

/** The servers of "Call a provider", and the managed databases and brokers. */
export const VENDOR_HOSTS = {
  "api.vendor.example": "192.0.2.70",
  "reports.paas.example": "192.0.2.71",
  "mysql.vendor.example": "192.0.2.72",
  "redis.vendor.example": "192.0.2.73",
  "kafka-1.vendor.example": "192.0.2.74",
  "kafka-2.vendor.example": "192.0.2.75",
  "kafka-3.vendor.example": "192.0.2.76",
};

/** Returns the code blocks of a section of the guide, with commands that run on a `Machine`. */
async function adapted(page: string, title: string, language: string): Promise<string[]> {
  const printed = blocks(await section(page, title), language);
  if (language !== "sh") return printed;
  return printed.map((commands) => withoutSystemd(onSingleReceiver(commands)));
}

/** Returns the code blocks of a recipe. */
export function recipe(title: string, language: string): Promise<string[]> {
  return adapted("recipes.md", title, language);
}

/** Returns the code blocks of a task in docs/changes.md. */
export function change(title: string, language: string): Promise<string[]> {
  return adapted("changes.md", title, language);
}

/** Returns the code blocks of a recipe in docs/databases.md. */
export function databaseRecipe(title: string, language: string): Promise<string[]> {
  return adapted("databases.md", title, language);
}

/** Returns the code blocks of a task in docs/single-receiver.md, for a site without systemd. */
export async function receiverTask(title: string, language: string): Promise<string[]> {
  const printed = blocks(await section("single-receiver.md", title), language);
  return language === "sh" ? printed.map((commands) => withoutSystemd(commands)) : printed;
}

/** Returns the token in the output of `invite`. */
export function tokenIn(output: string): string {
  return /pinnace join (\S+)/.exec(output)![1]!;
}

export class Machine implements AsyncDisposable {
  readonly #running = new AsyncDisposableStack();

  private constructor(readonly folder: TempFolder, readonly env: Record<string, string>) {}

  static async create(): Promise<Machine> {
    const folder = await TempFolder.create();
    const env = { PATH: await installPinnace(folder.at("bin")), NO_COLOR: "1" };
    const machine = new Machine(folder, env);
    await machine.run("ip route add local 192.0.2.0/24 dev lo");
    return machine;
  }

  /** Runs commands, and returns the exit code and the output of both streams. */
  async attempt(commands: string): Promise<{ code: number; output: string }> {
    const options = { args: ["-e", "-c", commands], cwd: this.folder.at("."), env: this.env };
    const { code, stdout, stderr } = await new Deno.Command("sh", options).output();
    const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
    return { code, output };
  }

  /** Runs commands that must succeed. */
  async run(commands: string): Promise<string> {
    const { code, output } = await this.attempt(commands);
    assertEquals(code, 0, `${commands}\n${output}`);
    return output;
  }

  /** Runs commands, of which the last starts a server. */
  async serve(commands: string): Promise<Process> {
    const lines = commands.trimEnd().split("\n");
    const last = lines.pop()!;
    await this.run(lines.join("\n"));
    const spec = { name: last, command: "sh", args: ["-c", `exec ${last}`] };
    const server = Process.start({ ...spec, cwd: this.folder.at("."), env: this.env });
    this.#running.use(server);
    const hasStarted = () => server.text.some((line) => /\bserving\b|not accepting/.test(line));
    await server.expect("it starts", hasStarted);
    return server;
  }

  /** Replaces a part of a file in one step. */
  async edit(path: string, part: RegExp, replacement: string): Promise<void> {
    const text = await Deno.readTextFile(this.folder.at(path));
    assert(part.test(text), `${path} lacks ${part}:\n${text}`);
    await this.folder.write(path, text.replace(part, replacement));
  }

  /** Sets up the single receiver of docs/single-receiver.md, and the site `fra`. */
  async setUp(): Promise<{ receiver: Process; edge: Process }> {
    const [onReceiver, onEdge] = await receiverTask("Set it up", "sh");
    const [_comment, init, invite, start] = onReceiver!.split("\n");
    await this.run(init!);
    const token = tokenIn(await this.run(invite!));
    const receiver = await this.serve(start!);
    const edge = await this.serve(onEdge!.replace("TOKEN", token));
    return { receiver, edge };
  }

  /** Starts an istiod that reads from the receiver. */
  async startIstiod(): Promise<Istiod> {
    const caCertificates = await Deno.readTextFile(this.folder.at("ca/ca.crt"));
    const source = { tlsSettings: { mode: "SIMPLE", caCertificates } };
    const { env, mesh } = PLAIN_ENVOY;
    return await Istiod.start("receiver.istio-system:15012", source, env, mesh);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running.disposeAsync();
    await this.folder[Symbol.asyncDispose]();
  }
}

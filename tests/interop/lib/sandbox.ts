/**
 * A mount namespace and a network namespace that has only loopback. Requires Linux and root.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { Process } from "./process.ts";

/** Disposing it ends the namespaces, and with them their mounts. */
export class Sandbox implements AsyncDisposable {
  readonly #holder: Process;

  private constructor(holder: Process) {
    this.#holder = holder;
  }

  static async open(): Promise<Sandbox> {
    const holder = Process.start({
      name: "sandbox",
      command: "unshare",
      args: ["--mount", "--net", "sh", "-c", "ip link set lo up && echo ready && exec cat"],
    });
    await holder.expect("the namespaces exist", () => holder.text.includes("ready"));
    return new Sandbox(holder);
  }

  /** Returns the command prefix that runs a program inside. `online` keeps the host's network. */
  prefix({ cwd = "/", online = false } = {}): string[] {
    const namespaces = online ? ["--mount"] : ["--mount", "--net"];
    return ["nsenter", `--target=${this.#holder.pid}`, ...namespaces, "env", `--chdir=${cwd}`];
  }

  /** Runs a command inside. Throws if it fails. */
  async run(...words: string[]): Promise<void> {
    const [command, ...args] = [...this.prefix(), ...words];
    const { code, stderr } = await new Deno.Command(command!, { args }).output();
    assertEquals(code, 0, `${words.join(" ")}: ${new TextDecoder().decode(stderr)}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#holder[Symbol.asyncDispose]();
  }
}

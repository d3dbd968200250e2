/**
 * A proxy between an xDS client and its server that corrupts responses on command, to provoke
 * NACKs.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { freePort } from "./ports.ts";
import { Process } from "./process.ts";

/** The type of responses to corrupt. */
export type Spoiled = "cds" | "eds";

const TYPES = { cds: /\.Cluster$/, eds: /\.ClusterLoadAssignment$/ };

/** A running proxy. It initially forwards everything unchanged. */
export class Spoiler implements AsyncDisposable {
  /** The `host:port` that clients connect to. */
  readonly address: string;
  readonly process: Process;

  private constructor(address: string, process: Process) {
    this.address = address;
    this.process = process;
  }

  /** Starts a proxy in front of `server` (`host:port`). */
  static async start(server: string): Promise<Spoiler> {
    const address = `127.0.0.1:${freePort()}`;
    const process = Process.start({
      name: "ads spoiler",
      command: binary("ads-spoiler"),
      args: ["-listen", address, "-upstream", server],
    });
    const spoiler = new Spoiler(address, process);
    try {
      await process.expectObject("the proxy is ready", ({ event }) => event === "ready");
      return spoiler;
    } catch (error) {
      await spoiler[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Starts corrupting every response of this type. */
  spoil(type: Spoiled): Promise<void> {
    return this.#command(`spoil ${type}`);
  }

  /** Resumes forwarding responses unchanged. */
  pass(): Promise<void> {
    return this.#command("pass");
  }

  /** Waits for a NACK of this type and returns its reason. */
  async refusal(type: Spoiled): Promise<string> {
    const { reason } = await this.process.expectObject(
      `a NACK of ${type}`,
      (object) => object.event === "refused" && TYPES[type].test(String(object.type)),
    );
    return String(reason);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process[Symbol.asyncDispose]();
  }

  async #command(line: string): Promise<void> {
    const from = this.process.objects.length;
    await this.process.say(line);
    await this.process.expectObject(line, ({ event }) => event === "done", { from });
  }
}

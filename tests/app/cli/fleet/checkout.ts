/** A folder for `pinnace fleet --files`, and the edges whose files it has. */
import { assertEquals, assertMatch } from "@std/assert";
import { dirname, join } from "node:path";
import type { ComparedSite } from "../../../../lib/app/cli/fleet/files.ts";
import { type Config, Instance } from "../../../interop/kubernetes/instance.ts";
import { until } from "../../../interop/lib/wait.ts";
import type { Launcher } from "../../daemon/running.ts";
import { type CommandResult, pinnace } from "../command.ts";

export class Checkout implements AsyncDisposable {
  readonly path: string = Deno.makeTempDirSync({ prefix: "pinnace-sites-" });
  readonly #receiverFlags: readonly string[];
  readonly #edges = new AsyncDisposableStack();

  constructor(receiverFlags: readonly string[] = []) {
    this.#receiverFlags = receiverFlags;
  }

  write(name: string, content: string | Uint8Array): void {
    const path = join(this.path, name);
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeFileSync(
      path,
      typeof content === "string" ? new TextEncoder().encode(content) : content,
    );
  }

  /** Starts an edge, and gives it a folder with its file. */
  async addSite(
    name: string,
    config: Config,
    launcher: Launcher = "in-process",
  ): Promise<Instance> {
    const edge = this.#edges.use(await Instance.prepare({ instance: name, ...config }, launcher));
    this.copy(name, edge);
    return await edge.start();
  }

  /** Makes the site's folder equal to the file that the edge has now, and returns that text. */
  copy(name: string, edge: Instance): string {
    const text = Deno.readTextFileSync(edge.running.config);
    this.write(`${name}/pinnace.yaml`, text);
    return text;
  }

  fleet(...args: string[]): Promise<CommandResult> {
    return pinnace("fleet", "--files", this.path, ...this.#receiverFlags, ...args);
  }

  /** Asserts that `--wait` passes. */
  async confirmed(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.fleet("--wait", "--timeout", "90s", ...args);
    assertEquals(code, 0, stderr);
    return stdout;
  }

  /** Waits until a site lacks something for this reason. No `--wait` may pass until then. */
  async lacks(name: string, state: string, reason: RegExp): Promise<void> {
    const passes: CommandResult[] = [];
    await until(`${name} is ${state}: ${reason}`, async () => {
      const result = await this.fleet(name, "--wait", "--timeout", "0", "-o", "json");
      if (result.code === 0) return passes.push(result);
      const { files }: ComparedSite = JSON.parse(result.stdout);
      assertMatch(files.lacks!, reason);
      assertEquals([files.state, files.isConfirmed], [state, false]);
      return true;
    });
    assertEquals(passes, []);
  }

  /** Like {@link lacks}, for a change that leaves the folder as it was, and so takes time to show. */
  async loses(name: string, state: string, reason: RegExp): Promise<void> {
    const fails = async () => (await this.fleet(name, "--wait", "--timeout", "0")).code === 1;
    await until(`${name} is no longer confirmed`, fails);
    await this.lacks(name, state, reason);
  }

  /** Waits until `--wait` passes with the note that a site is disconnected, or without it. */
  async passes(name: string, as: "offline" | "connected"): Promise<void> {
    await until(`${name} passes as ${as}`, async () => {
      const { code, stdout, stderr } = await this.fleet(name, "--wait", "--timeout", "0", "-ojson");
      assertEquals(code, 0, stderr);
      assertEquals(JSON.parse(stdout).files.isConfirmed, as === "connected");
      assertEquals(/^note: .*\n.* is not connected, but had/.test(stderr), as === "offline");
      return true;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#edges.disposeAsync();
    await Deno.remove(this.path, { recursive: true });
  }
}

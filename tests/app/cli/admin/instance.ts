/**
 * An instance in this isolate whose paths need quoting.
 *
 * @module
 */
import { join } from "node:path";
import type { Status } from "../../../../lib/app/admin/status.ts";
import { freePorts } from "../../../interop/lib/ports.ts";
import { pinnace } from "../command.ts";
import { InProcess } from "../in_process.ts";
import { unwrapped } from "./pasting.ts";

/** Returns `count` services with this endpoint. */
export function services(count: number, endpoint = "10.0.0.1"): object[] {
  const service = (name: string) => ({ name, ports: ["80/HTTP"], endpoints: [endpoint] });
  return Array.from({ length: count }, (_, at) => service(`s${at}`));
}

export class Instance implements AsyncDisposable {
  readonly folder = Deno.makeTempDirSync({ prefix: "pinnace it's $HOME; " });
  readonly config = join(this.folder, "pinnace.yaml");
  readonly store = join(this.folder, "my store");
  readonly listen: string;
  readonly admin: string;
  #process: InProcess | undefined;

  constructor() {
    const [listen, admin] = freePorts(2);
    this.listen = `127.0.0.1:${listen}`;
    this.admin = `127.0.0.1:${admin}`;
  }

  static async start(config: object): Promise<Instance> {
    const instance = new Instance();
    instance.write(config);
    await instance.run();
    return instance;
  }

  /** Atomically writes the ports and `config`. */
  write(config: object): void {
    const base = { listen: [this.listen], admin: this.admin, log: { format: "json" } };
    const all = { ...base, push: { quiet: "10ms" }, ...config };
    Deno.writeTextFileSync(`${this.config}.new`, `${JSON.stringify(all)}\n`);
    Deno.renameSync(`${this.config}.new`, this.config);
  }

  async run(): Promise<void> {
    this.#process = new InProcess(["--config", this.config, "--store", this.store]);
    await this.logged(/snapshots are kept on disk/);
  }

  /** Waits for a log line, and returns its fields. */
  async logged(pattern: RegExp): Promise<Record<string, string>> {
    const find = () => this.#process!.text.find((line) => pattern.test(line));
    return JSON.parse(
      await this.#process!.expect(`a line matches ${pattern}`, find, { every: 10 }),
    );
  }

  async status(): Promise<Status> {
    return await (await fetch(`http://${this.admin}/api/v1/status`)).json();
  }

  /** Runs `status --wait` for this configuration. Joins the lines of each message again. */
  async wait(...flags: string[]) {
    const own = ["--config", this.config, "--store", this.store];
    const result = await pinnace("status", "--wait", ...own, ...flags);
    return { ...result, stderr: unwrapped(result.stderr) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process?.[Symbol.asyncDispose]();
    await Deno.remove(this.folder, { recursive: true });
  }
}

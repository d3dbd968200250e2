/**
 * Installs Pinnace with npm, and runs the installed command as an unrelated user's shell would.
 *
 * @module
 */
import { step } from "./installs.ts";
import { Process } from "./process.ts";
import type { Sandbox } from "./sandbox.ts";

/** Files in the working directory that would break the program if Deno or Node.js read them. */
const USER_PROJECT = {
  "deno.json": "{ not JSON",
  "deno.lock": "{ not JSON",
  "package.json": '{ "type": "commonjs", "dependencies": { "zod": "0.0.0" } }',
  ".npmrc": "registry=http://127.0.0.1:9/\n",
};

export interface RunOptions {
  /** Words before the command, such as a shell. */
  readonly before?: readonly string[];
  readonly online?: boolean;
  readonly stdin?: string;
}

export interface Result {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** An installation that is read-only in its sandbox, and that is run through two symlinks. */
export class NpmInstall {
  readonly #place: string;
  readonly #sandbox: Sandbox;

  private constructor(place: string, sandbox: Sandbox) {
    this.#place = place;
    this.#sandbox = sandbox;
  }

  /** Installs `spec` into the new folder `place`. */
  static async create(spec: string, place: string, sandbox: Sandbox): Promise<NpmInstall> {
    const made = new NpmInstall(place, sandbox);
    for (const one of [made.cwd, made.home]) await Deno.mkdir(one, { recursive: true });
    const prefix = `${place}/prefix`;
    await step(place, "npm", ["install", "--global", "--prefix", prefix, spec]);
    await Deno.symlink(`${prefix}/bin/pinnace`, made.command);
    await sandbox.run("mount", "--bind", "-o", "ro", prefix, prefix);
    for (const [name, text] of Object.entries(USER_PROJECT)) await made.write(name, text);
    return made;
  }

  get command(): string {
    return `${this.#place}/pinnace`;
  }

  get cwd(): string {
    return `${this.#place}/work`;
  }

  /** Empty at first. Deno's cache is `deno` in it. */
  get home(): string {
    return `${this.#place}/home`;
  }

  /** The package's folder. */
  get root(): string {
    return `${this.#place}/prefix/lib/node_modules/pinnace`;
  }

  /** Writes a file in the working directory. */
  write(name: string, text: string): Promise<void> {
    return Deno.writeTextFile(`${this.cwd}/${name}`, text);
  }

  /** Starts the command as the leader of its own process group. */
  start(args: readonly string[], options: RunOptions = {}): Process {
    const name = `pinnace ${args.join(" ")}`;
    return Process.start({ name, command: "setsid", args: this.#words(args, options) });
  }

  /** Runs the command to its end. */
  async run(args: readonly string[], options: RunOptions = {}): Promise<Result> {
    const [command, ...words] = this.#words(args, options);
    const streams = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
    const child = new Deno.Command(command!, { args: words, ...streams }).spawn();
    await new Blob([options.stdin ?? ""]).stream().pipeTo(child.stdin);
    const { code, stdout, stderr } = await child.output();
    const text = new TextDecoder();
    return { code, stdout: text.decode(stdout), stderr: text.decode(stderr) };
  }

  #words(args: readonly string[], { before = [], online = false }: RunOptions): string[] {
    const env = [`HOME=${this.home}`, `DENO_DIR=${this.home}/deno`];
    const prefix = this.#sandbox.prefix({ cwd: this.cwd, online });
    return [...prefix, ...env, ...before, this.command, ...args];
  }
}

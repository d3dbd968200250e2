/**
 * A folder in which a test runs the commands of enrolment and their processes.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { pinnace } from "../../app/cli/command.ts";
import type { TempFolder } from "../../core/net/tls/certificates.ts";
import { type Launch, preloadedLaunch, processLaunch } from "../../program.ts";
import { libfaketime } from "../lib/faketime.ts";
import { freePort } from "../lib/ports.ts";
import { Process } from "../lib/process.ts";

export async function succeeds(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await pinnace(...args);
  assertEquals(code, 0, stderr);
  return stdout;
}

export async function fails(reason: RegExp, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await pinnace(...args);
  assert(code !== 0, stdout);
  assertMatch(stderr, reason);
}

export function logged(process: Process, pattern: RegExp, deadline = 60_000): Promise<boolean> {
  const isLogged = () => process.text.some((line) => pattern.test(line));
  return process.expect(`it logs ${pattern}`, isLogged, { deadline });
}

export function start(args: readonly string[], launch: Launch = processLaunch()): Process {
  return Process.start({ ...launch, name: args.at(-1)!, args: [...launch.args, ...args] });
}

export function killedAt(step: number, path: string): Launch {
  const env = { KILL_STEP: String(step), KILL_PATH: path };
  const launch = preloadedLaunch(new URL("./kill_at_step.ts", import.meta.url), env);
  return { ...launch, args: launch.args.toSpliced(1, 0, "--allow-run") };
}

export async function daysLater(days: number): Promise<Launch> {
  const env = {
    LD_PRELOAD: await libfaketime(),
    FAKETIME: `+${days}d`,
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    NO_FAKE_STAT: "1",
  };
  return { ...processLaunch(), env };
}

export async function openssl(...args: string[]): Promise<string> {
  const { stdout, stderr } = await new Deno.Command("openssl", { args }).output();
  return new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
}

export class Bench {
  /** `receiver` has the flags that select the receiver. */
  constructor(readonly root: TempFolder, readonly receiver: readonly string[]) {}

  async invite(name: string, ...flags: string[]): Promise<string> {
    const args = ["invite", name, "--namespace", "shop", "-o", "json", ...this.receiver, ...flags];
    return JSON.parse(await succeeds(...args)).token;
  }

  joinArguments(token: string, folder: string): string[] {
    return ["join", token, "--admin", `127.0.0.1:${freePort()}`, "--dir", this.root.at(folder)];
  }

  config(folder: string): string[] {
    return ["--config", this.root.at(`${folder}/pinnace.yaml`)];
  }

  read(file: string): Promise<string> {
    return Deno.readTextFile(this.root.at(file));
  }

  async edit(file: string, from: string | RegExp, to: string): Promise<void> {
    await Deno.writeTextFile(this.root.at(file), (await this.read(file)).replace(from, to));
  }

  /** Appends a service to the file that `join` wrote. */
  async addService(folder: string, fields: object): Promise<void> {
    const file = `${folder}/pinnace.yaml`;
    const service = JSON.stringify({ ports: ["80/HTTP"], endpoints: ["10.0.0.1"], ...fields });
    await this.edit(file, /(?: \[\])?\n$/, `\n  - ${service}\n`);
  }

  /** Connects with the files of an edge, and returns the report. */
  async check(folder: string): Promise<string> {
    const { code, stdout } = await pinnace("check", ...this.config(folder));
    return code === 0 ? "accepted" : stdout.replace(/\s+/g, " ");
  }
}

/**
 * Runs the Pinnace command line from tests.
 *
 * @module
 */
import { InProcess } from "./in_process.ts";
import { processLaunch, USES_PROCESSES } from "../../program.ts";

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `pinnace ARGS…` in this isolate, unless the run {@link USES_PROCESSES}. */
export async function pinnace(...args: string[]): Promise<CommandResult> {
  if (USES_PROCESSES) return await spawnPinnace(...args);
  const run = new InProcess(args);
  return { code: await run.exited, stdout: run.stdout, stderr: run.stderr };
}

/** Runs `pinnace ARGS…` as a process, with its production permissions. */
export function spawnPinnace(...args: string[]): Promise<CommandResult> {
  return spawnWith({}, ...args);
}

/** Like {@link spawnPinnace}, with further environment variables. */
export async function spawnWith(
  env: Record<string, string>,
  ...args: string[]
): Promise<CommandResult> {
  const { code, stdout, stderr } = await command(args, "piped", env).output();
  const text = new TextDecoder();
  return { code, stdout: text.decode(stdout), stderr: text.decode(stderr) };
}

/** Starts `pinnace ARGS…` with piped stdout. The caller must wait for the process. */
export function startPinnace(...args: string[]): Deno.ChildProcess {
  return command(args, "null").spawn();
}

function command(args: readonly string[], stderr: "piped" | "null", env = {}): Deno.Command {
  const launch = processLaunch();
  return new Deno.Command(launch.command, {
    args: [...launch.args, ...args],
    cwd: launch.cwd,
    env,
    stdin: "null",
    stdout: "piped",
    stderr,
  });
}

/** Creates a temporary folder with these files. Disposing it removes the folder. */
export async function folder(
  files: Readonly<Record<string, string>>,
): Promise<{ readonly path: string } & AsyncDisposable> {
  const path = await Deno.makeTempDir({ prefix: "pinnace-cli-" });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${path}/${name}`, text);
  }
  return { path, [Symbol.asyncDispose]: () => Deno.remove(path, { recursive: true }) };
}

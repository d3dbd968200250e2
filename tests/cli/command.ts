/**
 * Runs the Pinnace command line from tests.
 *
 * @module
 */
import { InProcess } from "./in_process.ts";
import { FULL } from "../scale.ts";

const ROOT = new URL("../../", import.meta.url);

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `pinnace ARGS…`: in this isolate in a quick run, as a process in a full run. */
export async function pinnace(...args: string[]): Promise<CommandResult> {
  if (FULL) return await spawnPinnace(...args);
  const run = new InProcess(args);
  return { code: await run.exited, stdout: run.stdout, stderr: run.stderr };
}

/** Runs `pinnace ARGS…` as a process, with its production permissions. */
export async function spawnPinnace(...args: string[]): Promise<CommandResult> {
  const { code, stdout, stderr } = await (await command(args, "piped")).output();
  const text = new TextDecoder();
  return { code, stdout: text.decode(stdout), stderr: text.decode(stderr) };
}

/** Starts `pinnace ARGS…` with piped stdout. The caller must wait for the process. */
export async function startPinnace(...args: string[]): Promise<Deno.ChildProcess> {
  return (await command(args, "null")).spawn();
}

async function command(
  args: readonly string[],
  stderr: "piped" | "null",
): Promise<Deno.Command> {
  const task = JSON.parse(await Deno.readTextFile(new URL("deno.json", ROOT))).tasks.pinnace;
  const words = String(task).split(" ").slice(1);
  return new Deno.Command(Deno.execPath(), {
    args: [...words, ...args],
    cwd: ROOT,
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

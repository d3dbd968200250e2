/** Runs a credential plugin once, without a shell. */
import { Buffer } from "node:buffer";
import { delimiter, isAbsolute, join } from "node:path";
import type { Clock } from "../../../../base/util/clock.ts";
import { errorMessage } from "../../../../base/util/error_message.ts";
import { type Invocation, pluginError } from "./protocol.ts";

/** A plugin may wait for a login in a browser, and a device code commonly lasts this long. */
const MAX_MINUTES = 15;

const MAX_OUTPUT_BYTES = 1024 * 1024;

/** Returns its standard output. Rejects with a KubeconfigError or the signal's reason. */
export async function runPlugin(
  invocation: Invocation,
  clock: Clock,
  signal: AbortSignal,
): Promise<string> {
  signal.throwIfAborted();
  const child = start(invocation);
  const done = new AbortController();
  const stop = AbortSignal.any([signal, done.signal]);
  const deadline = clock.sleep(MAX_MINUTES * 60_000, stop).then(() => {
    signal.throwIfAborted();
    throw pluginError(invocation, `did not end within ${MAX_MINUTES} minutes; log in first`);
  });
  try {
    return await Promise.race([outputOf(child, invocation, stop), deadline]);
  } finally {
    done.abort();
    try {
      child.kill("SIGKILL");
    } catch { /* it has ended */ }
    await child.status;
  }
}

function start(invocation: Invocation): Deno.ChildProcess {
  const { command, args, env, interactive, installHint } = invocation;
  try {
    return new Deno.Command(findProgram(command), {
      args: [...args],
      env,
      stdin: interactive ? "inherit" : "null",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
  } catch (error) {
    const problem = error instanceof Deno.errors.NotFound
      ? `was not found; ${installHint ?? "install it, or correct PATH or the user's `command`"}`
      : `cannot start: ${errorMessage(error)}`;
    throw pluginError(invocation, problem);
  }
}

/**
 * Like Go, searches the `PATH` of this process, and runs nothing from its relative entries. Deno
 * would search the plugin's own `PATH`. https://pkg.go.dev/os/exec#LookPath
 */
function findProgram(command: string): string {
  if (isAbsolute(command) || Deno.build.os === "windows") return command;
  const folders = (Deno.env.get("PATH") ?? "").split(delimiter).filter(isAbsolute);
  const found = folders.map((folder) => join(folder, command)).find(isExecutable);
  if (found === undefined) throw new Deno.errors.NotFound(command);
  return found;
}

function isExecutable(path: string): boolean {
  try {
    const { isFile, mode } = Deno.statSync(path);
    return isFile && (mode! & 0o111) !== 0;
  } catch {
    return false;
  }
}

async function outputOf(
  child: Deno.ChildProcess,
  invocation: Invocation,
  signal: AbortSignal,
): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  const write = (chunk: Uint8Array): void => {
    chunks.push(chunk);
    size += chunk.length;
    if (size <= MAX_OUTPUT_BYTES) return;
    throw pluginError(
      invocation,
      `printed more than ${MAX_OUTPUT_BYTES} bytes; check its \`args\``,
    );
  };
  await child.stdout.pipeTo(new WritableStream({ write }), { signal });
  const status = await child.status;
  if (status.success) return Buffer.concat(chunks).toString();
  const ending = status.signal ?? `exit code ${status.code}`;
  throw pluginError(invocation, `failed with ${ending}; see its messages, and log in if needed`);
}

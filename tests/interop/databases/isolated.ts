/**
 * Runs a script in namespaces of its own, in which it can use the addresses and names of the guide.
 * Requires Linux, root, `unshare` and `ip`.
 *
 * @module
 */
import { assert } from "@std/assert";
import { fileURLToPath } from "node:url";
import { Process } from "../lib/process.ts";

/** Patroni detaches PostgreSQL from itself, so only a PID namespace ends every server for sure. */
const UNSHARE = ["--net", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc"];

/**
 * The shell stays as process 1, to reap the detached servers. Patroni would wait for a zombie. Linux
 * divides CPU time by session, so scripts that run side by side each get a session of their own.
 */
const INIT = 'ip link set lo up && setsid --wait "$@"; exit';

/** Milliseconds. */
const DEADLINE = 900_000;

/** Starts a Deno script. `env` has further arguments for `env`, such as `NAME=value`. */
export function startIsolated(script: URL, env: readonly string[] = []): Process {
  const deno = [Deno.execPath(), "run", "--allow-all", "--no-check", fileURLToPath(script)];
  const args = [...UNSHARE, "sh", "-c", INIT, "sh", "env", ...env, ...deno];
  return Process.start({ name: script.pathname.split("/").at(-1)!, command: "unshare", args });
}

/** Runs a Deno script that must succeed. */
export async function runIsolated(script: URL): Promise<void> {
  await using run = startIsolated(script);
  const { success } = await run.end(DEADLINE);
  assert(success, run.text.join("\n"));
}

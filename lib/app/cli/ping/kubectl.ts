/** Runs kubectl for the cluster of a connection. No such process outlives the command. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { delimiter } from "node:path";
import type { Readable } from "node:stream";
import { expandKubeconfig, listedFiles } from "../../../kubernetes/api/kubeconfig.ts";
import type { Connection } from "../cluster/connection.ts";
import { onReload, onStop } from "../interrupt.ts";

export interface KubectlOutput {
  readonly stdout: string;
  readonly stderr: string;
}

/** A kubectl that runs until it is disposed of. */
export interface RunningKubectl extends AsyncDisposable {
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves when it has ended, with the reason if it could not start. */
  readonly ended: Promise<string | undefined>;
}

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

/** The exit codes with which a shell reports these signals. */
const SIGNAL_EXITS = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;

/** Each process that runs, and its end. */
const running = new Map<ChildProcess, Promise<unknown>>();

let subscriptions: readonly Disposable[] = [];

/** Never rejects. If kubectl cannot start, the reason is in `stderr`. */
export function runKubectl(
  connection: Connection,
  args: readonly string[],
): Promise<KubectlOutput> {
  const { words, env } = invocationOf(connection, args);
  const { signal } = connection;
  const options = { env, signal, killSignal: "SIGKILL", maxBuffer: MAX_OUTPUT_BYTES } as const;
  return new Promise((resolve) => {
    track(execFile("kubectl", words, options, (error, stdout, stderr) => {
      resolve({ stdout, stderr: stderr || (error && reasonOf(error)) || "it printed no report" });
    }));
  });
}

export function startKubectl(connection: Connection, args: readonly string[]): RunningKubectl {
  const { words, env } = invocationOf(connection, args);
  const child = spawn("kubectl", words, { env, stdio: ["ignore", "pipe", "pipe"] });
  const { stdout, stderr } = child;
  const ended = track(child);
  return {
    stdout,
    stderr,
    ended,
    async [Symbol.asyncDispose](): Promise<void> {
      if (running.has(child)) child.kill("SIGKILL");
      await ended;
      // A credential plugin that kubectl has started may still hold the pipes.
      stdout?.destroy();
      stderr?.destroy();
    },
  };
}

function invocationOf(
  { target: { kubeconfig, folder }, resources }: Connection,
  args: readonly string[],
): { readonly words: readonly string[]; readonly env: Record<string, string> } {
  const { context } = resources.client.access;
  const files = kubeconfig && listedFiles(expandKubeconfig(kubeconfig), folder).found;
  return {
    words: context ? ["--context", context, ...args] : args,
    env: { ...Deno.env.toObject(), ...(files && { KUBECONFIG: files.join(delimiter) }) },
  };
}

function reasonOf(error: Error & { readonly code?: unknown }): string {
  return error.code === "ENOENT" ? "kubectl is not on the PATH" : error.message;
}

/** While a process runs, a signal that would end the command ends that process first. */
function track(child: ChildProcess): RunningKubectl["ended"] {
  if (running.size === 0) {
    subscriptions = [onStop(exitAfterAll), onReload(() => exitAfterAll("SIGHUP"))];
    addEventListener("unload", killAll);
  }
  const ended = new Promise<string | undefined>((resolve) => {
    child.once("exit", () => resolve(undefined));
    child.on("error", (error) => child.pid === undefined && resolve(reasonOf(error)));
  }).finally(() => {
    running.delete(child);
    if (running.size > 0) return;
    for (const subscription of subscriptions) subscription[Symbol.dispose]();
    removeEventListener("unload", killAll);
  });
  running.set(child, ended);
  return ended;
}

function killAll(): void {
  for (const child of running.keys()) child.kill("SIGKILL");
}

async function exitAfterAll(cause: string): Promise<void> {
  killAll();
  await Promise.all(running.values());
  Deno.exit(SIGNAL_EXITS[cause as keyof typeof SIGNAL_EXITS] ?? SIGNAL_EXITS.SIGTERM);
}

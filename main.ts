/**
 * Entry point for both the command line and the workers. One module serves both so that the program
 * compiles to a single file.
 *
 * @module
 */
import { runtimeProblem } from "./lib/cli/runtime_version.ts";
import type { WorkerThread } from "./lib/daemon/worker.ts";

if ("WorkerGlobalScope" in globalThis) {
  const thread = globalThis as unknown as WorkerThread;
  const early: MessageEvent[] = []; // Buffers messages that arrive before the worker is listening.
  const hold = (event: MessageEvent) => void early.push(event);
  thread.addEventListener("message", hold);
  const { loadWorkerRole: workerOf } = await import("./lib/daemon/worker.ts");
  const start = await workerOf(thread.name);
  thread.removeEventListener("message", hold);
  start(thread);
  for (const { data } of early) thread.dispatchEvent(new MessageEvent("message", { data }));
} else if (import.meta.main) {
  const problem = runtimeProblem(Deno.version.deno);
  if (problem !== undefined) fail(problem);
  if (Deno.build.os !== "linux") (await import("./lib/net/tls/system_roots.ts")).trustCaStore();
  const launcher = Deno.env.get("PINNACE_LAUNCHER_PID"); // set by packaging/npm/pinnace.js
  if (launcher) (await import("./lib/cli/interrupt.ts")).stopWithLauncher(Number(launcher));
  const { runCommandLine } = await import("./lib/cli/command_line.ts").catch(explainDownload);
  Deno.exit(await runCommandLine(Deno.args, { workerUrl: import.meta.url }));
}

/** Reports a failed download of the packages, which the first run from source needs. */
function explainDownload(error: unknown): never {
  const [first = "", cause = ""] = String(error).split("\n");
  if (!first.includes("Failed caching npm package")) throw error;
  fail(
    `cannot download Pinnace's packages (${cause.replace(/^\s*0: /, "") || first}). ` +
      "Run it once with access to the npm registry, or install the tarball, which works offline",
  );
}

function fail(message: string): never {
  Deno.stderr.writeSync(new TextEncoder().encode(`error: ${message}\n`));
  Deno.exit(1);
}

/**
 * The entry point of the command line.
 *
 * @module
 */
import { crash, crashOnUncaught } from "./lib/app/cli/crash.ts";
import { ignoreDebugSignal } from "./lib/app/cli/debug_signal.ts";
import { runtimeProblem } from "./lib/app/cli/runtime_version.ts";

if (import.meta.main) {
  const problem = runtimeProblem(Deno.version.deno);
  if (problem !== undefined) fail(problem);
  ignoreDebugSignal();
  if (Deno.build.os !== "linux") {
    (await import("./lib/core/net/tls/system_roots.ts")).trustCaStore();
  }
  const launcher = Deno.env.get("PINNACE_LAUNCHER_PID"); // set by packaging/npm/pinnace.js
  if (launcher) (await import("./lib/app/cli/interrupt.ts")).stopWithLauncher(Number(launcher));
  const { runCommandLine } = await import("./lib/app/cli/command_line.ts").catch(explainDownload);
  // A dynamic import, so that the bundle keeps the module apart and the binary includes it.
  const { WORKER_URL } = await import("./lib/app/daemon/worker.ts");
  crashOnUncaught();
  const context = { workerUrl: WORKER_URL, ownsProcess: true };
  Deno.exit(await runCommandLine(Deno.args, context).catch(crash));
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

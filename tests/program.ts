/**
 * The commands with which tests start this checkout's Pinnace, or the executable that the variable
 * `TEST_EXECUTABLE` names, such as a compiled binary.
 *
 * @module
 */
import { globSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import "./no_kubeconfig.ts";
import { ROOT } from "./source_files.ts";

/** The command that starts Pinnace. Its own arguments follow `args`. */
export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** A relative path starts at the checkout, because tests change the working directory. */
const EXECUTABLE = Deno.env.get("TEST_EXECUTABLE") || undefined;

export const USES_EXECUTABLE = EXECUTABLE !== undefined;

/** Whether commands and daemons that could run in the test's isolate get a process instead. */
export const USES_PROCESSES = Deno.env.get("TEST_PROCESSES") === "1" || USES_EXECUTABLE;

/** Fails a test that would otherwise pass without having started the executable under test. */
export function refuseExecutable(reason: string): void {
  if (!USES_EXECUTABLE) return;
  throw new Error(`this test ${reason}, so it cannot use TEST_EXECUTABLE; unset that variable`);
}

/** The folder of the bundle that the runner has built, if any. */
export function sharedBundle(): string | undefined {
  return Deno.env.get("TEST_BUNDLE");
}

/** Returns the chunk of `lib/app/daemon/worker.ts` in the shared bundle, if there is a bundle. */
export function bundledWorkerUrl(): string | undefined {
  const bundle = sharedBundle();
  if (bundle === undefined) return undefined;
  const chunk = globSync(join(bundle, "worker-*.js")).find((path) =>
    Deno.readTextFileSync(path).includes("WORKER_URL")
  );
  if (chunk === undefined) throw new Error(`${bundle} has no entry point for workers`);
  return pathToFileURL(chunk).href;
}

/** Returns the flags of `deno run` in the `pinnace` task of a checkout, such as its permissions. */
export function taskFlags(root: string): string[] {
  const { tasks } = JSON.parse(Deno.readTextFileSync(join(root, "deno.json")));
  const flags = /^deno run (.*) main\.ts$/.exec(tasks.pinnace)?.[1];
  if (flags === undefined) throw new Error(`unexpected form of the pinnace task: ${tasks.pinnace}`);
  return flags.split(" ");
}

/** Runs the source of a checkout. */
export function sourceLaunch(root: string = ROOT): Launch {
  refuseExecutable("runs the source with Deno");
  const program = ["--config", join(root, "deno.json"), join(root, "main.ts")];
  return { command: Deno.execPath(), args: ["run", ...taskFlags(root), ...program], cwd: root };
}

/**
 * Runs the executable under test, if there is one. Otherwise it runs the shared bundle, which starts
 * faster, or the source if the test runs without a runner.
 */
export function processLaunch(): Launch {
  if (EXECUTABLE !== undefined) return { command: resolve(ROOT, EXECUTABLE), args: [], cwd: ROOT };
  const bundle = sharedBundle();
  if (bundle === undefined) return sourceLaunch();
  const args = ["run", ...taskFlags(ROOT), "--no-config", join(bundle, "main.js")];
  return { command: Deno.execPath(), args, cwd: ROOT };
}

/** Returns {@link processLaunch} as the first words of a command line. */
export function processWords(): string[] {
  const { command, args } = processLaunch();
  return [command, ...args];
}

/** Like {@link processLaunch}, but runs a module first. It cannot use the import map. */
export function preloadedLaunch(module: URL, env: Readonly<Record<string, string>>): Launch {
  refuseExecutable("makes Deno preload a module");
  const launch = processLaunch();
  return { ...launch, args: launch.args.toSpliced(1, 0, "--preload", module.href), env };
}

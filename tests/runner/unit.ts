/**
 * `deno task test [PATH…] [options of deno test]` runs the unit tests of these files and folders, or
 * else all. The tasks `test:slow` and `test:full` take the same arguments.
 *
 * @module
 */
import { interruptSignal } from "../../lib/app/cli/interrupt.ts";
import { print, ROOT, runScript } from "../../scripts/script.ts";
import { FULL, ONLY_SLOW } from "../scale.ts";
import { shardFiles } from "../shards/load.ts";
import { PATHS_VARIABLE, selectPath, unitFiles } from "./unit_files.ts";

const FLAGS = [
  "--v8-flags=--single-threaded-gc,--min-semi-space-size=16",
  "--parallel",
  "--no-check",
  "--allow-net=127.0.0.0/8,[::1],localhost,0.0.0.0,[::],192.0.2.1,no-such-host.invalid",
  "--allow-read",
  "--allow-write",
  "--allow-env",
  "--allow-sys=hostname",
  "--allow-run",
];

/** The number of files that run at once at full size, where each has an isolate of its own. */
const FULL_JOBS = 3;

async function main(args: readonly string[]): Promise<void> {
  const isOption = (arg: string, at: number) => arg.startsWith("-") || args[at - 1] === "--filter";
  // A task starts in the root, and has the folder in which it was typed in this variable.
  const cwd = Deno.env.get("INIT_CWD") ?? Deno.cwd();
  const typed = args.filter((arg, at) => !isOption(arg, at));
  const paths = typed.length > 0 ? typed.map((path) => selectPath(path, cwd)) : ["tests"];
  const files = FULL ? unitFiles(paths) : shardFiles();
  if (!FULL && !ONLY_SLOW) {
    print("Quick run. The task test:full adds full counts and the slow tests.");
  }

  using interrupt = interruptSignal();
  const { code } = await new Deno.Command(Deno.execPath(), {
    args: ["test", ...FLAGS, ...files, ...args.filter(isOption)],
    cwd: ROOT,
    env: {
      DENO_JOBS: String(FULL ? FULL_JOBS : files.length),
      [PATHS_VARIABLE]: JSON.stringify(paths),
    },
    signal: interrupt.signal,
  }).spawn().status;
  Deno.exitCode = code;
}

await runScript(() => main(Deno.args));

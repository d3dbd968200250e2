/**
 * Builds the binary. Bundles the program to drop unused code, then compiles the bundle with minimal
 * permissions.
 *
 * Usage: deno task compile [--target TRIPLE]
 *
 * Compiling needs `denort`, the runtime without the tooling, which Deno downloads. If it cannot,
 * set DENORT_BIN to a local `denort` of the same version.
 *
 * @module
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { errorMessage } from "../lib/base/util/error_message.ts";
import { VERSION } from "../lib/base/util/version.ts";
import { PERMISSIONS, RUNTIME_FLAGS } from "../packaging/runtime_flags.js";
import { compact, deferImports, namePackages, requireOnlyBuiltins } from "./chunks.ts";
import { NOTICES, thirdPartyNotices } from "./notices.ts";
import { DIST, print, ROOT } from "./script.ts";

/** With a code cache, the binary would load a file that any user can put into the temporary folder. */
const COMPILE_FLAGS = ["--no-config", "--no-check", "--no-code-cache"];

/** The bundle's entry point. */
export const ENTRY = "main.js";

/** The longest that one program may run, in milliseconds. */
const STEP_TIMEOUT = 600_000;

/** The result of a build step. */
export interface Outcome {
  readonly ok: boolean;
  /** The output to display. Known failures are reduced to one line. */
  readonly output: string;
}

export interface CompileOptions {
  /** Extra arguments for `deno compile`. */
  readonly options?: readonly string[];
  /** Default: the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * Bundles the program for `deno run` into `folder`, an absolute path that is recreated. The output
 * is {@link ENTRY} plus the chunks that commands and workers load on demand. With a different
 * `main`, the entry point is named after that file.
 */
export function bundle(folder: string, main = "main.ts"): Promise<Outcome> {
  return writeBundle(folder, main, deferImports);
}

/** Like {@link bundle}, but keeps the dynamic imports by which `deno compile` finds the chunks. */
export function bundleForBinary(folder: string): Promise<Outcome> {
  return writeBundle(folder, "main.ts", (text) => text);
}

async function writeBundle(
  folder: string,
  main: string,
  rewrite: (text: string) => string,
): Promise<Outcome> {
  await rm(folder, { recursive: true, force: true });
  const outcome = await deno(["bundle", "--code-splitting", "--outdir", folder, main]);
  if (!outcome.ok) return outcome;
  for await (const { name } of Deno.readDir(folder)) {
    const path = join(folder, name);
    const text = requireOnlyBuiltins(namePackages(await Deno.readTextFile(path)));
    await Deno.writeTextFile(path, compact(rewrite(text)));
  }
  return outcome;
}

/** Compiles the bundle with entry point `bundled` into the binary `to`. Both paths are absolute. */
export async function compile(
  bundled: string,
  to: string,
  { options = [], env = Deno.env.toObject() }: CompileOptions = {},
): Promise<Outcome> {
  const fixed = ["compile", ...COMPILE_FLAGS, ...RUNTIME_FLAGS];
  const outcome = await deno([...fixed, ...options, "--output", to, bundled], env);
  if (outcome.ok) return outcome;
  return { ok: false, output: explainFailure(outcome.output, env["DENORT_BIN"]) };
}

/**
 * Reduces a failure caused by a missing or invalid `denort` to one line. Returns other output
 * unchanged.
 */
function explainFailure(output: string, denort: string | undefined): string {
  if (!/base binary|denort|Writing binary bytes/.test(output)) return output;
  const wanted = `denort ${Deno.version.deno}`;
  const cause = [...output.matchAll(/^ +(?:\d+: )?(\S.*)$/gm)].map(([, text]) => text!)
    .filter((text) => !/^<unknown>|base binary|Writing binary bytes|Could not find/.test(text))
    .at(-1) ?? "no reason given";
  return denort === undefined
    ? `cannot download ${wanted} (${cause}); set DENORT_BIN to a local ${wanted} and try again\n`
    : `cannot use DENORT_BIN=${denort} (${cause}); it must point to ${wanted}\n`;
}

/** Runs `deno` in the repository root. */
async function deno(
  args: readonly string[],
  env: Readonly<Record<string, string>> = Deno.env.toObject(),
): Promise<Outcome> {
  return await output(Deno.execPath(), args, { ...env, NO_COLOR: "1" });
}

async function output(
  command: string,
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<Outcome> {
  const process = new Deno.Command(command, {
    args: [...args],
    env,
    clearEnv: true,
    cwd: ROOT,
    stdin: "null",
    signal: AbortSignal.timeout(STEP_TIMEOUT),
  });
  const { success, stdout, stderr } = await process.output();
  const text = new TextDecoder();
  return { ok: success, output: text.decode(stdout) + text.decode(stderr) };
}

/** Runs a native binary with `--version`. It is deleted if it fails, so that nothing ships it. */
export async function checkStart(binary: string): Promise<Outcome> {
  const started = await output(binary, ["--version"], Deno.env.toObject())
    .catch((error) => ({ ok: false, output: errorMessage(error) }));
  if (started.ok && started.output.trim() === `pinnace ${VERSION}`) return { ok: true, output: "" };
  await rm(binary, { force: true });
  const cause = started.output.trim().split("\n")[0] || "no output";
  const denort = Deno.env.get("DENORT_BIN");
  const hint = denort ? `; DENORT_BIN=${denort} must point to denort ${Deno.version.deno}` : "";
  return { ok: false, output: `the binary does not start (--version gave: ${cause})${hint}\n` };
}

/** Returns the file name of the binary for a target triple. */
export function binaryName(target: string): string {
  return target.includes("windows") ? "pinnace.exe" : "pinnace";
}

/** Builds the binary and its notices in `dist/`, and returns the exit code. */
async function main(args: string[]): Promise<number> {
  const denort = Deno.env.get("DENORT_BIN");
  if (denort !== undefined && !(await Deno.stat(denort).catch(() => undefined))?.isFile) {
    print(explainFailure("denort\n  it is not a file\n", denort)); // fail before building anything
    return 1;
  }
  const { values } = parseArgs({ args, options: { target: { type: "string" } }, strict: false });
  const target = String(values.target ?? Deno.build.target);
  const isNative = target === Deno.build.target;
  const [bundled, binary] = [join(DIST, "bundle"), join(DIST, binaryName(target))];
  await Deno.mkdir(DIST, { recursive: true });
  await rm(binary, { force: true });
  const steps = [
    () => bundleForBinary(bundled),
    () => compile(join(bundled, ENTRY), binary, { options: args }),
    ...isNative ? [() => checkStart(binary)] : [],
  ];
  for (const step of steps) {
    const { ok, output } = await step();
    if (ok) continue;
    print(output);
    return 1;
  }
  await Deno.writeTextFile(join(DIST, NOTICES), await thirdPartyNotices());
  const megabytes = ((await Deno.stat(binary)).size / 1e6).toFixed(0);
  print(`dist/${binaryName(target)}: ${megabytes} MB, permissions: ${PERMISSIONS.join(" ")}`);
  if (!isNative) print(`not started, because it is for ${target}`);
  return 0;
}

if (import.meta.main) Deno.exit(await main(Deno.args));

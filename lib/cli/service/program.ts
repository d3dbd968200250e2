/** Copies the running program to where the service can run it, and only root can change it. */
import { rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { shellWords } from "../../base/shell.ts";
import { SERVICE_PROGRAM } from "../../daemon/config/installed_service.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists, realPath } from "../certs/write_files.ts";
import { makeFolder, putFile } from "./files.ts";
import { runTool, SYSTEM_PATH } from "./system.ts";

const COMMAND = "/usr/local/bin/pinnace";
const CURRENT = `${SERVICE_PROGRAM}/current`;
const STAGED = `${SERVICE_PROGRAM}/staged`;
const PREVIOUS = `${SERVICE_PROGRAM}/previous`;
const LAUNCHER = `${CURRENT}/pinnace`;

/** A test checks that these match the binary's. */
export const RUNTIME_FLAGS: readonly string[] = [
  "--v8-flags=--max-semi-space-size=4,--heap-growing-percent=25",
  "--no-prompt",
  "--allow-net",
  "--allow-read",
  "--allow-write",
  "--allow-env",
  "--allow-sys=hostname",
  "--allow-run",
  "--deny-import",
];

const BUNDLE_FLAGS = ["--quiet", "--no-config", "--no-lock", "--no-remote", "--no-npm"];

export type Program =
  | { readonly kind: "binary" }
  | { readonly kind: "bundle"; readonly entry: string };

export function runningProgram(): Program {
  if (Deno.build.standalone) return { kind: "binary" };
  const entry = fileURLToPath(Deno.mainModule);
  if (entry.endsWith(".js")) return { kind: "bundle", entry };
  throw new SetupError(
    "this Pinnace runs from source, which needs the packages in one user's cache",
    "install the tarball from `deno task package`, or use the binary from `deno task compile`",
  );
}

/** Does the copying, which a running service does not notice. */
export async function stageProgram(program: Program): Promise<void> {
  await runTool("install", "-d", "-m", "755", SERVICE_PROGRAM);
  dropPreviousProgram();
  const executable = Deno.execPath();
  if (program.kind === "binary") {
    if (executable !== COMMAND) putFile(COMMAND, Deno.readFileSync(executable), 0o755);
    else Deno.chmodSync(COMMAND, 0o755);
    return;
  }
  rmSync(STAGED, { recursive: true, force: true });
  await runTool("install", "-D", "-m", "755", executable, `${STAGED}/deno`);
  const folder = dirname(program.entry);
  const chunks = [...Deno.readDirSync(folder)].map(({ name }) => join(folder, name))
    .filter((path) => path.endsWith(".js"));
  await runTool("install", "-D", "-m", "644", "-t", `${STAGED}/bundle`, ...chunks);
  const entry = `${CURRENT}/bundle/${basename(program.entry)}`;
  const command = [`${CURRENT}/deno`, "run", ...RUNTIME_FLAGS, ...BUNDLE_FLAGS, entry];
  const script = [
    "#!/bin/sh",
    "export DENO_NO_PACKAGE_JSON=1 DENO_NO_UPDATE_CHECK=1",
    `exec ${shellWords(command)} "$@"`,
  ];
  putFile(`${STAGED}/pinnace`, `${script.join("\n")}\n`, 0o755);
}

/** Returns the path to run. The service must be stopped, because it loads its chunks on demand. */
export function activateProgram({ kind }: Program): string {
  if (exists(CURRENT)) Deno.renameSync(CURRENT, PREVIOUS);
  if (kind === "binary") return COMMAND;
  Deno.renameSync(STAGED, CURRENT);
  const isOnPath = SYSTEM_PATH.split(":").some((folder) => exists(`${folder}/pinnace`));
  if (!isOnPath) {
    makeFolder(dirname(COMMAND));
    Deno.symlinkSync(LAUNCHER, COMMAND);
  }
  return LAUNCHER;
}

/** Reverts {@link activateProgram}, if that has replaced a bundle. */
export function restoreProgram(): void {
  if (!exists(PREVIOUS)) return;
  rmSync(CURRENT, { recursive: true, force: true });
  Deno.renameSync(PREVIOUS, CURRENT);
}

export function dropPreviousProgram(): void {
  rmSync(PREVIOUS, { recursive: true, force: true });
}

/** A binary stays, because it may be the only copy. */
export function removeProgram(): void {
  if (realPath(COMMAND) === realPath(LAUNCHER)) Deno.removeSync(COMMAND);
  rmSync(SERVICE_PROGRAM, { recursive: true, force: true });
}

/** Copies the running program to where the service can run it, and only root can change it. */
import { rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { RUNTIME_FLAGS } from "../../../../packaging/runtime_flags.js";
import { shellWords } from "../../../base/util/shell.ts";
import { SERVICE_PROGRAM } from "../../daemon/config/installed_service.ts";
import { SetupError } from "../certs/setup_error.ts";
import { exists, realPath } from "../certs/write_files.ts";
import { putFile } from "./files.ts";
import { runTool, SYSTEM_PATH } from "./system.ts";

/** A file or folder that is prepared beside its place, and whose last version can be put back. */
interface Slot {
  readonly current: string;
  readonly staged: string;
  readonly previous: string;
}

const FOLDER: Slot = {
  current: `${SERVICE_PROGRAM}/current`,
  staged: `${SERVICE_PROGRAM}/staged`,
  previous: `${SERVICE_PROGRAM}/previous`,
};

const COMMAND = slotInBin("pinnace");

/** SELinux lets systemd start a file in `bin`, but none below `lib`. */
const STARTER = slotInBin("pinnace-service");

const SLOTS = [FOLDER, COMMAND, STARTER];

/** The service's copy of the binary, or the script that runs its copy of the bundle. */
const PROGRAM = `${FOLDER.current}/pinnace`;

/** The file that the unit starts. */
export const UNIT_PROGRAM: string = STARTER.current;

const BUNDLE_FLAGS = ["--quiet", "--no-config", "--no-lock", "--no-remote", "--no-npm"];

/** Keep Deno from reading a package.json, and from looking for an update. */
export const BUNDLE_VARIABLES = { DENO_NO_PACKAGE_JSON: "1", DENO_NO_UPDATE_CHECK: "1" } as const;

/** Deno then cannot open its debugger. See `../debug_signal.ts`. */
const BLOCK_SIGNAL = "--block-signal=USR1";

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

/** Returns the command that starts the running program once more. */
export function commandOf(program: Program): string[] {
  if (program.kind === "binary") return [Deno.execPath()];
  return bundleCommand(Deno.execPath(), program.entry);
}

/** Does the copying, which a running service does not notice. */
export async function stageProgram(program: Program): Promise<void> {
  await runTool("install", "-d", "-m", "755", SERVICE_PROGRAM);
  dropSpareCopies();
  if (program.kind === "bundle") await stageBundle(program.entry);
  else {
    for (const path of [`${FOLDER.staged}/pinnace`, COMMAND.staged]) {
      await runTool("install", "-D", "-m", "755", Deno.execPath(), path);
    }
  }
  putScript(STARTER.staged, [`exec ${PROGRAM} "$@"`]);
  const isOnPath = SYSTEM_PATH.split(":").some((folder) => exists(`${folder}/pinnace`));
  if (!isOnPath && program.kind === "bundle") Deno.symlinkSync(PROGRAM, COMMAND.staged);
  await runTool("sync", "--file-system", FOLDER.staged, STARTER.staged);
}

/** The service must be stopped, because it loads the chunks of a bundle on demand. */
export function activateProgram(): void {
  for (const { current, staged, previous } of SLOTS.filter(({ staged }) => exists(staged))) {
    if (exists(current)) Deno.renameSync(current, previous);
    Deno.renameSync(staged, current);
  }
}

/** Puts back whatever {@link activateProgram} has replaced. */
export function restoreProgram(): void {
  for (const { current, previous } of SLOTS.filter(({ previous }) => exists(previous))) {
    remove(current);
    Deno.renameSync(previous, current);
  }
}

export function dropSpareCopies(): void {
  for (const { staged, previous } of SLOTS) [staged, previous].forEach(remove);
}

/** A binary stays, because it may be the only copy. */
export function removeProgram(): void {
  dropSpareCopies();
  if (realPath(COMMAND.current) === realPath(PROGRAM)) remove(COMMAND.current);
  remove(STARTER.current);
  remove(SERVICE_PROGRAM);
}

/** Whether an installation replaces the program at this path. */
export function isReplaced(path: string, { kind }: Program): boolean {
  return [UNIT_PROGRAM, PROGRAM].includes(path) || realPath(path) === realPath(PROGRAM) ||
    (kind === "binary" && path === COMMAND.current);
}

async function stageBundle(entry: string): Promise<void> {
  const { current, staged } = FOLDER;
  await runTool("install", "-D", "-m", "755", Deno.execPath(), `${staged}/deno`);
  const folder = dirname(entry);
  const chunks = [...Deno.readDirSync(folder)].map(({ name }) => join(folder, name))
    .filter((path) => path.endsWith(".js"));
  await runTool("install", "-D", "-m", "644", "-t", `${staged}/bundle`, ...chunks);
  // The option needs GNU coreutils 8.31.
  const canBlock = await runTool("env", BLOCK_SIGNAL, "true").then(() => true, () => false);
  const command = [
    ...canBlock ? ["/usr/bin/env", BLOCK_SIGNAL] : [],
    ...bundleCommand(`${current}/deno`, `${current}/bundle/${basename(entry)}`),
  ];
  putScript(`${staged}/pinnace`, [
    ...Object.entries(BUNDLE_VARIABLES).map(([name, value]) => `export ${name}=${value}`),
    `exec ${shellWords(command)} "$@"`,
  ]);
}

function bundleCommand(deno: string, entry: string): string[] {
  return [deno, "run", ...RUNTIME_FLAGS, ...BUNDLE_FLAGS, entry];
}

function putScript(path: string, lines: readonly string[]): void {
  putFile(path, ["#!/bin/sh", ...lines, ""].join("\n"), 0o755);
}

function slotInBin(name: string): Slot {
  const folder = "/usr/local/bin";
  return {
    current: `${folder}/${name}`,
    staged: `${folder}/.${name}.staged`,
    previous: `${folder}/.${name}.previous`,
  };
}

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true });
}

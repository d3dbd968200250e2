/**
 * Runs programs inside `isolate.sh`. Nothing needs to stop them: they end with its namespaces.
 *
 * @module
 */
import { dirname } from "node:path";
import { binary } from "../lib/binaries.ts";
import { unpacked } from "../lib/debian.ts";
import { step } from "../lib/installs.ts";
import { CONTAINERD } from "../lib/node_peers.ts";
import { Process } from "../lib/process.ts";

/** The home and working directory of every program. */
export const HOME = "/var/lib/node";

/** This folder is kept if the test fails. */
export const LOGS = "/var/log";

export const KUBECONFIG = `${HOME}/super-admin.conf`;

/** This folder comes first on the PATH. */
export const COMMANDS = `${HOME}/bin`;

function environment(): string[] {
  const runtime = ["/usr/bin", "/usr/sbin"].map((folder) => unpacked(CONTAINERD, folder));
  const path = [COMMANDS, binary("."), ...runtime, Deno.env.get("PATH")].join(":");
  return [
    `PATH=${path}`,
    `HOME=${HOME}`,
    `XDG_CACHE_HOME=${HOME}/cache`,
    `KUBECONFIG=${KUBECONFIG}`,
  ];
}

/** Runs a command and returns its standard output. Throws if it fails, or takes five minutes. */
export function execute(...command: readonly string[]): Promise<string> {
  return step(HOME, "timeout", ["300", "env", ...environment(), ...command]);
}

/** Like {@link execute}, for a command line. */
export function shell(line: string): Promise<string> {
  return execute("sh", "-ec", line);
}

/** Starts a command that appends its output to `NAME.log` in {@link LOGS}. */
export function launch(name: string, ...command: readonly string[]): Process {
  const args = [
    "-c",
    'exec env "$@" >> "$0" 2>&1',
    `${LOGS}/${name}.log`,
    ...environment(),
    ...command,
  ];
  return Process.start({ name, command: "sh", args, cwd: HOME });
}

/** Starts a program with `--NAME=VALUE` for each of the flags. */
export function launchWith(program: string, flags: Readonly<Record<string, unknown>>): Process {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  return launch(program, program, ...args);
}

/** Replaces a file or link with a text, or with an object as JSON, and returns its path. */
export async function write(path: string, content: string | object): Promise<string> {
  const text = typeof content === "string" ? content : JSON.stringify(content);
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(`${path}.new`, `${text}\n`);
  await Deno.rename(`${path}.new`, path);
  return path;
}

export async function writeScript(path: string, text: string): Promise<void> {
  await Deno.chmod(await write(path, `#!/bin/sh\n${text}`), 0o755);
}

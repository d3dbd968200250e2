/**
 * Installs the peers that use their language's package manager. A directory of `peers/` is copied
 * into the cache and its pinned dependencies are installed there. A small script with the
 * peer's name launches it.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { shellWords } from "../../../lib/base/util/shell.ts";
import type { Peer } from "./peers.ts";

/** A peer that is installed with a package manager. */
export interface InstalledPeer extends Peer {
  /** The source directory, relative to `tests/interop/`. */
  readonly folder: string;
  /** A command that prints the toolchain version. If it fails, the peer cannot be installed. */
  readonly tool: readonly string[];
  /** The error message for a missing toolchain. */
  readonly missing: string;
  /** The installation commands, run in order in the copy. */
  readonly steps: readonly (readonly string[])[];
  /** The launch command. `@/` stands for the directory of the copy. */
  readonly run: readonly string[];
}

/** The installation steps for a Java peer. */
export const MAVEN: Pick<InstalledPeer, "tool" | "missing" | "steps"> = {
  tool: ["mvn", "--version"],
  missing: "Maven, with a JDK of 17 or later, is not installed",
  steps: [[
    ...["mvn", "--batch-mode", "--quiet", "compile", "dependency:copy-dependencies"],
    ...["-DincludeScope=runtime", "-DoutputDirectory=lib"],
  ]],
};

/** These reduce the CPU time of a JVM that lives for seconds. */
const QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

/** Run it only through `nacos.ts`, which keeps it off the network. */
export const NACOS: InstalledPeer = {
  binary: "nacos",
  what: "Nacos 3.1.0, a third party's build (152 MB of libraries)",
  folder: "peers/nacos",
  ...MAVEN,
  // Two jars contain Hessian's classes, and Nacos needs those of the newer one.
  run: ["java", "-cp", "@/target/classes:@/lib/hessian-4.0.63.jar:@/lib/*"],
};

function dubboPeer(binary: string, version: string): InstalledPeer {
  return {
    binary,
    what: `Dubbo ${version}, provider and consumer (75 MB of libraries)`,
    folder: "peers/dubbo",
    ...MAVEN,
    steps: MAVEN.steps.map((command) => [...command, `-Ddubbo.version=${version}`]),
    run: ["java", ...QUICK_JVM, "-Xmx256m", "-cp", "@/target/classes:@/lib/*"],
  };
}

export const INSTALLS: readonly InstalledPeer[] = [
  {
    binary: "grpc-python",
    what: "Python gRPC client (C-core)",
    folder: "peers/grpc-python",
    tool: ["python3", "--version"],
    missing: "Python 3 is not installed",
    steps: [
      ["python3", "-m", "venv", "venv"],
      [
        ...["venv/bin/pip", "install", "--quiet", "--disable-pip-version-check"],
        ...["--only-binary=:all:", "--requirement=requirements.txt"],
      ],
    ],
    run: ["@/venv/bin/python", "@/client.py"],
  },
  {
    binary: "grpc-node",
    what: "Node.js gRPC client (grpc-js-xds)",
    folder: "peers/grpc-node",
    tool: ["node", "--version"],
    missing: "Node.js is not installed",
    steps: [["npm", "ci", "--silent", "--ignore-scripts", "--no-audit", "--no-fund"]],
    run: ["node", "@/client.cjs"],
  },
  {
    binary: "grpc-java",
    what: "Java gRPC client (grpc-java)",
    folder: "peers/grpc-java",
    ...MAVEN,
    run: ["java", ...QUICK_JVM, "-cp", "@/target/classes:@/lib/*", "interop.Client"],
  },
  dubboPeer("dubbo", "3.2.8"),
  dubboPeer("dubbo-3.3", "3.3.8"),
  NACOS,
];

/** Returns the output of a version command, or undefined if the tool is unavailable. */
export async function toolVersion(tool: readonly string[]): Promise<string | undefined> {
  try {
    const { success, stdout } = await new Deno.Command(tool[0]!, { args: tool.slice(1) }).output();
    return success ? new TextDecoder().decode(stdout).trim() : undefined;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/**
 * Copies the peer's directory, installs it and writes its launch script. Throws with the tool's
 * output on failure.
 */
export async function install(peer: InstalledPeer, path: string): Promise<void> {
  const copy = `${path}.d/`;
  await cp(fileURLToPath(new URL(`../${peer.folder}`, import.meta.url)), copy, { recursive: true });
  for (const [command, ...args] of peer.steps) await step(copy, command!, args);
  await writeLauncher(path, peer.run.map((word) => word.replaceAll("@/", copy)));
}

/** Writes a script that runs a command with the script's own arguments appended. */
export async function writeLauncher(path: string, command: readonly string[]): Promise<void> {
  await Deno.writeTextFile(path, `#!/bin/sh\nexec ${shellWords(command)} "$@"\n`, { mode: 0o755 });
}

/**
 * Runs a command and returns its standard output. A path is relative to `cwd`. Throws with the
 * command's output on failure.
 */
export async function step(cwd: string, command: string, args: readonly string[]): Promise<string> {
  const program = command.includes("/") ? resolve(cwd, command) : command;
  const { success, stdout, stderr } = await new Deno.Command(program, {
    args: [...args],
    cwd,
    stdout: "piped",
    stderr: "piped",
  }).output();
  if (success) return new TextDecoder().decode(stdout);
  // Maven reports errors on standard output.
  const output = new TextDecoder().decode(stderr) + new TextDecoder().decode(stdout);
  throw new Error(`${command} ${args.join(" ")}: ${output.trim().slice(-2000)}`);
}

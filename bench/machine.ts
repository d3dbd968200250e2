/** Names what a result was measured on, so that a mixture of runs shows in the pages. */
import { execFileSync } from "node:child_process";
import { cpus } from "node:os";

/** The paths that decide what the bundle does. Recording results changes none of them. */
const PROGRAM = [
  "main.ts",
  "lib",
  "proto",
  "vendor",
  "deno.json",
  "deno.lock",
  "scripts",
  "packaging",
  ":(exclude)*.md",
];

export function describeMachine(): string {
  const cores = `${navigator.hardwareConcurrency} cores of ${cpus()[0]?.model.trim()}`;
  const commit = git("log", "-1", "--abbrev=8", "--format=%h");
  const changes = git("status", "--porcelain") === "" ? "" : " with changes";
  return `${cores}, Deno ${Deno.version.deno}, commit ${commit}${changes}`;
}

function git(...args: string[]): string {
  const cwd = new URL("..", import.meta.url);
  return execFileSync("git", [...args, "--", ...PROGRAM], { cwd, encoding: "utf8" }).trim();
}

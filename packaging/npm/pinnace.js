#!/usr/bin/env node
/**
 * The `pinnace` command of an npm install. Runs the program on the Deno that npm installed with it:
 * the bundle if it came from the tarball, or the source if it came from git. Needs Node.js 26.
 */
import { spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { constants } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { RUNTIME_FLAGS } from "../runtime_flags.js";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

const IS_WINDOWS = process.platform === "win32";

/** A Windows console sends these to both processes, and `kill` there would not be graceful. */
const CONSOLE_SIGNALS = ["SIGINT", "SIGBREAK", "SIGHUP"];

const FORWARDED_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"];

function fail(message) {
  process.stderr.write(`error: ${message}\n`);
  process.exit(1);
}

/** Returns the path of Deno in this platform's optional dependency. */
function findDeno() {
  const platform = `${process.platform}-${process.arch}`;
  const name = `@deno/${platform}${process.platform === "linux" ? "-glibc" : ""}`;
  const { optionalDependencies } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  if (!(name in optionalDependencies)) {
    fail(`${platform} is not supported; Pinnace needs Linux, macOS or Windows on x64 or arm64`);
  }
  try {
    const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`);
    return join(dirname(manifest), IS_WINDOWS ? "deno.exe" : "deno");
  } catch {
    const libc = process.platform === "linux" ? " It needs glibc, which Alpine lacks." : "";
    fail(
      `the runtime package ${name} is not installed. Install Pinnace again with ` +
        `--include=optional, on this machine and with access to the npm registry.${libc}`,
    );
  }
}

/** Returns the arguments that select the program and ignore the working directory's Deno project. */
function programArguments() {
  const bundle = join(ROOT, "bundle", "main.js");
  if (existsSync(bundle)) return ["--no-config", "--no-lock", "--no-remote", "--no-npm", bundle];
  // Without lazy caching, Deno downloads every package in deno.lock, even those for tests.
  const dependencies = ["--frozen", "--unstable-npm-lazy-caching"];
  return ["--config", join(ROOT, "deno.json"), ...dependencies, join(ROOT, "main.ts")];
}

/** Returns the standard streams, and the descriptors that arguments name, as with `<(command)`. */
function descriptors(args) {
  const stdio = ["inherit", "inherit", "inherit"];
  for (const arg of args) {
    const [path, number] = /\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(arg) ?? [];
    if (number > 2 && existsSync(path)) stdio[number] = Number(number);
  }
  return Array.from(stdio, (one) => one ?? "ignore");
}

function launch(args) {
  const deno = findDeno();
  // The child stays in this process group, so that it has the terminal and obeys job control. A
  // Ctrl-C thus reaches it directly and from here; lib/app/cli/interrupt.ts acts only on the first.
  const signals = IS_WINDOWS ? CONSOLE_SIGNALS : FORWARDED_SIGNALS;
  for (const signal of signals) process.on(signal, () => IS_WINDOWS || child.kill(signal));
  // Unhandled, it would open Node's debugger, and forwarded, Deno's.
  if (!IS_WINDOWS) process.on("SIGUSR1", () => {});
  const command = ["run", "--quiet", ...RUNTIME_FLAGS, ...programArguments()];
  const child = spawn(deno, [...command, ...args], {
    stdio: descriptors(args),
    env: {
      ...process.env,
      DENO_NO_PACKAGE_JSON: "1",
      DENO_NO_UPDATE_CHECK: "1",
      PINNACE_LAUNCHER_PID: String(process.pid),
    },
  });
  child.on("error", (error) => fail(`cannot start ${deno} (${error.code}); install Pinnace again`));
  child.on("exit", (code, signal) => {
    if (signal === null) process.exit(code);
    // A shell stops a loop or script only if its command died of the signal. Node ignores some
    // signals, so the exit code is the fallback.
    process.exitCode = 128 + constants.signals[signal];
    process.removeAllListeners(signal);
    if (signal !== "SIGUSR1") process.kill(process.pid, signal);
  });
}

launch(process.argv.slice(2));

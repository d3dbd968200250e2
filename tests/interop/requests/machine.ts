/**
 * A site's machine with systemd, and with Pinnace where `npm install -g` puts it.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { arch } from "node:process";
import manifest from "../../../package.json" with { type: "json" };
import { sharedBundle } from "../../program.ts";
import { ROOT } from "../../source_files.ts";
import type { Host } from "../tunnel/network.ts";
import { PATIENTLY } from "./node.ts";
import { execute, HOME, launch, shell, write, writeScript } from "./programs.ts";

const BOOT = fileURLToPath(new URL("./boot.sh", import.meta.url));

const ENVIRONMENT = ["HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"];

export class Machine {
  /** `root` is the machine's root folder on the node. */
  private constructor(readonly root: string, readonly systemdPid: string) {}

  static async boot(name: string, host: Host): Promise<Machine> {
    const root = `${HOME}/machine-${name}`;
    await installPrograms(`${root}/local`);
    const boot = launch(`boot-${name}`, ...host.prefix, BOOT, root);
    const machine = await boot.expect("the journal runs", async () => {
      const pid = await execute("pgrep", `--parent=${boot.pid}`, "--exact", "systemd");
      const booted = new Machine(root, pid.trim());
      await booted.shell("systemctl is-active systemd-journald");
      return booted;
    }, PATIENTLY);
    launch(`journal-${name}`, ...machine.#command("journalctl --follow --no-tail"));
    return machine;
  }

  /** Runs a command line as root, in `/root`, and returns its standard output. */
  shell(line: string): Promise<string> {
    return execute(...this.#command(line));
  }

  #command(line: string): string[] {
    const enter = ["nsenter", "--all", `--target=${this.systemdPid}`];
    return [...enter, "env", "-i", "--chdir=/root", ...ENVIRONMENT, "sh", "-ec", line];
  }
}

async function installPrograms(prefix: string): Promise<void> {
  const folder = `${prefix}/lib/node_modules/pinnace`;
  for (const name of ["package.json", "packaging", "docs"]) {
    await cp(`${ROOT}/${name}`, `${folder}/${name}`, { recursive: true });
  }
  await cp(sharedBundle()!, `${folder}/bundle`, { recursive: true });
  const runtime = `${folder}/node_modules/@deno/linux-${arch}-glibc`;
  await write(`${runtime}/package.json`, {});
  await Deno.copyFile(Deno.execPath(), `${runtime}/deno`);
  await writeScript(`${prefix}/bin/sudo`, 'exec "$@"');
  await shell(`cp "$(node --print process.execPath)" ${prefix}/bin/node`);
  await Deno.symlink(
    `../lib/node_modules/pinnace/${manifest.bin.pinnace}`,
    `${prefix}/bin/pinnace`,
  );
  await execute("chmod", "-R", "a+rX", prefix);
}

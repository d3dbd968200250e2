/**
 * A receiver, a Git server, the operator's checkout, and three sites behind NAT.
 *
 * @module
 */
import { assertMatch } from "@std/assert";
import { shellWords } from "../../../lib/base/util/shell.ts";
import { processLaunch } from "../../program.ts";
import { blocks, section } from "../lib/guide.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { COMMANDS, HOME, launch, shell, write, writeScript } from "../requests/programs.ts";
import { PUBLIC } from "../tunnel/network.ts";
import { Site } from "./site.ts";

export const REPOSITORY = `git://${PUBLIC}/shops.git`;

export const CHECKOUT = `${HOME}/shops`;

const RECEIVER = `--config ${HOME}/receiver/pinnace.yaml`;

/** Returns the code blocks of a section of the page. */
export async function printed(title: string, language = "sh"): Promise<string[]> {
  return blocks(await section("git.md", title), language);
}

/** Returns a file with a service for each name. */
export function servicesFile(address: string, ...names: readonly string[]): string {
  const items = names.map((name) =>
    `\n  - { name: ${name}, ports: [80/HTTP], endpoints: ["${address}"] }`
  );
  return `services:${items.join("")}`;
}

export class Chain {
  #server: Process | undefined;

  private constructor(readonly fra: Site, readonly ams: Site, readonly lis: Site) {}

  /** The sites have joined, and run as services. The repository is empty. */
  static async open(): Promise<Chain> {
    const { command, args } = processLaunch();
    await writeScript(`${COMMANDS}/pinnace`, `exec ${shellWords([command, ...args])} "$@"`);
    await shell(`pinnace init receiver --host ${PUBLIC} --admin 127.0.0.1:15014`);
    launch("receiver", "pinnace", ...RECEIVER.split(" "));
    await until("the receiver runs", () => shell(`pinnace status ${RECEIVER}`));
    const [fra, ams, lis] = await Promise.all(["fra", "ams", "lis"].map(async (name, index) => {
      const invitation = await shell(`pinnace invite ${name} --namespace shop -ojson ${RECEIVER}`);
      return await Site.join(name, index + 1, JSON.parse(invitation).token);
    }));
    await shell(`
      git config --global user.name Operator
      git config --global user.email operator@example.org
      git config --global init.defaultBranch main
      git init --bare server/shops.git
      git clone server/shops.git shops`);
    const chain = new Chain(fra!, ams!, lis!);
    await chain.startServer();
    return chain;
  }

  get sites(): readonly Site[] {
    return [this.fra, this.ams, this.lis];
  }

  async startServer(): Promise<void> {
    const flags = ["--export-all", "--reuseaddr", `--base-path=${HOME}/server`];
    const daemon = `${(await shell("git --exec-path")).trim()}/git-daemon`;
    this.#server = launch("git", daemon, `--listen=${PUBLIC}`, ...flags);
    await until("the repository answers", () => shell(`git ls-remote ${REPOSITORY}`));
  }

  async stopServer(): Promise<void> {
    this.#server!.signal("SIGKILL");
    await this.#server!.end();
  }

  /** Runs commands in the checkout. */
  run(commands: string): Promise<string> {
    return shell(`cd ${CHECKOUT}\n${commands}`);
  }

  /** Writes files of the checkout, by their paths below `sites/`. `null` removes one. */
  async edit(files: Readonly<Record<string, string | null>>): Promise<void> {
    for (const [name, text] of Object.entries(files)) {
      const path = `${CHECKOUT}/sites/${name}`;
      await (text === null ? Deno.remove(path) : write(path, text));
    }
  }

  /** Like {@link edit}, and pushes the checkout's changes. Returns the commit. */
  async merge(files: Readonly<Record<string, string | null>> = {}): Promise<string> {
    await this.edit(files);
    await this.run("git add --all; git commit --message Change; git push origin main");
    return (await this.run("git rev-parse HEAD")).trim();
  }

  async revert(): Promise<void> {
    await this.run("git revert --no-edit HEAD; git push");
  }

  /** Runs the page's wait for all sites. */
  async wait(): Promise<string> {
    const [wait] = await printed("Wait until the sites run a change");
    return await this.run(wait!);
  }

  /** Waits until the comparison of the checkout with the fleet has a matching row. */
  async shows(row: RegExp): Promise<void> {
    await until(`the fleet shows ${row}`, async () => {
      assertMatch(await this.run("pinnace fleet --files sites/"), row);
      return true;
    });
  }

  /**
   * Waits until the receiver's ServiceEntries, as YAML, pass an assertion. A receiver publishes a push
   * just after it has confirmed it.
   */
  async serves(check: (yaml: string) => void): Promise<void> {
    const server = `127.0.0.1:15012 --ca ca/ca.crt --server-name ${PUBLIC}`;
    await until("the receiver serves the files", async () => {
      check(await shell(`pinnace probe ${server} --collection ServiceEntry -o yaml`));
      return true;
    });
  }
}

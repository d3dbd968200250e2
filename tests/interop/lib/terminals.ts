/**
 * Simulates a user's terminals. They share a directory, and each runs one command at a time.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { shellWords } from "../../../lib/base/util/shell.ts";
import { Process } from "./process.ts";
import type { Commands } from "./tour.ts";
import { until } from "./wait.ts";
import { processWords } from "../../program.ts";

/** The output and exit code of a command. */
interface Outcome {
  readonly lines: readonly string[];
  readonly code: number;
}

/** Creates `folder` with a command `pinnace` that runs this checkout. Returns a PATH that has it. */
export async function installPinnace(folder: string): Promise<string> {
  const command = shellWords(processWords());
  await Deno.mkdir(folder);
  await Deno.writeTextFile(`${folder}/pinnace`, `#!/bin/sh\nexec ${command} "$@"\n`, {
    mode: 0o755,
  });
  return `${folder}:${Deno.env.get("PATH")}`;
}

/** Terminals in a temporary directory. Disposing them stops their processes. */
export class Terminals implements AsyncDisposable {
  readonly #folder: string;
  readonly #env: Readonly<Record<string, string>>;
  readonly #running = new Map<number, Process>();
  /** The last completed command and its outcome. */
  #last: { readonly command: string; outcome: Outcome } | undefined;

  private constructor(folder: string, path: string) {
    this.#folder = folder;
    this.#env = { PATH: path, NO_COLOR: "1" };
  }

  static async open(): Promise<Terminals> {
    const folder = await Deno.makeTempDir({ prefix: "pinnace-tour-" });
    return new Terminals(folder, await installPinnace(`${folder}/bin`));
  }

  async save(name: string, text: string): Promise<void> {
    await Deno.writeTextFile(`${this.#folder}/${name}`, text);
  }

  /** Runs a block of commands and returns the number of command lines. */
  async run({ terminal, stops, serves, before, last }: Commands): Promise<number> {
    if (stops) await this.#stop(terminal);
    assert(!this.#running.has(terminal), `terminal ${terminal} is busy`);
    if (before !== "") assertEquals((await this.#type(before)).code, 0, before);
    if (serves) await this.#serve(terminal, last);
    else if (last !== "") this.#last = { command: last, outcome: await this.#type(last) };
    return before.split("\n").length + (last === "" ? 0 : 1);
  }

  /**
   * Checks the output of the last command. The command is rerun until it matches, because a test is
   * faster than a user. The exit code must be 1 if the output shows an error, and 0 otherwise.
   */
  async expect(shown: readonly string[]): Promise<void> {
    const last = this.#last!;
    const wanted = pattern(shown);
    const code = shown.some((line) => line.includes(": error: ")) ? 1 : 0;
    await until(`${last.command} prints ${shown.join(" ⏎ ")}`, async () => {
      if (wanted.test(plain(last.outcome.lines)) && last.outcome.code === code) return true;
      const { lines } = last.outcome;
      last.outcome = await this.#type(last.command);
      throw new Error(`actual output: ${lines.join(" ⏎ ")}`);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.#running.values()) await process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }

  async #serve(terminal: number, command: string): Promise<void> {
    const process = Process.start({
      name: `terminal ${terminal}`,
      command: "bash",
      args: ["-c", `exec ${command}`],
      cwd: this.#folder,
      env: this.#env,
    });
    this.#running.set(terminal, process);
    // An instance without listeners logs the second message instead.
    const started = /\bserving\b|not accepting discovery connections/;
    await process.expect(
      "Pinnace is serving",
      () => process.text.some((line) => started.test(line)),
    );
  }

  async #stop(terminal: number): Promise<void> {
    const process = this.#running.get(terminal);
    assert(process !== undefined, `nothing is running in terminal ${terminal}`);
    process.signal("SIGINT");
    assertEquals((await process.end()).code, 0);
    this.#running.delete(terminal);
  }

  async #type(commands: string): Promise<Outcome> {
    const shell = new Deno.Command("bash", {
      args: ["-e", "-c", commands],
      cwd: this.#folder,
      env: this.#env,
      stdin: "null",
      stdout: "piped",
      stderr: "inherit",
    });
    const { code, stdout } = await shell.output();
    return { code, lines: new TextDecoder().decode(stdout).trimEnd().split("\n") };
  }
}

/** Normalizes ports, durations and column widths, which vary between runs. */
function plain(lines: readonly string[]): string {
  return lines.map((line) =>
    line.replaceAll(/127\.0\.0\.1:\d+/g, "127.0.0.1:PORT").replaceAll(/\b\d+(?:ms|s|m)\b/g, "TIME")
      .replaceAll(/ +/g, " ").trimEnd()
  ).join("\n");
}

function pattern(shown: readonly string[]): RegExp {
  const lines = plain(shown).split("\n").map((line) => {
    if (line === "…") return "(?:.*\\n)*?.*";
    return line.replaceAll(/[.*+?^${}()|[\]\\/]/g, "\\$&").replace(/…$/, ".*");
  });
  return new RegExp(`^${lines.join("\n")}$`);
}

/**
 * Parses the tour, which is the part of docs/getting-started.md on one machine, into steps.
 *
 * @module
 */

import { section } from "./guide.ts";

export type Block = Commands | SavedFile | Shown;

/** An `sh` block: the commands of one terminal. */
export interface Commands {
  readonly kind: "commands";
  readonly terminal: number;
  /** Whether Ctrl-C comes first. */
  readonly stops: boolean;
  /** Whether the last command runs until it is stopped. */
  readonly serves: boolean;
  /** The commands before the last one. */
  readonly before: string;
  /** Empty if there is none. */
  readonly last: string;
}

/** A `yaml` block: a file to save, whose first line is a comment with its name. */
export interface SavedFile {
  readonly kind: "file";
  readonly name: string;
  readonly text: string;
}

/** A `text` block: the expected output. A line `…` matches any lines, and a final `…` any text. */
export interface Shown {
  readonly kind: "shown";
  readonly lines: readonly string[];
}

const HEADING = /^# terminal (\d)(?:: (.*))?$/;
const CTRL_C = "press Ctrl-C";

/** Returns the blocks in order. Throws on an unknown kind of block. */
export async function readTour(): Promise<readonly Block[]> {
  const tour = await section("getting-started.md", "Try it on one machine");
  return [...tour.matchAll(/^```(\w+)\n(.*?)^```$/gms)].map(([, language, body]) => {
    const lines = body!.trimEnd().split("\n");
    switch (language) {
      case "sh":
        return commandsOf(lines);
      case "yaml":
        return { kind: "file", name: lines[0]!.replace("# ", ""), text: body! };
      case "text":
        return { kind: "shown", lines };
      default:
        throw new Error(`the tour has a block of ${language}: sh, yaml and text are known`);
    }
  });
}

function commandsOf(lines: readonly string[]): Commands {
  const [, terminal, word] = HEADING.exec(lines[0]!) ?? [];
  if (terminal === undefined) throw new Error(`no terminal is named: ${lines[0]}`);
  const typed = lines.slice(1);
  const serves = /^pinnace --config \S+$/.test(typed.at(-1) ?? "");
  return {
    kind: "commands",
    terminal: Number(terminal),
    stops: word === CTRL_C,
    serves,
    before: typed.slice(0, -1).join("\n"),
    last: typed.at(-1) ?? "",
  };
}

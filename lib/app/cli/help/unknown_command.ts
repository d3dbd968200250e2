/** Usage errors for a word that is not a command. */
import type { Command } from "commander";
import { nearest } from "../../../base/util/nearest.ts";
import { shellWord } from "../../../base/util/shell.ts";
import { optionName } from "../flags.ts";
import { exists, isPipe, looksLikePath } from "../input/paths.ts";

/** Not `service`, which is the nearest name but installs the systemd service. */
const LIST_SERVICES = [
  "To list the services in your files:  pinnace render --kind ServiceEntry -o names",
  "To list those of a site:             pinnace fleet SITE",
].join("\n");

const PREVIEW = "To see what an edit would change:  pinnace check --files DIR";

/** Ends with a usage error that suggests a similar subcommand of `parent`, or a use for a file. */
export function unknownCommand(parent: Command, word: string): never {
  const asksForServices = parent.name() === "service"
    ? /^(?:list|ls)$/i.test(word)
    : parent.parent === null && /^(?:services|svcs?)$/i.test(word);
  if (asksForServices) parent.error(`error: unknown command '${word}'\n${LIST_SERVICES}`);
  if (parent.parent === null && /^(?:plan|preview)$/i.test(word)) {
    parent.error(`error: unknown command '${word}'\n${PREVIEW}`);
  }
  const near = nearest(word, parent.commands.map((command) => command.name()));
  const isFile = parent.parent === null &&
    (looksLikePath(word) || (near === undefined && exists(word)));
  const hint = isFile ? fileAdvice(parent, word) : near && `(Did you mean ${near}?)`;
  return parent.error(`error: unknown command '${word}'${hint === undefined ? "" : `\n${hint}`}`);
}

/** Returns the commands that serve and check `path`. Serving keeps the other flags of `command`. */
export function fileAdvice(command: Command, path: string): string {
  const file = shellWord(path);
  const check = `To check it:  pinnace validate ${path.startsWith("-") ? "-f " : ""}${file}`;
  if (isPipe(path)) return check;
  const flags = Object.entries(command.opts()).filter(([name]) => name !== "config").map((
    [name, value],
  ) => ` --${optionName(name)}${value === true ? "" : ` ${shellWord(value)}`}`);
  return `To serve it:  pinnace --config ${file}${flags.join("")}\n${check}`;
}

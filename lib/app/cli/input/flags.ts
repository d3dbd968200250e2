/** The flags and arguments of the commands that read any number of files once. */
import type { Command } from "commander";
import { collect } from "../flags.ts";
import { missingConfigAdvice, takeDefaultConfig } from "./default_config.ts";
import { exists, looksLikePath } from "./paths.ts";

/** Adds `-f` and `-c`, which collect their values in one list. */
export function withFiles(command: Command): Command {
  const add = (path: string) => {
    command.setOptionValue("files", collect(path, flaggedFiles(command)));
    return flaggedFiles(command);
  };
  return command
    .option(
      "-f, --filename <file|dir>",
      "Configuration file or directory, or - for standard input (repeatable)",
      add,
    )
    .option("-c, --config <file|dir>", "Alias of --filename", add);
}

/** Returns the values of the flags of {@link withFiles}, in the order given. */
export function flaggedFiles(command: Command): readonly string[] {
  return command.getOptionValue("files") ?? [];
}

/**
 * Returns the flagged files followed by `positional`, or else the default. Ends the command with a
 * usage error if there are none; `unused` are the arguments that the user may have meant as files.
 */
export function requiredFiles(
  command: Command,
  positional: readonly string[],
  unused: readonly string[] = [],
): readonly string[] {
  const files = [...flaggedFiles(command), ...positional];
  if (files.includes("")) command.error("error: the configuration's path must not be empty");
  if (files.length > 0) return files;
  const fallback = takeDefaultConfig(command);
  if (fallback !== undefined) return [fallback];
  const why = unused.length === 0 ? "" : ` (there is no file ${JSON.stringify(unused[0])})`;
  return command.error(
    `error: no configuration given${why}; pass a file or directory, or - for standard input\n` +
      missingConfigAdvice(),
  );
}

export interface SortedArguments {
  readonly files: readonly string[];
  readonly names: readonly string[];
}

/**
 * Sorts arguments into files and names. Directories are often named after services, so an argument
 * that `mayBeName` counts as a file only if it exists and no other file is given.
 */
export function sortArguments(
  command: Command,
  args: readonly string[],
  mayBeName: (arg: string) => boolean,
): SortedArguments {
  const hasFlag = flaggedFiles(command).length > 0;
  // A name may end in `.json`, so after a flag a missing file is taken as a name.
  const isClearlyFile = (arg: string) =>
    exists(arg) ? looksLikePath(arg) || !mayBeName(arg) : looksLikePath(arg) && !hasFlag;
  const isFile = hasFlag || args.some(isClearlyFile) ? isClearlyFile : exists;
  return { files: args.filter(isFile), names: args.filter((arg) => !isFile(arg)) };
}

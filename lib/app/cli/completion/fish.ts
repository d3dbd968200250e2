/** Writes the completion script for fish. */
import type { CommandCompletion, Values } from "./tree.ts";

export function script(commands: readonly CommandCompletion[]): string {
  const valueFlags = commands.filter(({ subcommands }) => subcommands.length > 0)
    .flatMap(({ flags }) => flags).filter(({ values }) => values !== undefined);
  return `# fish completion for pinnace

# Succeeds if the words before the cursor select this command.
function __pinnace_at
    set -l path pinnace
    set -l previous ''
    for word in (commandline -opc)[2..]
        if not contains -- $previous ${valueFlags.flatMap(({ names }) => names).join(" ")}
            and contains -- "$path $word" ${commands.map(({ path }) => quote(path)).join(" ")}
            set path "$path $word"
        end
        set previous $word
    end
    test "$path" = "$argv"
end

complete -c pinnace -e
complete -c pinnace -f
${commands.flatMap(linesOf).join("\n")}
`;
}

function linesOf({ path, subcommands, flags, values }: CommandCompletion): string[] {
  return [
    ...subcommands.map(({ name, description }) => `-a ${name} -d ${quote(description)}`),
    ...(subcommands.length === 0 && values.length > 0 ? [candidates(values)] : []),
    ...flags.map(({ names, description, values }) =>
      [
        ...names.map((name) => name.replace(/^--?/, (dashes) => dashes === "-" ? "-s " : "-l ")),
        ...(values === undefined ? [] : ["-r", candidates(values)]),
        `-d ${quote(description)}`,
      ].join(" ")
    ),
  ].map((rest) => `complete -c pinnace -n '__pinnace_at ${path}' ${rest}`);
}

function candidates(values: Values): string {
  if (values === "files") return "-F";
  const words = values === "directories" ? "(__fish_complete_directories)" : values.join(" ");
  return words === "" ? "-f" : `-f -a ${quote(words)}`;
}

/** Unlike POSIX shells, fish interprets backslashes within single quotes. */
function quote(text: string): string {
  return `'${text.replace(/['\\]/g, "\\$&")}'`;
}

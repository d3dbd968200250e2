/** Writes the completion script for zsh. It can be sourced, or saved as `_pinnace` in `$fpath`. */
import { posixWord } from "../../../base/util/shell.ts";
import type { CommandCompletion, FlagCompletion, Values } from "./tree.ts";

export function script(commands: readonly CommandCompletion[]): string {
  return `#compdef pinnace

${commands.map(functionOf).join("\n\n")}

if [[ $funcstack[1] == _pinnace ]]; then
  _pinnace "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _pinnace pinnace
fi
`;
}

function functionOf({ path, subcommands, flags, values }: CommandCompletion): string {
  const name = `_${path.replaceAll(" ", "_")}`;
  const specs = flags.flatMap(specsOf);
  if (subcommands.length === 0) {
    return `${name}() {\n  _arguments -S${
      continued([...specs, `*:argument:${action(values)}`])
    }\n}`;
  }
  return `${name}() {
  local curcontext=$curcontext state state_descr line
  local -A opt_args
  local -a subcommands
  subcommands=(${continued(subcommands.map((one) => `${one.name}:${one.description}`))}
  )
  _arguments -C${continued([...specs, "(-): :->command", "(-)*:: :->rest"])} && return
  case $state in
    command) _describe command subcommands ;;
    rest) (( $+functions[${name}_$words[1]] )) && ${name}_$words[1] ;;
  esac
}`;
}

/** Quotes words and puts each on a continuation line. */
function continued(words: readonly string[]): string {
  return words.map((word) => ` \\\n    ${posixWord(word)}`).join("");
}

function specsOf({ names, description, values }: FlagCompletion): string[] {
  const text = `[${description.replace(/[[\]:\\]/g, "\\$&")}]`;
  return names.map((name) =>
    values === undefined
      ? `${name}${text}`
      : `*${name}${name.startsWith("--") ? "=" : "+"}${text}:value:${action(values)}`
  );
}

function action(values: Values): string {
  if (typeof values === "string") return values === "files" ? "_files" : "_files -/";
  return `(${values.join(" ")})`;
}

/** Writes the completion script for bash. It does not need the bash-completion package. */
import { posixWord } from "../../../base/util/shell.ts";
import type { CommandCompletion, Values } from "./tree.ts";

export function script(commands: readonly CommandCompletion[]): string {
  return `# bash completion for pinnace

# Sets \`flags\` and \`values\` for a command, or \`values\` for "COMMAND FLAG". Fails if it is unknown.
_pinnace_lookup() {
  case $1 in
${commands.flatMap(casesOf).map((line) => `    ${line} ;;`).join("\n")}
    *) return 1 ;;
  esac
}

_pinnace() {
  local command=pinnace flag='' flags='' values='' word i current=$2
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    if [[ -n $flag ]]; then
      # bash splits --flag=value into three words.
      [[ $word == = ]] || flag=''
    elif [[ $word != *' '* ]] && _pinnace_lookup "$command $word"; then
      if [[ $word == -* ]]; then flag=$word; else command="$command $word"; fi
    fi
  done
  _pinnace_lookup "$command\${flag:+ $flag}"
  [[ -z $flag && $current == -* ]] && values=$flags
  COMPREPLY=()
  # With -o default, readline completes and quotes file names. bash 3 has no compopt.
  [[ $values == :files ]] && return
  compopt +o default 2> /dev/null
  if [[ $values == :directories ]]; then
    compopt -o dirnames 2> /dev/null
  else
    for word in $values; do [[ $word == "$current"* ]] && COMPREPLY+=("$word"); done
  fi
  return 0
}

complete -o default -F _pinnace pinnace
`;
}

function casesOf({ path, subcommands, flags, values }: CommandCompletion): string[] {
  const words = subcommands.length > 0 ? subcommands.map(({ name }) => name) : values;
  const names = flags.flatMap(({ names }) => names.filter((name) => name.startsWith("--")));
  return [
    `${posixWord(path)}) flags=${valuesText(names)} values=${valuesText(words)}`,
    ...flags.flatMap(({ names, values }) => {
      const patterns = names.map((name) => posixWord(`${path} ${name}`)).join(" | ");
      return values === undefined ? [] : [`${patterns}) values=${valuesText(values)}`];
    }),
  ];
}

function valuesText(values: Values): string {
  return posixWord(typeof values === "string" ? `:${values}` : values.join(" "));
}

/** The parsing rules that all commands share. */
import type { EventEmitter } from "node:events";
import { Command, Option } from "commander";

/** `-o` and `--output`, which set the same value as `--format`. */
class OutputOption extends Option {
  constructor({ argChoices, parseArg }: Option) {
    super("-o, --output <format>", "Alias of --format");
    Object.assign(this, { argChoices, parseArg });
  }

  override attributeName(): string {
    return "format";
  }
}

/** A command that never drops a value silently, with `-o` for `--format` and `-n` for `--namespace`. */
export class StrictCommand extends Command {
  /** A warning for each flag whose earlier values were overridden. */
  readonly overridden: Map<Option, string> = new Map();

  override createCommand(name?: string): Command {
    return new StrictCommand(name);
  }

  override createOption(flags: string, description?: string): Option {
    return new Option(flags.replace(/^--namespace /, "-n, $&"), description);
  }

  override addOption(option: Option): this {
    super.addOption(option);
    if (option.long === "--format") return super.addOption(new OutputOption(option));
    if (option.required || option.optional) this.#watchForSecondValue(option);
    return this;
  }

  /** Commander keeps only the last value, unless the flag's parser collects them in a list. */
  #watchForSecondValue(option: Option): void {
    let first: { readonly text: string | null; readonly value: unknown } | undefined;
    this.on(`option:${option.name()}`, (text: string | null) => {
      const value: unknown = this.getOptionValue(option.attributeName());
      first ??= { text, value };
      if (Array.isArray(value) || text === first.text || value === first.value) return;
      const values = [first.text, text].map((one) => JSON.stringify(one ?? "")).join(" and ");
      const problem = `${option.long} takes one value, but was given ${values}`;
      const remedy = option.long === "--config"
        ? "; to combine files, pass their directory or list them under `include`"
        : "";
      this.overridden.set(option, `warning: ${problem}; using the last${remedy}`);
    });
  }
}

/** Hands the flags that precede the command's name to the command, as in `pinnace -c F status`. */
export function inheritFlags(program: Command, command: Command): void {
  for (const option of program.options) {
    const value: unknown = program.getOptionValue(option.attributeName());
    if (value === undefined) continue;
    if (!command.options.some(({ long }) => long === option.long)) {
      command.error(`error: unknown option '${option.long}'`);
    }
    (command as Command & EventEmitter).emit(`option:${option.name()}`, value);
  }
}

/** Returns the words that select a command, starting with `pinnace`. */
export function commandPath(command: Command): string {
  return command.parent ? `${commandPath(command.parent)} ${command.name()}` : command.name();
}

/** Returns a command and all commands below it. */
export function commandTree(command: Command): Command[] {
  return [command, ...command.commands.flatMap(commandTree)];
}

/** Helpers for defining command-line flags. */
import { InvalidArgumentError, Option } from "commander";

/** Returns the flag name without the leading dashes: `tokenFile` → `token-file`. */
export function optionName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Returns the arguments that set these options, in their order. Unset ones are left out. */
export function optionArguments(options: Readonly<Record<string, string | undefined>>): string[] {
  return Object.entries(options)
    .flatMap(([name, value]) => value ? [`--${optionName(name)}`, value] : []);
}

/** An unset shell variable expands to "", which as a path would mean the current directory. */
export function emptyFlagError(flags: object): string | undefined {
  const [name] = Object.entries(flags).find(([, value]) => value === "") ?? [];
  return name && `--${optionName(name)} must not be empty`;
}

/** Parses a repeatable flag. */
export function collect(value: string, before: readonly string[] = []): string[] {
  return [...before, value];
}

/** Returns a flag that takes one of `choices` in any letter case. A repeatable one gives a list. */
export function choiceOption(
  flags: string,
  description: string,
  choices: readonly string[],
  { repeatable = false } = {},
): Option {
  return new Option(flags, description).choices(choices).argParser<string | string[]>(
    (text, before) => {
      const value = text.toLowerCase();
      if (choices.includes(value)) {
        return repeatable ? collect(value, before as string[] | undefined) : value;
      }
      throw new InvalidArgumentError(`Allowed choices are ${choices.join(", ")}.`);
    },
  );
}

/** Returns a `--format` flag that accepts `text`, which is the default, and `others`. */
export function formatOption(...others: string[]): Option {
  return choiceOption("--format <format>", "Output format (default: text)", ["text", ...others]);
}

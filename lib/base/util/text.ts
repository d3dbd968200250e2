/** Formats counts, lists and long strings for messages. */

/** Returns `1 file` or `2 files`. */
export function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Joins items as `a, b and c`, or with another conjunction. */
export function listAll(items: readonly string[], conjunction = "and"): string {
  if (items.length < 2) return items.join("");
  return `${items.slice(0, -1).join(", ")} ${conjunction} ${items.at(-1)}`;
}

/** Joins the first `limit` items and counts the rest: `a, b and 3 more`. */
export function listFirst(items: readonly string[], limit: number): string {
  const more = items.length - limit;
  return items.slice(0, limit).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** A suggested command: in backticks, or else up to the end of its clause outside quotes. */
const COMMAND =
  /`(?:sudo )?(?:pinnace|kubectl|helm) [a-z-][^`]*`?|(?<=: |\brun )(?:sudo )?(?:pinnace|kubectl|helm) [a-z-](?:\\'|(?<=[ '])'[^'\n]*'|(?!; | \| ).)*/g;

/** The characters after a cut that tell whether a command starts before it. */
const COMMAND_LOOKAHEAD = 20;

export function findCommands(text: string): Iterable<RegExpExecArray> {
  return text.matchAll(COMMAND);
}

/** Whether a message suggests a command, and so must be shown whole. */
export function hasCommand(text: string): boolean {
  return text.search(COMMAND) >= 0;
}

/**
 * Returns the first `length` UTF-16 code units of the text, without a command that they would cut.
 * A part of a command may do something else when it is pasted.
 */
export function sliceOutsideCommand(text: string, length: number): string {
  const cut = text.slice(0, length + COMMAND_LOOKAHEAD).matchAll(COMMAND)
    .find(({ index, 0: command }) => index < length && length < index + command.length);
  return text.slice(0, cut?.index ?? length);
}

/** Cuts the text after at most `maxLength` UTF-16 code units, and marks the cut with `…`. */
export function truncate(text: string, maxLength: number): string {
  return text.length > maxLength ? `${sliceOutsideCommand(text, maxLength)}…` : text;
}

/** Whether two lists have the same strings in the same order. */
export function sameStrings(a?: readonly string[], b?: readonly string[]): boolean {
  if (a === b) return true;
  return a !== undefined && a.length === b?.length && a.every((text, i) => text === b[i]);
}

/** Removes `prefix` from the start of the text, if it is there. */
export function withoutPrefix(text: string, prefix: string): string {
  return text.startsWith(prefix) ? text.slice(prefix.length) : text;
}

/** Returns the boolean that a string spells, as `yes` and `off` do in YAML 1.1. */
export function booleanOf(text: string): boolean | undefined {
  if (/^(?:true|yes|on|enabled?)$/i.test(text)) return true;
  return /^(?:false|no|off|disabled?)$/i.test(text) ? false : undefined;
}

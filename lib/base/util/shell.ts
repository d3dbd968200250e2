/** Builds the commands that messages suggest, so that they work when pasted into sh, zsh or fish. */

/** Quotes `text` as one shell word, unless it needs no quotes. */
export function shellWord(text: string): string {
  if (/^[\w./:@%,+-]+$/.test(text)) return text;
  // Backslashes stay outside the quotes, because fish interprets them inside.
  return text.replace(/[^'\\]+|(.)/gs, (run, special) => special ? `\\${run}` : `'${run}'`) || "''";
}

/** Quotes each word and joins them. */
export function shellWords(words: readonly string[]): string {
  return words.map(shellWord).join(" ");
}

/** Returns the command line for these arguments of `pinnace`. */
export type Suggest = (...args: readonly string[]) => string;

/** Suggests a command without flags that locate an instance, as in text for a remote peer. */
export const plainCommand: Suggest = (...args) => `pinnace ${shellWords(args)}`;

/** Suggests admin commands with the quoted `flags`, such as `commandFlags` of the status. */
export function commandsWith(flags: string | undefined): Suggest {
  return (...args) => flags ? `${plainCommand(...args)} ${flags}` : plainCommand(...args);
}

/**
 * Returns the arguments that forget a source. Sources choose their own names, and logs, terminals
 * and chat messages each alter some characters, so an unusual name is percent-encoded, not quoted.
 */
export function forgetArguments(name: string): string[] {
  if (/^\w[\w./:-]*$/.test(name)) return ["sources", "forget", name];
  const encoded = encodeURIComponent(name.toWellFormed())
    .replace(/^-|[!'()*~]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);
  return ["sources", "forget", "--encoded", encoded];
}

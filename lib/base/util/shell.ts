/** Builds the commands that messages suggest, so that they work when pasted into a shell. */

/** `posix` stands for sh, bash, zsh and fish. */
export type Shell = "posix" | "powershell";

const LOCAL_SHELL: Shell = Deno.build.os === "windows" ? "powershell" : "posix";

/** PowerShell splits a word that starts with `-` at a dot or a colon, and drops `--`. */
const POWERSHELL_FLAG = /^--?[a-z][\w-]*$/i;

/** A comma would make a list, and a leading `@` a variable. */
const POWERSHELL_TEXT = /^[\w./\\:%][\w./\\:%@+-]*$/;

/** Quotes `text` as one shell word, unless it needs no quotes. */
export function shellWord(text: string, shell: Shell = LOCAL_SHELL): string {
  return shell === "posix" ? posixWord(text) : powerShellWord(text);
}

/** Quotes a word of a script for sh, bash, zsh or fish, on whichever system it is written. */
export function posixWord(text: string): string {
  if (/^[\w./:@%,+-]+$/.test(text)) return text;
  // Backslashes stay outside the quotes, because fish interprets them inside.
  return text.replace(/[^'\\]+|(.)/gs, (run, special) => special ? `\\${run}` : `'${run}'`) || "''";
}

function powerShellWord(text: string): string {
  return POWERSHELL_FLAG.test(text) || POWERSHELL_TEXT.test(text) ? text : powerShellString(text);
}

/** https://learn.microsoft.com/powershell/module/microsoft.powershell.core/about/about_quoting_rules */
function powerShellString(text: string): string {
  // Typographic single quotes also end a string.
  return `'${text.replace(/['\u2018-\u201b]/g, "$&$&")}'`;
}

/** Quotes each word and joins them. */
export function shellWords(words: readonly string[], shell: Shell = LOCAL_SHELL): string {
  return words.map((word) => shellWord(word, shell)).join(" ");
}

/** Sets an environment variable for only this command, which is already quoted. */
export function withVariable(
  name: string,
  value: string,
  command: string,
  shell: Shell = LOCAL_SHELL,
): string {
  if (shell === "posix") return `${name}=${posixWord(value)} ${command}`;
  // PowerShell can only set it for the session. It would run a value without quotes as a command.
  const variable = `$env:${name}`;
  const assignment = `${variable} = ${powerShellString(value)}`;
  return `$saved = ${variable}; ${assignment}; ${command}; ${variable} = $saved`;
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

/** Classifies the paths on a command line, without reading them. */
import { STDIN_DEVICES } from "../../../base/util/pipes.ts";

export function isStdin(path: string): boolean {
  return path === "-" || STDIN_DEVICES.includes(path);
}

/** Returns the name of an input in findings and reports. */
export function inputName(path: string): string {
  return isStdin(path) ? "<stdin>" : path;
}

/** Whether the path can be read only once: standard input, a named pipe or `<(command)`. */
export function isPipe(path: string): boolean {
  return isStdin(path) || statOf(path)?.isFifo === true;
}

export function exists(path: string): boolean {
  return isStdin(path) || statOf(path) !== undefined;
}

/** Whether the text is written like a path, and unlike the name of a service or command. */
export function looksLikePath(text: string): boolean {
  return isStdin(text) || /\.(ya?ml|json)$|^\.{0,2}[/\\]|^\.\.?$|[/\\]$|^[a-z]:[/\\]/i.test(text);
}

export function statOf(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.statSync(path);
  } catch {
    return undefined; // The code that reads the path reports the error.
  }
}

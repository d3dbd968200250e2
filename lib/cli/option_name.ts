/** Converts option property names to command-line flag names. */

/** Returns the flag name without the leading dashes: `tokenFile` → `token-file`. */
export function optionName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

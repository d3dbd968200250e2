/** Handles quoted text in RE2 expressions. */

/** Matches a bracketed class. */
export const CLASS = String.raw`\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]?`;
const QUOTATION = new RegExp(String.raw`\\Q(.*?)(?:\\E|$)|${CLASS}|\\.`, "gsu");

/** Replaces each `\Q...\E` with escaped characters, because not all libraries support it. */
export function unquoted(text: string): string {
  return text.replaceAll(
    QUOTATION,
    (whole, quoted?: string) => quoted?.replaceAll(/[\\.+*?()|[\]{}^$]/g, "\\$&") ?? whole,
  );
}

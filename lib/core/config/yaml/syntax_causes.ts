/** Recognises the common mistakes behind a parser error or a rejected value, in the file's text. */
import type { Finding } from "../../../base/model/finding.ts";

/** A mistake, at an offset in the text. */
export interface Cause {
  readonly offset: number;
  readonly message: string;
  readonly hint: string;
}

interface Mistake {
  /** Matches the mistake in text whose comments and quoted strings are blanked. */
  readonly pattern: RegExp;
  /** Whether the parser notices it only on a later line. */
  readonly isNoticedLate?: true;
  /** The parser's messages that it explains. Default: all. */
  readonly reason?: RegExp;
  /** Whether it also explains a file that the parser accepts as one string. */
  readonly canMakeOneString?: true;
  /** Whether it also spoils a quoted value. */
  readonly isBadInQuotes?: true;
  readonly explain: (match: string) => readonly [message: string, hint: string];
}

const codeOf = (char: string) =>
  `U+${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;

/** Stray text from word processors, web pages and JavaScript, which YAML takes for content. */
const STRAY_TEXT: readonly Mistake[] = [{
  pattern: /[\u00a0\u2000-\u200a\u202f\u3000]/,
  isBadInQuotes: true,
  explain: (
    char,
  ) => [`a no-break or wide space (${codeOf(char)})`, "replace it with a plain space"],
}, {
  pattern: /[\u00ad\u200b-\u200f\u2060\ufeff]/,
  isBadInQuotes: true,
  explain: (char) => [`an invisible character (${codeOf(char)})`, "remove it"],
}, {
  pattern: /[\u2018-\u201f]/,
  explain: (char) => [`a typographic quote (${char})`, 'replace it with a straight quote (")'],
}, {
  pattern: /(?<=^ {0,200})[\u2010-\u2015\u2022\u2212](?= )/m,
  explain: (char) => [`a typographic dash or bullet (${char})`, "replace it with a hyphen (-)"],
}, {
  pattern: /(?<=^|\s)\/[/*](?![\w.]*\/\w)/m,
  explain: (start) => [`a ${start} comment`, "remove it; JSON has no comments, and YAML uses #"],
}];

const MISTAKES: readonly Mistake[] = [
  {
    pattern: /^(?:```|~~~)/m,
    isNoticedLate: true,
    explain: (fence) => [
      `${fence} is a Markdown code fence`,
      "remove both fences and any text outside them",
    ],
  },
  {
    pattern: /^(?:<{7}|={7}|>{7})/m,
    isNoticedLate: true,
    explain: () => ["file has a merge conflict marker", "resolve the conflict"],
  },
  {
    pattern: /(?<=^|[\s[,-])\{(?:\{|%)/m,
    explain: (start) => [
      `\`${start}\` starts an unrendered template`,
      "use the output of `helm template`, or quote the value if it is a string",
    ],
  },
  ...STRAY_TEXT.map(({ pattern, explain }): Mistake => ({
    pattern,
    isNoticedLate: true,
    explain: (match) => {
      const [what, hint] = explain(match);
      return [`invalid syntax because of ${what}`, hint];
    },
  })),
  {
    pattern: /(?<=^ {0,200})\t/m,
    reason: /^tab /,
    explain: () => [
      "tab characters must not be used in indentation",
      "replace each tab with spaces",
    ],
  },
  {
    pattern: /(?<=^|[\s[{,])\*(?![A-Za-z_][\w-]*(?:$|[\s,\]}]))[^\s,\]}]*/m,
    reason: /alias/,
    explain: (value) => [`unquoted ${value} is read as a YAML alias`, `quote it: "${value}"`],
  },
  {
    pattern: /\$\{\w+/,
    reason: /^missed comma/,
    explain: (start) => [
      `unquoted ${start}} is not allowed inside [ ] or { }`,
      "quote the whole value",
    ],
  },
  {
    pattern: /(?:\b[a-z]{1,8}:\/\/)?\[[\da-f.]{0,4}:[\da-f:.]{1,45}(?:%\w+)?\]:\d+/i,
    explain: (value) => [`unquoted ${value} is read as a YAML list`, `quote it: "${value}"`],
  },
  {
    pattern: /(?<=: {1,20})\{\w+\}(?:[-.\w]|\{\w+\})+/,
    explain: (value) => [`unquoted ${value} is read as a YAML mapping`, `quote it: "${value}"`],
  },
  {
    pattern: /,(?=\s*,)|(?<=^\S.*[}\]]|^[}\]]),(?=\s*$)/m,
    reason: /^expected the node content|^end of the stream/,
    explain: () => ["unexpected comma", "remove it"],
  },
  {
    pattern: /(?<=^ {0,200}(?:- )?[A-Za-z]\w{0,50}):(?=[^\s/])(?!.*: )/m,
    isNoticedLate: true,
    reason: /^end of the stream|multiline key|^bad indentation/,
    canMakeOneString: true,
    explain: () => ["a key's colon must be followed by a space", "add a space after the colon"],
  },
  {
    pattern: /(?<=[:-] +|[[,] *)[@%`]/,
    reason: /^bad indentation|^missed comma/,
    explain: (char) => [`an unquoted value cannot start with ${char}`, "quote the whole value"],
  },
  {
    pattern: /(?<=[:-] {1,20}|[[,] {0,20})(["'])(?!.*\1)/s,
    isNoticedLate: true,
    reason: /^deficient indentation|^unexpected end/,
    explain: (quote) => [
      `the quote ${quote} is not closed`,
      "close it, or indent the string's other lines further",
    ],
  },
  {
    pattern: /(?<=^ {0,200})[A-Za-z]\w{0,50}(?=(?: (?!.*:(?: |$)).*)?$)/m,
    isNoticedLate: true,
    reason: /multiline key/,
    explain: () => ["a key must be followed by a colon", "add a colon after the key"],
  },
];

/** The characters before and after an error that are searched for its cause. */
const REACH = 400;

/** A parser reports some mistakes up to this many lines with content later. */
const LATE_LINES = 2;

/** The characters that are searched if the parser gives no position. */
const MAX_SEARCHED = 1_000_000;

/**
 * Returns the cause of the parser's error `reason` at `offset`, if it is a known one. Without a
 * `reason`, the parser has read the whole file as one string.
 */
export function findCause(text: string, reason?: string, offset?: number): Cause | undefined {
  const { start, lineStart, end } = offset === undefined
    ? { start: 0, lineStart: 0, end: MAX_SEARCHED }
    : surroundings(text, offset);
  const bare = blank(text.slice(start, end));
  for (const { pattern, isNoticedLate, reason: explained, canMakeOneString, explain } of MISTAKES) {
    const applies = reason === undefined ? canMakeOneString : explained?.test(reason);
    if (explained !== undefined && !applies) continue;
    const from = isNoticedLate ? start : lineStart;
    const match = pattern.exec(bare.slice(from - start));
    if (match === null) continue;
    const [message, hint] = explain(match[0]);
    return { offset: from + match.index, message, hint };
  }
  return undefined;
}

function surroundings(text: string, offset: number) {
  const from = Math.max(0, offset - REACH);
  const lines = text.slice(from, offset).split(/(?<=[\r\n])/);
  const lineStart = /[\r\n]$/.test(lines.at(-1)!) ? offset : offset - lines.pop()!.length;
  let start = lineStart;
  for (let left = LATE_LINES; left > 0 && lines.length > 0;) {
    const line = lines.pop()!;
    start -= line.length;
    if (!/^[ \t]*(?:#|[\r\n])/.test(line)) left--;
  }
  return { start, lineStart, end: offset + restOfLine(text, offset).length };
}

function restOfLine(text: string, offset: number): string {
  return /^[^\r\n]*/.exec(text.slice(offset, offset + REACH))![0];
}

/** Overwrites comments and quoted strings, keeping all offsets. */
function blank(text: string): string {
  return text.replace(
    /(?<=^|[ \t])#.*|(?<![^\s[{,:])(?:"(?:[^"\\\n]|\\.){0,1000}"|'[^'\n]{0,1000}')/gm,
    (match) => (match.startsWith("#") ? " " : "_").repeat(match.length),
  );
}

/** Returns a function that adds to an error's hint if its line has text that is easily mistaken. */
export function strayTextHinter(text: string) {
  let lines: readonly string[] | undefined;
  return (finding: Finding): Finding => {
    const { severity, position: { line, column = 1 } = {}, hint } = finding;
    if (severity !== "error" || line === undefined) return finding;
    lines ??= text.split(/\r\n?|\n/);
    const stray = strayTextHint(restOfLine(lines[line - 1] ?? "", column - 1));
    if (stray === undefined) return finding;
    return { ...finding, hint: hint === undefined ? stray : `${stray}; otherwise, ${hint}` };
  };
}

function strayTextHint(line: string): string | undefined {
  const bare = blank(line);
  const content = line.slice(0, bare.replace(/ +$/, "").length);
  for (const { pattern, isBadInQuotes, explain } of STRAY_TEXT) {
    const match = pattern.exec(isBadInQuotes ? content : bare);
    if (match === null) continue;
    const [what, hint] = explain(match[0]);
    return `the line has ${what}: ${hint}`;
  }
  return undefined;
}

const HINTS: readonly (readonly [reason: RegExp, hint: string])[] = [
  [
    /^unidentified alias/,
    "define its anchor earlier in the same file, or quote it if it is a string",
  ],
  [/^duplicated mapping key/, "remove one of them, or start each list item with -"],
  [/escape sequence|hexadecimal/, "use single quotes around a value with backslashes"],
  [/^unknown \w+ tag/, "remove the tag, or quote the value if it starts with !"],
  [/multiline key/, "add the colon that a key above this line lacks"],
  [/^end of the stream/, "align it with the entries of its level, or add a missing colon above it"],
  [/^missed comma/, "add a comma, or quote a value that contains , [ ] { or }"],
  [
    /^bad indentation/,
    "align it with the entries of its level, and quote a value that contains `: `",
  ],
  [
    /^deficient indentation|^unexpected end/,
    "close the quote or bracket that was opened before, or indent this line further",
  ],
];

/** Returns the general hint for one of the parser's messages. */
export function hintForReason(reason: string): string | undefined {
  return HINTS.find(([pattern]) => pattern.test(reason))?.[1];
}

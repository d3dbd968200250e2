/**
 * Parses a block-style `services` list incrementally, so that editing one service reparses only
 * that service.
 *
 * The text is split at lines that look like the start of an item, and the parts go to the regular
 * YAML parser. A wrong split, such as one inside quotes, produces a part that the parser rejects.
 * In that case, or for any unusual input, the caller parses the whole file, which also locates any
 * error.
 */
import { type Document, parse } from "./parse.ts";
import { exactJson } from "./source_key.ts";

/** Items per parser call. With more, the parser's events outlive the young generation. */
const BATCH_SIZE = 32;

/** A sentinel item that does not occur in any file. */
const SENTINEL = `m${crypto.randomUUID().slice(-12)}`;

/** A list item, identified by its source text. */
export class ListItem {
  /** The value, if it was parsed together with the file. As JSON it takes less memory. */
  parsed: string | readonly [unknown] | undefined;

  constructor(readonly text: string) {}

  keep(value: unknown): void {
    this.parsed = exactJson(value) ?? [value];
  }

  /** Returns the parsed value and releases it, so that a large file is never in memory twice. */
  take(): unknown {
    const parsed = this.parsed ?? valuesOf([this])!;
    this.parsed = undefined;
    return typeof parsed === "string" ? JSON.parse(parsed) : parsed[0];
  }
}

/**
 * Returns the text's only document with a {@link ListItem} for each service, or undefined if the
 * text must be parsed as a whole. `isKnown` reports whether an earlier call returned an item with
 * the same text.
 */
export function parseByItems(
  text: string,
  isKnown: (item: string) => boolean,
): Document | undefined {
  const parts = splitList(text);
  if (parts === undefined) return undefined;
  const rest = parsePart(`${parts.before}services:\n${parts.dash}${SENTINEL}\n${parts.after}`);
  const list = rest?.services;
  if (!Array.isArray(list) || list.length !== 1 || list[0] !== SENTINEL) return undefined;
  const items = parts.items.map((item) => new ListItem(item));
  const unknown = items.filter((item) => !isKnown(item.text));
  for (let at = 0; at < unknown.length; at += BATCH_SIZE) {
    const batch = unknown.slice(at, at + BATCH_SIZE);
    const values = valuesOf(batch);
    if (values === undefined) return undefined;
    batch.forEach((item, index) => item.keep(values[index]));
  }
  return { ...rest, services: items };
}

/** A text split around its service list. `dash` is the prefix of each item. */
interface SplitText {
  readonly before: string;
  readonly dash: string;
  readonly items: readonly string[];
  readonly after: string;
}

function splitList(text: string): SplitText | undefined {
  // Directives change the meaning of tags. YAML and these regexes disagree on the other line
  // breaks.
  if (/^%|\r(?!\n)|[\u2028\u2029]/m.test(text)) return undefined;
  const head = /^services: *(?: #[ -~]*)?\r?\n(?: *(?:#[ -~]*)?\r?\n){0,100}(?=( *- ))/m.exec(text);
  if (head === null) return undefined;
  const dash = head[1]!;
  const next = new RegExp(`\\n(?=(${dash})|[^ \\t\\r\\n#])`, "g");
  const items: string[] = [];
  let from = next.lastIndex = head.index + head[0].length;
  for (let more = true; more;) {
    const found = next.exec(text);
    items.push(text.slice(from, from = found === null ? text.length : found.index + 1));
    more = found?.[1] !== undefined;
  }
  return { before: text.slice(0, head.index), dash, items, after: text.slice(from) };
}

function valuesOf(items: readonly ListItem[]): readonly unknown[] | undefined {
  // Sentinels between items stop one item that splits from cancelling out two that merge.
  const separator = `${/^ *- /.exec(items[0]!.text)![0]}${SENTINEL}\n`;
  const list = parsePart(`services:\n${items.map(({ text }) => text).join(separator)}`)?.services;
  if (!Array.isArray(list) || list.length !== 2 * items.length - 1) return undefined;
  if (list.some((value, at) => at % 2 === 1 && value !== SENTINEL)) return undefined;
  return list.filter((_, at) => at % 2 === 0);
}

/** Parses one part. Aliases are rejected because they may refer to another part. */
function parsePart(text: string): Document | undefined {
  const parsed = parse(text, { aliases: false });
  return parsed.ok && parsed.documents.size === 1 ? parsed.documents.get(0) : undefined;
}

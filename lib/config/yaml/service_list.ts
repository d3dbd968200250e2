/**
 * Parses a file whose `services` is a list in block style, without parsing items that were read before:
 * an edit of one service in ten thousand costs one.
 *
 * The text is cut where lines begin as items do, and the parts go to the one YAML parser. A cut in the
 * wrong place, within quotes say, leaves a part that it refuses. Then, and at anything else that is
 * unusual, nothing is said here: the whole file is parsed, which also finds the place of a mistake.
 *
 * @module
 */
import { type Document, parse } from "./parse.ts";

/** Items that are parsed in one go. */
const BATCH = 256;

/** An item that no file has. */
const MARK = `m${crypto.randomUUID().slice(-12)}`;

/** An item of the list, known by its text. */
export class ListItem {
  /** Holds the value, where it was parsed with the file. */
  parsed: readonly [unknown] | undefined;

  constructor(readonly text: string) {}

  /** What the text says; that is not kept, so that a large file is never held twice. */
  take(): unknown {
    const [value] = this.parsed ?? valuesOf([this])!;
    this.parsed = undefined;
    return value;
  }
}

/**
 * The one document of a text, with a {@link ListItem} for each of its services; undefined where the text
 * has to be parsed whole. `isKnown`: whether an earlier call gave an item of this very text.
 */
export function parseByItems(
  text: string,
  isKnown: (item: string) => boolean,
): Document | undefined {
  const cut = cutOut(text);
  if (cut === undefined) return undefined;
  const rest = parseAlone(`${cut.before}services:\n${cut.dash}${MARK}\n${cut.after}`);
  const list = rest?.services;
  if (!Array.isArray(list) || list.length !== 1 || list[0] !== MARK) return undefined;
  const items = cut.items.map((item) => new ListItem(item));
  const unknown = items.filter((item) => !isKnown(item.text));
  for (let at = 0; at < unknown.length; at += BATCH) {
    const batch = unknown.slice(at, at + BATCH);
    const values = valuesOf(batch);
    if (values === undefined) return undefined;
    batch.forEach((item, index) => item.parsed = [values[index]]);
  }
  return { ...rest, services: items };
}

/** A text around its list. `dash`: how each item begins. */
interface Cut {
  readonly before: string;
  readonly dash: string;
  readonly items: readonly string[];
  readonly after: string;
}

function cutOut(text: string): Cut | undefined {
  // Directives change what tags mean; the others end lines for YAML or for these patterns, not for both.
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
  // After each a mark: an item that is two must not make up for two that are one.
  const mark = `${/^ *- /.exec(items[0]!.text)![0]}${MARK}\n`;
  const list = parseAlone(`services:\n${items.map(({ text }) => text).join(mark)}`)?.services;
  if (!Array.isArray(list) || list.length !== 2 * items.length - 1) return undefined;
  if (list.some((value, at) => at % 2 === 1 && value !== MARK)) return undefined;
  return list.filter((_, at) => at % 2 === 0);
}

/** An alias may stand for something in another part. */
function parseAlone(text: string): Document | undefined {
  const parsed = parse(text, { aliases: false });
  return parsed.ok && parsed.documents.size === 1 ? parsed.documents.get(0) : undefined;
}

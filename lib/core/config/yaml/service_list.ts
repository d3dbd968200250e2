/**
 * Parses a block-style `services` list incrementally, so that editing one service reparses only
 * that service.
 *
 * The text is split at lines that look like the start of an item, and the parts go to the regular
 * YAML parser. A wrong split, such as one inside quotes, produces a part that the parser rejects.
 * In that case, or for any unusual input, the whole file is parsed, which also locates any error.
 */
import { decode } from "./encoding.ts";
import { type Document, parse, type Parsed } from "./parse.ts";
import { exactJson } from "./source_key.ts";
import { splitEdited, type SplitFile, splitList, type SplitText, withBytes } from "./split_list.ts";

/** Items per parser call. With more, the parser's events outlive the young generation. */
const BATCH_SIZE = 32;

/** A shorter list is split anew for each edit, which saves memory if there are many files. */
const MIN_KEPT_ITEMS = 100;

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

/** Reports whether an earlier version of the file had a valid item with the same text. */
type IsKnown = (item: string) => boolean;

/** Parses the successive versions of one file. */
export class IncrementalParser {
  #previous: SplitFile | undefined;

  /** `bytes` is UTF-8. If the list could be split, it has a {@link ListItem} for each service. */
  parse(bytes: Uint8Array, isKnown: IsKnown): Parsed {
    this.#previous &&= splitEdited(this.#previous, bytes);
    const edited = this.#previous && parseByItems(this.#previous, isKnown);
    if (edited !== undefined) return edited;
    const decoded = decode(bytes);
    if ("problem" in decoded) return { ok: false, problem: decoded.problem };
    const split = splitList(decoded.text);
    if (split === undefined) return parse(decoded.text);
    if (split.items.length >= MIN_KEPT_ITEMS) this.#previous = withBytes(split, bytes);
    return parseByItems(split, isKnown) ?? parse(decoded.text);
  }
}

/** Returns undefined if the text must be parsed as a whole. */
function parseByItems(parts: SplitText, isKnown: IsKnown): Parsed | undefined {
  const rest = parsePart(`${parts.before}services:\n${parts.dash}${SENTINEL}\n${parts.after}`);
  const owner = rest?.entries().find(([, document]) => hasOnlySentinel(document));
  if (rest === undefined || owner === undefined) return undefined;
  const items = parts.items.map((item) => new ListItem(item));
  const unknown = items.filter((item) => !isKnown(item.text));
  for (let at = 0; at < unknown.length; at += BATCH_SIZE) {
    const batch = unknown.slice(at, at + BATCH_SIZE);
    const values = valuesOf(batch);
    if (values === undefined) return undefined;
    batch.forEach((item, index) => item.keep(values[index]));
  }
  const [index, document] = owner;
  return { ok: true, documents: new Map(rest).set(index, { ...document, services: items }) };
}

function hasOnlySentinel({ services }: Document): boolean {
  return Array.isArray(services) && services.length === 1 && services[0] === SENTINEL;
}

function valuesOf(items: readonly ListItem[]): readonly unknown[] | undefined {
  // Sentinels between items stop one item that splits from cancelling out two that merge.
  const separator = `${/^ *- /.exec(items[0]!.text)![0]}${SENTINEL}\n`;
  const documents = parsePart(`services:\n${items.map(({ text }) => text).join(separator)}`);
  const list = documents?.size === 1 ? documents.get(0)?.services : undefined;
  if (!Array.isArray(list) || list.length !== 2 * items.length - 1) return undefined;
  if (list.some((value, at) => at % 2 === 1 && value !== SENTINEL)) return undefined;
  return list.filter((_, at) => at % 2 === 0);
}

/** Parses one part. Aliases are rejected because they may refer to another part. */
function parsePart(text: string): ReadonlyMap<number, Document> | undefined {
  const parsed = parse(text, { aliases: false });
  return parsed.ok ? parsed.documents : undefined;
}

/** Splits a file at the lines that look like the items of a block-style `services` list. */
import { Buffer } from "node:buffer";
import { decode } from "./encoding.ts";

/** A text split around its service list. */
export interface SplitText {
  readonly before: string;
  /** The prefix of each item. */
  readonly dash: string;
  readonly items: readonly string[];
  readonly after: string;
}

/** A split text with the UTF-8 bytes that it was decoded from. */
export interface SplitFile extends SplitText {
  readonly bytes: Uint8Array;
  /** The length of each item, in bytes. */
  readonly sizes: readonly number[];
}

/** Returns undefined if the text has no such list, or is too unusual to split. */
export function splitList(text: string): SplitText | undefined {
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

/** Adds what {@link splitEdited} needs. `bytes` is the UTF-8 that the text was decoded from. */
export function withBytes(split: SplitText, bytes: Uint8Array): SplitFile {
  return { ...split, bytes, sizes: sizesOf(split.items) };
}

/**
 * Splits a new version of a file, and decodes only the items around the edit. Decoding megabytes for
 * each edit would cause frequent full garbage collections. Returns undefined if the edit reaches
 * outside the list, or spans most of it.
 */
export function splitEdited(old: SplitFile, bytes: Uint8Array): SplitFile | undefined {
  const afterSize = Buffer.byteLength(old.after);
  const listStart = old.bytes.length - afterSize - sum(old.sizes);
  const prefix = commonPrefixLength(old.bytes, bytes);
  const suffix = commonSuffixLength(old.bytes.subarray(prefix), bytes.subarray(prefix));
  if (prefix < listStart || suffix < afterSize) return undefined;
  const leading = countReusable(old.sizes, prefix - listStart);
  const trailing = countReusable(old.sizes.toReversed(), suffix - afterSize);
  const replaced = old.items.length - leading - trailing;
  if (replaced > old.items.length / 2) return undefined;

  const listEnd = bytes.length - afterSize;
  const editStart = listStart + sum(old.sizes.slice(0, leading));
  const editEnd = listEnd - sum(old.sizes.slice(leading + replaced));
  const withoutReused = decode(Buffer.concat([
    bytes.subarray(0, listStart),
    bytes.subarray(editStart, editEnd),
    bytes.subarray(listEnd),
  ]));
  const edited = "text" in withoutReused ? splitList(withoutReused.text) : undefined;
  if (edited?.before !== old.before || edited.dash !== old.dash || edited.after !== old.after) {
    return undefined;
  }

  const replace = <T>(all: readonly T[], middle: readonly T[]): T[] =>
    all.slice(0, leading).concat(middle, all.slice(leading + replaced));
  // Copies, because each slice would retain the text of its whole edit.
  const items = structuredClone(edited.items);
  const sizes = sizesOf(items);
  return { ...old, bytes, items: replace(old.items, items), sizes: replace(old.sizes, sizes) };
}

/** Counts the items within `unchanged` bytes, except the last: the edit may move its boundary. */
function countReusable(sizes: readonly number[], unchanged: number): number {
  let count = 0;
  let total = 0;
  for (const size of sizes) {
    total += size;
    if (total > unchanged) break;
    count++;
  }
  return Math.max(0, count - 1);
}

function commonPrefixLength(a: Uint8Array, b: Uint8Array): number {
  return commonLength(a, b, (bytes, from, to) => bytes.subarray(from, to));
}

function commonSuffixLength(a: Uint8Array, b: Uint8Array): number {
  return commonLength(
    a,
    b,
    (bytes, from, to) => bytes.subarray(bytes.length - to, bytes.length - from),
  );
}

/** Bisects, because native comparisons of ranges are much faster than a loop over bytes. */
function commonLength(
  a: Uint8Array,
  b: Uint8Array,
  range: (bytes: Uint8Array, from: number, to: number) => Uint8Array,
): number {
  let least = 0;
  let most = Math.min(a.length, b.length);
  while (least < most) {
    const middle = Math.ceil((least + most) / 2);
    if (Buffer.compare(range(a, least, middle), range(b, least, middle)) === 0) least = middle;
    else most = middle - 1;
  }
  return least;
}

function sizesOf(items: readonly string[]): number[] {
  return items.map((item) => Buffer.byteLength(item));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}

/**
 * Finds the line and column of paths in a YAML text. It uses the offsets in the parser's events, so
 * it needs no second parser and costs one more pass over the file.
 */
import { type Event, EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from "js-yaml";
import { readEvents } from "./events.ts";
import { LINE_END } from "./parse.ts";
import type { Path } from "../../../base/util/value_path.ts";

/** A line and a column, both from 1. Columns count UTF-16 code units. */
export interface LineColumn {
  readonly line: number;
  readonly column: number;
}

/**
 * Returns the position of each path: the key for a mapping value, or the item for a list item. A
 * leading number selects a document, counted from 0; other paths refer to the first document. A
 * missing path gets the position of its nearest ancestor. All positions are undefined if the text
 * is not valid YAML.
 */
export function locate(text: string, paths: readonly Path[]): readonly (LineColumn | undefined)[] {
  let events: readonly Event[];
  try {
    events = readEvents(text);
  } catch {
    return paths.map(() => undefined);
  }
  const root: PathTrie = { children: new Map(), targets: [] };
  paths.forEach((path, target) =>
    addPath(root, typeof path[0] === "number" ? path : [0, ...path], target)
  );
  const offsets: number[] = paths.map(() => 0);
  new EventWalker(text, events, offsets).documents(root);
  return lineColumns(text, offsets);
}

interface PathTrie {
  readonly children: Map<string | number, PathTrie>;
  readonly targets: number[];
}

function addPath(root: PathTrie, path: Path, target: number): void {
  let node = root;
  node.targets.push(target);
  for (const part of path) {
    let child = node.children.get(part);
    if (child === undefined) {
      child = { children: new Map(), targets: [] };
      node.children.set(part, child);
    }
    child.targets.push(target); // overwritten by deeper path segments, if they are found
    node = child;
  }
}

function merge(a: PathTrie | undefined, b: PathTrie | undefined): PathTrie | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const parts = new Set([...a.children.keys(), ...b.children.keys()]);
  const children = parts.values()
    .map((part) => [part, merge(a.children.get(part), b.children.get(part))!] as const);
  return { children: new Map(children), targets: [...a.targets, ...b.targets] };
}

/** Walks the events once, following the matching branch of the trie. */
class EventWalker {
  #next = 0;

  constructor(
    readonly text: string,
    readonly events: readonly Event[],
    readonly offsets: number[],
  ) {}

  documents(root: PathTrie): void {
    for (let index = 0; this.events[this.#next]?.type === EVENT_ID.DOCUMENT; index++) {
      this.#next++;
      const document = root.children.get(index);
      const first = this.events[this.#next];
      // The first document starts at the top of the file, whatever precedes its content.
      if (document !== undefined && index > 0 && first !== undefined) {
        this.#mark(document, startOf(first));
      }
      this.#node(document);
      if (this.events[this.#next]?.type === EVENT_ID.POP) this.#next++;
    }
  }

  #node(trie: PathTrie | undefined): void {
    const event = this.events[this.#next++];
    if (event === undefined) return;
    // A single mapping may stand for a list of one item.
    if (event.type === EVENT_ID.MAPPING) this.#mapping(trie, trie?.children.get(0));
    else if (event.type === EVENT_ID.SEQUENCE) this.#sequence(trie);
  }

  #mapping(trie: PathTrie | undefined, asItem: PathTrie | undefined): void {
    while (!this.#atEnd()) {
      const key = this.events[this.#next]!;
      const name = trie && key.type === EVENT_ID.SCALAR ? getScalarValue(this.text, key) : NaN;
      const child = merge(trie?.children.get(name), asItem?.children.get(name));
      if (child !== undefined) this.#mark(child, startOf(key));
      this.#node(undefined);
      this.#node(child);
    }
    this.#next++;
  }

  #sequence(trie: PathTrie | undefined): void {
    for (let index = 0; !this.#atEnd(); index++) {
      const child = trie?.children.get(index);
      if (child !== undefined) this.#mark(child, startOf(this.events[this.#next]!));
      this.#node(child);
    }
    this.#next++;
  }

  #atEnd(): boolean {
    const event = this.events[this.#next];
    return event === undefined || event.type === EVENT_ID.POP;
  }

  /** An empty list item has no offset (Infinity), so it keeps its parent's position. */
  #mark({ targets }: PathTrie, offset: number): void {
    if (offset === Infinity) return;
    for (const target of targets) this.offsets[target] = offset;
  }
}

/** Returns the offset of a node's tag, anchor or value, or Infinity if it has none. */
function startOf(event: Event): number {
  if (event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT) return 0;
  const starts = [event.anchorStart < 0 ? -1 : event.anchorStart - 1];
  if (event.type !== EVENT_ID.ALIAS) starts.push(event.tagStart);
  if (event.type === EVENT_ID.SCALAR) starts.push(event.valueStart - (isQuoted(event) ? 1 : 0));
  else if (event.type !== EVENT_ID.ALIAS) starts.push(event.start);
  return Math.min(...starts.filter((start) => start >= 0));
}

/** The value offset of a quoted scalar points after its opening quote. */
function isQuoted({ style }: ScalarEvent): boolean {
  return style === SCALAR_STYLE.SINGLE_QUOTED || style === SCALAR_STYLE.DOUBLE_QUOTED;
}

/** Converts offsets to lines and columns in one pass over the text. */
function lineColumns(text: string, offsets: readonly number[]): LineColumn[] {
  const order = offsets.map((_, index) => index).sort((a, b) => offsets[a]! - offsets[b]!);
  const positions: LineColumn[] = [];
  const ends = text.matchAll(LINE_END);
  let end = ends.next().value;
  let line = 1;
  let lineStart = 0;
  for (const index of order) {
    const offset = offsets[index]!;
    for (; end !== undefined && end.index < offset; end = ends.next().value) {
      line++;
      lineStart = end.index + end[0].length;
    }
    positions[index] = { line, column: offset - lineStart + 1 };
  }
  return positions;
}

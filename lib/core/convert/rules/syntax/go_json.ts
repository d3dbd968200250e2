/**
 * Parses JSON like Go's stream decoder: reads one value and ignores what follows. Object members
 * are kept in order, including duplicates, which `JSON.parse` silently drops.
 */

/** A JSON object as an ordered list of members. */
export interface OrderedJsonObject {
  readonly members: readonly (readonly [key: string, value: JsonValue])[];
}

export type JsonValue = OrderedJsonObject | readonly JsonValue[] | string | number | boolean | null;

/** Maximum nesting depth, far beyond realistic input. Go's limit is 10,000. */
const MAX_DEPTH = 500;

const SPACE = /[ \t\r\n]*/y;
// deno-lint-ignore no-control-regex -- JSON strings cannot contain these characters
const STRING = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;
const NUMBER = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
const KEYWORD = /true|false|null/y;

class InvalidJsonError extends Error {}

/** Parses the JSON value at the start of a string. Returns undefined if it is invalid. */
export function readJson(text: string): JsonValue | undefined {
  try {
    return new Parser(text).value(0);
  } catch (error) {
    if (error instanceof InvalidJsonError) return undefined;
    throw error;
  }
}

export function isJsonObject(value: JsonValue): value is OrderedJsonObject {
  return typeof value === "object" && value !== null && "members" in value;
}

class Parser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  value(depth: number): JsonValue {
    if (depth > MAX_DEPTH) throw new InvalidJsonError();
    this.#match(SPACE);
    switch (this.#text[this.#at]) {
      case "{":
        return { members: this.#list("}", () => this.#member(depth + 1)) };
      case "[":
        return this.#list("]", () => this.value(depth + 1));
      case '"':
        return this.#string();
    }
    const word = this.#match(KEYWORD);
    if (word !== undefined) return JSON.parse(word) as JsonValue;
    const number = Number(this.#match(NUMBER) ?? NaN);
    // Go rejects numbers that overflow a double.
    if (!Number.isFinite(number)) throw new InvalidJsonError();
    return number;
  }

  #member(depth: number): readonly [string, JsonValue] {
    const key = this.#string();
    this.#match(SPACE);
    if (!this.#accept(":")) throw new InvalidJsonError();
    return [key, this.value(depth)];
  }

  /** Parses comma-separated items up to the closing bracket `end`. */
  #list<T>(end: string, item: () => T): T[] {
    this.#at++;
    const items: T[] = [];
    this.#match(SPACE);
    if (this.#accept(end)) return items;
    do {
      this.#match(SPACE);
      items.push(item());
      this.#match(SPACE);
    } while (this.#accept(","));
    if (!this.#accept(end)) throw new InvalidJsonError();
    return items;
  }

  #string(): string {
    const text = this.#match(STRING);
    if (text === undefined) throw new InvalidJsonError();
    return JSON.parse(text) as string;
  }

  #accept(char: string): boolean {
    if (this.#text[this.#at] !== char) return false;
    this.#at++;
    return true;
  }

  #match(sticky: RegExp): string | undefined {
    sticky.lastIndex = this.#at;
    const found = sticky.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }
}

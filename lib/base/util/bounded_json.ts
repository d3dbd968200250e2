/** Parses a peer's JSON within limits. Three characters, `{},`, take twenty times that in memory. */

/** An instance has about 100 values in Consul, and 20 in Nacos. */
const MAX_JSON_VALUES = 2_000_000;

/** Code that walks a value recursively stays within the stack at this depth. */
const MAX_JSON_DEPTH = 500;

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * Throws a RangeError at a limit, before parsing, and a SyntaxError for invalid JSON. Unlike the
 * parser's own errors, these do not quote the text.
 */
export function parseJson(text: string, maxValues: number = MAX_JSON_VALUES): unknown {
  new JsonSize(maxValues).add(text);
  try {
    return JSON.parse(text);
  } catch {
    throw new SyntaxError("the response is not JSON");
  }
}

/** Passes on the pieces of a JSON text, and throws a RangeError as soon as they exceed a limit. */
export async function* limitJson(
  pieces: AsyncIterable<string>,
  maxValues: number = MAX_JSON_VALUES,
): AsyncGenerator<string, void, void> {
  const size = new JsonSize(maxValues);
  for await (const piece of pieces) {
    size.add(piece);
    yield piece;
  }
}

/** Counts the commas and opening brackets outside strings. One precedes each nested value. */
class JsonSize {
  #values = 0;
  #depth = 0;
  #isInString = false;
  /** The offset at which the next piece resumes: 1 if the last ended within an escape. */
  #resumeAt = 0;

  constructor(private readonly maxValues: number) {}

  add(text: string): void {
    let at = this.#resumeAt;
    let isInString = this.#isInString;
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === QUOTE) isInString = !isInString;
      else if (code === BACKSLASH) at++;
      else if (isInString) continue;
      else if (code === COMMA) this.#count(0);
      else if (code === OPEN_LIST || code === OPEN_OBJECT) this.#count(1);
      else if (code === CLOSE_LIST || code === CLOSE_OBJECT) this.#depth--;
    }
    this.#resumeAt = at - text.length;
    this.#isInString = isInString;
  }

  #count(deeper: number): void {
    this.#values++;
    this.#depth += deeper;
    if (this.#values > this.maxValues) {
      throw new RangeError(`the response has more than ${this.maxValues} JSON values`);
    }
    if (this.#depth > MAX_JSON_DEPTH) {
      throw new RangeError(`the response is nested more than ${MAX_JSON_DEPTH} levels deep`);
    }
  }
}

/** Limits the text that all incomplete responses of one server hold together. */

/** In UTF-16 code units. */
const MAX_BUFFERED = 128 * 1024 * 1024;

/** A body of this length is always read, so that large lists cannot fail a Lease's renewal. */
const SHORT_BODY = 64 * 1024;

export class BodyBudget {
  #buffered = 0;

  /** Returns the longer text. Throws a RangeError if it exceeds `limit` or the budget. */
  append(text: string, piece: string, limit: number): string {
    const length = text.length + piece.length;
    if (length > limit) throw new RangeError(`the response exceeds ${limit} bytes`);
    if (length > SHORT_BODY && this.#buffered + piece.length > MAX_BUFFERED) {
      throw new RangeError(`the responses in progress exceed ${MAX_BUFFERED} bytes`);
    }
    this.#buffered += piece.length;
    return text + piece;
  }

  /** Gives back the last result of {@link append}. */
  release(text: string): void {
    this.#buffered -= text.length;
  }

  async read(body: AsyncIterable<string>, limit: number): Promise<string> {
    let text = "";
    try {
      for await (const piece of body) text = this.append(text, piece, limit);
      return text;
    } finally {
      this.release(text);
    }
  }
}

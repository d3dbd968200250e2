/** Tracks the parser's current path and collects problems. */
import { describe, nameOf, quotesOf } from "../../model/describe.ts";
import type { Quotes } from "../../model/finding.ts";

/** Keys and indices from the root of the value, as they were written. */
export type JsonPath = readonly (string | number)[];

export interface JsonProblem {
  /**
   * The problem's effect in Istio:
   *   - `unknown-field`: Istio would silently ignore the field.
   *   - `value`: Istio would reject the value.
   *   - `conflict`: Istio would drop the field at `path` in favour of one that excludes it.
   */
  readonly kind: "unknown-field" | "value" | "conflict";
  readonly path: JsonPath;
  readonly message: string;
  /** A suggested fix. */
  readonly hint?: string;
  readonly quotes?: Quotes;
}

/** Maximum number of problems reported for one value. */
export const MAX_PROBLEMS = 50;

/** Maximum message nesting that the codec encodes and Envoy accepts. */
const MAX_DEPTH = 100;

/** Ranks problems, so that values Istio rejects outrank fields it ignores. */
const SEVERITY: Readonly<Record<JsonProblem["kind"], number>> = {
  conflict: 1,
  "unknown-field": 2,
  value: 3,
};

/** Converts a value for the codec. If invalid, reports why to the context and returns undefined. */
export type Reader = (value: unknown, context: ParseContext) => unknown;

/** The path to the value being read, and the problems found so far. */
export class ParseContext {
  readonly problems: JsonProblem[] = [];
  readonly #path: (string | number)[] = [];
  #depth = 0;
  #rejected = false;
  #maxSeverity = 0;

  /**
   * `numbers` is "as written" if numbers were parsed from source text, in which case a large
   * integer may have lost precision.
   */
  constructor(readonly numbers: "as written" | "doubles" = "as written") {}

  /** Whether any problem other than a conflict was found, including those over the limit. */
  get rejected(): boolean {
    return this.#rejected;
  }

  /** Reads a child value at `key`. */
  within(key: string | number, read: Reader, part: unknown): unknown {
    this.#path.push(key);
    const result = read(part, this);
    this.#path.pop();
    return result;
  }

  /** Reads a nested message, enforcing the depth limit. */
  nested(read: Reader, value: unknown): unknown {
    if (this.#depth === MAX_DEPTH) {
      return this.reject(`is nested more than ${MAX_DEPTH} messages deep, which proxies reject`);
    }
    this.#depth++;
    const result = read(value, this);
    this.#depth--;
    return result;
  }

  /**
   * Reports a mismatch such as `must be a string, not the number 5`. `hint` is called only if the
   * problem is recorded.
   */
  mustBe(expected: string, value: unknown, hint?: () => string | undefined): undefined {
    const message = () => `${nameOf(this.#path)} must be ${expected}, not ${describe(value)}`;
    this.#add("value", this.#path, message, hint, () => quotesOf(this.#path, value));
  }

  /** Rejects the current value. The message is the value's name followed by `what`. */
  reject(what: string, hint?: () => string | undefined): undefined {
    this.#add("value", this.#path, () => `${nameOf(this.#path)} ${what}`, hint);
  }

  /** Reports an unknown key in the current mapping. */
  unknownField(
    key: string,
    message: () => string,
    hint: () => string | undefined,
    quotes?: () => Quotes | undefined,
  ): void {
    this.#add("unknown-field", [...this.#path, key], message, hint, quotes);
  }

  /** Reports a key in the current mapping that Istio drops because another key excludes it. */
  conflict(key: string, message: () => string, hint: () => string): void {
    this.#add("conflict", [...this.#path, key], message, hint);
  }

  #add(
    kind: JsonProblem["kind"],
    path: JsonPath,
    message: () => string,
    hint?: () => string | undefined,
    quotes?: () => Quotes | undefined,
  ): void {
    if (kind !== "conflict") this.#rejected = true;
    const isMoreSevere = SEVERITY[kind] > this.#maxSeverity;
    if (isMoreSevere) this.#maxSeverity = SEVERITY[kind];
    if (this.problems.length === MAX_PROBLEMS) {
      if (!isMoreSevere) return;
      this.problems.pop(); // Make room so that lesser problems cannot hide a more severe one.
    }
    const hintText = hint?.();
    const quoted = quotes?.();
    this.problems.push({
      kind,
      path: [...path],
      message: message(),
      ...(hintText === undefined ? {} : { hint: hintText }),
      ...(quoted && { quotes: quoted }),
    });
  }
}

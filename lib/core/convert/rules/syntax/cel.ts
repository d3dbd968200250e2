/**
 * Checks the grammar and macros of a CEL expression (cel-spec, "Syntax") without building a syntax
 * tree. Names and types are not checked, because only the proxy knows them.
 */
import { CelSyntaxError, type CelToken, celTokens, checkNumber } from "./cel_tokens.ts";

/** Maximum expression length, in code points. */
const MAX_LENGTH = 100_000;
/** Maximum nesting depth of operations and of brackets. */
const MAX_DEPTH = 250;

/** Reserved words, which cannot be identifiers. */
const RESERVED: ReadonlySet<string> = new Set(
  ("as break const continue else for function if import let loop package namespace return var void " +
    "while").split(" "),
);

/** Allowed argument counts of comprehension macros. The first argument must be an identifier. */
const MACROS: Readonly<Record<string, readonly number[]>> = {
  all: [2],
  exists: [2],
  exists_one: [2],
  map: [2, 3],
  filter: [2],
};

/** A parsed subexpression: an identifier, a field selection (`a.b`), or anything else. */
interface Node {
  readonly name?: string;
  readonly field?: true;
  /** Nesting depth of operations. */
  readonly depth: number;
}

/** Binary operators, from lowest to highest precedence. */
const RELATIONS: ReadonlySet<string> = new Set(["<", "<=", ">=", ">", "==", "!=", "in"]);
const SUMS: ReadonlySet<string> = new Set(["+", "-"]);
const PRODUCTS: ReadonlySet<string> = new Set(["*", "/", "%"]);

/** Returns the first syntax error and its offset in UTF-16 code units, if there is one. */
export function findCelError(text: string): { message: string; at: number } | undefined {
  if (text.length > MAX_LENGTH && [...text].length > MAX_LENGTH) {
    return { message: `expression exceeds ${MAX_LENGTH} characters`, at: 0 };
  }
  try {
    new Parser(celTokens(text)).read();
    return undefined;
  } catch (error) {
    if (error instanceof CelSyntaxError) return { message: error.message, at: error.at };
    throw error;
  }
}

class Parser {
  readonly #tokens: readonly CelToken[];
  #next = 0;
  /** Current recursion depth of each grammar rule. */
  readonly #recursion = { expression: 0, relation: 0, sum: 0 };

  constructor(tokens: Iterable<CelToken>) {
    this.#tokens = [...tokens];
  }

  read(): void {
    this.#expression();
    if (this.#token.kind !== "end") this.#fail();
  }

  #expression(): Node {
    return this.#nested("expression", () => {
      const condition = this.#logic();
      if (!this.#accept("?")) return condition;
      const consequent = this.#logic();
      this.#expect(":");
      return this.#operation(condition, consequent, this.#expression());
    });
  }

  /** Parses a chain of `||` and `&&`. CEL balances these chains, so they add no depth. */
  #logic(): Node {
    let depth = 0;
    let chained = false;
    for (;;) {
      const node = this.#relation(0);
      depth = Math.max(depth, node.depth);
      if (!this.#accept("||") && !this.#accept("&&")) return chained ? { depth } : node;
      chained = true;
    }
  }

  #relation(binding: number): Node {
    return this.#nested("relation", () => {
      let left = this.#sum(0);
      while (binding === 0 && this.#acceptAny(RELATIONS)) {
        left = this.#operation(left, this.#relation(1));
      }
      return left;
    });
  }

  /** Parses sums if `binding` is 0, products if it is at most 1, and one operand if it is 2. */
  #sum(binding: number): Node {
    return this.#nested("sum", () => {
      let left = this.#unary();
      for (;;) {
        if (binding < 2 && this.#acceptAny(PRODUCTS)) left = this.#operation(left, this.#sum(2));
        else if (binding < 1 && this.#acceptAny(SUMS)) left = this.#operation(left, this.#sum(1));
        else return left;
      }
    });
  }

  #unary(): Node {
    let signs = 0;
    const sign = this.#token.text === "!" ? "!" : "-";
    // A single minus before a number is part of the literal.
    const literal = sign === "-" &&
      /^(?:int|float)$/.test(this.#tokens[this.#next + 1]?.kind ?? "");
    if (literal && this.#token.text === "-") return this.#member();
    while (this.#accept(sign)) signs++;
    const node = this.#member();
    return signs % 2 === 0 ? node : { depth: node.depth };
  }

  #member(): Node {
    let node = this.#primary();
    for (;;) {
      if (this.#accept(".")) node = this.#fieldOf(node);
      else if (this.#accept("[")) {
        if (this.#token.text === "?") this.#fail();
        node = this.#operation(node, this.#expression());
        this.#expect("]");
      } else return node;
    }
  }

  #fieldOf(node: Node): Node {
    const name = this.#fieldName();
    if (name.kind !== "name" || !this.#accept("(")) {
      return { field: true, depth: this.#operation(node).depth };
    }
    const args = this.#list(")", () => this.#expression(), false);
    if (Object.hasOwn(MACROS, name.text) && MACROS[name.text]!.includes(args.length)) {
      this.#checkVariable(name, args[0]!);
    }
    return this.#operation(node, ...args);
  }

  /** Throws unless the macro's variable is an identifier, and not the accumulator `__result__`. */
  #checkVariable(macro: CelToken, { name }: Node): void {
    if (name !== undefined && name !== "__result__") return;
    throw new CelSyntaxError(
      `the first argument of ${macro.text}() must be an identifier`,
      macro.at,
    );
  }

  #primary(): Node {
    const token = this.#token;
    switch (token.kind === "sign" ? token.text : token.kind) {
      case "name":
        return this.#identifier("");
      case ".":
        this.#next++;
        return this.#identifier(".");
      case "(": {
        this.#next++;
        const node = this.#expression();
        this.#expect(")");
        return node;
      }
      case "[":
        this.#next++;
        return deepest(this.#list("]", () => this.#expression(), true));
      case "{":
        this.#next++;
        return deepest(this.#list("}", () => this.#entry(() => this.#expression()), true));
    }
    return this.#literal();
  }

  /** Parses an identifier, call or message such as `a.B{c: 1}`, with an optional leading dot. */
  #identifier(dot: string): Node {
    const start = this.#next;
    const name = this.#name();
    while (this.#token.text === "." && this.#tokens[this.#next + 1]?.kind === "name") {
      this.#next += 2;
    }
    if (this.#accept("{")) {
      return deepest(this.#list("}", () => this.#entry(() => this.#field()), true));
    }
    this.#next = start + 1;
    if (RESERVED.has(name.text)) {
      throw new CelSyntaxError(`${name.text} is a reserved word`, name.at);
    }
    if (!this.#accept("(")) return { name: dot + name.text, depth: 0 };
    const args = this.#list(")", () => this.#expression(), false);
    if (dot + name.text === "has" && args.length === 1) {
      if (args[0]!.field) return { field: true, depth: args[0]!.depth };
      throw new CelSyntaxError("has() requires a field selection, such as has(a.b)", name.at);
    }
    return deepest(args);
  }

  #field(): Node {
    this.#fieldName();
    return { depth: 0 };
  }

  #entry(key: () => Node): Node {
    const read = key();
    this.#expect(":");
    return deepest([read, this.#expression()]);
  }

  #literal(): Node {
    const negative = this.#accept("-");
    const token = this.#token;
    const number = token.kind === "int" || token.kind === "float";
    const word = ["true", "false", "null"].includes(token.text) && token.kind === "sign";
    const text = token.kind === "string" || token.kind === "bytes" || token.kind === "uint";
    if (number) checkNumber(token, negative);
    else if (negative || !(word || text)) this.#fail();
    this.#next++;
    return { depth: 0 };
  }

  /** Parses comma-separated items up to `end`. `trailing` allows a trailing comma. */
  #list(end: string, item: () => Node, trailing: boolean): Node[] {
    const items: Node[] = [];
    if (trailing && this.#token.text === "," && this.#tokens[this.#next + 1]?.text === end) {
      this.#next++;
    }
    if (this.#accept(end)) return items;
    do {
      if (trailing && items.length > 0 && this.#token.text === end) break;
      items.push(item());
    } while (this.#accept(","));
    this.#expect(end);
    return items;
  }

  #operation(...parts: readonly Node[]): Node {
    const depth = deepest(parts).depth + 1;
    if (depth > MAX_DEPTH) this.#tooDeep();
    return { depth };
  }

  #nested(rule: "expression" | "relation" | "sum", read: () => Node): Node {
    if (++this.#recursion[rule] > MAX_DEPTH) this.#tooDeep();
    const node = read();
    this.#recursion[rule]--;
    return node;
  }

  get #token(): CelToken {
    return this.#tokens[this.#next]!;
  }

  #name(): CelToken {
    if (this.#token.kind !== "name") this.#fail();
    return this.#tokens[this.#next++]!;
  }

  #fieldName(): CelToken {
    return this.#token.kind === "quoted" ? this.#tokens[this.#next++]! : this.#name();
  }

  #accept(sign: string): boolean {
    if (this.#token.kind !== "sign" || this.#token.text !== sign) return false;
    this.#next++;
    return true;
  }

  #acceptAny(signs: ReadonlySet<string>): boolean {
    return signs.has(this.#token.text) && this.#accept(this.#token.text);
  }

  #expect(sign: string): void {
    if (!this.#accept(sign)) this.#fail(`expected ${sign}`);
  }

  #fail(reason?: string): never {
    const { kind, text, at } = this.#token;
    const unexpected = kind === "end"
      ? "unexpected end of expression"
      : `unexpected ${text.slice(0, 20)}`;
    throw new CelSyntaxError(reason ?? unexpected, at);
  }

  #tooDeep(): never {
    throw new CelSyntaxError(`nesting exceeds ${MAX_DEPTH} levels`, this.#token.at);
  }
}

function deepest(parts: readonly Node[]): Node {
  return { depth: Math.max(0, ...parts.map(({ depth }) => depth)) };
}

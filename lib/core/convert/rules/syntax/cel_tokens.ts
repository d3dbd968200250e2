/** Tokenizes CEL expressions (cel-spec, "Syntax") the way Istio's CEL library does. */

/**
 * A token. `quoted` is a field name in backticks; `sign` covers operators, punctuation and
 * keywords.
 */
export interface CelToken {
  readonly kind:
    | "name"
    | "quoted"
    | "int"
    | "uint"
    | "float"
    | "string"
    | "bytes"
    | "end"
    | "sign";
  readonly text: string;
  /** Offset in UTF-16 code units. */
  readonly at: number;
}

export class CelSyntaxError extends Error {
  /** Offset in UTF-16 code units. */
  readonly at: number;

  constructor(message: string, at: number) {
    super(message);
    this.at = at;
  }
}

const ESCAPE = String
  .raw`\\(?:[abfnrtv"'\\?\x60]|[xX][0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|[0-3][0-7]{2})`;
const STRINGS = [
  `"""(?:${ESCAPE}|[^\\\\])*?"""`,
  `'''(?:${ESCAPE}|[^\\\\])*?'''`,
  `"(?:${ESCAPE}|[^\\\\"\\n\\r])*"`,
  `'(?:${ESCAPE}|[^\\\\'\\n\\r])*'`,
  `[rR]"""[^]*?"""`,
  `[rR]'''[^]*?'''`,
  `[rR]"[^"\\n\\r]*"`,
  `[rR]'[^'\\n\\r]*'`,
].join("|");

const SPACE = /(?:[\t \r\n\f]+|\/\/[^\n]*)*/y;
const TOKENS: readonly (readonly [CelToken["kind"], RegExp])[] = [
  ["bytes", new RegExp(`[bB](?:${STRINGS})`, "uy")],
  ["string", new RegExp(STRINGS, "uy")],
  ["quoted", /`[A-Za-z0-9_.\-/ ]+`/y],
  ["name", /[A-Za-z_][A-Za-z0-9_]*/y],
  [
    "float",
    /[0-9]+\.[0-9]+(?:[eE][+-]?[0-9]+)?|[0-9]+[eE][+-]?[0-9]+|\.[0-9]+(?:[eE][+-]?[0-9]+)?/y,
  ],
  ["uint", /(?:0x[0-9a-fA-F]+|[0-9]+)[uU]/y],
  ["int", /0x[0-9a-fA-F]+|[0-9]+/y],
  ["sign", /==|!=|<=|>=|&&|\|\||[<>[\](){}.,\-!?:+*/%]/y],
];

/** Keywords, which are tokenized as `sign` rather than `name`. */
const KEYWORDS: ReadonlySet<string> = new Set(["in", "true", "false", "null"]);

const INT64_MAX = 2n ** 63n - 1n;
const UINT64_MAX = 2n ** 64n - 1n;

/** Yields an expression's tokens, then an `end` token. Throws {@link CelSyntaxError} if invalid. */
export function* celTokens(text: string): Iterable<CelToken> {
  for (let at = skip(text, 0); at < text.length;) {
    const token = next(text, at);
    if (token === undefined) {
      throw new CelSyntaxError(`unrecognized input ${JSON.stringify(text.slice(at, at + 8))}`, at);
    }
    yield token;
    at = skip(text, at + token.text.length);
  }
  yield { kind: "end", text: "", at: text.length };
}

function skip(text: string, at: number): number {
  SPACE.lastIndex = at;
  return at + SPACE.exec(text)![0].length;
}

function next(text: string, at: number): CelToken | undefined {
  for (const [kind, sticky] of TOKENS) {
    sticky.lastIndex = at;
    const found = sticky.exec(text)?.[0];
    if (found === undefined) continue;
    const token = { kind: KEYWORDS.has(found) ? "sign" : kind, text: found, at } as const;
    if (kind === "string" || kind === "bytes") checkEscapes(token);
    if (kind === "uint" && BigInt(found.slice(0, -1)) > UINT64_MAX) {
      throw new CelSyntaxError(`${found} does not fit in 64 bits`, at);
    }
    return token;
  }
  return undefined;
}

/** Throws {@link CelSyntaxError} if a number is out of range for its type. */
export function checkNumber({ kind, text, at }: CelToken, negative: boolean): void {
  const fits = kind === "float"
    ? Number.isFinite(Number(text))
    : BigInt(text) <= (negative ? INT64_MAX + 1n : INT64_MAX);
  if (!fits) throw new CelSyntaxError(`number ${text} is out of range`, at);
}

/** Throws on a Unicode escape in a bytes literal, or one that is a surrogate or out of range. */
function checkEscapes({ kind, text, at }: CelToken): void {
  if (/^[bB]?[rR]/.test(text)) return;
  for (const [escape, digits] of text.matchAll(/\\(?:[uU]([0-9a-fA-F]{4,8})|[^])/g)) {
    if (digits === undefined) continue;
    const long = escape[1] === "U";
    const code = parseInt(long ? digits : digits.slice(0, 4), 16);
    const isScalar = code <= 0x10ffff && (code < 0xd800 || code > 0xdfff);
    if (kind === "bytes" || !isScalar) {
      throw new CelSyntaxError(`invalid Unicode escape ${escape}`, at);
    }
  }
}

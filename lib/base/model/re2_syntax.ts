/**
 * Parses the regular expression syntax common to all RE2 implementations: Go, C++ (Envoy, and gRPC
 * for Python and C++), Java and grpc-js. Parsing without compiling bounds the cost of an expression
 * before it is incurred.
 */

/** An expression that every RE2 implementation can compile. */
export interface Re2Expression {
  /** The expression without group names, whose syntax varies and which are not used. */
  readonly text: string;
  /** `text` with counted repetitions reduced to `{1}`, so its compile cost is linear in length. */
  readonly bare: string;
  /** Upper bound on the instructions in the compiled RE2 program, in UTF-8 mode. */
  readonly size: number;
  /** Whether RE2 may reject the expression in Latin-1 mode, which Envoy uses. */
  readonly needsUtf8: boolean;
}

/** Maximum length of an expression, in UTF-16 code units. */
const MAX_LENGTH = 5000;
/** Maximum nesting depth of groups. Go and C++ allow 1000. */
const MAX_DEPTH = 100;
/** RE2's limit on a repetition count, and on the product of nested counts. */
const MAX_REPEAT = 1000;

/** Instructions in every program. */
const BASE_SIZE = 5;
/** Instructions for the marks and jumps of a repetition, a group or an extra alternative. */
const JUMP_SIZE = 3;
/** Instructions to match any non-ASCII character in UTF-8. */
const NON_ASCII_SIZE = 6;
/** Instructions to match a non-ASCII range in UTF-8. */
const WIDE_RANGE_SIZE = 30;
/** Instructions to match a Unicode class. The largest have about 700 ranges. */
const UNICODE_CLASS_SIZE = 1000;

/** Maximum number of ASCII ranges in a Perl or POSIX class. */
const MAX_CLASS_RANGES = 4;
const POSIX =
  /\[:\^?(?:alnum|alpha|ascii|blank|cntrl|digit|graph|lower|print|punct|space|upper|word|xdigit):\]/y;
/** The Unicode classes that every implementation supports. */
const UNICODE_CLASS =
  /[pP](?:[CLMNPSZ]|\{(?:C|Cc|Cf|Co|L|Ll|Lm|Lo|Lt|Lu|M|Mc|Me|Mn|N|Nd|Nl|No|P|Pc|Pd|Pe|Pf|Pi|Po|Ps|S|Sc|Sk|Sm|So|Z|Zl|Zp|Zs|Arabic|Armenian|Cyrillic|Devanagari|Georgian|Greek|Han|Hangul|Hebrew|Hiragana|Katakana|Latin|Thai)\})/y;
const NAMED_GROUP = /\(\?P?<[A-Za-z_]\w*>/y;
const FLAGGED_GROUP = /\(\?[imsU]*(?:-[imsU]+)?:/y;
const FLAGS = /\(\?(?:[imsU]+|(?=-))(?:-[imsU]+)?\)/y;
const COUNTS = /\{(\d+)(?:(,)(\d*))?\}/y;
const HEX = /x(?:([0-9A-Fa-f]{2})|\{([0-9A-Fa-f]{1,6})\})/y;
const OCTAL = /0([0-7]{0,2})/y;

/** The cost of a subexpression. */
interface Part {
  readonly size: number;
  /** The largest product of nested repetition counts within it. */
  readonly repeats: number;
}

/** A subexpression that a repetition operator may follow. */
interface Atom extends Part {
  readonly repeatable: boolean;
}

class Re2SyntaxError extends Error {}

/** Parses an expression. Returns undefined if it is too long or any RE2 library would reject it. */
export function parseRe2(text: string): Re2Expression | undefined {
  if (text.length > MAX_LENGTH || !text.isWellFormed()) return undefined;
  try {
    return new Parser(text).read();
  } catch (error) {
    if (error instanceof Re2SyntaxError) return undefined;
    throw error;
  }
}

class Parser {
  readonly #text: string;
  /** Whether case folding is enabled anywhere in the expression. */
  readonly #folds: boolean;
  #at = 0;
  #depth = 0;
  #needsUtf8 = false;
  #copied = 0;
  #plain = "";
  #bare = "";

  constructor(text: string) {
    this.#text = text;
    this.#folds = /\(\?[msU]*i/.test(text);
  }

  read(): Re2Expression {
    const { size } = this.#alternation();
    if (this.#at < this.#text.length) throw new Re2SyntaxError();
    this.#replace(this.#at, "", "");
    return {
      text: this.#plain,
      bare: this.#bare,
      size: size + BASE_SIZE,
      needsUtf8: this.#needsUtf8,
    };
  }

  /** Parses alternatives up to a closing parenthesis or the end of the input. */
  #alternation(): Part {
    let { size, repeats } = this.#sequence();
    while (this.#take("|")) {
      const next = this.#sequence();
      size += next.size + JUMP_SIZE;
      repeats = Math.max(repeats, next.repeats);
    }
    return { size, repeats };
  }

  #sequence(): Part {
    let size = 0;
    let repeats = 1;
    while (this.#at < this.#text.length && !"|)".includes(this.#text[this.#at]!)) {
      const part = this.#repeated(this.#atom());
      size += part.size;
      repeats = Math.max(repeats, part.repeats);
    }
    return { size, repeats };
  }

  #repeated(atom: Atom): Part {
    const range = this.#repetition();
    if (range === undefined) return atom;
    this.#take("?");
    if (!atom.repeatable || this.#text[this.#at] === "{") throw new Re2SyntaxError();
    if (this.#repetition() !== undefined) throw new Re2SyntaxError();
    const [from, to] = range;
    const repeats = atom.repeats * Math.max(1, from, to ?? 0);
    if (repeats > MAX_REPEAT) throw new Re2SyntaxError();
    const times = Math.max(1, from, to ?? 0);
    const optional = to === undefined ? 1 : to - from;
    return { size: atom.size * times + JUMP_SIZE * optional, repeats };
  }

  /**
   * Parses a repetition operator into `[min, max]`, where `max` is undefined if unbounded. Returns
   * undefined if there is no operator.
   */
  #repetition(): readonly [number, number | undefined] | undefined {
    if (this.#take("*")) return [0, undefined];
    if (this.#take("+")) return [1, undefined];
    if (this.#take("?")) return [0, 1];
    const start = this.#at;
    const counts = this.#match(COUNTS);
    if (counts === undefined) return undefined;
    const [, minDigits = "", comma, maxDigits = ""] = counts;
    // With a leading zero, some implementations read a number and others a literal.
    if (/^0\d/.test(minDigits) || /^0\d/.test(maxDigits)) throw new Re2SyntaxError();
    const from = Number(minDigits);
    const to = comma === undefined ? from : maxDigits === "" ? undefined : Number(maxDigits);
    if (from > MAX_REPEAT || (to ?? from) > MAX_REPEAT || (to ?? from) < from) {
      throw new Re2SyntaxError();
    }
    this.#replace(start, counts[0], "{1}");
    return [from, to];
  }

  #atom(): Atom {
    const start = this.#at;
    const char = String.fromCodePoint(this.#text.codePointAt(start)!);
    switch (char) {
      case "(":
        return this.#group();
      case "[":
        return atom(this.#class());
      case "*":
      case "+":
      case "?":
        throw new Re2SyntaxError();
    }
    if (char === "{" && this.#match(COUNTS) !== undefined) throw new Re2SyntaxError();
    this.#at += char.length;
    // Java's RE2 rejects a repetition of a literal brace.
    if ("^${".includes(char)) return { ...atom(JUMP_SIZE), repeatable: false };
    if (char === ".") return atom(2 + NON_ASCII_SIZE);
    if (char === "\\") return this.#escape();
    if (char.codePointAt(0)! < 0x80) return atom(this.#charSize(char));
    return atom(this.#folds ? WIDE_RANGE_SIZE : 4);
  }

  #group(): Atom {
    const start = this.#at;
    if (this.#match(FLAGS) !== undefined) return { ...atom(0), repeatable: false };
    const name = this.#match(NAMED_GROUP);
    if (name !== undefined) this.#replace(start, name[0], "(", "(");
    const captures = name !== undefined || this.#match(FLAGGED_GROUP) === undefined;
    if (name === undefined && captures) {
      this.#at++;
      if (this.#text[this.#at] === "?") throw new Re2SyntaxError();
    }
    if (++this.#depth > MAX_DEPTH) throw new Re2SyntaxError();
    const { size, repeats } = this.#alternation();
    this.#depth--;
    if (!this.#take(")")) throw new Re2SyntaxError();
    return { size: captures ? size + JUMP_SIZE : size, repeats, repeatable: true };
  }

  /** Parses an escape outside a character class, starting after the backslash. */
  #escape(): Atom {
    const classSize = this.#escapedClass();
    if (classSize !== undefined) return atom(classSize);
    if (/[bBAz]/.test(this.#text[this.#at] ?? "")) {
      this.#at++;
      return { ...atom(JUMP_SIZE), repeatable: false };
    }
    const code = this.#escapedChar();
    return atom(code >= 0x80 ? WIDE_RANGE_SIZE : this.#charSize(String.fromCharCode(code)));
  }

  /** Returns an ASCII character's size. `k` and `s` also fold to the Kelvin sign and long s. */
  #charSize(char: string): number {
    return this.#folds && /[ks]/i.test(char) ? NON_ASCII_SIZE : 1;
  }

  /**
   * Parses a class such as `\d` or `\pL`, starting after the backslash. Returns its size, or
   * undefined if the escape is not a class.
   */
  #escapedClass(): number | undefined {
    const char = this.#text[this.#at] ?? "";
    if (this.#match(UNICODE_CLASS) !== undefined) return UNICODE_CLASS_SIZE;
    if (!/[dDsSwW]/.test(char)) return undefined;
    this.#at++;
    const ranges = char.toLowerCase() === "d" ? 1 : MAX_CLASS_RANGES;
    return char < "a" ? ranges + 1 + NON_ASCII_SIZE : ranges + (this.#folds ? NON_ASCII_SIZE : 0);
  }

  /** Parses an escaped character, starting after the backslash, and returns its code point. */
  #escapedChar(): number {
    const hex = this.#match(HEX);
    if (hex !== undefined) {
      const code = parseInt(hex[1] ?? hex[2]!, 16);
      if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) throw new Re2SyntaxError();
      if (code > 0xff) this.#needsUtf8 = true;
      return code;
    }
    const octal = this.#match(OCTAL);
    if (octal !== undefined) return parseInt(octal[0], 8);
    const char = this.#text[this.#at++] ?? "";
    const control = "abtnvfr".indexOf(char);
    if (control >= 0 && char !== "b" && char !== "") return 7 + control;
    if (!/^[ -/:-@[-`{-~]$/.test(char)) throw new Re2SyntaxError();
    return char.charCodeAt(0);
  }

  /** Parses a bracketed class and returns its size. */
  #class(): number {
    this.#at++;
    const negated = this.#take("^");
    let size = 0;
    // A closing bracket in the first position is a literal.
    for (const first = this.#at; this.#at === first || this.#text[this.#at] !== "]";) {
      size += this.#classItem();
    }
    this.#at++;
    if (this.#folds) size += 2 * NON_ASCII_SIZE;
    return negated ? size + 1 + NON_ASCII_SIZE : size;
  }

  #classItem(): number {
    if (this.#text.startsWith("[:", this.#at)) {
      const posix = this.#match(POSIX);
      if (posix === undefined) throw new Re2SyntaxError();
      return posix[0][2] === "^" ? MAX_CLASS_RANGES + 1 + NON_ASCII_SIZE : MAX_CLASS_RANGES;
    }
    if (this.#take("\\")) {
      const classSize = this.#escapedClass();
      if (classSize !== undefined) return classSize;
      this.#at--;
    }
    const escaped = this.#text[this.#at] === "\\";
    const from = this.#classChar();
    let to = from;
    if (this.#text[this.#at] === "-" && this.#text[this.#at + 1] !== "]") {
      this.#at++;
      if (this.#text.startsWith("[:", this.#at)) throw new Re2SyntaxError();
      // In Latin-1 mode the range ends at the first byte of a literal, which may be below `from`.
      if (escaped && from > 0xc2 && this.#text[this.#at] !== "\\") this.#needsUtf8 = true;
      to = this.#classChar();
    }
    if (to < from) throw new Re2SyntaxError();
    if (to < 0x80) return 1;
    return this.#folds ? 3 * WIDE_RANGE_SIZE : WIDE_RANGE_SIZE;
  }

  #classChar(): number {
    if (this.#take("\\")) return this.#escapedChar();
    const code = this.#text.codePointAt(this.#at);
    if (code === undefined) throw new Re2SyntaxError();
    this.#at += code > 0xffff ? 2 : 1;
    return code;
  }

  #take(char: string): boolean {
    if (this.#text[this.#at] !== char) return false;
    this.#at++;
    return true;
  }

  #match(sticky: RegExp): RegExpExecArray | undefined {
    sticky.lastIndex = this.#at;
    const found = sticky.exec(this.#text) ?? undefined;
    this.#at += found?.[0].length ?? 0;
    return found;
  }

  /** Copies the input up to `from` to both outputs, then writes the replacements for `piece`. */
  #replace(from: number, piece: string, bare: string, plain = piece): void {
    const before = this.#text.slice(this.#copied, from);
    this.#plain += before + plain;
    this.#bare += before + bare;
    this.#copied = from + piece.length;
  }
}

function atom(size: number): Atom {
  return { size, repeats: 1, repeatable: true };
}

/**
 * Text-level mutations of YAML, modelled on editors, templates, torn writes and attackers.
 *
 * @module
 */
import type { Chance } from "../interop/validation/chance.ts";
import { DAMAGE_NAMES, damaged, randomBytes } from "./byte_mutation.ts";

type Change = (chance: Chance, text: string) => string;

/** Returns a mutation that edits the lines of the text. */
function byLines(change: (chance: Chance, lines: string[], at: number) => void): Change {
  return (chance, text) => {
    const lines = text.split("\n");
    change(chance, lines, chance.below(lines.length));
    return lines.join("\n");
  };
}

/** Returns a mutation that inserts a string at a random position. */
function inserted(make: (chance: Chance) => string): Change {
  return (chance, text) => {
    const at = chance.below(text.length + 1);
    return text.slice(0, at) + make(chance) + text.slice(at);
  };
}

/** Returns a mutation that replaces the value on a random line. */
function withValue(make: (chance: Chance) => string): Change {
  return byLines((chance, lines, at) => {
    lines[at] = lines[at]!.replace(
      /(:|-)( .*)?$/,
      (_, before: string) => `${before} ${make(chance)}`,
    );
  });
}

const NUMBERS = [
  "1".repeat(400),
  "0x7fffffffffffffffff",
  "-0",
  "1e999",
  ".inf",
  ".nan",
  "0o777",
  "1_000",
  "9007199254740993",
  "012",
  "1.10",
];

const TOKENS = [
  ..."{}[],:?-&*!|>'\"%@`#~\t",
  "<<: ",
  "---\n",
  "...\n",
  "- - - ",
  "? ",
  "!!binary AAEC",
  "!!set ",
  "!!js/function x",
  "!!python/object/apply:os.system [id]",
  "!<tag:yaml.org,2002:str> ",
  "%YAML 1.1\n---\n",
  "&a ",
  "*a ",
  "\u2028",
  "\u0085",
  "\ufeff",
  "\u200b",
  "\u0007",
];

/** Accidental changes made by people and tools. */
const MISTAKES: readonly Change[] = [
  byLines((_, lines, at) => lines.splice(at, 1)),
  byLines((_, lines, at) => lines.splice(at, 0, lines[at]!)),
  byLines((chance, lines, at) => lines.splice(chance.below(lines.length), 0, lines[at]!)),
  byLines((chance, lines, at) => lines.splice(at, 1 + chance.below(5))),
  byLines((chance, lines, at) => lines[at] = " ".repeat(1 + chance.below(3)) + lines[at]!),
  byLines((_, lines, at) => lines[at] = lines[at]!.replace(/^ {1,2}/, "")),
  byLines((_, lines, at) => lines[at] = lines[at]!.replace(/^( *)/, "\t")),
  byLines((chance, lines, at) => lines.splice(at, 0, chance.of(["---", "...", "", "#", "- "]))),
  (chance, text) => text.slice(0, chance.below(text.length + 1)),
  (chance, text) => text.slice(chance.below(text.length + 1)),
  (_, text) => `${text}\n${text}`,
  (_, text) => `${text}\n---\n${text}`,
  (_, text) => text.replaceAll("\n", "\r\n"),
  (_, text) => text.replaceAll("\n", "\r"),
  (_, text) => text.replaceAll(/["']/g, ""),
  (_, text) => `\ufeff${text}`,
  inserted((chance) => chance.of(TOKENS)),
  inserted((chance) => String.fromCodePoint(chance.below(0xd800))),
  withValue((chance) => chance.of(NUMBERS)),
  withValue((chance) => chance.of(TOKENS)),
  withValue(() => ""),
  withValue((chance) => "x".repeat(chance.below(300))),
];

const times = (chance: Chance, ...counts: readonly number[]) => chance.of(counts);

/**
 * Returns a "billion laughs" document, in which each anchor repeats the previous one several times.
 */
function aliasBomb(chance: Chance): string {
  const width = 2 + chance.below(9);
  const lines = Array.from({ length: 3 + chance.below(12) }, (_, index) => {
    const items = index === 0 ? '"x"' : `*a${index - 1}`;
    return `a${index}: &a${index} [${new Array(width).fill(items).join(", ")}]`;
  });
  return `${lines.join("\n")}\n`;
}

/** Returns an expansion bomb that uses merge keys. */
function mergeBomb(chance: Chance): string {
  const count = times(chance, 10, 100, 1000);
  const lines = Array.from({ length: count }, (_, index) => {
    const merged = index === 0 ? "" : `<<: [*m${index - 1}, *m${index - 1}], `;
    return `m${index}: &m${index} { ${merged}k${index}: 1 }`;
  });
  return `${lines.join("\n")}\n`;
}

/** Malicious changes, some of them large. */
const ATTACKS: readonly Change[] = [
  (chance, text) => aliasBomb(chance) + text,
  (chance, text) => text + aliasBomb(chance),
  (chance, text) => mergeBomb(chance) + text,
  withValue((chance) => chance.of(["[", "{", "("]).repeat(times(chance, 60, 1000, 50_000))),
  withValue((chance) => {
    const depth = times(chance, 30, 70, 2000);
    return "[".repeat(depth) + "]".repeat(depth);
  }),
  withValue((chance) => "{ a: ".repeat(times(chance, 30, 100, 20_000))),
  withValue((chance) => "x".repeat(times(chance, 10_000, 300_000))),
  withValue((chance) => `"${"\\u00e9".repeat(times(chance, 1000, 50_000))}"`),
  withValue((chance) => `[${"a, ".repeat(times(chance, 1000, 30_000))}]`),
  withValue((chance) =>
    `{ ${Array.from({ length: 3000 }, (_, i) => `k${i}: ${chance.below(9)}`)} }`
  ),
  (chance, text) => text + "- ".repeat(times(chance, 50, 1000, 20_000)),
  (chance, text) => text + "? ".repeat(times(chance, 50, 1000, 20_000)),
  (chance, text) => text + "---\n".repeat(times(chance, 10, 1000, 20_000)),
  (chance, text) => text + "\n".repeat(times(chance, 1000, 200_000)),
  (chance, text) => text + "# \t".repeat(times(chance, 1000, 100_000)),
  (chance, text) => text + "&a ".repeat(times(chance, 10, 10_000)),
  (chance, text) => text + "!".repeat(times(chance, 10, 50_000)),
  (chance, text) => {
    const depth = times(chance, 20, 100, 1500);
    return text + Array.from({ length: depth }, (_, i) => `${" ".repeat(i)}a${i}:\n`).join("");
  },
  byLines((chance, lines, at) => {
    const many = new Array(times(chance, 10, 100, 3000)).fill(lines[at]!);
    lines.splice(at, 0, ...many);
  }),
  (_, text) => `services: &s\n  - &x { name: a, endpoints: *s }\n${text}`,
  (_, text) => `a: &a [*a]\n${text}`,
];

const encoder = new TextEncoder();

/** Encodes the text incorrectly or corrupts its bytes. */
function asBytes(chance: Chance, text: string): Uint8Array {
  const bytes = encoder.encode(text);
  switch (chance.below(6)) {
    case 0:
      return Uint8Array.from(text.slice(0, 5000), (char) => char.charCodeAt(0) & 0xff);
    case 1: { // UTF-16 with a byte order mark
      const units = Uint16Array.from(`\ufeff${text.slice(0, 5000)}`, (char) => char.charCodeAt(0));
      return new Uint8Array(units.buffer);
    }
    case 2:
      return randomBytes(chance, chance.below(300));
    case 3:
      return encoder.encode(text.replace(/\w/, "\0"));
    default:
      return damaged(chance, chance.of(DAMAGE_NAMES), bytes, bytes);
  }
}

/** Applies one or more mutations to the text and returns its bytes. */
export function mutatedText(chance: Chance, text: string): Uint8Array {
  let changed = text;
  for (let left = chance.once(2) ? 1 : 1 + chance.below(3); left > 0; left--) {
    changed = chance.of(chance.once(12) ? ATTACKS : MISTAKES)(chance, changed);
  }
  return chance.once(6) ? asBytes(chance, changed) : encoder.encode(changed);
}

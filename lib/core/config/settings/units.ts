/** Parses and formats durations, sizes and percentages. */

const DURATION_UNITS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3, // U+00B5, the micro sign
  μs: 1e-3, // U+03BC, the Greek letter, which Go also accepts
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** An unsigned duration in Go's syntax, plus days: `0`, `100ms`, `1.5s`, `1d12h`. */
export const DURATION_PATTERN = /^(?:0|(?:\d+(?:\.\d+)?(?:ns|us|µs|μs|ms|s|m|h|d))+)$/;

/**
 * A size: `512B`, decimal `64k` or `32MB`, binary `16Mi` or `1.5GiB`. It excludes `Mb`, which means
 * megabits, and `m` and `g`, which are binary in Docker but not in Kubernetes.
 */
export const SIZE_PATTERN = /^(\d+(?:\.\d+)?) ?(B|[kKMG]B?|[kmg]b|[kKmMgG]i[bB]?)$/;

/** A percentage from `0%` to `100%`. */
export const PERCENT_PATTERN = /^0*(?:\d{1,2}(?:\.\d+)?|100(?:\.0+)?) ?%$/;

/** Parses a duration to milliseconds. Returns undefined if it is invalid. */
export function parseDuration(text: string): number | undefined {
  if (!DURATION_PATTERN.test(text)) return undefined;
  let total = 0;
  for (const [, number, unit] of text.matchAll(/([\d.]+)([^\d.]+)/g)) {
    total += Number(number) * DURATION_UNITS[unit!]!;
  }
  return total;
}

/** Parses a size to bytes, rounding down. Returns undefined if it is invalid. */
export function parseSize(text: string): number | undefined {
  const [, number, unit] = SIZE_PATTERN.exec(text) ?? [];
  if (unit === undefined) return undefined;
  const power = "bkmg".indexOf(unit[0]!.toLowerCase());
  // An exponent keeps decimal sizes exact: 1.001 * 1000 is just below 1001.
  return Math.floor(
    unit[1] === "i" ? Number(number) * 1024 ** power : Number(`${number}e${3 * power}`),
  );
}

/** Converts a valid percentage to a number from 0 to 1. */
export function parsePercent(text: string): number {
  return Number(`${text.slice(0, -1).trim()}e-2`);
}

/** Formats a number of bytes for messages: `32 MiB`, `1.5 KiB`, `12 bytes`. */
export function formatSize(bytes: number): string {
  for (const [unit, power] of [["GiB", 3], ["MiB", 2], ["KiB", 1]] as const) {
    const value = bytes / 1024 ** power;
    if (value >= 1) return `${Number(value.toFixed(1))} ${unit}`;
  }
  return `${bytes} bytes`;
}

/** Returns whether a duration in milliseconds, or a size in bytes, is in the allowed range. */
type Fits = (amount: number) => boolean;

const UNIT_WORDS: readonly (readonly [word: RegExp, unit: string, factor?: number])[] = [
  [/^(?:ms|msecs?|millis|milliseconds?)$/i, "ms"],
  [/^(?:s|secs?|seconds?)$/i, "s"],
  [/^(?:m|mins?|minutes?)$/i, "m"],
  [/^(?:h|hrs?|hours?)$/i, "h"],
  [/^(?:d|days?)$/i, "d"],
  [/^(?:w|weeks?)$/i, "d", 7],
  [/^(?:mo|months?)$/i, "d", 30],
  [/^(?:y|years?)$/i, "d", 365],
];

const NUMBER = /^\d+(?:\.\d+)?$/;

/** Returns the hint for a rejected duration, if it shows what was meant. */
export function durationAdvice(text: string, fits: Fits = () => true): string | undefined {
  const valid = (texts: readonly string[]) =>
    texts.filter((one) => parseDuration(one) !== undefined && fits(parseDuration(one)!));
  if (NUMBER.test(text)) {
    return suggest("add a unit: ", valid(["s", "ms", "m"].map((unit) => text + unit)).slice(0, 2));
  }
  const respelled = text.replace(/(\d+(?:\.\d+)?) ?([a-z]+) ?/gi, (match, number, word) => {
    const [, unit, factor = 1] = UNIT_WORDS.find(([pattern]) => pattern.test(word)) ?? [];
    return unit === undefined ? match : `${Number(number) * factor}${unit}`;
  });
  return suggest("", valid([respelled]));
}

/** Returns the hint for a rejected size, if it shows what was meant. */
export function sizeAdvice(text: string, fits: Fits = () => true): string | undefined {
  const valid = (texts: readonly string[]) =>
    texts.filter((one) => parseSize(one) !== undefined && fits(parseSize(one)!));
  if (NUMBER.test(text)) {
    return suggest(
      "add a unit: ",
      valid(["B", "MiB", "KiB"].map((unit) => text + unit)).slice(0, 2),
    );
  }
  const [, number, prefix] = /^(\d+(?:\.\d+)?) ?([kmg])i?(?:b|bytes?)?$/i.exec(text) ?? [];
  if (prefix === undefined) return undefined;
  const bytes = parseSize(text);
  const why = bytes === undefined ? "the unit is ambiguous; " : `${text} is ${bytes} bytes; `;
  return suggest(why, valid(["iB", "B"].map((unit) => number + prefix.toUpperCase() + unit)));
}

function suggest(reason: string, choices: readonly string[]): string | undefined {
  return choices.length === 0 ? undefined : `${reason}write ${choices.join(" or ")}`;
}

/** Parses durations exactly like Go's `time.ParseDuration`. */

const UNITS: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n, // U+00B5, the micro sign
  μs: 1_000n, // U+03BC, the Greek letter
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};

/** The smallest number of nanoseconds that overflows a Go duration, about 292 years. */
const OVERFLOW = 1n << 63n;

/**
 * Returns the nanoseconds in a string such as `30ms`, `1h30m`, `-1.5s` or `0`, or undefined if Go
 * would reject it.
 */
export function parseGoDuration(text: string): bigint | undefined {
  const [, sign, rest] = /^([-+]?)([^]*)$/.exec(text)!;
  if (rest === "0") return 0n;
  if (rest === "") return undefined;
  const part = /0*([0-9]*)(?:\.([0-9]*))?([^.0-9]+)/y;
  let total = 0n;
  for (let at = 0; at < rest!.length; at = part.lastIndex) {
    part.lastIndex = at;
    const match = part.exec(rest!);
    if (match === null) return undefined;
    const nanos = partNanos(match, /^\.?[0-9]/.test(match[0]));
    if (nanos === undefined) return undefined;
    // Go adds in 64 bits and checks for overflow only afterwards.
    total = BigInt.asUintN(64, total + nanos);
    if (total > OVERFLOW) return undefined;
  }
  if (sign === "-") return -total;
  return total === OVERFLOW ? undefined : total;
}

/** Converts one number and its unit to nanoseconds. */
function partNanos(match: RegExpExecArray, hasDigits: boolean): bigint | undefined {
  const [, whole, fraction = "", unitName] = match;
  const unit = Object.hasOwn(UNITS, unitName!) ? UNITS[unitName!] : undefined;
  if (!hasDigits || unit === undefined || whole!.length > 19) return undefined;
  const number = BigInt(whole!);
  if (number > OVERFLOW / unit) return undefined;
  const nanos = number * unit + fractionNanos(fraction, unit);
  return nanos > OVERFLOW ? undefined : nanos;
}

/** Like Go, computes the fraction in floating point and ignores digits that overflow 63 bits. */
function fractionNanos(digits: string, unit: bigint): bigint {
  let number = 0n;
  let scale = 1;
  for (const digit of digits) {
    if (number > (OVERFLOW - 1n) / 10n) break;
    const next = number * 10n + BigInt(digit);
    if (next > OVERFLOW) break;
    number = next;
    scale *= 10;
  }
  return BigInt(Math.trunc(Number(number) * (Number(unit) / scale)));
}

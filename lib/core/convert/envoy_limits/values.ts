/**
 * Envoy's limits on single values. Most are the `validate.rules` of its API:
 * https://github.com/envoyproxy/envoy/tree/main/api/envoy/config
 */
import type { Path } from "../../../base/util/value_path.ts";
import { unquoted } from "../../../base/model/re2_quoting.ts";
import { parseRe2 } from "../../../base/model/re2_syntax.ts";
import type { Duration } from "../../../base/wire/messages.ts";
import { utf8Length } from "../../../base/wire/utf8.ts";

export interface RejectedValue {
  readonly path: Path;
  readonly message: string;
  readonly hint: string;
  /** Set by a check that also reads other values, where a second check can reject the same one. */
  readonly variant?: string;
}

/** `what` completes the sentence "Envoy rejects …". */
export type Reject = (path: Path, what: string, hint: string, variant?: string) => void;

/** Of a header's name or value. */
export const MAX_HEADER_BYTES = 16_384;

export const MAX_PARAMETER_NAME_BYTES = 1024;

export const MAX_RING_SIZE = 8 * 1024 * 1024;

const MAX_MAGLEV_TABLE_SIZE = 5_000_011;

export const MAX_SNI_BYTES = 255;

/** In RE2 instructions, as set by Istio's bootstrap. */
export const MAX_ENVOY_PROGRAM_SIZE = 32768;

export const MAX_WEIGHT_SUM = 2 ** 32 - 1;

/** Envoy counts nanoseconds in an int64, which lasts 292 years. */
const MAX_SECONDS = 9_223_372_035;

/** Returns a callback that takes paths relative to `root`. */
export function within(root: Path, reject: Reject): Reject {
  return (path, ...rest) => reject([...root, ...path], ...rest);
}

/** Whether Envoy can respond with this HTTP status. */
export function isHttpStatus(status: number): boolean {
  return status >= 200 && status < 600;
}

/** Whether Envoy accepts the string as a literal header value. */
export function isSafeHeaderValue(text: string): boolean {
  return !/[\0\n\r]/.test(text);
}

/** Whether the size is a prime within the limit. Envoy rejects any other Maglev table size. */
export function isValidTableSize(size: number): boolean {
  if (size < 2 || size > MAX_MAGLEV_TABLE_SIZE) return false;
  for (let divisor = 2; divisor * divisor <= size; divisor++) {
    if (size % divisor === 0) return false;
  }
  return true;
}

/** For mutual TLS, istiod sets the server name `outbound_.PORT_.SUBSET_.HOST`. */
export const MAX_HOST_AND_SUBSET = MAX_SNI_BYTES - "outbound_.65535_._.".length;

export function rejectLongHost(path: Path, reject: Reject): void {
  const hint = `use at most ${MAX_HOST_AND_SUBSET} characters for a host and a subset together`;
  reject(path, "the TLS server name that istiod makes from this name", hint);
}

export function checkLength(path: Path, text: string, maxBytes: number, reject: Reject): void {
  const bytes = utf8Length(text);
  if (bytes > maxBytes) reject(path, `a text of ${bytes} bytes`, `use at most ${maxBytes}`);
}

export function checkSingleLine(path: Path, text: string, reject: Reject): void {
  if (!isSafeHeaderValue(text)) reject(path, "a line break or NUL character", "remove it");
}

export function checkHeaderText(path: Path, text: string, reject: Reject): void {
  checkSingleLine(path, text, reject);
  checkLength(path, text, MAX_HEADER_BYTES, reject);
}

export function checkNotEmpty(path: Path, name: string | undefined, reject: Reject): void {
  if (name === "") reject(path, "an empty name", "give a name, or remove the setting");
}

export function checkDuration(path: Path, time: Duration | undefined, reject: Reject): void {
  if (time === undefined) return;
  if (time.seconds < 0 || time.nanos < 0) {
    reject(path, "a negative duration", "use a value such as 30s");
  } else if (time.seconds > MAX_SECONDS || time.nanos >= 1e9) {
    reject(path, "a duration that is out of range", "use a value such as 30s or 24h");
  }
}

export function checkPercent(path: Path, percent: number | undefined, reject: Reject): void {
  if (percent === undefined || (percent >= 0 && percent <= 100)) return;
  reject(path, `the percentage ${percent}`, "use 0 to 100");
}

export function checkWeightSum(path: Path, sum: number, reject: Reject): void {
  if (sum <= MAX_WEIGHT_SUM) return;
  reject(path, `weights that add up to more than ${MAX_WEIGHT_SUM}`, "use smaller weights");
}

export function checkRegex(path: Path, text: string | undefined, reject: Reject): void {
  if (text === undefined) return;
  const read = parseRe2(unquoted(text));
  if (read === undefined) {
    reject(path, "the syntax of this regular expression", "use plain RE2 syntax");
  } else if (read.needsUtf8) {
    const hint = "match ASCII only; a URL has other characters in percent-encoding";
    reject(path, "Unicode characters in a regular expression", hint);
  } else if (read.size > MAX_ENVOY_PROGRAM_SIZE) {
    reject(path, "a regular expression of this size", "use smaller repetition counts, or + and *");
  }
}

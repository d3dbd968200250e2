/** Decodes a file's bytes: UTF-8, or UTF-16 with a byte order mark. */
import { type Problem, problem } from "../problem.ts";

type EncodingProblem = Problem & { readonly line?: number };

const SAVE_AS_UTF8 = "save it as UTF-8";

/** Converts valid UTF-16 with a byte order mark to UTF-8. Returns any other bytes unchanged. */
export function toUtf8(bytes: Uint8Array): Uint8Array {
  const encoding = utf16Of(bytes);
  const text = encoding && decodeAs(encoding, bytes);
  return text === undefined || text.startsWith("\0") ? bytes : new TextEncoder().encode(text);
}

/** Decodes a file and strips its byte order mark. */
export function decode(
  content: Uint8Array,
): { readonly text: string } | { readonly problem: EncodingProblem } {
  const bytes = toUtf8(content);
  if (isUtf32(bytes)) return refusal("file is UTF-32", SAVE_AS_UTF8);
  if (utf16Of(bytes) !== undefined) {
    return refusal("file is not valid UTF-16; it may be only partly written", SAVE_AS_UTF8);
  }
  // The parser rejects NUL too, but takes seconds to render the error snippet.
  const nul = bytes.indexOf(0);
  if (nul >= 0) {
    const line = lineAt(bytes, nul);
    if (!isUtf16At(bytes, nul)) {
      return refusal(
        "file contains a NUL byte; it is binary or only partly written",
        undefined,
        line,
      );
    }
    const what = line === 1 ? "file is UTF-16 without a byte order mark" : "file changes to UTF-16";
    return refusal(what, SAVE_AS_UTF8, line);
  }
  const text = decodeAs("utf-8", bytes);
  if (text !== undefined) return { text };
  const hint = `${SAVE_AS_UTF8}, not as Latin-1 or Windows-1252`;
  return refusal("file is not valid UTF-8", hint, lineOfBadByte(bytes));
}

function refusal(message: string, hint?: string, line?: number): { problem: EncodingProblem } {
  return { problem: { ...problem("config/encoding", [], message, hint), ...(line && { line }) } };
}

function utf16Of([first, second]: Uint8Array): string | undefined {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : undefined;
}

function isUtf32(bytes: Uint8Array): boolean {
  return ["255,254,0,0", "0,0,254,255"].includes(bytes.subarray(0, 4).join());
}

/** In UTF-16, every other byte of ASCII text is NUL. */
function isUtf16At(bytes: Uint8Array, nul: number): boolean {
  const sample = bytes.subarray(nul, nul + 7);
  return sample.length === 7 && sample.every((byte, index) => (byte === 0) === (index % 2 === 0));
}

function decodeAs(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return undefined;
  }
}

function lineAt(bytes: Uint8Array, offset: number): number {
  let line = 1;
  for (let at = bytes.indexOf(10); at >= 0 && at < offset; at = bytes.indexOf(10, at + 1)) line++;
  return line;
}

function lineOfBadByte(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line++) {
    const newline = bytes.indexOf(10, start);
    const end = newline < 0 ? bytes.length : newline + 1;
    if (decodeAs("utf-8", bytes.subarray(start, end)) === undefined) return line;
    start = end;
  }
  return line;
}

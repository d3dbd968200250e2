/**
 * Bytes of a file, and what can be said of them before they are parsed.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { reasonOf } from "./files.ts";
import { type Problem, problem } from "../problem.ts";
import { formatSize } from "../settings/units.ts";

/** How much may be read of a file. */
export interface TokenBucket {
  /** Bytes that the file may have. */
  readonly file: number;
  /** Bytes that are left for it of what all files together may have. */
  readonly left: number;
}

/** The bytes, or why there are none. */
export interface FileBytes {
  readonly bytes?: Uint8Array;
  readonly failure?: Problem;
  readonly info?: FileInfo;
}

/** Evidence of how a file was changed. */
export interface FileInfo {
  /** Stays the same when the file is written in place. */
  readonly inode: string;
  /** Time of the last write (ms since the epoch); undefined if it was renamed or chmod-ed afterwards. */
  readonly writtenAt: number | undefined;
}

/** Values that a file may hold; a parser's memory goes by values more than by bytes. */
export const MAX_VALUES = 6_000_000;

/** Reads a file unless it is larger than allowed, or none. Does not wait for pipes. */
export function readBounded(path: string, allowance: TokenBucket): FileBytes {
  try {
    const info = Deno.statSync(path);
    if (!info.isFile) return { failure: problem("config/read", [], `${path} is not a file`) };
    const refused = refuse(info.size, allowance);
    if (refused !== undefined) return { failure: refused };
    const bytes = Deno.readFileSync(path);
    const grown = refuse(bytes.length, allowance) ?? tooDense(bytes);
    return grown === undefined ? { bytes, info: infoOf(info) } : { failure: grown };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { failure: problem("config/read", [], `the file ${reasonOf(error)}`) };
  }
}

function infoOf({ dev, ino, birthtime, mtime, ctime }: Deno.FileInfo): FileInfo {
  const writtenAt = mtime?.getTime();
  const isLastChange = writtenAt !== undefined && (ctime?.getTime() ?? 0) <= writtenAt;
  // File systems reuse inode numbers at once.
  const inode = `${dev} ${ino} ${birthtime?.getTime()}`;
  return { inode, writtenAt: isLastChange ? writtenAt : undefined };
}

/** What the file system says of a file, which any write changes where it keeps times well; undefined: nothing. */
export function stampOf(path: string): string | undefined {
  try {
    const { ino, size, mtime, ctime } = Deno.statSync(path);
    return `${ino} ${size} ${mtime?.getTime()} ${ctime?.getTime()}`;
  } catch {
    return undefined; // reading it will say why
  }
}

/** Why a file of so many bytes is not read, if it is not. */
export function refuse(size: number, { file, left }: TokenBucket): Problem | undefined {
  if (size > file) {
    const message = `the file is ${formatSize(size)} large, more than ${formatSize(file)}`;
    const hint = "spread the services over several files, or raise limits.file for included ones";
    return problem("config/size", [], message, hint);
  }
  if (size <= left) return undefined;
  const message = "the files of the configuration are too large together";
  const hint = "raise limits.file: together they may have four times as much";
  return problem("config/size", [], message, hint);
}

/** Every value but the first of a file has one of these before it, so they bound the number of values. */
const SEPARATORS = new Set([...",:\n\r[{-"].map((char) => char.charCodeAt(0)));

function tooDense(bytes: Uint8Array): Problem | undefined {
  if (bytes.length <= MAX_VALUES) return undefined;
  const table = Uint8Array.from({ length: 256 }, (_, byte) => SEPARATORS.has(byte) ? 1 : 0);
  const minus = "-".charCodeAt(0);
  let count = 0;
  let before = 0;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]!;
    // A minus begins an item only where a line or another item begins; else it is part of a name.
    if (table[byte] === 1 && (byte !== minus || before <= 32)) count++;
    before = byte;
  }
  if (count <= MAX_VALUES) return undefined;
  const message = `the file holds more than ${MAX_VALUES} values`;
  return problem("config/size", [], message, "spread the services over several files");
}

const NEWLINE = 10;

/** Whether `bytes` are the beginning of `before`, cut within it; without the last newline alone nothing is missing. */
export function isBeginning(bytes: Uint8Array, before: Uint8Array | undefined): boolean {
  if (!lacksNewline(bytes, before) || bytes.length >= before!.length - 1) return false;
  return equal(bytes, before!.subarray(0, bytes.length));
}

/** Whether the last line of `bytes` is not ended, though that of `before` was, and more than that has changed. */
export function isUnended(bytes: Uint8Array, before: Uint8Array | undefined): boolean {
  if (!lacksNewline(bytes, before)) return false;
  return bytes.length !== before!.length - 1 || !equal(bytes, before!.subarray(0, bytes.length));
}

/** A file that never ended in a newline says nothing by it. */
function lacksNewline(bytes: Uint8Array, before: Uint8Array | undefined): boolean {
  return bytes.length > 0 && bytes.at(-1) !== NEWLINE && before?.at(-1) === NEWLINE;
}

/** Node's comparison, which is native: 3 MB in a fraction of a millisecond. */
export function equal(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.from(a.buffer, a.byteOffset, a.byteLength).equals(b);
}

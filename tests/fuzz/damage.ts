/**
 * Generates, shrinks and formats fuzz cases that consist of one damaged store file.
 *
 * @module
 */
import { assert } from "@std/assert";
import type { Chance } from "../interop/validation/chance.ts";
import { withChecksum } from "../core/store/snapshot_files.ts";
import { DAMAGE_NAMES, damaged } from "./byte_mutation.ts";

/** A store file before it is damaged. */
export interface IntactFile<Content> {
  readonly title: string;
  readonly bytes: Uint8Array;
  /** The contents that may legitimately be read from the file. */
  readonly contents: readonly Content[];
}

/** A store file and its damaged bytes. */
export interface Damage<Content> {
  readonly was: IntactFile<Content>;
  readonly how: string;
  readonly bytes: Uint8Array;
}

/** Marks damage with a recomputed checksum, as a buggy writer would produce. */
const RESEALED = "checksum recomputed";

/** Damages one of the files at random. */
export function damageOf<Content>(
  chance: Chance,
  files: readonly IntactFile<Content>[],
): Damage<Content> {
  const was = chance.of(files);
  const other = chance.of(files).bytes;
  const how = chance.of(DAMAGE_NAMES);
  let bytes = damaged(chance, how, was.bytes, other);
  if (chance.once(8)) bytes = damaged(chance, chance.of(DAMAGE_NAMES), bytes, other);
  if (chance.once(12)) return { was, how: "format", bytes: otherFormat(chance, was.bytes) };
  if (!chance.once(10)) return { was, how, bytes };
  return { was, how: RESEALED, bytes: withChecksum(bytes.subarray(0, -32)) };
}

/** Changes the file's format version to a random digit. */
function otherFormat(chance: Chance, bytes: Uint8Array): Uint8Array {
  const changed = bytes.slice();
  const digit = changed.indexOf(" ".charCodeAt(0)) + 1;
  changed[digit] = "0".charCodeAt(0) + chance.below(10);
  return chance.once(2) ? changed : withChecksum(changed.subarray(0, -32));
}

/** Whether the file may have a valid checksum despite being modified. */
export function isForged({ how }: Damage<unknown>): boolean {
  return how === RESEALED || how === "format";
}

/** Whether the mutation left the file intact. */
export function isUnchanged({ was, bytes }: Damage<unknown>): boolean {
  return bytes.length === was.bytes.length && bytes.every((byte, at) => byte === was.bytes[at]);
}

/** Returns the files that are byte-identical to the damaged one. */
export function sameFiles<Content>(
  damage: Damage<Content>,
  files: readonly IntactFile<Content>[],
): IntactFile<Content>[] {
  return files.filter((was) => isUnchanged({ ...damage, was }));
}

/** Yields the case with part of the damage undone. */
export function* shrinkDamage<Content>(damage: Damage<Content>): Iterable<Damage<Content>> {
  const { was, bytes } = damage;
  if (bytes.length !== was.bytes.length) return;
  const wrong = [...bytes.keys()].filter((at) => bytes[at] !== was.bytes[at]);
  for (let size = wrong.length >> 1; size >= 1; size >>= 1) {
    for (let from = 0; from < wrong.length; from += size) {
      const less = bytes.slice();
      for (const at of wrong.slice(from, from + size)) less[at] = was.bytes[at]!;
      yield { ...damage, bytes: less };
    }
  }
}

/** Formats the case for a failure report. */
export function showDamage({ was, how, bytes }: Damage<unknown>): string {
  let from = 0;
  while (from < bytes.length && bytes[from] === was.bytes[from]) from++;
  return `${was.title}, ${how}: ${bytes.length} bytes (originally ${was.bytes.length}), ` +
    `first difference at ${from}; base64:\n${bytes.toBase64()}`;
}

/** Asserts that `content` equals one of `all`, compared as JSON. */
export function assertOneOf(content: unknown, all: readonly unknown[], what: string): void {
  const text = JSON.stringify(content);
  assert(all.some((one) => JSON.stringify(one) === text), what);
}

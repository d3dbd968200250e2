/**
 * One damaged file of a store, as a case: which file it was, what the damage made of it, and the same with
 * less damage.
 *
 * @module
 */
import { assert } from "@std/assert";
import type { Chance } from "../interop/validation/chance.ts";
import { withSeal } from "../store/snapshot_files.ts";
import { DAMAGE_NAMES, damaged } from "./byte_mutation.ts";

/** A file of a store that was sound. */
export interface SoundFile<Content> {
  readonly title: string;
  readonly bytes: Uint8Array;
  /** What may be read from it. */
  readonly contents: readonly Content[];
}

/** A file of a store and what became of it. */
export interface Damage<Content> {
  readonly was: SoundFile<Content>;
  readonly how: string;
  readonly bytes: Uint8Array;
}

/** Behind what is damaged its checksum is made anew: as if the one who wrote it had been wrong. */
const RESEALED = "sealed again";

/** Damages one of these files. */
export function damageOf<Content>(
  chance: Chance,
  files: readonly SoundFile<Content>[],
): Damage<Content> {
  const was = chance.of(files);
  const other = chance.of(files).bytes;
  const how = chance.of(DAMAGE_NAMES);
  let bytes = damaged(chance, how, was.bytes, other);
  if (chance.once(8)) bytes = damaged(chance, chance.of(DAMAGE_NAMES), bytes, other);
  if (chance.once(12)) return { was, how: "format", bytes: otherFormat(chance, was.bytes) };
  if (!chance.once(10)) return { was, how, bytes };
  return { was, how: RESEALED, bytes: withSeal(bytes.subarray(0, -32)) };
}

/** The file as one of another format: older, of today and newer. */
function otherFormat(chance: Chance, bytes: Uint8Array): Uint8Array {
  const changed = bytes.slice();
  const digit = changed.indexOf(" ".charCodeAt(0)) + 1;
  changed[digit] = "0".charCodeAt(0) + chance.below(10);
  return chance.once(2) ? changed : withSeal(changed.subarray(0, -32));
}

/** Whether the file has its right checksum for another reason than that it is sound. */
export function isForged({ how }: Damage<unknown>): boolean {
  return how === RESEALED || how === "format";
}

/** Whether anything is damaged at all. */
export function isUnchanged({ was, bytes }: Damage<unknown>): boolean {
  return bytes.length === was.bytes.length && bytes.every((byte, at) => byte === was.bytes[at]);
}

/** Those of these files that the damaged one is, byte for byte. */
export function sameFiles<Content>(
  damage: Damage<Content>,
  files: readonly SoundFile<Content>[],
): SoundFile<Content>[] {
  return files.filter((was) => isUnchanged({ ...damage, was }));
}

/** Less damage: a part of it undone. */
export function* lessDamage<Content>(damage: Damage<Content>): Iterable<Damage<Content>> {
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

/** The file and the damage, in words and bytes. */
export function showDamage({ was, how, bytes }: Damage<unknown>): string {
  let from = 0;
  while (from < bytes.length && bytes[from] === was.bytes[from]) from++;
  return `${was.title}, ${how}: ${bytes.length} bytes of ${was.bytes.length}, ` +
    `the first other one at ${from}; in base 64:\n${bytes.toBase64()}`;
}

/** Fails unless the content is one of these, compared as JSON. */
export function assertOneOf(content: unknown, all: readonly unknown[], what: string): void {
  const text = JSON.stringify(content);
  assert(all.some((one) => JSON.stringify(one) === text), what);
}

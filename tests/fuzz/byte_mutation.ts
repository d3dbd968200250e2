/**
 * Bytes damaged by chance, and bytes with parts left out.
 *
 * @module
 */
import type { Chance } from "../interop/validation/chance.ts";
import { concat } from "../net/http2/frames.ts";

/** Bytes by chance. */
export function randomBytes(chance: Chance, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => chance.below(256));
}

/** A part of the bytes, from somewhere to somewhere. */
export function rangeOf(chance: Chance, { length }: Uint8Array): readonly [number, number] {
  const [a, b] = [chance.below(length + 1), chance.below(length + 1)];
  return a < b ? [a, b] : [b, a];
}

/** A short part of the bytes: what damages of a few bytes are made of. */
function shortRangeOf(chance: Chance, { length }: Uint8Array): readonly [number, number] {
  const from = chance.below(length + 1);
  return [from, Math.min(length, from + 1 + chance.below(24))];
}

/** Ways to damage bytes; `other` is what may be mixed in. */
const DAMAGES: Readonly<
  Record<string, (chance: Chance, bytes: Uint8Array, other: Uint8Array) => Uint8Array>
> = {
  flip(chance, bytes) {
    const damaged = bytes.slice();
    for (let times = 1 + chance.below(3); times > 0 && damaged.length > 0; times--) {
      damaged[chance.below(damaged.length)]! ^= 1 << chance.below(8);
    }
    return damaged;
  },
  cut: (chance, bytes) => bytes.slice(0, chance.below(bytes.length + 1)),
  "cut at the front": (chance, bytes) => bytes.slice(chance.below(bytes.length + 1)),
  hole(chance, bytes) {
    const [from, to] = chance.once(2) ? rangeOf(chance, bytes) : shortRangeOf(chance, bytes);
    return concat(bytes.subarray(0, from), bytes.subarray(to));
  },
  zeros(chance, bytes) {
    const [from, to] = chance.once(2) ? rangeOf(chance, bytes) : shortRangeOf(chance, bytes);
    return bytes.slice().fill(0, from, to);
  },
  twice(chance, bytes) {
    const [from, to] = chance.once(2) ? rangeOf(chance, bytes) : shortRangeOf(chance, bytes);
    return concat(bytes.subarray(0, to), bytes.subarray(from));
  },
  swap(chance, bytes) {
    const [from, to] = rangeOf(chance, bytes);
    const middle = from + chance.below(to - from + 1);
    return concat(
      bytes.subarray(0, from),
      bytes.subarray(middle, to),
      bytes.subarray(from, middle),
      bytes.subarray(to),
    );
  },
  rubbish(chance, bytes) {
    const at = chance.below(bytes.length + 1);
    const some = randomBytes(chance, 1 + chance.below(40));
    return concat(bytes.subarray(0, at), some, bytes.subarray(at));
  },
  overwritten(chance, bytes) {
    const [from, to] = shortRangeOf(chance, bytes);
    const damaged = bytes.slice();
    damaged.set(randomBytes(chance, to - from), from);
    return damaged;
  },
  "end to end": (_chance, bytes, other) => concat(bytes, other),
  "another's end": (chance, bytes, other) =>
    concat(
      bytes.subarray(0, chance.below(bytes.length + 1)),
      other.subarray(chance.below(other.length + 1)),
    ),
  "another's middle"(chance, bytes, other) {
    const [from, to] = rangeOf(chance, bytes);
    return concat(bytes.subarray(0, from), other.subarray(from, to), bytes.subarray(to));
  },
};

/** Names of the ways to damage bytes. */
export const DAMAGE_NAMES: readonly string[] = Object.keys(DAMAGES);

/** The bytes damaged in this way, and whatever way it is, never changed in place. */
export function damaged(
  chance: Chance,
  how: string,
  bytes: Uint8Array,
  other: Uint8Array,
): Uint8Array {
  return DAMAGES[how]!(chance, bytes, other);
}

/** The bytes with parts left out: halves, quarters, and so on to single bytes. */
export function* shorter(bytes: Uint8Array): Iterable<Uint8Array> {
  for (let size = bytes.length; size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < bytes.length; at += size) {
      yield concat(bytes.subarray(0, at), bytes.subarray(at + size));
    }
  }
}

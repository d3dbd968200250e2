/**
 * Random mutation and shrinking of byte strings.
 *
 * @module
 */
import type { Chance } from "../interop/validation/chance.ts";
import { concat } from "../core/net/http2/frames.ts";

export function randomBytes(chance: Chance, length: number): Uint8Array {
  return Uint8Array.from({ length }, () => chance.below(256));
}

/** Returns the start and end of a random range of the bytes. */
export function rangeOf(chance: Chance, { length }: Uint8Array): readonly [number, number] {
  const [a, b] = [chance.below(length + 1), chance.below(length + 1)];
  return a < b ? [a, b] : [b, a];
}

/** Returns a random range of at most 24 bytes. */
function shortRangeOf(chance: Chance, { length }: Uint8Array): readonly [number, number] {
  const from = chance.below(length + 1);
  return [from, Math.min(length, from + 1 + chance.below(24))];
}

/** Mutations by name. `other` supplies bytes to splice in. */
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
  "truncate start": (chance, bytes) => bytes.slice(chance.below(bytes.length + 1)),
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
  "concatenate": (_chance, bytes, other) => concat(bytes, other),
  "splice end": (chance, bytes, other) =>
    concat(
      bytes.subarray(0, chance.below(bytes.length + 1)),
      other.subarray(chance.below(other.length + 1)),
    ),
  "splice middle"(chance, bytes, other) {
    const [from, to] = rangeOf(chance, bytes);
    return concat(bytes.subarray(0, from), other.subarray(from, to), bytes.subarray(to));
  },
};

export const DAMAGE_NAMES: readonly string[] = Object.keys(DAMAGES);

/** Applies the mutation named `how`. Never modifies its input. */
export function damaged(
  chance: Chance,
  how: string,
  bytes: Uint8Array,
  other: Uint8Array,
): Uint8Array {
  return DAMAGES[how]!(chance, bytes, other);
}

/** Yields the bytes with a part removed: halves, then quarters, down to single bytes. */
export function* shrinkBytes(bytes: Uint8Array): Iterable<Uint8Array> {
  for (let size = bytes.length; size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < bytes.length; at += size) {
      yield concat(bytes.subarray(0, at), bytes.subarray(at + size));
    }
  }
}

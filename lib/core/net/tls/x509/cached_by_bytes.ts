/** Caches what is decoded from bytes. */
import type { Buffer } from "node:buffer";

/**
 * Wraps `decode` so that it remembers the results for the most recently used inputs, which have at
 * most `size` bytes in total. Callers share a result, so they must not modify it.
 */
export function cachedByBytes<T>(size: number, decode: (bytes: Buffer) => T): (bytes: Buffer) => T {
  /** Least recently used first. */
  const results = new Map<string, T>();
  let used = 0;
  return (bytes) => {
    const key = bytes.toString("latin1");
    const result = results.get(key) ?? decode(bytes);
    if (!results.delete(key)) used += key.length;
    results.set(key, result);
    while (used > size) {
      const oldest = results.keys().next().value!;
      results.delete(oldest);
      used -= oldest.length;
    }
    return result;
  };
}

/**
 * The certificates of a CA bundle. Only those that a chain refers to are parsed.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import { pemBlocks } from "../pem.ts";

/** Number of decoded bundles that are kept. */
const CACHE_SIZE = 16;

const cache = new Map<string, readonly Buffer[]>();

/** Returns the DER certificates in a PEM bundle. */
export function trustStore(pem: string): readonly Buffer[] {
  const store = cache.get(pem) ??
    pemBlocks(pem, /^(?:TRUSTED |X509 )?CERTIFICATE$/).map(({ der }) => der);
  cache.set(pem, store);
  if (cache.size > CACHE_SIZE) cache.delete(cache.keys().next().value!);
  return store;
}

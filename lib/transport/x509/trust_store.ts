/**
 * The certificates of a CA bundle. Only those that a chain refers to are parsed.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** Number of decoded bundles that are kept. */
const CACHE_SIZE = 16;

const cache = new Map<string, readonly Buffer[]>();

const BLOCK = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----([^-]*)-----END/g;

/** Returns the DER certificates in a PEM bundle. */
export function trustStore(pem: string): readonly Buffer[] {
  const store = cache.get(pem) ??
    Array.from(pem.matchAll(BLOCK), ([, base64]) => Buffer.from(base64!, "base64"));
  cache.set(pem, store);
  if (cache.size > CACHE_SIZE) cache.delete(cache.keys().next().value!);
  return store;
}

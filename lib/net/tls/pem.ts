/** Finds the blocks of a PEM file (RFC 7468). */
import { Buffer } from "node:buffer";

/** One block, from its BEGIN line to its END line. */
export interface PemBlock {
  readonly text: string;
  readonly der: Buffer;
}

/** As in OpenSSL, a boundary must start its line, so a block that is commented out is ignored. */
const BLOCK = /(?<=^\uFEFF?)-----BEGIN ([A-Z\d ]+)-----([^-]*)^-----END \1-----/gm;

/** Returns the blocks whose label matches, in order. Text between blocks is skipped. */
export function pemBlocks(pem: string, labels: RegExp): PemBlock[] {
  return [...pem.matchAll(BLOCK)].filter(([, label]) => labels.test(label!))
    .map(([text, , base64]) => ({ text, der: Buffer.from(base64!, "base64") }));
}

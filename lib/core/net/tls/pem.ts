/** Finds the blocks of a PEM file (RFC 7468). */
import { Buffer } from "node:buffer";
import type { KeyObject, X509Certificate } from "node:crypto";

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

export function certificatesToPem(certificates: readonly X509Certificate[]): string {
  return certificates.map(({ raw }) => {
    const body = Buffer.from(raw).toString("base64").replace(/.{1,64}/g, "$&\n");
    return `-----BEGIN CERTIFICATE-----\n${body}-----END CERTIFICATE-----\n`;
  }).join("");
}

export function keyToPem(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}

/**
 * RSASSA-PKCS1-v1_5 verification (RFC 8017, section 8.2.2) for keys of 4097 to 8192 bits, which the
 * runtime cannot import. It compares whole encodings and parses no padding.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { pow } from "@noble/curves/abstract/modular.js";
import * as rsa from "@peculiar/asn1-rsa";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import { cachedByIdentity } from "../../../../base/util/cached_by_identity.ts";
import type { Certificate } from "./certificate.ts";

/** Whether the signature is valid; undefined if the issuer has no such key. */
export function verifyLargeRsa(
  { signedBytes, signature }: Certificate,
  issuer: Certificate,
  hash: "sha256" | "sha384" | "sha512",
): boolean | undefined {
  const { algorithm } = issuer.fields.subjectPublicKeyInfo;
  if (algorithm.algorithm !== rsa.id_rsaEncryption) return undefined;
  const { modulus, exponent, size } = keyOf(issuer);
  if (size <= 512 || size > 1024 || exponent < 3n || exponent >= 2n ** 33n) return undefined;
  if (signature.length !== size || integer(signature) >= modulus) return false;
  const digest = new OctetString(Uint8Array.from(createHash(hash).update(signedBytes).digest()));
  const info = Buffer.from(
    AsnConvert.serialize(new rsa.DigestInfo({ digestAlgorithm: rsa[hash], digest })),
  );
  const expected = `0x0001${"ff".repeat(size - info.length - 3)}00${info.toString("hex")}`;
  return pow(integer(signature), exponent, modulus) === BigInt(expected);
}

/** `size` is in bytes. */
const keyOf = cachedByIdentity(({ fields }: Certificate) => {
  const key = AsnConvert.parse(fields.subjectPublicKeyInfo.subjectPublicKey, rsa.RSAPublicKey);
  const modulus = integer(key.modulus);
  const size = Math.ceil(modulus.toString(16).length / 2);
  return { modulus, exponent: integer(key.publicExponent), size };
});

function integer(bytes: ArrayBuffer | Uint8Array): bigint {
  return BigInt(`0x0${Buffer.from(new Uint8Array(bytes)).toString("hex")}`);
}

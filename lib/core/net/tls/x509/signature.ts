/** Verifies certificate signatures with WebCrypto, which the runtime runs on other threads. */
import { createPublicKey, type KeyObject } from "node:crypto";
import { DER } from "@noble/curves/abstract/der.js";
import { concatBytes, numberToBytesBE } from "@noble/curves/utils.js";
import * as rsa from "@peculiar/asn1-rsa";
import { AsnConvert } from "@peculiar/asn1-schema";
import { AlgorithmIdentifier } from "@peculiar/asn1-x509";
import { type Certificate, displayName } from "./certificate.ts";
import { verifyLargeRsa } from "./large_rsa.ts";
import { cachedByIdentity } from "../../../../base/util/cached_by_identity.ts";

interface Scheme {
  readonly keyType: "rsa" | "ec" | "ed25519";
  readonly hash: "sha256" | "sha384" | "sha512" | null;
  readonly pss?: { readonly saltLength: number };
}

const SCHEMES: Readonly<Record<string, Scheme>> = {
  [rsa.id_sha256WithRSAEncryption]: { keyType: "rsa", hash: "sha256" },
  [rsa.id_sha384WithRSAEncryption]: { keyType: "rsa", hash: "sha384" },
  [rsa.id_sha512WithRSAEncryption]: { keyType: "rsa", hash: "sha512" },
  "1.2.840.10045.4.3.2": { keyType: "ec", hash: "sha256" },
  "1.2.840.10045.4.3.3": { keyType: "ec", hash: "sha384" },
  "1.2.840.10045.4.3.4": { keyType: "ec", hash: "sha512" },
  "1.3.101.112": { keyType: "ed25519", hash: null },
};

const PSS_HASHES: Readonly<Record<string, Scheme["hash"]>> = {
  [rsa.id_sha256]: "sha256",
  [rsa.id_sha384]: "sha384",
  [rsa.id_sha512]: "sha512",
};

/** The WebCrypto name of each supported curve, and the size of its numbers in bytes. */
const CURVES: ReadonlyMap<string, { readonly namedCurve: string; readonly size: number }> = new Map(
  [
    ["prime256v1", { namedCurve: "P-256", size: 32 }],
    ["secp384r1", { namedCurve: "P-384", size: 48 }],
    ["secp521r1", { namedCurve: "P-521", size: 66 }],
  ],
);

const KEY_ALGORITHMS = { rsa: "RSASSA-PKCS1-v1_5", ec: "ECDSA", ed25519: "Ed25519" } as const;

/** In bytes. No signature has room for more, and WebCrypto would wrap a much larger number. */
const MAX_SALT_LENGTH = 512;

/** The issuer whose signature on a certificate was last verified. */
const verified = new WeakMap<Certificate, WeakRef<Certificate>>();

/** Returns why `issuer` did not validly sign `certificate`, or undefined if it did. */
export async function signatureFault(
  certificate: Certificate,
  issuer: Certificate,
): Promise<string | undefined> {
  if (verified.get(certificate)?.deref() === issuer) return undefined;
  const { fields } = certificate;
  const name = displayName(issuer.fields.subject);
  try {
    const scheme = schemeOf(fields.signature);
    if (scheme === undefined) {
      return `uses a weak or unsupported signature algorithm (${fields.signature.algorithm}); sign it with RSA or ECDSA and SHA-256`;
    }
    const isPkcs1 = scheme.keyType === "rsa" && scheme.pss === undefined;
    let isValid = isPkcs1 ? verifyLargeRsa(certificate, issuer, scheme.hash!) : undefined;
    if (isValid === undefined) {
      const key = publicKeyOf(issuer);
      if (!isSupported(key)) {
        return `is signed by ${name} with a weak or unsupported key (${describeKey(key)})`;
      }
      isValid = key.asymmetricKeyType === scheme.keyType && await matches(certificate, key, scheme);
    }
    if (!isValid) return `has a signature that does not match the key of ${name}`;
    verified.set(certificate, new WeakRef(issuer));
    return undefined;
  } catch (error) {
    return `has a signature by ${name} that cannot be verified: ${(error as Error).message}`;
  }
}

const publicKeyOf = cachedByIdentity((issuer: Certificate): KeyObject =>
  createPublicKey({ key: issuer.publicKeyDer, format: "der", type: "spki" })
);

async function matches(
  { signedBytes, signature }: Certificate,
  key: KeyObject,
  { keyType, hash, pss }: Scheme,
): Promise<boolean> {
  const curve = CURVES.get(key.asymmetricKeyDetails?.namedCurve ?? "");
  const bytes = curve ? fixedWidthSignature(signature, curve.size) : signature;
  if (bytes === undefined) return false;
  const algorithm = {
    name: pss ? "RSA-PSS" : KEY_ALGORITHMS[keyType],
    hash: hash?.replace("sha", "SHA-"),
    namedCurve: curve?.namedCurve,
    ...pss,
  };
  const imported = await importKey(key, algorithm);
  return crypto.subtle.verify(
    algorithm,
    imported,
    bytes as BufferSource,
    signedBytes as BufferSource,
  );
}

/** By algorithm and hash, because a WebCrypto key is bound to both. */
const importsOf = cachedByIdentity((_: KeyObject) => new Map<string, Promise<CryptoKey>>());

function importKey(
  key: KeyObject,
  algorithm: { readonly name: string; readonly hash: string | undefined },
): Promise<CryptoKey> {
  const imports = importsOf(key);
  const id = `${algorithm.name} ${algorithm.hash}`;
  if (!imports.has(id)) {
    const spki = new Uint8Array(key.export({ format: "der", type: "spki" }));
    imports.set(id, crypto.subtle.importKey("spki", spki, algorithm, false, ["verify"]));
  }
  return imports.get(id)!;
}

/** Converts an ECDSA signature from DER to the form of WebCrypto. Undefined if it is malformed. */
function fixedWidthSignature(der: Uint8Array, size: number): Uint8Array | undefined {
  try {
    const { r, s } = DER.toSig(der, size + 1);
    return concatBytes(numberToBytesBE(r, size), numberToBytesBE(s, size));
  } catch {
    return undefined;
  }
}

function describeKey({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): string {
  const { modulusLength, namedCurve } = asymmetricKeyDetails ?? {};
  return [type, modulusLength ?? namedCurve].filter(Boolean).join(" ");
}

function isSupported({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): boolean {
  const { modulusLength = 0, namedCurve = "" } = asymmetricKeyDetails ?? {};
  if (type === "rsa") return modulusLength >= 2048;
  return type === "ed25519" || CURVES.has(namedCurve);
}

function schemeOf({ algorithm, parameters }: AlgorithmIdentifier): Scheme | undefined {
  if (algorithm !== rsa.id_RSASSA_PSS || !parameters) return SCHEMES[algorithm];
  const { hashAlgorithm, maskGenAlgorithm: mask, saltLength, trailerField } = AsnConvert.parse(
    parameters,
    rsa.RsaSaPssParams,
  );
  const hash = PSS_HASHES[hashAlgorithm.algorithm];
  const isStandard = mask.algorithm === rsa.id_mgf1 && trailerField === 1 &&
    saltLength >= 0 && saltLength <= MAX_SALT_LENGTH &&
    AsnConvert.parse(mask.parameters!, AlgorithmIdentifier).algorithm === hashAlgorithm.algorithm;
  if (hash === undefined || !isStandard) return undefined;
  return { keyType: "rsa", hash, pss: { saltLength } };
}

/** Verifies certificate signatures. Deno's `X509Certificate.verify` lacks RSA-PSS and P-521. */
import { constants, createHash, createPublicKey, type KeyObject, verify } from "node:crypto";
import { p521 } from "@noble/curves/nist.js";
import * as rsa from "@peculiar/asn1-rsa";
import { AsnConvert } from "@peculiar/asn1-schema";
import { AlgorithmIdentifier } from "@peculiar/asn1-x509";
import { type Certificate, displayName } from "./certificate.ts";
import { verifyLargeRsa } from "./large_rsa.ts";
import { cachedByIdentity } from "../../../base/cached_by_identity.ts";

interface Scheme {
  readonly keyType: "rsa" | "ec" | "ed25519";
  readonly hash: "sha256" | "sha384" | "sha512" | null;
  readonly pss?: { readonly padding: number; readonly saltLength: number };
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

const CURVES = ["prime256v1", "secp384r1", "secp521r1"];

/** The issuer whose signature on a certificate was last verified. */
const verified = new WeakMap<Certificate, WeakRef<Certificate>>();

/** Returns why `issuer` did not validly sign `certificate`, or undefined if it did. */
export function signatureFault(certificate: Certificate, issuer: Certificate): string | undefined {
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
      isValid = key.asymmetricKeyType === scheme.keyType &&
        matches(certificate, issuer, key, scheme);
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

function matches(
  { signedBytes, signature }: Certificate,
  issuer: Certificate,
  key: KeyObject,
  { hash, pss }: Scheme,
): boolean {
  if (key.asymmetricKeyDetails?.namedCurve !== "secp521r1" || hash !== "sha256") {
    return verify(hash, signedBytes, { key, ...pss }, signature);
  }
  // The runtime rejects every signature of this combination, which is OpenSSL's default for P-521.
  const point = new Uint8Array(issuer.fields.subjectPublicKeyInfo.subjectPublicKey);
  const digest = createHash(hash).update(signedBytes).digest();
  return p521.verify(signature, digest, point, { format: "der", prehash: false, lowS: false });
}

function describeKey({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): string {
  const { modulusLength, namedCurve } = asymmetricKeyDetails ?? {};
  return [type, modulusLength ?? namedCurve].filter(Boolean).join(" ");
}

function isSupported({ asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject): boolean {
  const { modulusLength = 0, namedCurve = "" } = asymmetricKeyDetails ?? {};
  if (type === "rsa") return modulusLength >= 2048;
  return type === "ed25519" || CURVES.includes(namedCurve);
}

function schemeOf({ algorithm, parameters }: AlgorithmIdentifier): Scheme | undefined {
  if (algorithm !== rsa.id_RSASSA_PSS || !parameters) return SCHEMES[algorithm];
  const { hashAlgorithm, maskGenAlgorithm: mask, saltLength, trailerField } = AsnConvert.parse(
    parameters,
    rsa.RsaSaPssParams,
  );
  const hash = PSS_HASHES[hashAlgorithm.algorithm];
  const isStandard = mask.algorithm === rsa.id_mgf1 && trailerField === 1 && saltLength >= 0 &&
    AsnConvert.parse(mask.parameters!, AlgorithmIdentifier).algorithm === hashAlgorithm.algorithm;
  if (hash === undefined || !isStandard) return undefined;
  return { keyType: "rsa", hash, pss: { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength } };
}

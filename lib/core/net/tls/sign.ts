/** Creates keys and signs certificates. This is the only module that loads `@peculiar/x509`. */
import "reflect-metadata"; // The library needs this polyfill to be loaded first.
import { Buffer } from "node:buffer";
import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import * as x509 from "@peculiar/x509";
import type { TlsRole } from "./x509/certificate.ts";

/** A subject alternative name. */
export interface AltName {
  readonly type: "dns" | "ip" | "url";
  readonly value: string;
}

/** A certificate and its private key. */
export interface KeyPair {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

/** Milliseconds since the epoch. */
export interface Validity {
  readonly notBefore: number;
  readonly notAfter: number;
}

/** Every common TLS implementation supports P-256. */
const NEW_KEY = { name: "ECDSA", namedCurve: "P-256" } as const;

const EC_ALGORITHMS: Readonly<Record<string, EcKeyImportParams & { hash: string }>> = {
  prime256v1: { ...NEW_KEY, hash: "SHA-256" },
  secp384r1: { name: "ECDSA", namedCurve: "P-384", hash: "SHA-384" },
  secp521r1: { name: "ECDSA", namedCurve: "P-521", hash: "SHA-512" },
};

const PURPOSES: Readonly<Record<TlsRole, string>> = {
  server: x509.ExtendedKeyUsage.serverAuth,
  client: x509.ExtendedKeyUsage.clientAuth,
};

/** RFC 5280 limits a common name to this length. */
const MAX_COMMON_NAME = 64;

/** Returns the WebCrypto algorithm that signs with this key, or undefined if there is none. */
export function signingAlgorithm(
  { asymmetricKeyType: type, asymmetricKeyDetails }: KeyObject,
): (Algorithm & { readonly hash?: string }) | undefined {
  if (type === "rsa") return { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  if (type === "ed25519") return { name: "Ed25519" };
  return EC_ALGORITHMS[asymmetricKeyDetails?.namedCurve ?? ""];
}

/** Creates a self-signed CA that may sign only leaf certificates. */
export async function createRoot(commonName: string, validity: Validity): Promise<KeyPair> {
  const { keys, key } = await generateKey();
  const { keyCertSign, cRLSign } = x509.KeyUsageFlags;
  const { rawData } = await x509.X509CertificateGenerator.createSelfSigned({
    name: subjectOf(commonName),
    keys,
    ...datesOf(validity),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificate: new X509Certificate(Buffer.from(rawData)), key };
}

/** Creates a key and a certificate that is valid only for `roles`. */
export async function createLeaf(
  ca: KeyPair,
  names: readonly AltName[],
  roles: readonly TlsRole[],
  validity: Validity,
): Promise<KeyPair> {
  const { keys, key } = await generateKey();
  return { certificate: await signLeaf(ca, keys.publicKey, names, roles, validity), key };
}

/** Signs a certificate for a public key, which may be SPKI in DER. */
export async function signLeaf(
  ca: KeyPair,
  publicKey: CryptoKey | Uint8Array<ArrayBuffer>,
  names: readonly AltName[],
  roles: readonly TlsRole[],
  validity: Validity,
): Promise<X509Certificate> {
  return await signWith(ca, validity, {
    subject: subjectOf(commonNameOf(names[0]!)),
    publicKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(roles.map((role) => PURPOSES[role])),
      new x509.SubjectAlternativeNameExtension([...names]),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
    ],
  });
}

/** Returns a PKCS #10 request for a P-256 key, in base64. */
export async function createRequest(key: KeyObject): Promise<string> {
  const pkcs8 = new Uint8Array(key.export({ type: "pkcs8", format: "der" }));
  const spki = new Uint8Array(createPublicKey(key).export({ type: "spki", format: "der" }));
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: subjectOf("edge"),
    signingAlgorithm: signingAlgorithm(key)!,
    keys: {
      privateKey: await crypto.subtle.importKey("pkcs8", pkcs8, NEW_KEY, false, ["sign"]),
      publicKey: await crypto.subtle.importKey("spki", spki, NEW_KEY, true, ["verify"]),
    },
  });
  return request.toString("base64");
}

/** Returns the SPKI of the P-256 key that signed a PKCS #10 request, or undefined if none did. */
export async function requestedKey(der: Uint8Array): Promise<Uint8Array<ArrayBuffer> | undefined> {
  try {
    const request = new x509.Pkcs10CertificateRequest(new Uint8Array(der));
    // This rejects a point that is not on the curve, and gives each key one encoding and hash.
    const spki = Buffer.from(request.publicKey.rawData);
    const jwk = createPublicKey({ key: spki, format: "der", type: "spki" }).export({
      format: "jwk",
    });
    const key = await crypto.subtle.importKey("jwk", jwk, NEW_KEY, true, ["verify"]);
    if (!await request.verify()) return undefined;
    return new Uint8Array(await crypto.subtle.exportKey("spki", key));
  } catch {
    return undefined;
  }
}

/** Signs a copy of `old` with new dates and a new serial number. */
export function signAgain(
  ca: KeyPair,
  old: X509Certificate,
  validity: Validity,
): Promise<X509Certificate> {
  const { subjectName: subject, publicKey, extensions } = parse(old);
  const kept = extensions.filter((one) => !(one instanceof x509.AuthorityKeyIdentifierExtension));
  return signWith(ca, validity, { subject, publicKey, extensions: kept });
}

/** The parts of a certificate that do not depend on its issuer. */
interface Content {
  readonly subject: x509.Name;
  readonly publicKey: x509.PublicKeyType;
  readonly extensions: readonly x509.Extension[];
}

async function signWith(
  ca: KeyPair,
  validity: Validity,
  { extensions, ...content }: Content,
): Promise<X509Certificate> {
  const issuer = parse(ca.certificate);
  const algorithm = signingAlgorithm(ca.key)!;
  const pkcs8 = new Uint8Array(ca.key.export({ type: "pkcs8", format: "der" }));
  // A CA may have derived its key identifier by any method, so prefer the one that it states.
  const { keyId } = issuer.getExtension(x509.SubjectKeyIdentifierExtension) ??
    await x509.SubjectKeyIdentifierExtension.create(issuer.publicKey);
  const { rawData } = await x509.X509CertificateGenerator.create({
    ...content,
    ...datesOf(validity),
    issuer: issuer.subjectName,
    signingAlgorithm: algorithm,
    signingKey: await crypto.subtle.importKey("pkcs8", pkcs8, algorithm, false, ["sign"]),
    extensions: [...extensions, new x509.AuthorityKeyIdentifierExtension(keyId)],
  });
  return new X509Certificate(Buffer.from(rawData));
}

export async function generateKey(): Promise<
  { readonly keys: CryptoKeyPair; readonly key: KeyObject }
> {
  const keys = await crypto.subtle.generateKey(NEW_KEY, true, ["sign", "verify"]);
  const pkcs8 = Buffer.from(await crypto.subtle.exportKey("pkcs8", keys.privateKey));
  return { keys, key: createPrivateKey({ key: pkcs8, format: "der", type: "pkcs8" }) };
}

/** Peers ignore the common name, but show it in messages. */
function commonNameOf({ value }: AltName): string {
  return value.length > MAX_COMMON_NAME ? `${value.slice(0, MAX_COMMON_NAME - 3)}...` : value;
}

/** The typed form keeps the library from interpreting `#`, quotes and backslashes. */
function subjectOf(commonName: string): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: commonName }] }]);
}

function datesOf({ notBefore, notAfter }: Validity): { notBefore: Date; notAfter: Date } {
  const toSecond = (time: number): Date => new Date(time - time % 1000);
  return { notBefore: toSecond(notBefore), notAfter: toSecond(notAfter) };
}

function parse({ raw }: X509Certificate): x509.X509Certificate {
  return new x509.X509Certificate(new Uint8Array(raw));
}

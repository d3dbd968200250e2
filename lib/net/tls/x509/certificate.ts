/** Parses a certificate into the fields that verification needs (RFC 5280, section 4). */
import { Buffer } from "node:buffer";
import { AsnConvert, AsnParser, BitString } from "@peculiar/asn1-schema";
import * as pkix from "@peculiar/asn1-x509";
import type { BaseBlock } from "asn1js";
import { bytesOf, decodeDer, elementsOf } from "./der.ts";

/** The side of a TLS connection that presents a certificate. */
export type Role = "server" | "client";

/** Decoded extensions; each is undefined if absent. */
export interface Extensions {
  readonly basicConstraints: pkix.BasicConstraints | undefined;
  readonly keyUsage: readonly pkix.KeyUsageType[] | undefined;
  readonly extendedKeyUsage: readonly string[] | undefined;
  /** Bit 0: TLS client. Bit 1: TLS server. */
  readonly netscapeType: number | undefined;
  readonly altNames: readonly pkix.GeneralName[] | undefined;
  readonly nameConstraints: pkix.NameConstraints | undefined;
  readonly subjectKeyId: pkix.SubjectKeyIdentifier | undefined;
  readonly authorityKeyId: pkix.AuthorityKeyIdentifier | undefined;
  /** OIDs of the extensions that a verifier must enforce, and that we do not implement. */
  readonly unsupported: readonly string[];
}

/** A well-formed certificate. Parsing implies no trust. */
export interface Certificate extends Extensions {
  readonly der: Buffer;
  readonly fields: pkix.TBSCertificate;
  readonly signedBytes: Buffer;
  readonly signature: Buffer;
  readonly issuerDer: Buffer;
  readonly subjectDer: Buffer;
  readonly publicKeyDer: Buffer;
}

/** Maximum total DER size of the cached certificates, in bytes. */
const CACHE_SIZE = 256 * 1024;

/** Least recently used first. Parsing costs more than the rest of a handshake. */
const cache = new Map<string, Certificate>();
let cachedBytes = 0;

/** Parses a DER certificate, or returns the reason why it is malformed. */
export function parseCertificate(bytes: Uint8Array): Certificate | string {
  const key = Buffer.from(bytes).toString("latin1");
  let certificate: Certificate;
  try {
    certificate = cache.get(key) ?? decode(Uint8Array.from(bytes));
  } catch (error) {
    return (error as Error).message;
  }
  if (!cache.delete(key)) cachedBytes += key.length;
  cache.set(key, certificate);
  for (const oldest of cache.keys()) {
    if (cachedBytes <= CACHE_SIZE) break;
    cache.delete(oldest);
    cachedBytes -= oldest.length;
  }
  return certificate;
}

/** Whether subject and issuer are the same name; the keys may still differ. */
export function isSelfIssued({ subjectDer, issuerDer }: Certificate): boolean {
  return subjectDer.equals(issuerDer);
}

/** Whether the extended key usage, if present, includes the role. */
export function allowsRole({ extendedKeyUsage }: Certificate, role: Role): boolean {
  const purpose = role === "server" ? pkix.id_kp_serverAuth : pkix.id_kp_clientAuth;
  return extendedKeyUsage?.includes(purpose) ?? true;
}

/** OID of the common name attribute. */
export const COMMON_NAME = "2.5.4.3";

/** Returns the values of one attribute type in a distinguished name, or of all types. */
export function attributesOf(name: pkix.Name, oid?: string): string[] {
  return [...name].flatMap((part) => [...part])
    .filter(({ type }) => oid === undefined || type === oid).map(({ value }) => value.toString());
}

/** Shortens a distinguished name for messages. */
export function displayName(name: pkix.Name): string {
  return (attributesOf(name, COMMON_NAME)[0] ?? attributesOf(name).join(", ")).slice(0, 200);
}

function decode(bytes: Uint8Array): Certificate {
  const root = decodeDer(bytes);
  const { tbsCertificate: fields, signatureValue } = AsnParser.fromASN(root, pkix.Certificate);
  checkLayout(root);
  const [signed, outerAlgorithm, signatureBits] = elementsOf(root);
  const parts = elementsOf(signed!).map(bytesOf);
  const [, algorithm, issuer, , subject, publicKey] = parts.slice(parts[0]![0] === 0xa0 ? 1 : 0);
  if (!bytesOf(outerAlgorithm!).equals(algorithm!)) {
    throw new Error("its two signature algorithm fields differ");
  }
  if (bytesOf(signatureBits!)[1 + signatureBits!.lenBlock.blockLength] !== 0) {
    throw new Error("its signature has unused bits");
  }
  return {
    der: bytesOf(root),
    fields,
    signedBytes: bytesOf(signed!),
    signature: Buffer.from(signatureValue),
    issuerDer: issuer!,
    subjectDer: subject!,
    publicKeyDer: publicKey!,
    ...decodeExtensions([...fields.extensions ?? []]),
  };
}

/** The library ignores surplus elements in a sequence; the runtime does not (see `der.ts`). */
function checkLayout(root: BaseBlock): void {
  const expect = (block: BaseBlock, tags: RegExp): readonly BaseBlock[] => {
    const elements = elementsOf(block);
    if (tags.test(elements.map((one) => bytesOf(one).toString("hex", 0, 1)).join(" "))) {
      return elements;
    }
    throw new Error("unexpected fields");
  };
  const [signed] = expect(root, /^30 30 03$/);
  const fields = expect(signed!, /^(a0 )?02( 30){5}( 81)?( 82)?( a3)?$/);
  const tagged = (tag: number) => fields.filter((one) => bytesOf(one)[0] === tag);
  const [, , validity, , publicKey] = tagged(0x30);
  expect(validity!, /^1[78] 1[78]$/);
  expect(publicKey!, /^30 03$/);
  for (const version of tagged(0xa0)) expect(version, /^02$/);
  for (const list of tagged(0xa3).flatMap((one) => expect(one, /^30$/))) {
    for (const extension of elementsOf(list)) expect(extension, /^06( 01)? 04$/);
  }
}

const NETSCAPE_TYPE = "2.16.840.1.113730.1.1";

/** Extensions that may be critical. Policies need no check, because any policy is acceptable. */
const SUPPORTED: readonly string[] = [
  pkix.id_ce_basicConstraints,
  pkix.id_ce_keyUsage,
  pkix.id_ce_extKeyUsage,
  pkix.id_ce_subjectAltName,
  pkix.id_ce_nameConstraints,
  pkix.id_ce_certificatePolicies,
  pkix.id_ce_cRLDistributionPoints,
  NETSCAPE_TYPE,
];

/** Binding even if not marked critical: IP and AS delegation (RFC 3779), proxy certificates. */
const ALWAYS_CRITICAL = ["1.3.6.1.5.5.7.1.7", "1.3.6.1.5.5.7.1.8", "1.3.6.1.5.5.7.1.14"];

/** The last value of each known extension. The certificates of one CA repeat all but their names. */
const lastExtensions = new Map<string, { readonly der: Buffer; readonly value: unknown }>();

/** Certificates may share the result, so it must not be modified. */
function decodeExtension<T>(oid: string, bytes: ArrayBuffer, type: new () => T): T {
  const der = Buffer.from(bytes);
  const last = lastExtensions.get(oid);
  if (last?.der.equals(der)) return last.value as T;
  const value: T = AsnParser.fromASN(decodeDer(bytes), type);
  lastExtensions.set(oid, { der, value });
  return value;
}

function decodeExtensions(list: readonly pkix.Extension[]): Extensions {
  const values = new Map(list.map(({ extnID, extnValue }) => [extnID, extnValue.buffer]));
  if (values.size !== list.length) throw new Error("an extension is repeated");
  const read = <T>(
    oid: string,
    type: new () => T,
    isValid?: (value: T) => boolean,
  ): T | undefined => {
    const bytes = values.get(oid);
    if (bytes === undefined) return undefined;
    try {
      const value = decodeExtension(oid, bytes, type);
      if (isValid?.(value) === false) throw new Error("invalid value");
      return value;
    } catch (cause) {
      throw new Error(`extension ${oid} cannot be decoded`, { cause });
    }
  };
  // Decoding must not have dropped a subtree or rounded a netmask.
  const isExact = (value: pkix.NameConstraints): boolean =>
    Buffer.from(AsnConvert.serialize(value)).equals(
      Buffer.from(values.get(pkix.id_ce_nameConstraints)!),
    );
  read(pkix.id_ce_cRLDistributionPoints, pkix.CRLDistributionPoints);
  return {
    basicConstraints: read(
      pkix.id_ce_basicConstraints,
      pkix.BasicConstraints,
      (value) => (value.pathLenConstraint ?? 0) >= 0,
    ),
    keyUsage: read(pkix.id_ce_keyUsage, pkix.KeyUsage)?.toJSON(),
    extendedKeyUsage: read(pkix.id_ce_extKeyUsage, pkix.ExtendedKeyUsage),
    netscapeType: read(NETSCAPE_TYPE, BitString)?.toNumber(),
    altNames: read(pkix.id_ce_subjectAltName, pkix.SubjectAlternativeName),
    nameConstraints: read(pkix.id_ce_nameConstraints, pkix.NameConstraints, isExact),
    subjectKeyId: read(pkix.id_ce_subjectKeyIdentifier, pkix.SubjectKeyIdentifier),
    authorityKeyId: read(pkix.id_ce_authorityKeyIdentifier, pkix.AuthorityKeyIdentifier),
    unsupported: list.filter(({ extnID, critical }) =>
      critical ? !SUPPORTED.includes(extnID) : ALWAYS_CRITICAL.includes(extnID)
    ).map(({ extnID }) => extnID),
  };
}

/** Parses a certificate into the fields that verification needs (RFC 5280, section 4). */
import { Buffer } from "node:buffer";
import {
  AsnBitStringConverter,
  AsnBooleanConverter,
  AsnConvert,
  AsnIntegerArrayBufferConverter,
  AsnIntegerConverter,
  AsnObjectIdentifierConverter,
  AsnParser,
  AsnUTCTimeConverter,
  BitString,
  type IAsnConverter,
} from "@peculiar/asn1-schema";
import * as pkix from "@peculiar/asn1-x509";
import { cachedByIdentity } from "../../../../base/util/cached_by_identity.ts";
import { cachedByBytes } from "./cached_by_bytes.ts";
import { asBuffer, decodeDer, type DerValue, splitDer } from "./der.ts";

/** The side of a TLS connection that presents a certificate. */
export type TlsRole = "server" | "client";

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
  readonly fields: Omit<pkix.TBSCertificate, "issuerUniqueID" | "subjectUniqueID" | "extensions">;
  readonly hasUniqueIds: boolean;
  readonly signedBytes: Buffer;
  readonly signature: Buffer;
  readonly issuerDer: Buffer;
  readonly subjectDer: Buffer;
  readonly publicKeyDer: Buffer;
}

/** Maximum total DER size of the cached certificates, in bytes. */
const CACHE_SIZE = 256 * 1024;

/** The same for each type of field. The certificates of one CA repeat most of their fields. */
const FIELD_CACHE_SIZE = 4 * 1024;

const cachedCertificate = cachedByBytes(CACHE_SIZE, decode);

/** Parses a DER certificate, or returns the reason why it is malformed. */
export function parseCertificate(bytes: Uint8Array): Certificate | string {
  try {
    return cachedCertificate(asBuffer(bytes));
  } catch (error) {
    return (error as Error).message;
  }
}

/** Whether subject and issuer are the same name; the keys may still differ. */
export function isSelfIssued({ subjectDer, issuerDer }: Certificate): boolean {
  return subjectDer.equals(issuerDer);
}

/** Whether the extended key usage, if present, includes the role. */
export function allowsRole({ extendedKeyUsage }: Certificate, role: TlsRole): boolean {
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

/** Decodes field by field, so that a field which another certificate had is not decoded again. */
function decode(bytes: Uint8Array): Certificate {
  const root = splitDer(bytes);
  if (root.tag !== SEQUENCE) throw new Error("unexpected tag");
  const [signed, outerAlgorithm, signatureBits] = elementsIn(root, /^30 30 03$/);
  const parts = elementsIn(signed!, /^(a0 )?02( 30){5}( 81)?( 82)?( a3)?$/);
  const tagged = (wanted: number) => parts.filter(({ tag }) => tag === wanted);
  const [version] = tagged(0xa0).flatMap((one) => elementsIn(one, /^02$/));
  const [serialNumber] = tagged(0x02);
  const [algorithm, issuer, validity, subject, publicKey] = tagged(SEQUENCE);
  const [notBefore, notAfter] = elementsIn(validity!, /^1[78] 1[78]$/).map(decodeTime);
  const [keyAlgorithm, keyBits] = elementsIn(publicKey!, /^30 03$/);
  const [extensions] = tagged(0xa3).flatMap((one) => elementsIn(one, /^30$/));
  if (!outerAlgorithm!.der.equals(algorithm!.der)) {
    throw new Error("its two signature algorithm fields differ");
  }
  if (signatureBits!.content[0] !== 0) throw new Error("its signature has unused bits");
  return {
    der: root.der,
    fields: {
      version: version ? decodeVersion(version.der) as pkix.Version : pkix.Version.v1,
      serialNumber: convert(serialNumber!.der, AsnIntegerArrayBufferConverter),
      signature: decodeAs(algorithm!.der, pkix.AlgorithmIdentifier),
      issuer: decodeAs(issuer!.der, pkix.Name),
      validity: { notBefore: notBefore!, notAfter: notAfter! },
      subject: decodeAs(subject!.der, pkix.Name),
      subjectPublicKeyInfo: {
        algorithm: decodeAs(keyAlgorithm!.der, pkix.AlgorithmIdentifier),
        subjectPublicKey: convert(keyBits!.der, AsnBitStringConverter),
      },
    },
    hasUniqueIds: parts.some(({ tag }) => tag === 0x81 || tag === 0x82),
    signedBytes: signed!.der,
    signature: asBuffer(signatureBits!.content.subarray(1)),
    issuerDer: issuer!.der,
    subjectDer: subject!.der,
    publicKeyDer: publicKey!.der,
    ...decodeExtensions(extensions?.elements.map(splitExtension) ?? []),
  };
}

const SEQUENCE = 0x30;

/** Throws unless the tags match. The runtime allows no surplus element either (see `der.ts`). */
function elementsIn({ elements }: DerValue, tags: RegExp): readonly DerValue[] {
  const found = elements.map(({ tag }) => tag.toString(16).padStart(2, "0"));
  if (!tags.test(found.join(" "))) throw new Error("unexpected fields");
  return elements;
}

/** The caller must have checked that the tag fits the converter. */
function convert<T>(der: Buffer, converter: IAsnConverter<T>): T {
  return converter.fromASN(decodeDer(der));
}

function cachedConverter<T>(converter: IAsnConverter<T>): (der: Buffer) => T {
  return cachedByBytes(FIELD_CACHE_SIZE, (der) => convert(der, converter));
}

const decodeVersion = cachedConverter(AsnIntegerConverter);
const decodeBoolean = cachedConverter(AsnBooleanConverter);
const decodeOid = cachedConverter(AsnObjectIdentifierConverter);

/** The converter also reads a GeneralizedTime. */
function decodeTime({ der }: DerValue): pkix.Time {
  return new pkix.Time(convert(der, AsnUTCTimeConverter));
}

const decoderOf = cachedByIdentity((type: new () => unknown) =>
  cachedByBytes(FIELD_CACHE_SIZE, (der) => AsnParser.fromASN(decodeDer(der), type))
);

/** Certificates may share the result, so it must not be modified. */
function decodeAs<T>(der: Buffer, type: new () => T): T {
  return decoderOf(type)(der) as T;
}

interface Extension {
  readonly oid: string;
  readonly isCritical: boolean;
  readonly value: Buffer;
}

function splitExtension(extension: DerValue): Extension {
  if (extension.tag !== SEQUENCE) throw new Error("unexpected tag");
  const parts = elementsIn(extension, /^06( 01)? 04$/);
  return {
    oid: decodeOid(parts[0]!.der),
    isCritical: parts.length === 3 && decodeBoolean(parts[1]!.der),
    value: asBuffer(parts.at(-1)!.content),
  };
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

function decodeExtensions(list: readonly Extension[]): Extensions {
  const values = new Map(list.map(({ oid, value }) => [oid, value]));
  if (values.size !== list.length) throw new Error("an extension is repeated");
  const read = <T>(
    oid: string,
    type: new () => T,
    isValid?: (value: T) => boolean,
  ): T | undefined => {
    const bytes = values.get(oid);
    if (bytes === undefined) return undefined;
    try {
      const value = decodeAs(bytes, type);
      if (isValid?.(value) === false) throw new Error("invalid value");
      return value;
    } catch (cause) {
      throw new Error(`extension ${oid} cannot be decoded`, { cause });
    }
  };
  // Decoding must not have dropped a subtree or rounded a netmask.
  const isExact = (value: pkix.NameConstraints): boolean =>
    Buffer.from(AsnConvert.serialize(value)).equals(values.get(pkix.id_ce_nameConstraints)!);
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
    unsupported: list.filter(({ oid, isCritical }) =>
      isCritical ? !SUPPORTED.includes(oid) : ALWAYS_CRITICAL.includes(oid)
    ).map(({ oid }) => oid),
  };
}

/** Compares the parser and the signature check with simpler and slower ones, on mutated input. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { constants, generateKeyPairSync, sign, verify } from "node:crypto";
import * as rsa from "@peculiar/asn1-rsa";
import { AsnConvert, AsnParser } from "@peculiar/asn1-schema";
import * as pkix from "@peculiar/asn1-x509";
import {
  type Certificate,
  parseCertificate,
} from "../../../../../lib/core/net/tls/x509/certificate.ts";
import { decodeDer, splitDer } from "../../../../../lib/core/net/tls/x509/der.ts";
import { signatureFault } from "../../../../../lib/core/net/tls/x509/signature.ts";
import { Chance } from "../../../../interop/validation/chance.ts";
import { scaled } from "../../../../scale.ts";
import { hex, mutateDer, wrap } from "./der_mutation.ts";

const text = (tag: number, value: string): Buffer => wrap(tag, Buffer.from(value));
const name = (value: string): Buffer =>
  wrap(0x30, wrap(0x31, wrap(0x30, hex("0603550403"), text(0x0c, value))));
const ECDSA_SHA256 = hex("300a06082a8648ce3d040302");

/** The signed fields of a certificate that is the same in every run. */
const FIELDS = [
  hex("a003020102"),
  hex("02021234"),
  ECDSA_SHA256,
  name("issuer"),
  wrap(0x30, text(0x17, "200101000000Z"), text(0x18, "20600101000000Z")),
  name("subject"),
  wrap(0x30, hex("301306072a8648ce3d020106082a8648ce3d030107"), hex("0303000401")),
  wrap(
    0xa3,
    wrap(
      0x30,
      hex("300e0603551d0f0101ff040403020780"),
      wrap(0x30, hex("0603551d11"), wrap(0x04, wrap(0x30, text(0x82, "a.example")))),
      hex("300b06022a030101ff04020500"),
    ),
  ),
];

function assemble(fields: readonly Buffer[], signature: Uint8Array = hex("01")): Buffer {
  return wrap(0x30, wrap(0x30, ...fields), fields[2]!, wrap(0x03, hex("00"), signature));
}

Deno.test("certificate: is parsed only if the library reads all of it alike", () => {
  const chance = new Chance(1);
  const count = scaled(6000, 600);
  let accepted = 0;
  for (let round = 0; round < count; round++) {
    const der = mutateDer(chance, assemble(FIELDS));
    const parsed = parseCertificate(der);
    if (typeof parsed === "string") continue;
    accepted++;
    const whole = AsnParser.fromASN(decodeDer(der), pkix.Certificate);
    const { issuerUniqueID, subjectUniqueID, extensions, ...fields } = whole.tbsCertificate;
    const comparable = ({ validity, ...rest }: Certificate["fields"]) => ({
      ...rest,
      subjectPublicKeyInfo: { ...rest.subjectPublicKeyInfo },
      dates: [validity.notBefore.getTime(), validity.notAfter.getTime()],
    });
    const message = der.toString("hex");
    assertEquals(comparable(parsed.fields), comparable(fields), message);
    assertEquals(parsed.hasUniqueIds, Boolean(issuerUniqueID ?? subjectUniqueID), message);
    assertEquals(parsed.signature, Buffer.from(whole.signatureValue), message);
    const unknown = [...extensions ?? []].filter(({ critical, extnID }) =>
      critical && !extnID.startsWith(`${pkix.id_ce}.`)
    );
    assert(unknown.every(({ extnID }) => parsed.unsupported.includes(extnID)), message);
  }
  assert(accepted > count / 10 && accepted < count / 2, `${accepted} of ${count} were accepted`);
});

Deno.test("certificate: an extension may have exactly the tags that the library reads", () => {
  for (let tag = 0; tag < 256; tag++) {
    const der = assemble(FIELDS.with(7, wrap(0xa3, wrap(0x30, wrap(tag, hex("06022a030400"))))));
    const readWhole = () => AsnParser.fromASN(decodeDer(der), pkix.Certificate);
    if (typeof parseCertificate(der) === "string") assertThrows(readWhole);
    else assertEquals(readWhole().tbsCertificate.extensions!.length, 1);
  }
});

Deno.test("certificate: the limits on depth and on values apply to the whole of it", () => {
  const isParsed = (...parameters: Buffer[]): boolean => {
    const publicKey = wrap(0x30, wrap(0x30, hex("06022a03"), ...parameters), hex("030100"));
    const der = assemble(FIELDS.with(6, publicKey));
    if (typeof parseCertificate(der) !== "string") return true;
    assertThrows(() => decodeDer(der));
    return false;
  };
  const nested = (depth: number): Buffer =>
    depth === 0 ? hex("0500") : wrap(0x30, nested(depth - 1));
  assertEquals([isParsed(nested(96)), isParsed(nested(97))], [true, false]);
  const nulls = (count: number): Buffer => hex("0500".repeat(count));
  assertEquals([isParsed(nulls(9960)), isParsed(nulls(9961))], [true, false]);
});

function parsed(der: Buffer): Certificate {
  const certificate = parseCertificate(der);
  assert(typeof certificate !== "string", String(certificate));
  return certificate;
}

Deno.test("signature: an ECDSA signature passes exactly if node:crypto accepts its encoding", async () => {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const issuer = parsed(
    assemble(FIELDS.with(6, publicKey.export({ type: "spki", format: "der" }))),
  );
  const signed = wrap(0x30, ...FIELDS);
  const valid = sign("sha256", signed, privateKey);
  const [r, s] = splitDer(valid).elements;
  const tooLarge = wrap(0x30, wrap(0x02, hex("01"), r!.content.subarray(-32)), s!.der);
  const chance = new Chance(2);
  const mutated = Array.from({ length: scaled(600, 60) }, () => mutateDer(chance, valid));
  assertEquals(await signatureFault(parsed(assemble(FIELDS, valid)), issuer), undefined);
  for (const signature of [tooLarge, ...mutated]) {
    const fault = await signatureFault(parsed(assemble(FIELDS, signature)), issuer);
    const expected = verify("sha256", signed, publicKey, signature);
    assertEquals(fault === undefined, expected, signature.toString("hex"));
  }
});

Deno.test("signature: RSA-PSS needs the exact salt length, and not one that wraps to it", async () => {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const issuer = parsed(
    assemble(FIELDS.with(6, publicKey.export({ type: "spki", format: "der" }))),
  );
  const passes = async (saltLength: number): Promise<boolean> => {
    const maskGenAlgorithm = new pkix.AlgorithmIdentifier({
      algorithm: rsa.id_mgf1,
      parameters: AsnConvert.serialize(rsa.sha256),
    });
    const parameters = AsnConvert.serialize(
      new rsa.RsaSaPssParams({ hashAlgorithm: rsa.sha256, maskGenAlgorithm, saltLength }),
    );
    const algorithm = new pkix.AlgorithmIdentifier({ algorithm: rsa.id_RSASSA_PSS, parameters });
    const fields = FIELDS.with(2, Buffer.from(AsnConvert.serialize(algorithm)));
    const key = { key: privateKey, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 };
    const certificate = parsed(assemble(fields, sign("sha256", wrap(0x30, ...fields), key)));
    return await signatureFault(certificate, issuer) === undefined;
  };
  assertEquals(await Promise.all([32, 31, -2, 2 ** 32 + 32].map(passes)), [
    true,
    false,
    false,
    false,
  ]);
});

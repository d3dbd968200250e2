/**
 * The matrix of certificate chains. Every valid leaf is for `peer.example.org`.
 *
 * @module
 */
import { DAY, LONG_AGO, stamp } from "./certificates.ts";
import type { ChainCase, Spec } from "./chain_builder.ts";

const SAN = "subjectAltName=DNS:peer.example.org";
const CA = "basicConstraints=critical,CA:TRUE";
const NO_KEY_ID = "authorityKeyIdentifier=none";

const bare = (...extensions: string[]): Spec => ({ extensions });
const ca = (...more: string[]): Spec => bare(CA, ...more);
const leaf = (...more: string[]): Spec => bare(SAN, ...more);
const valid = (...specs: Spec[]): ChainCase => ({ specs });
const refused = (refusal: RegExp, ...specs: Spec[]): ChainCase => ({ specs, refusal });
const stricter = (refusal: RegExp, ...specs: Spec[]): ChainCase => ({
  specs,
  refusal,
  stricter: true,
});

const V1 = bare();
const EXPIRED = { signing: ["-startdate", LONG_AGO, "-enddate", "20210101000000Z"] };
/** A second root with the trusted root's name. */
const IMPOSTOR: Spec = { ...ca(), subject: "/CN=cert0", issuer: 1 };
const FORGED = /signature that does not match the key of cert0/;
const VIOLATION = /name constraints that the chain violates/;

type Cases = Readonly<Record<string, ChainCase>>;

/** Returns three cases that apply `change` to the root, the intermediate and the leaf. */
function atEveryLevel(
  name: string,
  change: Partial<Spec>,
  result: Omit<ChainCase, "specs">,
): Cases {
  return Object.fromEntries(["root", "intermediate", "leaf"].map((level, index) => {
    const specs = [ca(), ca(), leaf()];
    const extensions = [...specs[index]!.extensions, ...change.extensions ?? []];
    return [`${name}: ${level}`, {
      specs: specs.with(index, { ...change, extensions }),
      ...result,
    }];
  }));
}

function signedWith(key: string, hash: string, ...options: string[]): Spec[] {
  const signing = ["-md", hash, ...options.flatMap((one) => ["-sigopt", one])];
  return [{ ...ca(), key }, { ...leaf(), signing }];
}

/** Returns one case with a name that the constraint allows, and one with a name it forbids. */
function constraint(rule: string, allowed: string, forbidden: string): Cases {
  const chain = (
    name: string,
  ) => [ca(), ca(`nameConstraints=critical,${rule}`), bare(`${SAN},${name}`)];
  return {
    [`${rule} allows ${allowed}`]: valid(...chain(allowed)),
    [`${rule} forbids ${forbidden}`]: refused(VIOLATION, ...chain(forbidden)),
  };
}

const PSS = ["rsa_padding_mode:pss", "rsa_pss_saltlen:digest"];
const ONLY_LAB = ca("nameConstraints=permitted;DNS:lab.example.org");
const ONLY_EDGE = ca("nameConstraints=permitted;dirName:dn", "[dn]", "O=Edge");

/** The chains, by description. */
export const CHAINS: Cases = {
  "signed by the root": valid(ca(), leaf()),
  "six intermediates": valid(...Array.from({ length: 7 }, () => ca()), leaf()),
  "twelve intermediates": stricter(/too long/, ...Array.from({ length: 13 }, () => ca()), leaf()),
  "unordered, with duplicates": { ...valid(ca(), ca(), ca(), leaf()), send: [0, 3, 1, 2, 1] },
  "missing intermediate": { ...refused(/must also send its/, ca(), ca(), leaf()), send: [] },
  "intermediate in the bundle": { ...valid(ca(), ca(), leaf()), trust: [0, 1], send: [] },
  "only the intermediate is trusted": { ...valid(ca(), ca(), leaf()), trust: [1] },
  "trusted intermediate of an expired trusted root": {
    ...refused(/cert0 expired/, { ...ca(), ...EXPIRED }, ca(), leaf()),
    trust: [0, 1],
  },
  "trusted self-signed leaf": valid(leaf("keyUsage=digitalSignature")),
  "trusted self-signed CA as leaf": valid(ca(SAN)),
  "expired self-signed leaf": refused(/expired/, { ...ca(SAN), ...EXPIRED }),
  "untrusted self-signed leaf": refused(/self-signed/, ca(), { ...ca(SAN), issuer: 1 }),
  "other root": refused(/\(cert1\)/, ca(), { ...ca(), issuer: 1 }, leaf()),
  "renewed root beside the expired one": {
    ...valid({ ...ca(), ...EXPIRED }, { ...IMPOSTOR, keyOf: 0 }, leaf()),
    trust: [0, 1],
  },
  "renewed intermediate beside an expired trusted one": {
    ...refused(
      /cert1 expired/,
      ca(),
      { ...ca(), ...EXPIRED },
      { ...ca(), subject: "/CN=cert1", keyOf: 1, issuer: 0 },
      leaf(),
    ),
    trust: [0, 1],
    send: [2],
  },
  "two trusted roots of one name": { ...valid(ca(), IMPOSTOR, leaf()), trust: [0, 1] },
  "expired cross-signature of a trusted root": {
    ...valid(
      ca(),
      { ...ca(), issuer: 1 },
      { ...ca(), ...EXPIRED, subject: "/CN=cert0", keyOf: 0 },
      leaf(),
    ),
  },
  "CAs that sign each other": {
    ...valid(ca(), ca(), { ...ca(), subject: "/CN=cert0", keyOf: 0 }, leaf()),
    trust: [1, 2],
    send: [],
  },
  "forged issuer": refused(/different key/, ca(), IMPOSTOR, leaf()),
  "forged issuer without key identifier": refused(FORGED, ca(), IMPOSTOR, leaf(NO_KEY_ID)),
  "forged issuer of a v1 intermediate": refused(FORGED, ca(), IMPOSTOR, V1, leaf(NO_KEY_ID)),
  "wrong key identifier": refused(/different key/, ca(), leaf("2.5.29.35=DER:3003800101")),
  "issuer and serial as key identifier": valid(ca(), leaf("authorityKeyIdentifier=issuer:always")),
  "leaf with its CA's subject": valid(ca(), { ...leaf(), subject: "/CN=cert0" }),
  "leaf with its CA's subject and no key identifier": refused(/same subject/, ca(), {
    ...leaf(NO_KEY_ID),
    subject: "/CN=cert0",
  }),
  "empty subject": valid(ca(), { ...bare(SAN.replace("=", "=critical,")), subject: "/" }),
  "non-ASCII names": valid({ ...ca(), subject: "/O=Zürich+OU=東京/DC=org" }, leaf()),
  "valid until 9999": valid(ca(), { ...leaf(), signing: ["-enddate", "99991231235959Z"] }),
  "extensions of a public certificate": valid(
    ca(),
    ca("extendedKeyUsage=serverAuth,clientAuth"),
    leaf(
      "basicConstraints=critical,CA:FALSE",
      "certificatePolicies=2.23.140.1.2.1",
      "crlDistributionPoints=URI:http://ca.example/a.crl",
      "authorityInfoAccess=OCSP;URI:http://ca.example",
      "1.2.3.4=DER:ffff",
    ),
  ),
  "other kinds of name": valid(
    ca(),
    bare(`${SAN},otherName:1.3.6.1.4.1.311.20.2.3;UTF8:a@b,RID:1.2.3,dirName:dn`, "[dn]", "O=x"),
  ),
  "explicit CA:FALSE": valid(ca(), leaf("2.5.29.19=DER:3003010100")),
  "v1 root": valid(V1, leaf(NO_KEY_ID)),
  "v1 intermediate": refused(/cert1 is not X.509 v3/, ca(), V1, leaf(NO_KEY_ID)),
  "v1 leaf": stricter(/is not X.509 v3/, ca(), V1),
  "CA as leaf": stricter(/is a CA certificate/, ca(), ca(SAN)),
  "CA:FALSE root": refused(/cert0 is not a CA/, bare("basicConstraints=CA:FALSE"), leaf()),
  "CA:FALSE intermediate": refused(
    /cert1 is not a CA/,
    ca(),
    bare("basicConstraints=CA:FALSE"),
    leaf(),
  ),
  "leaf as intermediate": refused(/cert1 is not a CA/, ca(), leaf(), leaf()),
  "root with only keyCertSign": valid(bare("keyUsage=keyCertSign"), leaf()),
  "intermediate with only keyCertSign": refused(
    /not a CA/,
    ca(),
    bare("keyUsage=keyCertSign"),
    leaf(),
  ),
  "path length met": valid(bare(`${CA},pathlen:1`), bare(`${CA},pathlen:0`), leaf()),
  "path length of the root": refused(/path length/, bare(`${CA},pathlen:0`), ca(), leaf()),
  "path length of an intermediate": refused(
    /path length/,
    ca(),
    bare(`${CA},pathlen:0`),
    ca(),
    leaf(),
  ),
  "key rollover within path length": valid(bare(`${CA},pathlen:0`), {
    ...ca(),
    subject: "/CN=cert0",
  }, leaf()),
  ...atEveryLevel("expired", EXPIRED, { refusal: /expired on 2021-01-01T00:00:00Z/ }),
  ...atEveryLevel(
    "not yet valid",
    { signing: ["-startdate", stamp(DAY)] },
    { refusal: /not valid before/ },
  ),
  ...atEveryLevel("serverAuth", bare("extendedKeyUsage=serverAuth"), {
    refusal: /lacks clientAuth/,
    validFor: "server",
  }),
  ...atEveryLevel("clientAuth", bare("extendedKeyUsage=clientAuth"), {
    refusal: /lacks serverAuth/,
    validFor: "client",
  }),
  ...atEveryLevel("wrong key usage", bare("keyUsage=cRLSign"), { refusal: /key usage without/ }),
  ...atEveryLevel("unknown critical extension", bare("1.2.3.4=critical,DER:0500"), {
    refusal: /unsupported critical extension/,
  }),
  ...atEveryLevel("malformed extension", bare("2.5.29.37=DER:0500"), { refusal: /malformed/ }),
  "any extended key usage": refused(
    /extended key usage/,
    ca(),
    leaf("extendedKeyUsage=anyExtendedKeyUsage"),
  ),
  "keyEncipherment": {
    ...refused(/digitalSignature/, ca(), leaf("keyUsage=keyEncipherment")),
    validFor: "server",
  },
  "Netscape type": { ...refused(/Netscape/, ca(), leaf("nsCertType=server")), validFor: "server" },
  "policy constraints": stricter(
    /2.5.29.36/,
    ca(),
    ca("policyConstraints=critical,requireExplicitPolicy:0"),
    leaf(),
  ),
  "policy constraints of the root": valid(ca("inhibitAnyPolicy=critical,0"), leaf()),
  "BER length in an extension": stricter(/malformed/, ca(), leaf("2.5.29.19=DER:308100")),
  ...constraint("permitted;DNS:example.org", "DNS:EXAMPLE.org", "DNS:notexample.org"),
  ...constraint("permitted;DNS:.example.org", "DNS:*.example.org", "DNS:example.org"),
  ...constraint("excluded;DNS:lab.example.org", "DNS:slab.example.org", "DNS:a.LAB.example.org"),
  ...constraint("permitted;IP:10.0.0.0/255.0.0.0", "IP:10.1.2.3", "IP:::1"),
  ...constraint("excluded;IP:0.0.0.0/0.0.0.0", "IP:::1", "IP:10.1.2.3"),
  ...constraint("permitted;IP:fd00::/ff00::", "IP:fd00::1", "IP:fe00::1"),
  ...constraint(
    "permitted;URI:example.org",
    "URI:spiffe://example.org/a",
    "URI:spiffe://a.example.org/a",
  ),
  ...constraint("excluded;URI:.example.org", "URI:spiffe://example.com/a", "URI:urn:a"),
  ...constraint("permitted;email:example.org", "email:a@example.org", "email:a@example.com"),
  ...constraint("excluded;RID:1.2.3", "DNS:a.example", "RID:1.2.3"),
  "wildcard over an excluded name": stricter(
    VIOLATION,
    ca("nameConstraints=excluded;DNS:a.example.org"),
    bare(`${SAN},DNS:*.example.org`),
  ),
  "name constraints of the root": refused(VIOLATION, ONLY_LAB, ca(), leaf()),
  "constrained common name": refused(VIOLATION, ONLY_LAB, {
    ...bare("subjectAltName=IP:127.0.0.1"),
    subject: "/CN=a.example",
  }),
  "permitted subject": valid(ONLY_EDGE, { ...leaf(), subject: "/O=edge/CN=a" }),
  "forbidden subject": refused(VIOLATION, ONLY_EDGE, { ...leaf(), subject: "/O=Lab/CN=a" }),
  ...Object.fromEntries(["sha256", "sha384", "sha512"].flatMap((hash) => [
    ...["P-256", "P-384", "P-521", "rsa:2048"].map((
      key,
    ) => [`${key} with ${hash}`, valid(...signedWith(key, hash))]),
    [`RSA-PSS with ${hash}`, valid(...signedWith("rsa:2048", hash, ...PSS))],
  ])),
  "RSA-PSS with the longest salt": valid(
    ...signedWith("rsa:2048", "sha256", PSS[0]!, "rsa_pss_saltlen:max"),
  ),
  "Ed25519": valid({ ...ca(), key: "ed25519" }, { ...leaf(), key: "ed25519" }),
  "P-521 leaf": valid(ca(), { ...leaf(), key: "P-521" }),
  "RSA issuer over 4096 bits": valid(...signedWith("rsa:4160", "sha256")),
  "RSA leaf": valid(ca(), { ...leaf(), key: "rsa:2048" }),
  "root that signed itself with SHA-1": valid({ ...ca(), signing: ["-md", "sha1"] }, leaf()),
  "SHA-1": stricter(/weak or unsupported signature/, ...signedWith("P-256", "sha1")),
  "RSA-1024 issuer": stricter(
    /weak or unsupported key \(rsa 1024\)/,
    ...signedWith("rsa:1024", "sha256"),
  ),
};

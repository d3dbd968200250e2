/**
 * Rules for the TLS settings of a Gateway server or a Sidecar listener. Certificate rules are in
 * `server_certificate_rules.ts`.
 */
import { Buffer } from "node:buffer";
import type { ServerTLSSettings } from "../../../../base/wire/istio.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import { forEachRepeated } from "../repeated.ts";
import { SERVER_CERTIFICATE_RULES } from "./server_certificate_rules.ts";

type TlsRule = PartRule<ServerTLSSettings>;

const CIPHER_SUITES: ReadonlySet<string> = new Set([
  "ALL",
  "AES128-GCM-SHA256",
  "AES128-SHA",
  "AES256-GCM-SHA384",
  "AES256-SHA",
  "DES-CBC3-SHA",
  "ECDHE-ECDSA-AES128-GCM-SHA256",
  "ECDHE-ECDSA-AES128-SHA",
  "ECDHE-ECDSA-AES256-GCM-SHA384",
  "ECDHE-ECDSA-AES256-SHA",
  "ECDHE-ECDSA-CHACHA20-POLY1305",
  "ECDHE-RSA-AES128-GCM-SHA256",
  "ECDHE-RSA-AES128-SHA",
  "ECDHE-RSA-AES256-GCM-SHA384",
  "ECDHE-RSA-AES256-SHA",
  "ECDHE-RSA-CHACHA20-POLY1305",
]);

/**
 * Matches a cipher name, as opposed to a cipher list operator, which Istio does not validate. Istio
 * treats the first byte as a character, so outside ASCII only U+05C0 to U+05FF count as operators.
 */
const CIPHER_NAME = /^[0-9A-Za-z\u{80}-\u{5bf}\u{600}-\u{10ffff}]/u;

const VERSIONS = ["TLSV1_0", "TLSV1_1", "TLSV1_2", "TLSV1_3"] as const;

const oldVersion: TlsRule = {
  id: "istio/tls-old-version",
  severity: "warning",
  check: ({ minProtocolVersion, cipherSuites }, report) => {
    if (minProtocolVersion !== "TLSV1_0" && minProtocolVersion !== "TLSV1_1") return;
    if (cipherSuites.length > 0) return;
    report({
      path: ["minProtocolVersion"],
      message: "the default cipher suites require TLS 1.2 or later",
      hint: "add `cipherSuites` that the older version supports, or remove the minimum version",
    });
  },
};

const cipherSuite: TlsRule = {
  id: "istio/tls-cipher-suite",
  severity: "warning",
  check: ({ cipherSuites }, report) => {
    cipherSuites.forEach((suite, index) => {
      if (isCipherSuite(suite)) return;
      report({
        path: ["cipherSuites", index],
        message: `Istio ignores cipher suite ${quote(suite)}`,
        hint: "use the OpenSSL name, for example ECDHE-RSA-AES128-GCM-SHA256",
      });
    });
  },
};

const cipherSuiteRepeated: TlsRule = {
  id: "istio/tls-cipher-suite-repeated",
  severity: "warning",
  check: ({ cipherSuites }, report) => {
    const keyOf = (suite: string) => isCipherSuite(suite) ? suite : undefined;
    forEachRepeated(cipherSuites, keyOf, (index) => {
      report({
        path: ["cipherSuites", index],
        message: `duplicate cipher suite ${quote(cipherSuites[index]!)}`,
        hint: "remove one",
      });
    });
  },
};

/** The modes in which the proxy ends TLS with the user's settings, and so advertises protocols. */
const ALPN_MODES: ReadonlySet<unknown> = new Set(["SIMPLE", "MUTUAL", "OPTIONAL_MUTUAL"]);

const alpn: TlsRule = {
  id: "istio/tls-alpn",
  severity: "error",
  check: ({ alpnProtocols }, report) => {
    alpnProtocols.forEach((name, index) => {
      if (name !== "" && !name.includes(",") && Buffer.byteLength(name) <= 255) return;
      report({
        path: ["alpnProtocols", index],
        message: `invalid ALPN protocol ${quote(name)}`,
        hint: "write each protocol as its own list item, of 1 to 255 bytes",
      });
    });
  },
};

const alpnIgnored: TlsRule = {
  id: "istio/tls-alpn-ignored",
  severity: "warning",
  check: ({ alpnProtocols, mode }, report) => {
    if (alpnProtocols.length > 0 && !ALPN_MODES.has(mode)) {
      report({
        path: ["alpnProtocols"],
        message: `mode ${mode} ignores \`alpnProtocols\``,
        hint: "remove them, or use mode SIMPLE or MUTUAL",
      });
    }
    forEachRepeated(alpnProtocols, (name) => name, (index) => {
      report({
        path: ["alpnProtocols", index],
        message: `duplicate ALPN protocol ${quote(alpnProtocols[index]!)}`,
        hint: "remove one",
      });
    });
  },
};

const versions: TlsRule = {
  id: "pinnace/tls-versions",
  severity: "warning",
  check: ({ minProtocolVersion, maxProtocolVersion }, report) => {
    const minIndex = VERSIONS.findIndex((version) => version === minProtocolVersion);
    const maxIndex = VERSIONS.findIndex((version) => version === maxProtocolVersion);
    if (maxIndex < 0 || minIndex <= maxIndex) return;
    report({
      path: ["maxProtocolVersion"],
      message: `minimum version ${VERSIONS[minIndex]} is above maximum version ${
        VERSIONS[maxIndex]
      }: no client can connect`,
      hint: "swap the two, or remove one",
    });
  },
};

export const SERVER_TLS_RULES: readonly TlsRule[] = [
  oldVersion,
  cipherSuite,
  cipherSuiteRepeated,
  alpn,
  alpnIgnored,
  ...SERVER_CERTIFICATE_RULES,
  versions,
];

/**
 * Rules for settings that Sidecar listeners do not support; `istio/sidecar-ingress-tls` reports
 * those.
 */
const GATEWAY_ONLY_RULES: ReadonlySet<string> = new Set([
  "istio/tls-istio-mutual",
  "istio/tls-certificate-sources",
  "istio/tls-certificates-number",
]);

/** TLS rules for Sidecar ingress listeners. */
export const LISTENER_TLS_RULES: readonly TlsRule[] = SERVER_TLS_RULES.filter(({ id }) =>
  !GATEWAY_ONLY_RULES.has(id)
);

function isCipherSuite(suite: string): boolean {
  return CIPHER_SUITES.has(suite) || !CIPHER_NAME.test(suite);
}

/**
 * Rules for the certificates of a server.
 *
 * @module
 */
import type { ServerTLSSettings } from "../../../wire/istio.ts";
import { enumerate } from "../names.ts";
import type { PartRule } from "../part_rules.ts";

type TlsRule = PartRule<ServerTLSSettings>;

/** Certificates that Envoy holds for a server: one of each kind of key. */
const CERTIFICATES = 2;

/** What a server's certificates can come from, in any combination of fields. */
const CERTIFICATE_FIELDS = [
  "serverCertificate",
  "privateKey",
  "caCertificates",
  "tlsCertificates",
  "credentialName",
  "credentialNames",
] as const;

const istioMutual: TlsRule = {
  id: "istio/tls-istio-mutual",
  severity: "error",
  check: (tls, report) => {
    if (tls.mode !== "ISTIO_MUTUAL") return;
    for (const name of CERTIFICATE_FIELDS) {
      if (tls[name].length === 0) continue;
      report({
        path: [name],
        message: "mode ISTIO_MUTUAL takes Istio's own certificates",
        hint: `remove \`${name}\`, or choose mode MUTUAL`,
      });
    }
  },
};

const passthrough: TlsRule = {
  id: "istio/tls-passthrough-certificate",
  severity: "warning",
  check: (tls, report) => {
    if (tls.mode !== "PASSTHROUGH" && tls.mode !== "AUTO_PASSTHROUGH") return;
    for (const name of [...CERTIFICATE_FIELDS, "caCrl" as const]) {
      if (tls[name].length === 0) continue;
      report({
        path: [name],
        message: `mode ${tls.mode} hands TLS on as it is and needs no certificate`,
        hint: `remove \`${name}\`, or choose mode SIMPLE`,
      });
    }
  },
};

const sources: TlsRule = {
  id: "istio/tls-certificate-sources",
  severity: "error",
  check: (tls, report) => {
    if (tls.mode === "ISTIO_MUTUAL") return;
    const names = [
      ...(tls.serverCertificate !== "" && tls.privateKey !== "" ? ["serverCertificate"] : []),
      ...(["credentialName", "credentialNames", "tlsCertificates"] as const)
        .filter((name) => tls[name].length > 0),
    ];
    if (names.length < 2) return;
    report({
      path: [names[1]!],
      message: `the certificates of the server are given more than once: ${enumerate(names)}`,
      hint: "keep one of them",
    });
  },
};

const files: TlsRule = {
  id: "istio/tls-server-certificate",
  severity: "error",
  check: (tls, report) => {
    if (!terminates(tls) || fetches(tls)) return;
    const listed = tls.tlsCertificates.map((pair, index) =>
      [["tlsCertificates", index], pair] as const
    );
    for (const [path, pair] of listed.length > 0 ? listed : [[[], tls] as const]) {
      for (const name of ["serverCertificate", "privateKey"] as const) {
        if (pair[name] !== "") continue;
        report({
          path: [...path, name],
          message: `TLS of mode ${tls.mode} needs \`${name}\``,
          hint: "or `credentialName`, the name of a Secret",
        });
      }
    }
  },
};

const clientCa: TlsRule = {
  id: "istio/tls-client-ca",
  severity: "error",
  check: (tls, report) => {
    if (tls.mode !== "MUTUAL" && tls.mode !== "OPTIONAL_MUTUAL") return;
    if (fetches(tls) || tls.caCertificates !== "") return;
    report({
      path: ["caCertificates"],
      message: `TLS of mode ${tls.mode} needs the CA that clients are verified by`,
      hint: "caCertificates: /etc/certs/ca.pem, or `credentialName`",
    });
  },
};

const tooMany: TlsRule = {
  id: "istio/tls-certificates-number",
  severity: "warning",
  check: (tls, report) => {
    if (!terminates(tls) || fetches(tls) || tls.tlsCertificates.length <= CERTIFICATES) return;
    report({
      path: ["tlsCertificates", CERTIFICATES],
      message:
        `a server has ${CERTIFICATES} certificates at most, not ${tls.tlsCertificates.length}`,
      hint: "one for RSA and one for ECDSA; other hosts are servers of their own",
    });
  },
};

const crl: TlsRule = {
  id: "istio/tls-crl",
  severity: "error",
  check: (tls, report) => {
    if (tls.caCrl === "" || tls.mode === "ISTIO_MUTUAL" || (terminates(tls) && fetches(tls))) {
      return;
    }
    if (tls.credentialName !== "") {
      report({
        path: ["caCrl"],
        message: "a revocation list comes with the credential, or from a file, not both",
        hint: "put it into the Secret",
      });
    } else if (tls.mode === "SIMPLE") {
      report({
        path: ["caCrl"],
        message: "TLS of mode SIMPLE asks no client for a certificate that could be revoked",
        hint: "remove it, or choose mode MUTUAL",
      });
    }
  },
};

/** Rules for the certificates of a server. */
export const SERVER_CERTIFICATE_RULES: readonly TlsRule[] = [
  istioMutual,
  passthrough,
  sources,
  files,
  clientCa,
  tooMany,
  crl,
];

/** Whether TLS ends at the server, with certificates of its own. */
function terminates({ mode }: ServerTLSSettings): boolean {
  return mode === "SIMPLE" || mode === "MUTUAL" || mode === "OPTIONAL_MUTUAL";
}

/** Whether certificates are fetched by name; Istio then looks no further. */
function fetches({ credentialName, credentialNames }: ServerTLSSettings): boolean {
  return credentialName !== "" || credentialNames.length > 0;
}

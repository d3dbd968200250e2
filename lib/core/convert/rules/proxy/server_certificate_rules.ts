/** Rules for the certificates in server TLS settings. */
import type { ServerTLSSettings } from "../../../../base/wire/istio.ts";
import { formatNames } from "../names.ts";
import type { PartRule } from "../part_rules.ts";

type TlsRule = PartRule<ServerTLSSettings>;

/** Maximum certificates per server. Envoy uses one for each key type. */
const MAX_CERTIFICATES = 2;

/** All fields that can supply a server's certificates. */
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
        message: "mode ISTIO_MUTUAL uses Istio's certificates",
        hint: `remove \`${name}\`, or use mode MUTUAL`,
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
        message: `mode ${tls.mode} does not terminate TLS and needs no certificate`,
        hint: `remove \`${name}\`, or use mode SIMPLE`,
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
      message: `server certificates have more than one source: ${formatNames(names)}`,
      hint: "keep one of them",
    });
  },
};

const files: TlsRule = {
  id: "istio/tls-server-certificate",
  severity: "error",
  check: (tls, report) => {
    if (!terminatesTls(tls) || usesCredential(tls)) return;
    const listed = tls.tlsCertificates.map((pair, index) =>
      [["tlsCertificates", index], pair] as const
    );
    for (const [path, pair] of listed.length > 0 ? listed : [[[], tls] as const]) {
      for (const name of ["serverCertificate", "privateKey"] as const) {
        if (pair[name] !== "") continue;
        report({
          path: [...path, name],
          message: `TLS mode ${tls.mode} requires \`${name}\``,
          hint: "set it, or set `credentialName` to the name of a Secret",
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
    if (usesCredential(tls) || tls.caCertificates !== "") return;
    report({
      path: ["caCertificates"],
      message: `TLS mode ${tls.mode} requires a CA to verify clients`,
      hint: "set caCertificates: /etc/certs/ca.pem, or `credentialName`",
    });
  },
};

const tooMany: TlsRule = {
  id: "istio/tls-certificates-number",
  severity: "warning",
  check: (tls, report) => {
    if (
      !terminatesTls(tls) || usesCredential(tls) || tls.tlsCertificates.length <= MAX_CERTIFICATES
    ) return;
    report({
      path: ["tlsCertificates", MAX_CERTIFICATES],
      message:
        `a server can have at most ${MAX_CERTIFICATES} certificates, found ${tls.tlsCertificates.length}`,
      hint: "use one for RSA and one for ECDSA; define separate servers for other hosts",
    });
  },
};

const crl: TlsRule = {
  id: "istio/tls-crl",
  severity: "error",
  check: (tls, report) => {
    if (
      tls.caCrl === "" || tls.mode === "ISTIO_MUTUAL" || (terminatesTls(tls) && usesCredential(tls))
    ) {
      return;
    }
    if (tls.credentialName !== "") {
      report({
        path: ["caCrl"],
        message: "a revocation list file cannot be combined with `credentialName`",
        hint: "put the list in the Secret",
      });
    } else if (tls.mode === "SIMPLE") {
      report({
        path: ["caCrl"],
        message:
          "TLS mode SIMPLE requests no client certificate, so a revocation list does not apply",
        hint: "remove it, or use mode MUTUAL",
      });
    }
  },
};

export const SERVER_CERTIFICATE_RULES: readonly TlsRule[] = [
  istioMutual,
  passthrough,
  sources,
  files,
  clientCa,
  tooMany,
  crl,
];

/** Whether the server terminates TLS with user-supplied certificates. */
function terminatesTls({ mode }: ServerTLSSettings): boolean {
  return mode === "SIMPLE" || mode === "MUTUAL" || mode === "OPTIONAL_MUTUAL";
}

/** Whether certificates are fetched by credential name. Istio then skips the file checks. */
function usesCredential({ credentialName, credentialNames }: ServerTLSSettings): boolean {
  return credentialName !== "" || credentialNames.length > 0;
}

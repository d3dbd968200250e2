/** Rules for client TLS settings in any traffic policy. */
import type { ClientTLSSettings } from "../../../../base/wire/istio.ts";
import { formatNames, quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";

type TlsRule = PartRule<ClientTLSSettings>;

export const CONFIG_MAP = "configmap://";

const FILE_FIELDS = ["clientCertificate", "privateKey", "caCertificates", "caCrl"] as const;

const configMapNamespace: TlsRule = {
  id: "istio/tls-config-map",
  severity: "error",
  check: ({ credentialName }, report, { namespace }) => {
    if (!credentialName.startsWith(CONFIG_MAP)) return;
    const [configNamespace = "", name = ""] = credentialName.slice(CONFIG_MAP.length).split("/");
    if (configNamespace !== "" && name !== "" && configNamespace === namespace) return;
    report({
      path: ["credentialName"],
      message: `${quote(credentialName)} does not name a ConfigMap in namespace ${
        quote(namespace)
      }`,
      hint: `use ${CONFIG_MAP}${namespace}/NAME`,
    });
  },
};

const skipVerify: TlsRule = {
  id: "istio/tls-skip-verify",
  severity: "error",
  check: (tls, report) => {
    if (tls.insecureSkipVerify?.value !== true) return;
    if (tls.mode !== "SIMPLE" && tls.mode !== "MUTUAL") return;
    const conflicting = [
      ...(tls.caCertificates !== "" ? ["caCertificates"] : []),
      // In MUTUAL mode the credential may contain only the client certificate.
      ...(tls.credentialName !== "" && tls.mode === "SIMPLE" ? ["credentialName"] : []),
      ...(tls.subjectAltNames.length > 0 ? ["subjectAltNames"] : []),
    ];
    for (const name of conflicting) {
      report({
        path: [name],
        message: `\`${name}\` conflicts with \`insecureSkipVerify\`, which disables verification`,
        hint: "remove one of them",
      });
    }
  },
};

const credentialOrFiles: TlsRule = {
  id: "istio/tls-credential-or-files",
  severity: "error",
  check: (tls, report) => {
    if (!usesCredential(tls)) return;
    for (const name of FILE_FIELDS) {
      if (tls[name] === "") continue;
      report({
        path: [name],
        message: "`credentialName` cannot be combined with certificate files",
        hint: `remove \`${name}\` or \`credentialName\``,
      });
    }
  },
};

const mutualFiles: TlsRule = {
  id: "istio/tls-mutual-certificate",
  severity: "error",
  check: (tls, report) => {
    if (tls.mode !== "MUTUAL" || usesCredential(tls)) return;
    for (const name of ["clientCertificate", "privateKey"] as const) {
      if (tls[name] !== "") continue;
      report({
        path: [name],
        message: `TLS mode MUTUAL requires \`${name}\``,
        hint: "set it or `credentialName`, or use ISTIO_MUTUAL for Istio's certificates",
      });
    }
  },
};

const ignored: TlsRule = {
  id: "pinnace/tls-ignored",
  severity: "warning",
  check: (tls, report) => {
    if (tls.mode !== "ISTIO_MUTUAL" && tls.mode !== "DISABLE") return;
    const names = [...FILE_FIELDS, "credentialName" as const].filter((name) => tls[name] !== "");
    if (names.length === 0) return;
    report({
      path: [names[0]!],
      message: tls.mode === "DISABLE"
        ? `mode DISABLE uses plaintext and ignores ${formatNames(names)}`
        : `mode ISTIO_MUTUAL uses Istio's certificates and ignores ${formatNames(names)}`,
      hint: "use mode SIMPLE, or MUTUAL with your own certificate",
    });
  },
};

/** Applies only to a rule without a `workloadSelector`, so it is not among the rules below. */
export const CA_CREDENTIAL_RULE: TlsRule = {
  id: "pinnace/tls-ca-credential",
  severity: "warning",
  check: ({ mode, caCertCredentialName, caCertificates, credentialName, ...tls }, report) => {
    if (caCertCredentialName === "" || (mode !== "SIMPLE" && mode !== "MUTUAL")) return;
    const needsFile = caCertificates === "" && credentialName === "" &&
      tls.insecureSkipVerify?.value !== true;
    report({
      path: ["caCertCredentialName"],
      message: "sidecars do not trust this CA, because only Istio 1.32 and later have " +
        "`caCertCredentialName`, and only for a rule with a `workloadSelector`",
      hint: needsFile
        ? "write `caCertificates: /etc/ssl/own-ca.crt` instead, with that file on each caller's " +
          'proxy, and `exportTo: ["."]` or the callers\' namespaces'
        : "remove it",
    });
  },
};

export const CLIENT_TLS_RULES: readonly TlsRule[] = [
  configMapNamespace,
  skipVerify,
  credentialOrFiles,
  mutualFiles,
  ignored,
];

function usesCredential({ mode, credentialName }: ClientTLSSettings): boolean {
  return (mode === "SIMPLE" || mode === "MUTUAL") && credentialName !== "";
}

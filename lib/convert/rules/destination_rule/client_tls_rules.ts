/**
 * Rules for TLS to a destination, wherever its settings stand.
 *
 * @module
 */
import type { ClientTLSSettings } from "../../../wire/istio.ts";
import { enumerate, quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";

type TlsRule = PartRule<ClientTLSSettings>;

const CONFIG_MAP = "configmap://";

const FILES = ["clientCertificate", "privateKey", "caCertificates", "caCrl"] as const;

const credentialPlace: TlsRule = {
  id: "istio/tls-config-map",
  severity: "error",
  check: ({ credentialName }, report, { namespace }) => {
    if (!credentialName.startsWith(CONFIG_MAP)) return;
    const [place = "", name = ""] = credentialName.slice(CONFIG_MAP.length).split("/");
    if (place !== "" && name !== "" && place === namespace) return;
    report({
      path: ["credentialName"],
      message: `${quote(credentialName)} is no ConfigMap of namespace ${quote(namespace)}`,
      hint: `write ${CONFIG_MAP}${namespace}/NAME`,
    });
  },
};

const unverified: TlsRule = {
  id: "istio/tls-skip-verify",
  severity: "error",
  check: (tls, report) => {
    if (tls.insecureSkipVerify?.value !== true) return;
    if (tls.mode !== "SIMPLE" && tls.mode !== "MUTUAL") return;
    const contrary = [
      ...(tls.caCertificates !== "" ? ["caCertificates"] : []),
      // With MUTUAL it may hold the client's own certificate alone.
      ...(tls.credentialName !== "" && tls.mode === "SIMPLE" ? ["credentialName"] : []),
      ...(tls.subjectAltNames.length > 0 ? ["subjectAltNames"] : []),
    ];
    for (const name of contrary) {
      report({
        path: [name],
        message: `\`${name}\` says what to verify, \`insecureSkipVerify\` to verify nothing`,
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
    for (const name of FILES) {
      if (tls[name] === "") continue;
      report({
        path: [name],
        message: `certificates come from \`credentialName\` or from files, not both`,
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
        message: `TLS of mode MUTUAL needs \`${name}\``,
        hint: "or `credentialName`; ISTIO_MUTUAL takes Istio's own certificates",
      });
    }
  },
};

const ignored: TlsRule = {
  id: "pinnace/tls-ignored",
  severity: "warning",
  check: (tls, report) => {
    if (tls.mode !== "ISTIO_MUTUAL" && tls.mode !== "DISABLE") return;
    const names = [...FILES, "credentialName" as const].filter((name) => tls[name] !== "");
    if (names.length === 0) return;
    report({
      path: [names[0]!],
      message: tls.mode === "DISABLE"
        ? `mode DISABLE is plain text and leaves ${enumerate(names)} aside`
        : `mode ISTIO_MUTUAL takes Istio's own certificates and leaves ${enumerate(names)} aside`,
      hint: "mode SIMPLE, or MUTUAL with a certificate of one's own",
    });
  },
};

/** Rules for TLS to a destination. */
export const CLIENT_TLS_RULES: readonly TlsRule[] = [
  credentialPlace,
  unverified,
  credentialOrFiles,
  mutualFiles,
  ignored,
];

function usesCredential({ mode, credentialName }: ClientTLSSettings): boolean {
  return (mode === "SIMPLE" || mode === "MUTUAL") && credentialName !== "";
}

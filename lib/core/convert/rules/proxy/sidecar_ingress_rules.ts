/** Rules for the ingress listeners of a Sidecar. */
import type { IstioIngressListener, Sidecar } from "../../../../base/wire/istio.ts";
import { CONNECTION_POOL_RULES } from "../destination_rule/connection_pool_rules.ts";
import { quote } from "../names.ts";
import { forParts, type Located, locateParts, type PartRule } from "../part_rules.ts";
import { checkPortNumber, isPort } from "../ports.ts";
import { isHttp, isTls } from "../protocols.ts";
import { forEachRepeated } from "../repeated.ts";
import type { Rule } from "../rule.ts";
import { LISTENER_TLS_RULES } from "./server_tls_rules.ts";
import { checkBind, checkSidecarPort } from "./sidecar_port_checks.ts";
import { checkUnixPath, isUnix } from "../syntax/unix_sockets.ts";

type ListenerRule = PartRule<IstioIngressListener>;

/** Matches `host:port` as Go does. The host must be empty, loopback or the unspecified address. */
const ENDPOINT =
  /^(?:127\.0\.0\.1|0\.0\.0\.0|\[(?:127\.0\.0\.1|0\.0\.0\.0|::1?)?\])?:([-+]?[0-9]+)$/;

const port: ListenerRule = {
  id: "istio/sidecar-ingress-port",
  severity: "error",
  check: ({ port }, report) => {
    if (port === undefined) {
      return report({
        path: ["port"],
        message: "an ingress listener requires a port",
        hint: "for example port: { number: 9080, name: http, protocol: HTTP }",
      });
    }
    checkSidecarPort(["port"], port, report);
    checkPortNumber(["port", "number"], port.number, report);
  },
};

const bind: ListenerRule = {
  id: "istio/sidecar-ingress-bind",
  severity: "error",
  check: ({ port, bind }, report) => {
    if (port !== undefined) checkBind(["bind"], bind, report);
  },
};

const endpoint: ListenerRule = {
  id: "istio/sidecar-default-endpoint",
  severity: "error",
  check: ({ port, defaultEndpoint }, report) => {
    if (port === undefined || defaultEndpoint === "") return;
    const path = ["defaultEndpoint"];
    if (isUnix(defaultEndpoint)) return checkUnixPath(path, defaultEndpoint, report);
    const number = ENDPOINT.exec(defaultEndpoint)?.[1];
    if (number !== undefined && isPort(Number(number))) return;
    report({
      path,
      message: `invalid default endpoint ${quote(defaultEndpoint)}`,
      hint:
        "use the form 127.0.0.1:8080, 0.0.0.0:8080, [::1]:8080, [::]:8080, :8080 or unix:///path",
    });
  },
};

/** TLS fields that Gateway servers support but Sidecar listeners do not. */
const GATEWAY_ONLY_TLS_FIELDS = [
  "subjectAltNames",
  "credentialName",
  "credentialNames",
  "tlsCertificates",
] as const;

const tls: ListenerRule = {
  id: "istio/sidecar-ingress-tls",
  severity: "error",
  check: ({ port, tls }, report) => {
    if (port === undefined || tls === undefined) return;
    const unsupported = GATEWAY_ONLY_TLS_FIELDS.filter((name) => tls[name].length > 0);
    for (const name of [...unsupported, ...(tls.httpsRedirect ? ["httpsRedirect"] : [])]) {
      report({
        path: ["tls", name],
        message: `Sidecar listeners do not support the TLS field \`${name}\``,
        hint: "remove it; use certificate files: serverCertificate, privateKey, caCertificates",
      });
    }
    if (tls.mode === "ISTIO_MUTUAL" || tls.mode === "AUTO_PASSTHROUGH") {
      report({
        path: ["tls", "mode"],
        message: `Sidecar listeners do not support TLS mode ${tls.mode}`,
        hint: "use SIMPLE or MUTUAL; for Istio mutual TLS, use a PeerAuthentication",
      });
    }
    if (isTls(port.protocol)) return;
    report({
      path: ["tls"],
      message: `port ${port.number} with protocol ${
        quote(port.protocol)
      } does not support TLS settings`,
      hint: "use protocol HTTPS or TLS",
    });
  },
};

const portUnique: Rule<Sidecar> = {
  id: "istio/sidecar-ingress-port-unique",
  severity: "error",
  check: ({ spec: { ingress } }, report) => {
    forEachRepeated(ingress, ({ port }) => port?.number, (index) => {
      report({
        path: ["ingress", index, "port", "number"],
        message: `two ingress listeners use port ${ingress[index]!.port!.number}`,
        hint: "remove one",
      });
    });
  },
};

const poolProtocol: ListenerRule = {
  id: "istio/sidecar-pool-protocol",
  severity: "warning",
  check: ({ port, connectionPool }, report) => {
    if (port === undefined || connectionPool?.http === undefined || isHttp(port.protocol)) return;
    report({
      path: ["connectionPool", "http"],
      message: `port ${port.number} with protocol ${quote(port.protocol)} ignores HTTP settings`,
      hint: "use protocol HTTP, HTTP2 or GRPC, or set only `tcp`",
    });
  },
};

export const SIDECAR_INGRESS_RULES: readonly Rule<Sidecar>[] = [
  ...forParts([port, bind, endpoint, tls, poolProtocol], listenersOf),
  portUnique,
  ...forParts(
    LISTENER_TLS_RULES,
    ({ ingress }: Sidecar) => locateParts(["ingress"], ingress, "tls", (listener) => listener.tls),
  ),
  ...forParts(
    CONNECTION_POOL_RULES,
    ({ ingress }: Sidecar) =>
      locateParts(["ingress"], ingress, "connectionPool", (listener) => listener.connectionPool),
  ),
];

function* listenersOf({ ingress }: Sidecar): Iterable<Located<IstioIngressListener>> {
  for (const [index, listener] of ingress.entries()) yield [["ingress", index], listener];
}

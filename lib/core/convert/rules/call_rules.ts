/** Checks whether a service's `tls`, `timeout` and `retries` can work. */
import { isOriginated, plaintextPorts, serverNames } from "../../../base/model/origination.ts";
import type { Service } from "../../../base/model/service.ts";
import { needsHttp, trafficKeysOf } from "../../../base/model/traffic_keys.ts";
import { decode, encode } from "../../../base/wire/codec.ts";
import type { ClientTLSSettings, HTTPRoute } from "../../../base/wire/istio.ts";
import { toClientTls, toRouteLimits } from "../calls.ts";
import {
  CA_CREDENTIAL_RULE,
  CLIENT_TLS_RULES,
  CONFIG_MAP,
} from "./destination_rule/client_tls_rules.ts";
import { quote } from "./names.ts";
import { isHttp } from "./protocols.ts";
import type { RuleInfo, RuleViolation } from "./rule.ts";
import { HTTP_RETRIES_RULE } from "./virtual_service/http_fault_rules.ts";

/** A check of a service's traffic settings. Paths are relative to the service. */
export type TrafficRule = RuleInfo & {
  readonly check: (service: Service) => readonly RuleViolation[];
};

const httpPort: TrafficRule = {
  id: "pinnace/no-http-port",
  severity: "error",
  check: (service) => {
    const keys = trafficKeysOf(service).filter(needsHttp);
    if (keys.length === 0) return [];
    if (service.ports.some(({ protocol }) => isHttp(protocol))) return [];
    const https = service.ports.find(({ protocol }) => protocol === "HTTPS");
    const hint = https === undefined
      ? "remove the key, or give a port its protocol, as in `80/HTTP`"
      : "a proxy cannot read HTTPS; to let it encrypt, add the port " +
        `\`"80:${https.targetPort ?? https.number}/HTTP"\` and \`tls: true\`, and call http://`;
    return keys.map((key) => ({
      path: [key],
      message: `\`${key}\` applies to HTTP, HTTP2 and GRPC ports, and the service has none`,
      hint,
    }));
  },
};

const retries: TrafficRule = {
  ...HTTP_RETRIES_RULE,
  check: (service) => {
    if (service.retries === undefined) return [];
    const problems: RuleViolation[] = [];
    const route = complete<HTTPRoute>("HTTPRoute", toRouteLimits(service));
    HTTP_RETRIES_RULE.check(route, (problem) => problems.push(problem), service);
    return problems;
  },
};

const tlsPort: TrafficRule = {
  id: "pinnace/tls-no-port",
  severity: "warning",
  check: ({ tls, ports }) =>
    tls === undefined || plaintextPorts(ports).length > 0 ? [] : [{
      path: ["tls"],
      message: "`tls` has no effect, because it applies only to plaintext ports",
      hint: 'remove it, or add a port for callers that do not encrypt, such as `"80:443/HTTP"`',
    }],
};

const tlsName: TrafficRule = {
  id: "pinnace/tls-name",
  severity: "error",
  check: (service) => {
    const { tls, hosts, ports } = service;
    if (!isOriginated(tls) || tls.insecureSkipVerify) return [];
    const port = plaintextPorts(ports).find(({ protocol }) => !isHttp(protocol));
    const host = hosts.find((one) => serverNames(service, tls, one).subjectAltNames.length === 0);
    return port === undefined || host === undefined ? [] : [{
      path: ["tls"],
      message: `\`tls\` has no name to verify on port ${port.number}, because ${quote(host)} is ` +
        `a wildcard, and ${port.protocol} carries no host`,
      hint: "write `tls: { sni: NAME }`, with a name from the certificate, or list each host",
    }];
  },
};

/** istiod gives a sidecar a Secret only for a rule with a `workloadSelector`, and otherwise no TLS. */
const tlsCredential: TrafficRule = {
  id: "pinnace/tls-secret",
  severity: "error",
  check: ({ tls }) => {
    const name = isOriginated(tls) ? tls.credentialName : undefined;
    return name === undefined || name.startsWith(CONFIG_MAP) ? [] : [{
      path: ["tls", "credentialName"],
      message: "sidecars cannot read this Secret, and would send plaintext",
      hint: "name files with `caCertificates`, `clientCertificate` and `privateKey`, or replace " +
        "`tls` by a DestinationRule with a `workloadSelector`",
    }];
  },
};

const clientTls = [...CLIENT_TLS_RULES, CA_CREDENTIAL_RULE].map((rule): TrafficRule => ({
  ...rule,
  check: (service) => {
    // The short form, `true`, has only a mode and names, which are valid.
    if (service.tls === undefined || Object.keys(service.tls).length === 1) return [];
    const problems: RuleViolation[] = [];
    const written = toClientTls(service, service.tls, service.hosts[0]!);
    const tls = complete<ClientTLSSettings>("ClientTLSSettings", written);
    rule.check(
      tls,
      ({ path, ...rest }) => problems.push({ ...rest, path: ["tls", ...path] }),
      service,
    );
    return problems;
  },
}));

export const CALL_RULES: readonly TrafficRule[] = [
  httpPort,
  retries,
  tlsPort,
  tlsName,
  tlsCredential,
  ...clientTls,
];

/** Fills in the defaults that Istio's rules expect. */
function complete<Message extends object>(name: string, sparse: object): Message {
  const type = `istio.networking.v1alpha3.${name}`;
  return decode<Message>(type, encode(type, sparse));
}

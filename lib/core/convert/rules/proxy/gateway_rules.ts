/** Gateway rules for the name and each server's hosts, bind address and TLS, but not its port. */
import type { Gateway, Server } from "../../../../base/wire/istio.ts";
import { isAddress } from "../syntax/addresses.ts";
import { GATEWAY_PORT_RULES, hasValidPort } from "./gateway_port_rules.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { isIstioLabel, quote, suggestLabel } from "../names.ts";
import { checkNamespacedHost } from "../namespaced_hosts.ts";
import { forParts, type Located, locateParts, type PartRule } from "../part_rules.ts";
import { isHttp, isTls } from "../protocols.ts";
import type { Rule } from "../rule.ts";
import { SERVER_TLS_RULES } from "./server_tls_rules.ts";
import { checkUnixPath, isUnix } from "../syntax/unix_sockets.ts";

type ServerRule = PartRule<Server>;

const name: Rule<Gateway> = {
  id: "istio/gateway-name",
  severity: "error",
  of: "metadata",
  check: ({ metadata }, report) => {
    if (isIstioLabel(metadata.name)) return;
    const suggestion = suggestLabel(metadata.name.replaceAll(".", "-"));
    report({
      path: ["name"],
      message: `invalid Gateway name ${quote(metadata.name)}`,
      hint: "use at most 63 letters, digits and '-', without dots" +
        (suggestion === undefined ? "" : `, for example ${suggestion}`),
    });
  },
};

const servers: Rule<Gateway> = {
  id: "istio/gateway-servers",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.servers.length > 0) return;
    report({
      path: ["servers"],
      message: "at least one server is required",
      hint:
        "add servers: [{ port: { number: 80, name: http, protocol: HTTP }, hosts: [api.example.com] }]",
    });
  },
};

const hosts: ServerRule = {
  id: "istio/gateway-host",
  severity: "error",
  check: ({ hosts }, report) => {
    if (hosts.length === 0) {
      report({
        path: ["hosts"],
        message: "a server requires at least one host",
        hint: 'use "*" to accept the hosts of every VirtualService',
      });
    }
    hosts.forEach((host, index) => checkNamespacedHost(["hosts", index], host, "gateway", report));
  },
};

const bind: ServerRule = {
  id: "istio/gateway-bind",
  severity: "error",
  check: ({ bind }, report) => {
    if (isUnix(bind)) return checkUnixPath(["bind"], bind, report);
    if (bind === "" || isAddress(bind)) return;
    report({
      path: ["bind"],
      message: `${quote(bind)} is not an IP address`,
      hint: "use an address such as 0.0.0.0, 2001:db8::1 or unix:///path",
    });
  },
};

const tls: ServerRule = {
  id: "istio/gateway-tls",
  severity: "error",
  check: (server, report) => {
    const { port, tls } = server;
    if (port === undefined || !hasValidPort(server)) return;
    if (isTls(port.protocol) === (tls !== undefined)) return;
    if (tls === undefined) {
      return report({
        path: ["tls"],
        message: `port ${port.number} with protocol ${port.protocol} requires \`tls\``,
        hint: "add tls: { mode: SIMPLE, credentialName: NAME-OF-SECRET }, or use mode PASSTHROUGH",
      });
    }
    // On a plain HTTP port, `tls` can only configure the redirect to HTTPS.
    const isPassthrough = tls.mode === "PASSTHROUGH" || tls.mode === "AUTO_PASSTHROUGH";
    const files = tls.caCertificates + tls.privateKey + tls.serverCertificate;
    if (isHttp(port.protocol) && isPassthrough && files === "") return;
    report({
      path: ["tls"],
      message: `port ${port.number} with protocol ${port.protocol} does not support TLS settings`,
      hint: isHttp(port.protocol)
        ? "use protocol HTTPS, or set only `tls: { httpsRedirect: true }` to redirect clients"
        : "use protocol TLS, or remove `tls`",
    });
  },
};

const redirect: Rule<Gateway> = {
  id: "istio/gateway-https-redirect",
  severity: "warning",
  check: ({ spec }, report) => {
    spec.servers.forEach(({ port, tls }, index) => {
      if (port === undefined || tls?.httpsRedirect !== true || isHttp(port.protocol)) return;
      report({
        path: ["servers", index, "tls", "httpsRedirect"],
        message: `only plain HTTP can be redirected to HTTPS, not ${quote(port.protocol)}`,
        hint: "move it to the server for port 80",
      });
    });
  },
};

const selector: Rule<Gateway> = {
  id: "pinnace/gateway-selector",
  severity: "warning",
  check: ({ spec }, report) => {
    if (Object.keys(spec.selector).length > 0) return;
    report({
      path: ["selector"],
      message: "without a selector, every gateway in the mesh opens these ports",
      hint: "for example selector: { istio: ingressgateway }",
    });
  },
};

export const GATEWAY_RULES: readonly Rule<Gateway>[] = [
  ...METADATA_RULES,
  name,
  servers,
  ...forParts([...GATEWAY_PORT_RULES.perServer, hosts, bind, tls], serversOf),
  ...GATEWAY_PORT_RULES.perGateway,
  ...forParts(
    SERVER_TLS_RULES,
    ({ servers }: Gateway) => locateParts(["servers"], servers, "tls", (server) => server.tls),
  ),
  redirect,
  selector,
];

function* serversOf({ servers }: Gateway): Iterable<Located<Server>> {
  for (const [index, server] of servers.entries()) yield [["servers", index], server];
}

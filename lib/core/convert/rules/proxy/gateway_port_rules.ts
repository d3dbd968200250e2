/** Rules for the ports of a Gateway's servers. */
import type { Gateway, Server } from "../../../../base/wire/istio.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import { checkPortNumber, checkProtocol, isPort } from "../ports.ts";
import { parseProtocol } from "../protocols.ts";
import { forEachRepeated } from "../repeated.ts";
import type { Rule } from "../rule.ts";
import { isUnix } from "../syntax/unix_sockets.ts";

type ServerRule = PartRule<Server>;

const required: ServerRule = {
  id: "istio/gateway-port-required",
  severity: "error",
  check: ({ port }, report) => {
    if (port !== undefined) return;
    report({
      path: ["port"],
      message: "server port is required",
      hint: "for example port: { number: 443, name: https, protocol: HTTPS }",
    });
  },
};

const protocol: ServerRule = {
  id: "istio/gateway-port-protocol",
  severity: "error",
  check: ({ port }, report) => {
    if (port !== undefined) checkProtocol(["port", "protocol"], port.protocol, report);
  },
};

const number: ServerRule = {
  id: "istio/gateway-port-number",
  severity: "error",
  check: ({ port, bind }, report) => {
    if (port === undefined) return;
    if (!isUnix(bind)) return checkPortNumber(["port", "number"], port.number, report);
    if (port.number === 0) return;
    report({
      path: ["port", "number"],
      message: "a unix socket cannot have a port number",
      hint: "set number: 0",
    });
  },
};

const targetPort: ServerRule = {
  id: "istio/gateway-target-port",
  severity: "error",
  check: ({ port }, report) => {
    if (port === undefined || port.targetPort === 0) return;
    report({
      path: ["port", "targetPort"],
      message: "`targetPort` is not supported on a Gateway, which opens the port itself",
      hint: "remove it; use a VirtualService to route requests",
    });
  },
};

const name: ServerRule = {
  id: "istio/gateway-port-name",
  severity: "error",
  check: ({ port }, report) => {
    if (port === undefined || port.name !== "") return;
    report({
      path: ["port", "name"],
      message: "port name is required",
      hint: "for example https-443",
    });
  },
};

const nameUnique: Rule<Gateway> = {
  id: "istio/gateway-port-name-unique",
  severity: "error",
  check: ({ spec: { servers } }, report) => {
    forEachRepeated(servers, ({ port }) => port?.name, (index) => {
      report({
        path: ["servers", index, "port", "name"],
        message: `duplicate port name ${quote(servers[index]!.port!.name)}`,
        hint: "give each server's port a unique name",
      });
    });
  },
};

/** Gateway port rules: those that check one server, and those that compare all servers. */
export const GATEWAY_PORT_RULES: {
  readonly perServer: readonly ServerRule[];
  readonly perGateway: readonly Rule<Gateway>[];
} = {
  perServer: [required, protocol, number, targetPort, name],
  perGateway: [nameUnique],
};

/** Whether Istio accepts the server's port. If not, it skips the protocol-specific checks. */
export function hasValidPort({ port, bind }: Server): boolean {
  return port !== undefined && parseProtocol(port.protocol) !== undefined &&
    (isPort(port.number) || (port.number === 0 && isUnix(bind))) &&
    port.targetPort === 0 && port.name !== "";
}

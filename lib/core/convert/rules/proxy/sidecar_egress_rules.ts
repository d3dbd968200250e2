/** Rules for the egress listeners of a Sidecar. */
import type { IstioEgressListener, Sidecar } from "../../../../base/wire/istio.ts";
import { quote } from "../names.ts";
import { checkNamespacedHost } from "../namespaced_hosts.ts";
import { forParts, type Located, type PartRule } from "../part_rules.ts";
import { checkPortNumber } from "../ports.ts";
import { forEachRepeated } from "../repeated.ts";
import type { Rule } from "../rule.ts";
import { checkBind, checkSidecarPort } from "./sidecar_port_checks.ts";
import { checkUnixPath, isUnix } from "../syntax/unix_sockets.ts";

type ListenerRule = PartRule<IstioEgressListener>;

const port: ListenerRule = {
  id: "istio/sidecar-egress-port",
  severity: "error",
  check: ({ port }, report) => {
    if (port === undefined) return;
    checkSidecarPort(["port"], port, report);
    // Port 0 means a Unix socket.
    if (port.number !== 0) checkPortNumber(["port", "number"], port.number, report);
  },
};

const bind: ListenerRule = {
  id: "istio/sidecar-egress-bind",
  severity: "error",
  check: ({ port, bind }, report) => {
    if (port === undefined) return;
    if (port.number !== 0) return checkBind(["bind"], bind, report);
    if (isUnix(bind)) return checkUnixPath(["bind"], bind, report);
    report({
      path: ["bind"],
      message: "a port without a number requires a unix socket path",
      hint: "set bind: unix:///path/to/socket, or a port number such as 9080",
    });
  },
};

const captureMode: ListenerRule = {
  id: "istio/sidecar-capture-mode",
  severity: "error",
  check: ({ port, captureMode }, report) => {
    if (port?.number !== 0 || captureMode === "DEFAULT" || captureMode === "NONE") return;
    report({
      path: ["captureMode"],
      message: `capture mode ${captureMode} is not supported for a unix socket`,
      hint: "use NONE or DEFAULT",
    });
  },
};

const hosts: ListenerRule = {
  id: "istio/sidecar-egress-host",
  severity: "error",
  check: ({ hosts }, report) => {
    if (hosts.length === 0) {
      report({
        path: ["hosts"],
        message: "an egress listener requires at least one host",
        hint: 'use "./*" for all hosts in this namespace, or "*/*" for all hosts',
      });
    }
    hosts.forEach((host, index) => {
      checkNamespacedHost(["hosts", index], host, "sidecar", report);
    });
  },
};

const hostRepeated: ListenerRule = {
  id: "istio/sidecar-egress-host-repeated",
  severity: "warning",
  check: ({ hosts }, report, { namespace }) => {
    const known = new Map<string, Set<string>>();
    hosts.forEach((text, index) => {
      const [hostNamespace, host] = splitHost(text, namespace);
      if (host === undefined) return;
      const seen = known.get(hostNamespace) ?? new Set();
      known.set(hostNamespace, seen);
      const repeated = host === "*" ? seen.size > 0 : seen.has(host) || seen.has("*");
      seen.add(host);
      if (!repeated) return;
      report({
        path: ["hosts", index],
        message: `${quote(text)} duplicates or overlaps an earlier host`,
        hint: "remove one",
      });
    });
  },
};

const everyHost: ListenerRule = {
  id: "istio/sidecar-egress-host-all",
  severity: "warning",
  check: ({ hosts }, report, { namespace }) => {
    const listed = hosts.map((text) => splitHost(text, namespace))
      .filter(([, host]) => host !== undefined);
    if (!listed.some(([hostNamespace, host]) => hostNamespace === "*" && host === "*")) return;
    if (listed.every(([hostNamespace]) => hostNamespace === "*")) return;
    report({
      path: ["hosts"],
      message: '"*/*" matches every host, so the other entries are redundant',
      hint: "remove it, or remove the other entries",
    });
  },
};

const catchAll: Rule<Sidecar> = {
  id: "istio/sidecar-egress-catch-all",
  severity: "error",
  check: ({ spec: { egress } }, report) => {
    egress.forEach(({ port }, index) => {
      if (port !== undefined || index === egress.length - 1) return;
      report({
        path: ["egress", index],
        message: "a listener without a port is a catch-all and must be last",
        hint: "move it to the end, or give it a port",
      });
    });
  },
};

const portUnique: Rule<Sidecar> = {
  id: "istio/sidecar-egress-port-unique",
  severity: "error",
  check: ({ spec: { egress } }, report) => {
    const keyOf = ({ port, bind }: IstioEgressListener) =>
      port === undefined ? undefined : port.number === 0 ? bind : port.number;
    forEachRepeated(egress, keyOf, (index) => {
      report({
        path: ["egress", index, "port"],
        message: `two egress listeners use ${
          egress[index]!.port!.number === 0
            ? `socket ${quote(egress[index]!.bind)}`
            : `port ${egress[index]!.port!.number}`
        }`,
        hint: "merge their hosts into one listener",
      });
    });
  },
};

export const SIDECAR_EGRESS_RULES: readonly Rule<Sidecar>[] = [
  ...forParts([port, bind, captureMode, hosts, hostRepeated, everyHost], listenersOf),
  catchAll,
  portUnique,
];

function* listenersOf({ egress }: Sidecar): Iterable<Located<IstioEgressListener>> {
  for (const [index, listener] of egress.entries()) yield [["egress", index], listener];
}

/** Splits `namespace/host`. The host is undefined without a namespace or for a `~` exclusion. */
function splitHost(
  text: string,
  localNamespace: string,
): [namespace: string, host: string | undefined] {
  const slash = text.indexOf("/");
  if (slash < 0 || text.startsWith("~")) return [text, undefined];
  const namespace = text.slice(0, slash);
  return [namespace === "." ? localNamespace : namespace, text.slice(slash + 1)];
}

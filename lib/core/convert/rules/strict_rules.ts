/**
 * ServiceEntry rules that go beyond Istio's validation. They catch configuration that Istio accepts
 * but that does not work as intended.
 */
import type { ServiceEntry } from "../../../base/wire/messages.ts";
import { isAddress } from "./syntax/addresses.ts";
import { formatNames, isPartialWildcard, quote } from "./names.ts";
import { parseProtocol } from "./protocols.ts";
import type { Rule } from "./rule.ts";

/** Ports of the sidecar's catch-all listeners. */
const SIDECAR_PORTS: ReadonlySet<number> = new Set([15001, 15006]);

const partialWildcard: Rule<ServiceEntry> = {
  id: "pinnace/partial-wildcard",
  severity: "error",
  replaces: "istio/host-partial-wildcard",
  check: ({ spec }, report) => {
    if (spec.resolution === "DYNAMIC_DNS") return;
    spec.hosts.forEach((host, index) => {
      if (!isPartialWildcard(host)) return;
      report({
        path: ["hosts", index],
        message: `the wildcard in ${quote(host)} must be the entire first label; ` +
          "Envoy rejects the whole listener if it is used as a TLS server name",
        hint: "use the form *.example.com, or resolution DYNAMIC_DNS",
      });
    });
  },
};

const shortHost: Rule<ServiceEntry> = {
  id: "pinnace/short-host",
  severity: "warning",
  check: ({ spec }, report) => {
    spec.hosts.forEach((host, index) => {
      if (host === "" || host.includes(".") || host.includes("*") || isAddress(host)) return;
      report({
        path: ["hosts", index],
        message: `host ${quote(host)} has no domain`,
        hint: "use the fully qualified name that clients call; traffic rules cannot refer to " +
          "this host, because their short hosts get a namespace and the cluster domain",
      });
    });
  },
};

const repeatedHost: Rule<ServiceEntry> = {
  id: "pinnace/repeated-host",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.hosts.length < 2) return;
    const seen = new Set<string>();
    spec.hosts.forEach((host, index) => {
      const key = host.toLowerCase();
      if (seen.has(key)) {
        report({
          path: ["hosts", index],
          message: `duplicate host ${quote(host)}`,
          hint: "remove one",
        });
      }
      seen.add(key);
    });
  },
};

const clusterHost: Rule<ServiceEntry> = {
  id: "pinnace/cluster-host",
  severity: "warning",
  check: ({ spec, metadata }, report) => {
    spec.hosts.forEach((host, index) => {
      const [name, namespace, svc] = host.split(".");
      if (svc !== "svc" || name === undefined || namespace === undefined) return;
      const kubernetes = name === "kubernetes" && namespace === "default";
      if (namespace === metadata.namespace && !kubernetes) return;
      report({
        path: ["hosts", index],
        message: `host ${quote(host)} belongs to ${
          kubernetes ? "the Kubernetes API server" : `namespace ${quote(namespace)}`
        }`,
        hint: "if that Kubernetes Service exists, sidecars get two services for the same host",
      });
    });
  },
};

const sidecarPorts: Rule<ServiceEntry> = {
  id: "pinnace/sidecar-port",
  severity: "warning",
  check: ({ spec }, report) => {
    if (!spec.addresses.some((address) => address.includes("/"))) return;
    spec.ports.forEach((port, index) => {
      if (!SIDECAR_PORTS.has(port.number)) return;
      report({
        path: ["ports", index],
        message:
          `with a CIDR block, port ${port.number} conflicts with a listener in every sidecar`,
        hint: "choose another port, or list individual addresses",
      });
    });
  },
};

const httpProxyPort: Rule<ServiceEntry> = {
  id: "pinnace/http-proxy-port",
  severity: "warning",
  check: ({ spec }, report) => {
    spec.ports.forEach(({ number, targetPort, protocol }, index) => {
      if (parseProtocol(protocol) !== "http_proxy") return;
      const target = targetPort === 0 ? "" : `:${targetPort}`;
      report({
        path: ["ports", index],
        message: `proxies route port ${number} as HTTP, so CONNECT gets 404 and never reaches ` +
          "the forward proxy",
        hint: `write \`${number}${target}/TCP\`, or \`protocol: TCP\` in the long form; ` +
          "`timeout` and `retries` do not apply to TCP",
      });
    });
  },
};

const endpointPorts: Rule<ServiceEntry> = {
  id: "pinnace/endpoint-ports",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.ports.length < 2) return;
    spec.endpoints.forEach(({ ports }, index) => {
      const names = Object.keys(ports);
      const missing = spec.ports.filter(({ name }) => !Object.hasOwn(ports, name));
      if (names.length === 0 || missing.length === 0) return;
      report({
        path: ["endpoints", index, "ports"],
        message: `endpoint lists only ${formatNames(names)}, but Istio also uses it for ${
          formatNames(missing.map(({ name }) => name))
        }`,
        hint: "list every port, or define a separate service for each",
      });
    });
  },
};

const repeatedEndpoint: Rule<ServiceEntry> = {
  id: "pinnace/repeated-endpoint",
  severity: "warning",
  check: ({ spec }, report) => {
    const { endpoints } = spec;
    if (endpoints.length < 2) return;
    if (new Set(endpoints.map(({ address }) => address)).size === endpoints.length) return;
    const seen = new Set<string>();
    endpoints.forEach(({ address, ports }, index) => {
      if (address === "") return;
      // The same address with different ports is a different endpoint.
      const targets = spec.ports.map((port) =>
        ports[port.name] ?? (port.targetPort || port.number)
      );
      const key = `${address} ${targets.join()}`;
      if (seen.has(key)) {
        report({
          path: ["endpoints", index],
          message: `duplicate endpoint ${quote(address)}`,
          hint: "remove one; use `weight` to give an endpoint more traffic",
        });
      }
      seen.add(key);
    });
  },
};

export const STRICT_RULES: readonly Rule<ServiceEntry>[] = [
  partialWildcard,
  shortHost,
  repeatedHost,
  clusterHost,
  sidecarPorts,
  httpProxyPort,
  endpointPorts,
  repeatedEndpoint,
];

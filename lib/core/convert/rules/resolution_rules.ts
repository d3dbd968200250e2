/** ServiceEntry rules that depend on the resolution. */
import type { ServiceEntry } from "../../../base/wire/messages.ts";
import { LOCATIONS, RESOLUTIONS } from "../../../base/model/service.ts";
import { isDomain, isEqualFold, quote } from "./names.ts";
import { isHttp, isTcp, isTls, parseProtocol } from "./protocols.ts";
import type { Report, Rule } from "./rule.ts";
import { ENTRY_RULES, type EntryRule } from "./workload_entry_rules.ts";

const USE_WAYPOINT = "istio.io/use-waypoint";

const knownResolution: Rule<ServiceEntry> = {
  id: "istio/resolution",
  severity: "error",
  check: ({ spec }, report) => {
    if (typeof spec.resolution === "string") return;
    report({
      path: ["resolution"],
      message: `unknown resolution ${spec.resolution}`,
      hint: `use one of ${RESOLUTIONS.join(", ")}`,
    });
  },
};

const noneEndpoints: Rule<ServiceEntry> = {
  id: "istio/none-endpoints",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution !== "NONE" || spec.endpoints.length === 0) return;
    report({
      path: ["endpoints"],
      message: "resolution NONE forwards to the original destination and does not allow endpoints",
      hint: "use STATIC for IP addresses or DNS for host names",
    });
  },
};

const noneSelector: Rule<ServiceEntry> = {
  id: "istio/none-selector",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.resolution !== "NONE" || spec.workloadSelector === undefined) return;
    report({
      path: ["workloadSelector"],
      message: "resolution NONE forwards to the original destination and ignores the selector",
      hint: "use STATIC to route to the selected workloads",
    });
  },
};

const dnsHosts: Rule<ServiceEntry> = {
  id: "istio/dns-host",
  severity: "error",
  check: ({ spec }, report) => {
    if (!usesDns(spec) || spec.endpoints.length > 0) return;
    const index = spec.hosts.findIndex((host) => !isDomain(host));
    if (index < 0) return;
    const host = spec.hosts[index]!;
    report({
      path: ["hosts", index],
      message: `${quote(host)} cannot be resolved by DNS`,
      hint: host.startsWith("*")
        ? "add endpoints, use resolution NONE, or use DYNAMIC_DNS if it is outside the mesh"
        : "use a valid domain name",
    });
  },
};

const dnsRoundRobinEndpoints: Rule<ServiceEntry> = {
  id: "istio/dns-round-robin-endpoints",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution !== "DNS_ROUND_ROBIN" || spec.endpoints.length < 2) return;
    report({
      path: ["endpoints"],
      message: `resolution DNS_ROUND_ROBIN allows one endpoint, found ${spec.endpoints.length}`,
      hint: "use resolution DNS for multiple endpoints",
    });
  },
};

const dnsTcpHosts: Rule<ServiceEntry> = {
  id: "istio/dns-tcp-hosts",
  severity: "warning",
  check: ({ spec }, report) => {
    if (!usesDns(spec) || spec.addresses.length === 0 || spec.hosts.length < 2) return;
    const index = spec.ports.findIndex((port) => isTcp(port.protocol));
    if (index < 0) return;
    report({
      path: ["ports", index],
      message:
        `the ${spec.hosts.length} hosts share their addresses and are indistinguishable on TCP port ${
          spec.ports[index]!.number
        }`,
      hint: "define a separate service for each host",
    });
  },
};

const dynamicDnsHosts: Rule<ServiceEntry> = {
  id: "istio/dynamic-dns-hosts",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution !== "DYNAMIC_DNS") return;
    if (spec.hosts.length === 0) {
      report({ path: ["hosts"], message: "resolution DYNAMIC_DNS requires a wildcard host" });
    }
    spec.hosts.forEach((host, index) => {
      if (host.startsWith("*")) return;
      report({
        path: ["hosts", index],
        message: `resolution DYNAMIC_DNS allows only wildcard hosts, not ${quote(host)}`,
        hint: "use resolution DNS for a single host",
      });
    });
  },
};

const dynamicDnsAddresses: Rule<ServiceEntry> = {
  id: "istio/dynamic-dns-addresses",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution !== "DYNAMIC_DNS" || spec.addresses.length === 0) return;
    report({
      path: ["addresses"],
      message: "resolution DYNAMIC_DNS routes by host only and does not allow addresses",
      hint: "remove `addresses`",
    });
  },
};

const dynamicDnsEndpoints: Rule<ServiceEntry> = {
  id: "istio/dynamic-dns-endpoints",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution !== "DYNAMIC_DNS" || spec.endpoints.length === 0) return;
    report({
      path: ["endpoints"],
      message: "resolution DYNAMIC_DNS resolves the requested host and does not allow endpoints",
      hint: "remove `endpoints`",
    });
  },
};

const dynamicDnsProtocol: Rule<ServiceEntry> = {
  id: "istio/dynamic-dns-protocol",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution !== "DYNAMIC_DNS") return;
    spec.ports.forEach((port, index) => {
      const protocol = parseProtocol(port.protocol);
      if (protocol !== undefined && DYNAMIC_DNS_PROTOCOLS.has(protocol)) return;
      report({
        path: ["ports", index],
        message: `resolution DYNAMIC_DNS cannot determine the host from ${
          port.protocol === "" ? "an unspecified protocol" : quote(port.protocol)
        }`,
        hint: "use HTTP, HTTP2, GRPC or TLS",
      });
    });
  },
};

const DYNAMIC_DNS_PROTOCOLS: ReadonlySet<string> = new Set(["http", "http2", "grpc", "tls"]);

const dynamicDnsLocation: Rule<ServiceEntry> = {
  id: "istio/dynamic-dns-location",
  severity: "error",
  check: ({ spec, metadata }, report) => {
    if (spec.resolution !== "DYNAMIC_DNS") return;
    const { location } = spec;
    if (location === "MESH_EXTERNAL") return;
    const path = ["location"];
    if (location !== "MESH_INTERNAL") {
      return report({
        path,
        message: `unknown location ${location}`,
        hint: `use ${LOCATIONS.join(" or ")}`,
      });
    }
    if (!usesWaypoint(metadata.labels[USE_WAYPOINT])) return;
    report({
      path,
      message: "with a waypoint, resolution DYNAMIC_DNS supports only hosts outside the mesh",
      hint: `use MESH_EXTERNAL, or remove the label ${USE_WAYPOINT}`,
    });
  },
};

const multipleHosts: Rule<ServiceEntry> = {
  id: "istio/multiple-hosts",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution === "NONE" || spec.hosts.length < 2) return;
    const index = spec.ports.findIndex(({ protocol }) => !isHttp(protocol) && !isTls(protocol));
    if (index < 0) return;
    const { number, protocol } = spec.ports[index]!;
    report({
      path: ["ports", index],
      message: `the ${spec.hosts.length} hosts are indistinguishable on port ${number} (${
        protocol === "" ? "any protocol" : quote(protocol)
      })`,
      hint: "define a separate service for each host, or use HTTP or TLS",
    });
  },
};

export const RESOLUTION_RULES: readonly Rule<ServiceEntry>[] = [
  knownResolution,
  noneEndpoints,
  noneSelector,
  dnsHosts,
  dnsRoundRobinEndpoints,
  dnsTcpHosts,
  dynamicDnsHosts,
  dynamicDnsAddresses,
  dynamicDnsEndpoints,
  dynamicDnsProtocol,
  dynamicDnsLocation,
  multipleHosts,
  ...ENTRY_RULES.map(forEndpoints),
];

/** Applies a WorkloadEntry rule to the endpoints of a ServiceEntry whose resolution allows them. */
function forEndpoints({ id, severity, check }: EntryRule): Rule<ServiceEntry> {
  return {
    id,
    severity,
    check: ({ spec }, report) => {
      if (spec.endpoints.length === 0) return;
      const use = spec.resolution === "STATIC" ? "static" : usesDns(spec) ? "dns" : undefined;
      if (use === undefined) return;
      let ports: ReadonlySet<string> | undefined;
      const servicePorts = () => ports ??= new Set(spec.ports.map((port) => port.name));
      const context = { use, servicePorts } as const;
      let index = 0;
      const forward: Report = (problem) =>
        report({ ...problem, path: ["endpoints", index, ...problem.path] });
      for (; index < spec.endpoints.length; index++) {
        check(spec.endpoints[index]!, forward, context);
      }
    },
  };
}

function usesDns(spec: ServiceEntry): boolean {
  return spec.resolution === "DNS" || spec.resolution === "DNS_ROUND_ROBIN";
}

function usesWaypoint(label: string | undefined): boolean {
  return label !== undefined && label !== "" && !isEqualFold(label, "none");
}

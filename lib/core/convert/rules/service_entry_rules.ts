/**
 * ServiceEntry rules for hosts, addresses, ports, selector and visibility. Rules that depend on the
 * resolution are in `resolution_rules.ts`; checks that go beyond Istio's are in `strict_rules.ts`.
 */
import type { Metadata } from "../../../base/wire/encode_resource.ts";
import type { ServiceEntry } from "../../../base/wire/messages.ts";
import { isAddress, isAddressOrPrefix, isBroad } from "./syntax/addresses.ts";
import { METADATA_RULES } from "./metadata_rules.ts";
import { exportToRule } from "./export_to.ts";
import { declinesAllocation } from "../../../base/model/auto_address.ts";
import { isDomain, isPartialWildcard, isWildcardDomain, quote } from "./names.ts";
import { checkPortName, checkPortNumber, checkProtocol } from "./ports.ts";
import { forEachRepeated } from "./repeated.ts";
import { RESOLUTION_RULES } from "./resolution_rules.ts";
import type { Rule } from "./rule.ts";
import { selectorRules, workloadSelectorOf } from "./selectors.ts";
import { STRICT_RULES } from "./strict_rules.ts";
import { envoyRule } from "./envoy_rule.ts";

const selectorOrEndpoints: Rule<ServiceEntry> = {
  id: "istio/selector-or-endpoints",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.workloadSelector === undefined || spec.endpoints.length === 0) return;
    report({
      path: ["workloadSelector"],
      message: "a service cannot have both endpoints and a selector",
      hint: "remove one of them",
    });
  },
};

const hostsRequired: Rule<ServiceEntry> = {
  id: "istio/hosts-required",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.hosts.length === 0) {
      report({ path: ["hosts"], message: "at least one host is required" });
    }
  },
};

const host: Rule<ServiceEntry> = {
  id: "istio/host",
  severity: "error",
  check: ({ spec }, report) => {
    spec.hosts.forEach((host, index) => {
      if (host !== "*" && isWildcardDomain(host)) return;
      report({
        path: ["hosts", index],
        message: `invalid host ${quote(host)}`,
        hint: hostHint(host),
      });
    });
  },
};

const hostPartialWildcard: Rule<ServiceEntry> = {
  id: "istio/host-partial-wildcard",
  severity: "warning",
  check: ({ spec }, report) => {
    if (spec.resolution === "DYNAMIC_DNS") return;
    spec.hosts.forEach((host, index) => {
      if (!isPartialWildcard(host)) return;
      report({
        path: ["hosts", index],
        message: `the wildcard in ${quote(host)} should be the entire first label`,
        hint: "use the form *.example.com",
      });
    });
  },
};

const address: Rule<ServiceEntry> = {
  id: "istio/address",
  severity: "error",
  check: ({ spec }, report) => {
    spec.addresses.forEach((address, index) => {
      if (isAddressOrPrefix(address)) return;
      report({
        path: ["addresses", index],
        message: `${quote(address)} is neither an IP address nor a CIDR block`,
        hint: addressHint(address),
      });
    });
  },
};

function addressHint(address: string): string {
  if (address === "auto") {
    return "a manifest cannot have `auto`; write an address, or declare it under `services`";
  }
  return isDomain(address.replace(/:\d+$/, "")) || /^[\d.]+:\d+$/.test(address)
    ? "`addresses` are virtual IPs; put a backend in `endpoints`, or a name in `hosts`"
    : "use a value such as 10.0.0.1, 10.0.0.0/16 or 2001:db8::/32";
}

const broadAddress: Rule<ServiceEntry> = {
  id: "istio/broad-address",
  severity: "warning",
  check: ({ spec }, report) => {
    spec.addresses.forEach((address, index) => {
      if (!isBroad(address)) return;
      report({
        path: ["addresses", index],
        message: `${quote(address)} can let callers reach any destination on the service's ports`,
        hint: "use the service's own addresses, or a narrower CIDR block",
      });
    });
  },
};

const cidrResolution: Rule<ServiceEntry> = {
  id: "istio/cidr-resolution",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.resolution === "NONE" || spec.resolution === "STATIC") return;
    const index = spec.addresses.findIndex((address) => address.includes("/"));
    if (index < 0) return;
    report({
      path: ["addresses", index],
      message: "a CIDR block requires resolution NONE or STATIC",
      hint: "list individual addresses, or use resolution NONE without endpoints, or STATIC",
    });
  },
};

const portNameUnique: Rule<ServiceEntry> = {
  id: "istio/port-name-unique",
  severity: "error",
  check: ({ spec }, report) => {
    forEachRepeated(spec.ports, (port) => port.name, (index, first) =>
      report({
        path: ["ports", index],
        message: `duplicate port name ${quote(spec.ports[index]!.name)}`,
        hint: spec.ports[first]!.number === spec.ports[index]!.number
          ? "the port is listed twice; remove one"
          : `port ${spec.ports[first]!.number} has the same name; rename one`,
      }));
  },
};

const portNumberUnique: Rule<ServiceEntry> = {
  id: "istio/port-number-unique",
  severity: "error",
  check: ({ spec }, report) => {
    forEachRepeated(spec.ports, (port) => port.number, (index, first) =>
      report({
        path: ["ports", index],
        message: `duplicate port number ${spec.ports[index]!.number}`,
        hint: `the other is named ${quote(spec.ports[first]!.name)}; remove one`,
      }));
  },
};

const targetPort: Rule<ServiceEntry> = {
  id: "istio/target-port",
  severity: "error",
  check: ({ spec }, report) => {
    spec.ports.forEach(({ targetPort }, index) => {
      if (targetPort !== 0) checkPortNumber(["ports", index, "targetPort"], targetPort, report);
    });
  },
};

const tcpWithoutAddress: Rule<ServiceEntry> = {
  id: "istio/tcp-without-address",
  severity: "warning",
  check: (subject, report) => {
    const { spec } = subject;
    if (spec.addresses.length > 0 || autoAllocatesAddress(subject)) return;
    spec.ports.forEach((port, index) => {
      if (port.protocol !== "" && port.protocol !== "TCP") return;
      report({
        path: ["ports", index],
        message: `TCP port ${port.number} can only be matched by address, but the service has none`,
        hint: "add `addresses`, or change the port's protocol",
      });
    });
  },
};

const portName: Rule<ServiceEntry> = {
  id: "istio/port-name",
  severity: "error",
  check: ({ spec }, report) => {
    spec.ports.forEach(({ name }, index) => {
      checkPortName(["ports", index, "name"], name, report);
    });
  },
};

const portProtocol: Rule<ServiceEntry> = {
  id: "istio/port-protocol",
  severity: "error",
  check: ({ spec }, report) => {
    spec.ports.forEach(({ protocol }, index) => {
      if (protocol !== "") checkProtocol(["ports", index, "protocol"], protocol, report);
    });
  },
};

const portNumber: Rule<ServiceEntry> = {
  id: "istio/port-number",
  severity: "error",
  check: ({ spec }, report) => {
    spec.ports.forEach(({ number }, index) => {
      checkPortNumber(["ports", index, "number"], number, report);
    });
  },
};

export const SERVICE_ENTRY_RULES: readonly Rule<ServiceEntry>[] = [
  ...METADATA_RULES,
  hostsRequired,
  host,
  hostPartialWildcard,
  address,
  broadAddress,
  cidrResolution,
  portNameUnique,
  portNumberUnique,
  portNumber,
  portName,
  portProtocol,
  targetPort,
  tcpWithoutAddress,
  ...selectorRules<ServiceEntry>(workloadSelectorOf),
  selectorOrEndpoints,
  ...RESOLUTION_RULES,
  exportToRule({ none: true }),
  ...STRICT_RULES,
  envoyRule("ServiceEntry"),
];

/** Whether Istio would auto-allocate an address for the service under its default settings. */
export function autoAllocatesAddress(
  { metadata, spec }: { readonly metadata: Pick<Metadata, "labels">; readonly spec: ServiceEntry },
): boolean {
  return spec.resolution !== "NONE" && spec.addresses.length === 0 &&
    !declinesAllocation(metadata.labels);
}

function hostHint(host: string): string {
  if (host === "*") return "a wildcard requires a domain, as in *.example.com";
  if (isAddress(host.replace(/^([\d.]+):\d+$/, "$1"))) {
    return "a host is a name; put a backend in `endpoints`, or a virtual IP in `addresses`";
  }
  if (host.includes("://")) return "write only the host name, without scheme, port and path";
  if (/^[^:]+:[0-9]+$/.test(host)) return "put the port in `ports`";
  if (/\S[,;\s]+\S/.test(host)) return "write each host as its own list item";
  if (host.includes("/")) return "write only the host name, without a path";
  return "use api.example.com or *.example.com; labels may contain letters, digits and '-'";
}

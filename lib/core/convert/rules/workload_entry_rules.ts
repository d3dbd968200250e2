/** Rules for a WorkloadEntry, either standalone or as an endpoint of a ServiceEntry. */
import { explainAddress, mistypedIpHint } from "../../../base/model/address_syntax.ts";
import { utf8Length } from "../../../base/wire/utf8.ts";
import type { WorkloadEntry } from "../../../base/wire/messages.ts";
import { isAddress } from "./syntax/addresses.ts";
import { checkLabels } from "./labels.ts";
import { formatNames, isDomain, quote } from "./names.ts";
import { checkPortName, checkPortNumber } from "./ports.ts";
import { checkUnixPath, isUnix, unixPath } from "./syntax/unix_sockets.ts";
import { METADATA_RULES } from "./metadata_rules.ts";
import type { Report, Rule, RuleInfo } from "./rule.ts";

/** Maximum length of a Unix socket path. Linux allows 108 bytes, including the terminating NUL. */
const MAX_UNIX_PATH_BYTES = 107;

export interface EntryContext {
  /** Address forms: IP or socket (`static`), IP or host name (`dns`), or all three (`alone`). */
  readonly use: "static" | "dns" | "alone";
  /** Returns the port names of the ServiceEntry, or undefined for a standalone entry. */
  readonly servicePorts: () => ReadonlySet<string> | undefined;
}

/** A rule for one entry. Problem paths are relative to the entry. */
export interface EntryRule extends RuleInfo {
  readonly check: (entry: WorkloadEntry, report: Report, context: EntryContext) => void;
}

const addressRequired: EntryRule = {
  id: "istio/endpoint-address-required",
  severity: "error",
  check: (entry, report, { use }) => {
    if (use === "dns" || !lacksAddress(entry)) return;
    report({
      path: ["address"],
      message: "endpoint address is required",
      hint: "set an address, or set a network to reach the endpoint through its gateway",
    });
  },
};

const addressUnset: EntryRule = {
  id: "istio/endpoint-address-unset",
  severity: "warning",
  check: (entry, report, { use }) => {
    if (use === "dns" || entry.address !== "" || entry.network === "") return;
    report({
      path: ["address"],
      message: `endpoint has no address and is reachable only through the gateway of network ${
        quote(entry.network)
      }`,
    });
  },
};

const addressForm: EntryRule = {
  id: "istio/endpoint-address",
  severity: "error",
  check: (entry, report, { use }) => {
    const { address } = entry;
    if (use !== "dns" && (address === "" || isUnix(address))) return;
    if (isAddress(address) || (use !== "static" && isDomain(address))) return;
    report({ path: ["address"], ...invalidAddress(address, use) });
  },
};

const mistypedIp: EntryRule = {
  id: "pinnace/mistyped-ip",
  severity: "warning",
  check: ({ address }, report, { use }) => {
    const hint = use === "static" || isAddress(address) ? undefined : mistypedIpHint(address);
    if (hint === undefined || !isDomain(address)) return;
    const message = `${quote(address)} looks like a mistyped IP address, but is looked up in DNS`;
    report({ path: ["address"], message, hint });
  },
};

/** What Python, Go, Ruby, JavaScript and JSON print for a missing value. */
const MISSING_VALUE = /^(?:none|nil|null|undefined)$/i;

const missingValue: EntryRule = {
  id: "pinnace/placeholder-address",
  severity: "warning",
  check: ({ address }, report, { use }) => {
    if (use === "static" || !MISSING_VALUE.test(address)) return;
    report({
      path: ["address"],
      message: `${quote(address)} looks like a template's missing value, but is looked up in DNS`,
      hint: "write the machine's address, as in `192.0.2.10`, or remove the endpoint",
    });
  },
};

const unixSocketPath: EntryRule = {
  id: "istio/endpoint-unix-path",
  severity: "error",
  check: (entry, report, { use }) => {
    if (use === "dns" || !isUnix(entry.address)) return;
    checkUnixPath(["address"], entry.address, report);
  },
};

const unixPorts: EntryRule = {
  id: "istio/endpoint-unix-ports",
  severity: "error",
  check: (entry, report, { use }) => {
    if (use === "dns" || !isUnix(entry.address) || Object.keys(entry.ports).length === 0) return;
    report({
      path: ["ports"],
      message: "a unix socket endpoint cannot have ports",
      hint: "remove `ports`",
    });
  },
};

const unixServicePort: EntryRule = {
  id: "istio/endpoint-unix-service-port",
  severity: "error",
  check: (entry, report, { use, servicePorts }) => {
    if (use === "dns" || !isUnix(entry.address)) return;
    const count = servicePorts()?.size ?? 1;
    if (count === 1) return;
    report({
      path: ["address"],
      message: `a unix socket endpoint requires exactly one service port, found ${count}`,
      hint: "define a separate service for each port",
    });
  },
};

const portUndefined: EntryRule = {
  id: "istio/endpoint-port-undefined",
  severity: "error",
  check: (entry, report, { use, servicePorts }) => {
    if (use !== "dns" && lacksAddress(entry)) return;
    for (const name in entry.ports) {
      const known = servicePorts();
      if (known === undefined || known.has(name)) continue;
      report({
        path: ["ports", name],
        message: `the service has no port named ${quote(name)}`,
        hint: known.size === 0
          ? "the service defines no ports"
          : `its ports are ${formatNames([...known])}`,
      });
    }
  },
};

const portName: EntryRule = {
  id: "istio/endpoint-port-name",
  severity: "error",
  check: (entry, report, { use }) => {
    if (use !== "dns" && lacksAddress(entry)) return;
    for (const name in entry.ports) {
      checkPortName(["ports", name], name, report);
    }
  },
};

const portNumber: EntryRule = {
  id: "istio/endpoint-port-number",
  severity: "error",
  check: (entry, report, { use }) => {
    if (use !== "dns" && lacksAddress(entry)) return;
    for (const name in entry.ports) {
      checkPortNumber(["ports", name], entry.ports[name]!, report);
    }
  },
};

const labels: EntryRule = {
  id: "istio/endpoint-labels",
  severity: "error",
  check: (entry, report, { use }) => {
    if (use !== "dns" && lacksAddress(entry)) return;
    checkLabels(["labels"], entry.labels, report);
  },
};

const unixPathLength: EntryRule = {
  id: "pinnace/unix-path-length",
  severity: "error",
  check: (entry, report) => {
    if (!isUnix(entry.address)) return;
    const length = utf8Length(unixPath(entry.address));
    if (length <= MAX_UNIX_PATH_BYTES) return;
    report({
      path: ["address"],
      message: `socket path is ${length} bytes long`,
      hint: `use at most ${MAX_UNIX_PATH_BYTES}, or Envoy rejects the whole cluster`,
    });
  },
};

const locality: EntryRule = {
  id: "pinnace/locality",
  severity: "warning",
  check: (entry, report) => {
    const parts = entry.locality.split("/");
    if (entry.locality === "" || (parts.length <= 3 && !parts.includes(""))) return;
    report({
      path: ["locality"],
      message: `invalid locality ${quote(entry.locality)}`,
      hint: "use region, region/zone or region/zone/subzone",
    });
  },
};

const STANDALONE: EntryContext = { use: "alone", servicePorts: () => undefined };

/** Rules shared by standalone entries and ServiceEntry endpoints. */
export const ENTRY_RULES: readonly EntryRule[] = [
  addressRequired,
  addressUnset,
  addressForm,
  mistypedIp,
  missingValue,
  unixSocketPath,
  unixPorts,
  unixServicePort,
  portUndefined,
  portName,
  portNumber,
  labels,
  unixPathLength,
  locality,
];

/** Rules for a standalone WorkloadEntry. */
export const WORKLOAD_ENTRY_RULES: readonly Rule<WorkloadEntry>[] = [
  ...METADATA_RULES,
  ...ENTRY_RULES.map(({ id, severity, check }): Rule<WorkloadEntry> => ({
    id,
    severity,
    check: ({ spec }, report) => check(spec, report, STANDALONE),
  })),
];

/** Whether address and network are both empty. Istio reports this and skips its other checks. */
function lacksAddress(entry: WorkloadEntry): boolean {
  return entry.address === "" && entry.network === "";
}

function invalidAddress(
  address: string,
  use: EntryContext["use"],
): { readonly message: string; readonly hint: string } {
  if (address === "") {
    return {
      message: "with resolution DNS, every endpoint needs an address",
      hint: "set `address`, or use resolution STATIC and only IP addresses",
    };
  }
  if (isUnix(address)) {
    return {
      message: `the unix socket ${quote(address)} requires resolution STATIC`,
      hint: "use resolution STATIC, and move endpoints with host names to another service",
    };
  }
  if (isDomain(address)) {
    return {
      message: `${quote(address)} is not an IP address`,
      hint: mistypedIpHint(address) ?? "a host name requires resolution DNS",
    };
  }
  const { cause, hint } = explainAddress(address);
  const expected = use === "static"
    ? "not an IP address"
    : "neither an IP address nor a domain name";
  return { message: `${quote(address)} is ${expected}: ${cause}`, hint };
}

/** Reports what goes wrong in sidecars at Istio's defaults, which have no DNS capture. */
import { type Problem, warning } from "../../../../core/config/problem.ts";
import { audienceOf } from "../../../../base/model/audience.ts";
import {
  canHaveVirtualIp,
  hasAllocatedAddress,
  isPlainTcp,
} from "../../../../base/model/auto_address.ts";
import { TURN_ON_DNS_CAPTURE } from "../../../../base/model/caller.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { DefaultSettings } from "../../../../base/model/settings.ts";
import type { ReadConfig } from "../../read_config.ts";
import { checkRegistries, isManifest, place, type ValidatedEntry } from "./entries.ts";

export const SIDECAR_PORT_RULE = "sidecar/captured-port";
const DNS_RULE = "sidecar/dns-capture";
const ONLY_SIDECARS = "this concerns only sidecars, not ambient mode";

/** Names that a cluster's DNS is unlikely to serve. */
const MESH_ONLY_HOST =
  /\.svc\.|\.(?:local|consul|nacos|global|mesh|test|example|invalid)$|^[^.]*$/i;

export function sidecarFindings(read: ReadConfig, entries: readonly ValidatedEntry[]): Finding[] {
  const { defaults } = read.result.settings!;
  const local = entries.filter((entry) => audienceOf(entry).length > 0).flatMap((entry) =>
    [...checkNames(entry, defaults), ...checkPorts(entry)].map((one) =>
      place(read, entry.owner, one)
    )
  );
  const supplied = checkRegistries(read, ({ url }, patterns) => {
    const message = `sidecars do not resolve the hosts of ${url} (${patterns.join(", ")}); ` +
      ONLY_SIDECARS;
    return [
      warning(
        DNS_RULE,
        [],
        message,
        `${TURN_ON_DNS_CAPTURE}, unless the cluster's DNS serves them`,
      ),
    ];
  });
  return [...local, ...supplied];
}

function* checkNames(entry: ValidatedEntry, defaults: DefaultSettings): Iterable<Problem> {
  const { hosts, addresses, resolution, endpoints, workloadSelector } = entry;
  const isAllocated = hasAllocatedAddress(entry, defaults.addresses);
  // The proxy itself looks up such a host, so DNS has it.
  const isInDns = resolution !== "STATIC" && endpoints.length === 0 && !workloadSelector;
  if (resolution === "NONE" || (isInDns && !isAllocated)) return;
  const names = hosts.filter((host) => !host.startsWith("*"));
  const meshOnly = names.find((host) => MESH_ONLY_HOST.test(host));
  const host = meshOnly ?? names[0];
  if (host === undefined) return;
  const to = addresses.length === 0 ? "" : ` to ${addresses[0]}`;
  const message = `sidecars do not resolve ${host}${to}; ${ONLY_SIDECARS}`;
  const hint = isInDns
    ? TURN_ON_DNS_CAPTURE
    : `${TURN_ON_DNS_CAPTURE}, unless the cluster's DNS does`;
  const severity = isAllocated || meshOnly !== undefined ? "warning" : "note";
  yield { severity, rule: DNS_RULE, path: ["hosts", hosts.indexOf(host)], message, hint };
}

function* checkPorts(entry: ValidatedEntry): Iterable<Problem> {
  if (!isManifest(entry.owner)) return; // a service has an address, or has declined one
  // With resolution NONE, a captured connection still goes where it was meant to.
  if (entry.addresses.length > 0 || entry.resolution === "NONE") return;
  const hint = canHaveVirtualIp(entry)
    ? `set \`addresses\`, or ${TURN_ON_DNS_CAPTURE}`
    : "set `addresses`";
  for (const [index, port] of entry.ports.entries()) {
    if (!isPlainTcp(port)) continue;
    const message =
      `TCP port ${port.number} has no address, so sidecars without DNS capture also ` +
      "send this service the connections to that port of other hosts";
    yield warning(SIDECAR_PORT_RULE, ["ports", index], message, hint);
  }
}

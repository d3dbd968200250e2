/**
 * Combines a service's `trafficPolicy`, `failover` and `tls` in one policy, because Istio uses only
 * one for each host. Settings for a port inherit nothing from the policy around them, so each must
 * be complete.
 * https://istio.io/latest/docs/reference/config/networking/destination-rule/#TrafficPolicy
 */
import { plaintextPorts } from "../../base/model/origination.ts";
import type { Endpoint, RuleInput } from "../../base/model/service.ts";
import type { ClientTLSSettings } from "../../base/wire/istio.ts";
import type { Partially } from "../../base/wire/messages.ts";
import {
  type PortPolicy,
  type WrittenPolicy,
  writtenPolicy,
} from "../../base/wire/traffic_policy.ts";
import { toClientTls } from "./calls.ts";
import { failoverPolicy, withFailoverDefaults } from "./failover.ts";

/** Istio has no such fields for a port, and drops them on every port that has settings. */
export const HOST_ONLY_FIELDS = ["proxyProtocol", "retryBudget"] as const;

/** Returns the policy of one host, if it needs one. `endpoints` are those served to the mesh. */
export function toTrafficPolicy(
  service: RuleInput,
  endpoints: readonly Endpoint[],
  host: string,
): WrittenPolicy | undefined {
  const policy = withFailover(service, endpoints);
  if (service.tls === undefined || plaintextPorts(service.ports).length === 0) return policy;
  return withTls(policy ?? {}, toClientTls(service, service.tls, host), service);
}

/** Returns the written policy with `failover`'s defaults in each `outlierDetection` that it has. */
export function withOutlierDefaults(written: WrittenPolicy, service: RuleInput): WrittenPolicy {
  if (service.failover === undefined) return written;
  return editSettings(written, ({ outlierDetection }) => ({
    outlierDetection: outlierDetection && withFailoverDefaults(outlierDetection, service),
  }));
}

function withFailover(
  service: RuleInput,
  endpoints: readonly Endpoint[],
): WrittenPolicy | undefined {
  const failover = failoverPolicy(endpoints, service);
  const written = writtenPolicy(service);
  if (written === undefined) return failover;
  const policy = withOutlierDefaults(written, service);
  if (failover === undefined) return policy;
  return editSettings(policy, ({ loadBalancer, outlierDetection }) => ({
    loadBalancer: { ...loadBalancer, ...failover.loadBalancer },
    outlierDetection: outlierDetection ?? failover.outlierDetection,
  }));
}

/** Overwrites the fields that `edit` returns, in the policy and in the settings of each port. */
function editSettings(
  policy: WrittenPolicy,
  edit: (settings: PortPolicy) => PortPolicy,
): WrittenPolicy {
  const portLevelSettings = policy.portLevelSettings?.map((one) => ({ ...one, ...edit(one) }));
  return { ...policy, ...edit(policy), portLevelSettings };
}

function withTls(
  policy: WrittenPolicy,
  tls: Partially<ClientTLSSettings>,
  service: RuleInput,
): WrittenPolicy {
  const { loadBalancer, connectionPool, outlierDetection, portLevelSettings = [] } = policy;
  const numbers = plaintextPorts(service.ports).map(({ number }) => number);
  const written = portLevelSettings.map((one) =>
    numbers.includes(one.port?.number ?? 0) ? { ...one, tls } : one
  );
  if (encryptsWholeHost(policy, service)) return { ...policy, tls, portLevelSettings: written };
  const generated = numbers
    .filter((number) => !written.some(({ port }) => port?.number === number))
    .map((number) => ({ port: { number }, loadBalancer, connectionPool, outlierDetection, tls }));
  return { ...policy, portLevelSettings: [...written, ...generated] };
}

/**
 * Whether `tls` is set for the host instead of for each port, to keep the {@link HOST_ONLY_FIELDS}.
 * That is safe only if the rule covers no port whose callers encrypt for themselves.
 */
export function encryptsWholeHost(policy: WrittenPolicy, { hosts, ports }: RuleInput): boolean {
  return HOST_ONLY_FIELDS.some((field) => policy[field] !== undefined) &&
    plaintextPorts(ports).length === ports.length &&
    !hosts.some((host) => host.startsWith("*"));
}

/** Extracts the facts that the rules in `call_hazards.ts` and `hidden_wildcards.ts` need. */
import { listsVirtualIp } from "../../../base/model/auto_address.ts";
import { tlsOf, type TlsPolicy } from "../../../base/model/rule_tls.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { DestinationRule, HTTPRoute, ServiceEntry } from "../../../base/wire/istio.ts";
import type { Duration, TrafficPolicy } from "../../../base/wire/messages.ts";
import type { Metadata } from "../../../base/wire/encode_resource.ts";
import type { PolicySettings } from "../rules/destination_rule/traffic_policies.ts";
import { autoAllocatesAddress } from "../rules/service_entry_rules.ts";
import { toNanos } from "../rules/syntax/durations.ts";
import type { SettingFacts } from "./facts.ts";

/** https://www.envoyproxy.io/docs/envoy/latest/configuration/http/http_filters/router_filter#x-envoy-retry-on */
const RETRIES_FAILED_CONNECTION = /\b(?:connect-failure|5xx|gateway-error|reset)\b/;

export function settingFacts({ trafficPolicy, subsets }: DestinationRule): SettingFacts[] {
  return [
    ...policyFacts(trafficPolicy, ["trafficPolicy"], ""),
    ...subsets.flatMap(({ name, trafficPolicy }, index) =>
      policyFacts(trafficPolicy, ["subsets", index, "trafficPolicy"], name)
    ),
  ];
}

function policyFacts(
  policy: TrafficPolicy | undefined,
  path: Path,
  subset: string,
): SettingFacts[] {
  if (policy === undefined) return [];
  const read = (settings: PolicySettings, at: Path, port?: number): SettingFacts => ({
    path: at,
    subset,
    port,
    tls: tlsOf(settings as TlsPolicy),
    connectTimeout: millisecondsOf(settings.connectionPool?.tcp?.connectTimeout),
    hashKey: hashKeyOf(settings),
  });
  const ports = policy.portLevelSettings.map((one, index) =>
    read(one, [...path, "portLevelSettings", index], one.port?.number ?? 0)
  );
  return [read(policy, path), ...ports];
}

function hashKeyOf({ loadBalancer }: PolicySettings): string | undefined {
  const hash = loadBalancer?.consistentHash;
  if (hash === undefined) return undefined;
  const { httpHeaderName, httpCookie, useSourceIp, httpQueryParameterName } = hash;
  return JSON.stringify([httpHeaderName, httpCookie?.name, useSourceIp, httpQueryParameterName]);
}

/**
 * Returns `DestinationFact.retryDeadline`. Without `retries`, proxies retry a failed connection. A
 * `perTryTimeout` does not help, because it starts only once the proxy has connected.
 */
export function retryDeadlineOf({ timeout, retries }: HTTPRoute): number | undefined {
  const deadline = millisecondsOf(timeout);
  if (deadline === undefined || retries === undefined) return deadline;
  const { attempts, retryOn } = retries;
  const isRetried = attempts > 0 && (retryOn === "" || RETRIES_FAILED_CONNECTION.test(retryOn));
  return isRetried ? deadline : undefined;
}

/** Returns `EntryFacts.virtualHosts`. */
export function virtualHostsOf(spec: ServiceEntry, labels: Metadata["labels"]): string[] {
  const { hosts, resolution } = spec;
  // With resolution NONE, a proxy forwards to the address that was dialled, so that is real.
  if (resolution === "NONE") return [];
  if (listsVirtualIp(spec)) return hosts.map((host) => host.toLowerCase());
  if (!autoAllocatesAddress({ metadata: { labels }, spec })) return [];
  return hosts.filter((host) => resolution === "DYNAMIC_DNS" || !host.startsWith("*"))
    .map((host) => host.toLowerCase());
}

/** Zero means no limit, as an absent duration does. */
function millisecondsOf(duration: Duration | undefined): number | undefined {
  return duration && (Number(toNanos(duration) / 1_000_000n) || undefined);
}

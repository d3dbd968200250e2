/** Reports DestinationRule settings that a kind of client does not support. */
import { FAILOVER_LABEL } from "../../../base/model/generated_names.ts";
import type { TrafficPolicy } from "../../../base/wire/messages.ts";
import type { Traffic } from "../served_service.ts";

/**
 * Describes the unsupported policy settings, for use in findings. `serves` returns whether the
 * client supports a setting such as `connectionPool.http.maxRetries`.
 */
export function unservedPolicies(
  { policies }: Traffic,
  serves: (setting: string) => boolean,
): string[] {
  const descriptions = new Set<string>();
  for (const { of, whole, subsets } of policies?.values() ?? []) {
    const add = (policy: TrafficPolicy | undefined, what: string) => {
      const names = new Set(settingsOf(policy).filter((name) => !serves(name)));
      if (names.size > 0) descriptions.add(`${what} (${[...names].join(", ")})`);
    };
    add(whole, `the trafficPolicy of DestinationRule ${of}`);
    for (const [subset, policy] of subsets) add(policy, `the trafficPolicy of subset ${subset}`);
  }
  return [...descriptions];
}

/** Whether the policy was generated from a `failover` setting, possibly by another instance. */
export function isFailover({ loadBalancer }: Pick<TrafficPolicy, "loadBalancer">): boolean {
  const labels = loadBalancer?.localityLbSetting?.failoverPriority ?? [];
  return labels.length > 0 && labels.every((label) => label.startsWith(FAILOVER_LABEL));
}

/** Returns the paths of settings in use. Those generated from `failover` are served separately. */
function settingsOf(policy: TrafficPolicy | undefined): readonly string[] {
  if (policy === undefined) return [];
  const { portLevelSettings, connectionPool, loadBalancer, outlierDetection, ...rest } = policy;
  const { tcp, http } = connectionPool ?? {};
  const balancing = isFailover(policy) ? [] : [
    ...nonDefaultFields({ ...loadBalancer, consistentHash: undefined }, "loadBalancer."),
    ...nonDefaultFields(loadBalancer?.consistentHash, "loadBalancer.consistentHash."),
    ...nonDefaultFields({ outlierDetection }, ""),
  ];
  return [
    ...nonDefaultFields(tcp, "connectionPool.tcp."),
    ...nonDefaultFields(http, "connectionPool.http."),
    ...balancing,
    ...nonDefaultFields(rest, ""),
    ...portLevelSettings.flatMap(({ port: _, ...own }) =>
      settingsOf({ ...own, portLevelSettings: [] })
    ),
  ];
}

/** Returns the prefixed names of the fields that are set to a non-default value. */
function nonDefaultFields(of: object | undefined, prefix: string): string[] {
  const defaults: readonly unknown[] = [
    undefined,
    0,
    false,
    "",
    "DEFAULT",
    "UNSPECIFIED",
    "ROUND_ROBIN",
  ];
  return Object.entries(of ?? {}).filter(([, value]) =>
    !defaults.includes(value) && !(Array.isArray(value) && value.length === 0)
  ).map(([name]) => prefix + name);
}

/**
 * Policies of DestinationRules that a kind of client is not given.
 *
 * @module
 */
import { FAILOVER_LABEL } from "../../model/own_names.ts";
import type { TrafficPolicy } from "../../wire/messages.ts";
import type { Traffic } from "../served_service.ts";

/**
 * What of the policies the client does not get, each as a text for a person; `serves` tells of a setting,
 * such as `connectionPool.http.maxRetries`, whether it gets that.
 */
export function unservedPolicies(
  { policies }: Traffic,
  serves: (setting: string) => boolean,
): string[] {
  const texts = new Set<string>();
  for (const { of, whole, subsets } of policies?.values() ?? []) {
    const add = (policy: TrafficPolicy | undefined, what: string) => {
      const names = new Set(settingsOf(policy).filter((name) => !serves(name)));
      if (names.size > 0) texts.add(`${what} (${[...names].join(", ")})`);
    };
    add(whole, `the trafficPolicy of DestinationRule ${of}`);
    for (const [subset, policy] of subsets) add(policy, `the trafficPolicy of subset ${subset}`);
  }
  return [...texts];
}

/** Whether the policy is what a `failover` becomes, perhaps that of another Pinnace. */
export function isFailover({ loadBalancer }: Pick<TrafficPolicy, "loadBalancer">): boolean {
  const labels = loadBalancer?.localityLbSetting?.failoverPriority ?? [];
  return labels.length > 0 && labels.every((label) => label.startsWith(FAILOVER_LABEL));
}

/** The settings that are given, by their paths; those of a `failover` are told otherwise. */
function settingsOf(policy: TrafficPolicy | undefined): readonly string[] {
  if (policy === undefined) return [];
  const { portLevelSettings, connectionPool, loadBalancer, outlierDetection, ...rest } = policy;
  const { tcp, http } = connectionPool ?? {};
  const balancing = isFailover(policy) ? [] : [
    ...given({ ...loadBalancer, consistentHash: undefined }, "loadBalancer."),
    ...given(loadBalancer?.consistentHash, "loadBalancer.consistentHash."),
    ...given({ outlierDetection }, ""),
  ];
  return [
    ...given(tcp, "connectionPool.tcp."),
    ...given(http, "connectionPool.http."),
    ...balancing,
    ...given(rest, ""),
    ...portLevelSettings.flatMap(({ port: _, ...own }) =>
      settingsOf({ ...own, portLevelSettings: [] })
    ),
  ];
}

/** What is neither absent nor has its default. */
function given(of: object | undefined, prefix: string): string[] {
  const silent: readonly unknown[] = [
    undefined,
    0,
    false,
    "",
    "DEFAULT",
    "UNSPECIFIED",
    "ROUND_ROBIN",
  ];
  return Object.entries(of ?? {}).filter(([, value]) =>
    !silent.includes(value) && !(Array.isArray(value) && value.length === 0)
  ).map(([name]) => prefix + name);
}

/** Reports DestinationRule settings that a kind of client does not support. */
import { FAILOVER_LABEL } from "../../../base/model/generated_names.ts";
import type { TrafficPolicy } from "../../../base/wire/messages.ts";
import { isFailoverOutlier } from "../../convert/failover.ts";
import type { Traffic } from "../served_service.ts";
import { distinctOmissions, type Omission } from "./omission.ts";

/**
 * Describes the unsupported policy settings, for use in findings. `serves` returns whether the
 * client supports a setting such as `connectionPool.http.maxRetries`.
 */
export function unservedPolicies(
  { policies }: Traffic,
  serves: (setting: string) => boolean,
): Omission[] {
  const omissions: Omission[] = [];
  for (const { of, whole, subsets } of policies?.values() ?? []) {
    // The DestinationRule that defines a subset is not recorded, so its policy has no `name`.
    const add = (policy: TrafficPolicy | undefined, what: string, name?: string) => {
      const settings = [...new Set(settingsOf(policy).filter((setting) => !serves(setting)))];
      if (settings.length === 0) return;
      // The loss of encryption matters most.
      const first = settings.includes("tls") ? "tls" : settings[0]!;
      const path = ["trafficPolicy", ...first.split(".")];
      omissions.push({
        text: `${what} (${settings.join(", ")})`,
        origin: name === undefined ? undefined : { kind: "DestinationRule", name, path },
      });
    };
    add(whole, `the trafficPolicy of DestinationRule ${of}`, of);
    for (const [subset, policy] of subsets) add(policy, `the trafficPolicy of subset ${subset}`);
  }
  return distinctOmissions(omissions);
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
  const hasFailover = isFailover(policy);
  const balancer = {
    ...loadBalancer,
    consistentHash: undefined,
    ...(hasFailover && { localityLbSetting: undefined }),
  };
  const hasOwnOutlier = outlierDetection !== undefined &&
    !(hasFailover && isFailoverOutlier(outlierDetection, {}));
  return [
    ...nonDefaultFields(tcp, "connectionPool.tcp."),
    ...nonDefaultFields(http, "connectionPool.http."),
    ...nonDefaultFields(balancer, "loadBalancer."),
    ...nonDefaultFields(loadBalancer?.consistentHash, "loadBalancer.consistentHash."),
    ...hasOwnOutlier ? ["outlierDetection"] : [],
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

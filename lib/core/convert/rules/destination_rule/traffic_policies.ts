/** Finds a DestinationRule's traffic policies: top-level, per subset, and per port in either. */
import type { DestinationRule, TrafficPolicy } from "../../../../base/wire/istio.ts";
import { type Located, locateParts } from "../part_rules.ts";

/** Settings that can be specified per port as well as per host. */
export type PolicySettings = Pick<
  TrafficPolicy,
  "loadBalancer" | "connectionPool" | "outlierDetection" | "tls"
>;

/** The keys of {@link PolicySettings}. */
export const SETTINGS = ["loadBalancer", "connectionPool", "outlierDetection", "tls"] as const;

/** Yields the top-level policy and the subset policies. */
export function* policiesOf(
  { trafficPolicy, subsets }: DestinationRule,
): Iterable<Located<TrafficPolicy>> {
  if (trafficPolicy !== undefined) yield [["trafficPolicy"], trafficPolicy];
  yield* locateParts(["subsets"], subsets, "trafficPolicy", (subset) => subset.trafficPolicy);
}

/** Returns a function that yields one setting from every policy, including port-level ones. */
export function settingsOf<Name extends keyof PolicySettings>(
  name: Name,
): (rule: DestinationRule) => Iterable<Located<NonNullable<PolicySettings[Name]>>> {
  return function* (rule) {
    for (const [path, policy] of policiesOf(rule)) {
      const settings: PolicySettings[Name] = policy[name];
      if (settings !== undefined) yield [[...path, name], settings as NonNullable<typeof settings>];
      yield* locateParts(
        [...path, "portLevelSettings"],
        policy.portLevelSettings,
        name,
        (port) => port[name] as NonNullable<PolicySettings[Name]> | undefined,
      );
    }
  };
}

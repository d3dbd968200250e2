/**
 * Where policies stand in a DestinationRule: for the host, for each subset, and in either for single
 * ports.
 *
 * @module
 */
import type { DestinationRule, TrafficPolicy } from "../../../wire/istio.ts";
import { type Placed, placed } from "../part_rules.ts";

/** What a policy may say of a port as well as of a host. */
export type PolicySettings = Pick<
  TrafficPolicy,
  "loadBalancer" | "connectionPool" | "outlierDetection" | "tls"
>;

/** Names of these settings. */
export const SETTINGS = ["loadBalancer", "connectionPool", "outlierDetection", "tls"] as const;

/** The policies for the host and for its subsets. */
export function* policiesOf(
  { trafficPolicy, subsets }: DestinationRule,
): Iterable<Placed<TrafficPolicy>> {
  if (trafficPolicy !== undefined) yield [["trafficPolicy"], trafficPolicy];
  yield* placed(["subsets"], subsets, "trafficPolicy", (subset) => subset.trafficPolicy);
}

/** One kind of settings of every policy, those for single ports included. */
export function settingsOf<Name extends keyof PolicySettings>(
  name: Name,
): (rule: DestinationRule) => Iterable<Placed<NonNullable<PolicySettings[Name]>>> {
  return function* (rule) {
    for (const [path, policy] of policiesOf(rule)) {
      const settings: PolicySettings[Name] = policy[name];
      if (settings !== undefined) yield [[...path, name], settings as NonNullable<typeof settings>];
      yield* placed(
        [...path, "portLevelSettings"],
        policy.portLevelSettings,
        name,
        (port) => port[name] as NonNullable<PolicySettings[Name]> | undefined,
      );
    }
  };
}

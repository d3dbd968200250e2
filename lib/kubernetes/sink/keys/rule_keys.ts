/**
 * A cluster has a service's rules, but not its keys. This reads the keys back from a rule, and
 * finds those that another rule for the same host lacks. No I/O.
 */
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { makesCallersEncrypt } from "../../../base/model/rule_tls.ts";
import { ROUTE_KEYS, type TrafficKey } from "../../../base/model/traffic_keys.ts";
import type { Fields, RouteOutline, RuleOutline } from "../live/rule_outline.ts";
import { mappings } from "../live/spec_summary.ts";

/** The effect of another rule on a service's callers, if Istio prefers that rule. */
export interface Loss {
  readonly keys: readonly TrafficKey[];
  /** Whether requests that the service's rule encrypts would leave in plaintext. */
  readonly isPlaintext: boolean;
}

/** Returns the keys that would generate what the rule has. */
export function keysOf(rule: RuleOutline, ports: readonly number[]): TrafficKey[] {
  const ofPolicies = ports.flatMap((port) => policyKeysLacking(policyAt(rule, port), {}));
  const ofRoutes = ROUTE_KEYS.filter((key) => rule.routes.some((route) => valueOf(route, key)));
  const ofSubsets = rule.subsets.length > 0 ? ["subsets" as const] : [];
  return [...new Set([...ofPolicies, ...ofSubsets, ...ofRoutes])];
}

/**
 * Istio merges the DestinationRules of one host only if their `exportTo` is equal as written, and
 * then keeps one `trafficPolicy`, and one subset of each name. Otherwise a caller gets only one rule.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#split-virtual-services
 */
export function areMerged(own: RuleOutline, other: RuleOutline): boolean {
  const differences = new Set(own.exportTo).symmetricDifference(new Set(other.exportTo));
  return differences.size === 0 && !other.isSelective;
}

/** `ports` are those of the service. `isMerged` is the result of {@link areMerged}. */
export function lossToRule(
  own: RuleOutline,
  other: RuleOutline,
  ports: readonly number[],
  isMerged: boolean,
): Loss {
  const winner = isMerged && other.trafficPolicy === undefined ? own : other;
  const keys = new Set<TrafficKey>();
  let isPlaintext = false;
  for (const port of ports) {
    const wanted = policyAt(own, port);
    const applied = policyAt(winner, port);
    for (const key of policyKeysLacking(wanted, applied)) keys.add(key);
    const policies = [applied, ...other.subsets.map((one) => subsetPolicyAt(one, port, applied))];
    isPlaintext ||= encrypts(wanted) && !policies.every(encrypts);
  }
  if (isPlaintext) keys.add("tls");
  if (own.subsets.some((subset) => isSubsetLost(subset, other, isMerged))) keys.add("subsets");
  return { keys: [...keys], isPlaintext };
}

/** A sidecar uses only one of the VirtualServices that route a host's port. */
export function lossToRoutes(own: RuleOutline, other: RuleOutline, ports: readonly number[]): Loss {
  const isLostTo = (route: RouteOutline, key: TrafficKey): boolean => {
    const wanted = own.routes.filter((one) => overlap(one, route, ports))
      .flatMap((one) => valueOf(one, key) ?? []);
    return wanted.length > 0 && !wanted.includes(valueOf(route, key) ?? "");
  };
  const keys = ROUTE_KEYS.filter((key) => other.routes.some((route) => isLostTo(route, key)));
  return { keys, isPlaintext: false };
}

/**
 * Returns a rule's policy for a port. A port's own settings inherit nothing:
 * https://istio.io/latest/docs/reference/config/networking/destination-rule/#TrafficPolicy
 */
export function policyAt({ trafficPolicy = {} }: RuleOutline, port: number): Fields {
  const { port: _port, portLevelSettings: _ports, ...policy } =
    settingsOfPort(trafficPolicy, port) ??
      trafficPolicy;
  return policy;
}

/** Whether a rule encrypts on a port, for the whole host or for one of its subsets. */
export function encryptsAt(rule: RuleOutline, port: number): boolean {
  const policy = policyAt(rule, port);
  return [policy, ...rule.subsets.map((one) => subsetPolicyAt(one, port, policy))].some(encrypts);
}

function subsetPolicyAt({ trafficPolicy }: Fields, port: number, inherited: Fields): Fields {
  if (!isMapping(trafficPolicy)) return inherited;
  return settingsOfPort(trafficPolicy, port) ?? { ...inherited, ...trafficPolicy };
}

function settingsOfPort({ portLevelSettings }: Fields, number: number): Fields | undefined {
  return mappings(portLevelSettings).find(({ port }) => isMapping(port) && port.number === number);
}

function encrypts({ tls }: Fields): boolean {
  return isMapping(tls) && makesCallersEncrypt({ trafficPolicy: { tls } });
}

/** Returns the keys behind the fields of `wanted` that `applied` does not have alike. */
function policyKeysLacking(wanted: Fields, applied: Fields): TrafficKey[] {
  const { tls, ...others } = wanted;
  const keys: TrafficKey[] = [];
  // Further fields, such as `insecureSkipVerify`, can undo the verification.
  const isTlsKept = encrypts(wanted)
    ? canonicalJson(tls) === canonicalJson(applied.tls)
    : tls === undefined || !encrypts(applied);
  if (!isTlsKept) keys.push("tls");
  const hasFailover = isMapping(others.loadBalancer) && "localityLbSetting" in others.loadBalancer;
  for (const [field, value] of Object.entries(others)) {
    if (contains(applied[field], value)) continue;
    const isOfFailover = hasFailover && ["loadBalancer", "outlierDetection"].includes(field);
    keys.push(isOfFailover ? "failover" : "trafficPolicy");
  }
  return keys;
}

function isSubsetLost(subset: Fields, other: RuleOutline, isMerged: boolean): boolean {
  const namesake = other.subsets.find(({ name }) => name === subset.name);
  if (namesake === undefined) return !isMerged;
  return canonicalJson(namesake.labels ?? {}) !== canonicalJson(subset.labels ?? {});
}

/** Whether `value` has every field of `part`, at any depth. */
function contains(value: unknown, part: unknown): boolean {
  if (!isMapping(value) || !isMapping(part)) return canonicalJson(value) === canonicalJson(part);
  return Object.entries(part).every(([key, field]) => contains(value[key], field));
}

function overlap(one: RouteOutline, other: RouteOutline, ports: readonly number[]): boolean {
  const appliesTo = (route: RouteOutline, port: number): boolean =>
    route.ports?.includes(port) ?? true;
  return one.type === other.type &&
    ports.some((port) => appliesTo(one, port) && appliesTo(other, port));
}

/** Returns a text that is equal for routes that treat a key alike, or undefined if it is not set. */
function valueOf(route: RouteOutline, key: TrafficKey): string | undefined {
  if (key === "split") return sharesOf(route);
  const value = key === "primary" ? route.switchWeight : route.httpFields[key];
  return value === undefined ? undefined : canonicalJson(value);
}

function sharesOf({ destinations }: RouteOutline): string | undefined {
  if (destinations.every(({ subset }) => subset === "")) return undefined;
  const total = destinations.reduce((sum, { weight }) => sum + weight, 0);
  return destinations.map(({ subset, weight }) => `${subset}=${weight / total}`).sort().join();
}

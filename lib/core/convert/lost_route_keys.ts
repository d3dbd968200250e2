/**
 * A user's own VirtualService replaces the one that a service's `split`, `timeout` or `retries` would
 * generate. This warns if it leaves out a port or a namespace, where those keys then have no effect.
 */
import { audienceOf, isVisibleTo } from "../../base/model/audience.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { ServiceOutline, ServicePort } from "../../base/model/service.ts";
import { trafficKeysOf } from "../../base/model/traffic_keys.ts";
import { type RuleInfo, toFinding } from "./rules/rule.ts";
import { groupPortsByRouteType } from "./traffic.ts";
import {
  isForMesh,
  type Route,
  ROUTE_TYPES,
  type RouteGrouper,
  type RouteType,
  type Written,
} from "./written_routes.ts";

export const KEYS_LOST_RULE: RuleInfo = { id: "pinnace/route-keys-lost", severity: "warning" };

interface Loss {
  readonly key: string;
  /** Completes "does not apply". */
  readonly where: string;
  readonly hint: string;
}

/** Warns of the first host whose VirtualServices leave out what the generated one would have done. */
export function lostKeyWarning(
  service: ServiceOutline,
  rulesByHost: ReadonlyMap<string, readonly Written[]>,
  groupsOf: RouteGrouper,
): Finding | undefined {
  for (const [host, rules] of rulesByHost) {
    const loss = lossOf(service, host, rules, groupsOf);
    if (loss === undefined) continue;
    const { key, where, hint } = loss;
    const message = `\`${key}\` does not apply ${where}, because VirtualService ` +
      `${rules[0]!.name} replaces the generated one for ${host}`;
    const subject = `${service.namespace}/${service.name}`;
    return toFinding(KEYS_LOST_RULE, subject, [], { path: [key], message, hint });
  }
  return undefined;
}

function lossOf(
  service: ServiceOutline,
  host: string,
  rules: readonly Written[],
  groupsOf: RouteGrouper,
): Loss | undefined {
  const keys = trafficKeysOf(service, "VirtualService");
  const ports = groupPortsByRouteType(service.ports);
  for (const key of keys) {
    const follows = ({ route }: Route): boolean =>
      key !== "split" || route[0]!.destination!.subset === "";
    const following = (from: Written, type: RouteType): Route[] => {
      const { byService, delegates } = groupsOf(from, type);
      const own = byService.get(service) ?? [];
      return [...own.filter(follows), ...delegates];
    };
    for (const type of key === "split" ? ROUTE_TYPES : ["http"] as const) {
      const routes = rules.flatMap((from) => following(from, type));
      const port = ports[type].find((one) => !routes.some((route) => appliesTo(route, one)));
      if (port === undefined) continue;
      const hint = `add a route under \`${type}\` for that port, with ` +
        `\`route: [{ destination: { host: ${host} } }]\`, or remove \`${key}\``;
      return { key, where: `to port ${port.number}`, hint };
    }
  }
  const missed = missedNamespace(service, rules);
  if (missed === undefined) return undefined;
  const hint = "give that VirtualService the service's `exportTo`";
  return { key: keys[0]!, where: `in ${missed}`, hint };
}

function appliesTo({ match }: Route, { number }: ServicePort): boolean {
  return match.length === 0 ||
    match.some((one) => isForMesh(one) && (one.port === 0 || one.port === number));
}

/** Describes the namespaces that see the service, but none of the rules. */
function missedNamespace(service: ServiceOutline, rules: readonly Written[]): string | undefined {
  const exports = rules.map(({ namespace, spec }) => ({ namespace, exportTo: spec.exportTo }));
  if (exports.some((one) => audienceOf(one) === "*")) return undefined;
  const audience = audienceOf(service);
  if (audience === "*") return "other namespaces";
  const missed = audience.find((viewer) => !exports.some((one) => isVisibleTo(one, viewer)));
  return missed === undefined ? undefined : `namespace ${missed}`;
}

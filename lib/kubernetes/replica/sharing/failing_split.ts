/**
 * When the owner of a shared host leaves, its VirtualService passes to the next owner, but its
 * endpoints go. This detects a VirtualService that only divides traffic among subsets (a "split")
 * and would then send some to an empty subset. Such a route must be deleted.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { isWithdrawn } from "../../sink/live/index_keys.ts";
import type { LiveObject } from "../../sink/live/objects.ts";
import { mappings } from "../../sink/live/spec_summary.ts";
import { ROUTE_KIND } from "../../sink/order/phases.ts";
import { routedSubsets, unmetNeeds, withTraffic } from "../../../core/safety/resolve/needs.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { isReachable } from "./members.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Whether a VirtualService only divides traffic, and gives some to a subset that none of
 * `workloads` is in. `rules` define the subsets. A route that does more may protect the service, so
 * it never counts.
 */
export function isFailingSplit(
  rule: LiveObject,
  rules: readonly LiveObject[],
  workloads: readonly LiveObject[],
): boolean {
  if (rule.kind !== ROUTE_KIND) return false;
  const spec = JSON.parse(rule.spec);
  if (![spec.http, spec.tcp, spec.tls].flatMap(mappings).every(isPlainRoute)) return false;

  const serving = workloads.filter((one) => isReachable(one) && !isWithdrawn(one));
  // If no endpoint serves now, the route is judged by the endpoints that will return.
  const endpoints = (serving.length > 0 ? serving : workloads).map(({ spec }) => JSON.parse(spec));
  // All of these objects are for one entry, whichever of its hosts they name.
  const hosts = [...new Set(routedSubsets(spec).map(({ host }) => host))];
  const definitions = rules.filter(({ kind }) => kind !== ROUTE_KIND)
    .flatMap((one) => hosts.map((host) => ({ ...one, spec: { ...JSON.parse(one.spec), host } })));
  const entry = { kind: SERVICE_ENTRY, name: rule.name, spec: { hosts, endpoints } };
  return unmetNeeds([{ ...rule, spec }, entry, ...definitions])
    .some(({ lacks }) => lacks === "endpoint");
}

/** Whether a route treats all requests to a port alike, and keeps their port and content. */
function isPlainRoute(route: Fields): boolean {
  const matches = mappings(route["match"]);
  const targets = mappings(route["route"]);
  const destinations = mappings(withTraffic(targets).map(({ destination }) => destination));
  const keepsPort = ({ port }: Fields): boolean =>
    !isMapping(port) ||
    (matches.length > 0 && matches.every((match) => match["port"] === port["number"]));
  return hasOnly(route, ["name", "match", "route", "timeout", "retries"]) &&
    matches.every((match) => hasOnly(match, ["port", "sniHosts"])) &&
    targets.every((one) => hasOnly(one, ["destination", "weight"])) &&
    destinations.every((one) => one["subset"] !== undefined && keepsPort(one));
}

function hasOnly(fields: Fields, keys: readonly string[]): boolean {
  return Object.keys(fields).every((key) => keys.includes(key));
}

/** Finds the traffic splits that need the endpoints of a site that has left. Does no I/O. */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import { isWithdrawn } from "../../sink/live/index_keys.ts";
import type { LiveObject } from "../../sink/live/objects.ts";
import { mappings } from "../../sink/live/spec_summary.ts";
import { ROUTE_KIND } from "../../sink/order/phases.ts";
import { withTraffic } from "../../../core/safety/resolve/needs.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { isReachable } from "./members.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Whether a VirtualService only divides traffic, and gives some to a subset that none of `workloads`
 * is in. `rules` define the subsets. One that does more may protect the service, so it never counts.
 */
export function isFailingSplit(
  rule: LiveObject,
  rules: readonly LiveObject[],
  workloads: readonly LiveObject[],
): boolean {
  if (rule.kind !== ROUTE_KIND) return false;
  const { http, tcp, tls } = JSON.parse(rule.spec);
  const routes = [http, tcp, tls].flatMap(mappings);
  if (!routes.every(isPlainRoute)) return false;
  const used = routes.flatMap(destinationsOf).map(({ subset }) => subset);
  const subsets = rules.flatMap(({ spec }) => mappings(JSON.parse(spec).subsets));
  const serving = workloads.filter((one) => isReachable(one) && !isWithdrawn(one));
  // If none serves, the split is judged by those that will return.
  const endpoints = (serving.length > 0 ? serving : workloads).map(({ spec }) => JSON.parse(spec));
  const isEmpty = ({ labels = {} }: Fields): boolean =>
    !endpoints.some((one) => hasLabels(one, labels as StringMap));
  return subsets.some((subset) => used.includes(subset["name"]) && isEmpty(subset));
}

/** Whether a route treats all requests to a port alike, and keeps their port and content. */
function isPlainRoute(route: Fields): boolean {
  const matches = mappings(route["match"]);
  const keepsPort = ({ port }: Fields): boolean =>
    !isMapping(port) ||
    (matches.length > 0 && matches.every((match) => match["port"] === port["number"]));
  return hasOnly(route, ["name", "match", "route", "timeout", "retries"]) &&
    matches.every((match) => hasOnly(match, ["port", "sniHosts"])) &&
    mappings(route["route"]).every((one) => hasOnly(one, ["destination", "weight"])) &&
    destinationsOf(route).every((one) => one["subset"] !== undefined && keepsPort(one));
}

/** Returns those that get traffic. */
function destinationsOf({ route }: Fields): Fields[] {
  return mappings(withTraffic(mappings(route)).map(({ destination }) => destination));
}

function hasOnly(fields: Fields, keys: readonly string[]): boolean {
  return Object.keys(fields).every((key) => keys.includes(key));
}

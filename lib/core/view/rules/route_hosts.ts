/** Lists the destinations of routes. */
import type { Traffic } from "../served_service.ts";
import type { RouteTarget } from "./route_features.ts";

/** Returns the distinct hosts that the routes lead or mirror to. */
export function routeHosts({ http, streams }: Pick<Traffic, "http" | "streams">): string[] {
  const hosts = new Set<string>();
  const add = ({ host }: RouteTarget) => hosts.add(host);
  for (const { to } of streams) to.forEach(add);
  for (const { to, features } of http) {
    to.forEach(add);
    for (const mirror of features?.mirrors ?? []) add(mirror.to);
  }
  return [...hosts];
}

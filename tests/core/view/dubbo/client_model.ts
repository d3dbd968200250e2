/**
 * Reads a view as a Dubbo application (dubbo-xds 3.2.8) does. It uses only the route configuration
 * names of listeners, the clusters of routes, and the addresses and ports of endpoints.
 */
import { assert } from "@std/assert";
import type { XdsView } from "../../../../lib/core/view/view_builder.ts";
import {
  clusterLoadAssignmentCodec,
  httpConnectionManagerCodec,
  listenerCodec,
  routeConfigurationCodec,
} from "../../../../lib/base/wire/messages.ts";

/** Returns the sorted `host:port` targets of a reference, keyed by its `providedBy`. */
export function callsOf({ collections }: XdsView): Record<string, readonly string[]> {
  const endpoints = new Map(
    Array.from(collections.get("ClusterLoadAssignment")!, ({ name, bytes }) => {
      const { clusterName, endpoints } = clusterLoadAssignmentCodec.decode(bytes);
      assert(name === clusterName);
      return [name, endpoints.flatMap(({ lbEndpoints }) => lbEndpoints.map(addressOf))];
    }),
  );
  const calls: Record<string, readonly string[]> = {};
  const names = routeNames(collections);
  assert(
    names.size === 1,
    "with several route configurations, Dubbo misses a name that one of them lacks",
  );
  for (const name of names) {
    const { virtualHosts } = routeConfigurationCodec.decode(
      collections.get("RouteConfiguration")!.get(name)!.bytes,
    );
    for (const { domains, routes } of virtualHosts) {
      const clusters = new Set(routes.map(({ route }) => route!.cluster ?? ""));
      const found = [...clusters].flatMap((cluster) => {
        assert(endpoints.has(cluster), `${name}: no endpoints for cluster ${cluster}`);
        return endpoints.get(cluster)!;
      });
      for (const domain of domains) {
        assert(calls[domain] === undefined, `duplicate domain ${domain}`);
        calls[domain] = found.sort();
      }
    }
  }
  return calls;
}

/** Returns the route configuration names in filter chains. An application needs one to start. */
function routeNames(collections: XdsView["collections"]): Set<string> {
  const names = Array.from(collections.get("Listener")!, ({ bytes }) => {
    const [chain] = listenerCodec.decode(bytes).filterChains;
    const { typedConfig } = chain!.filters[0]!;
    assert(typedConfig!.typeUrl === httpConnectionManagerCodec.typeUrl);
    return httpConnectionManagerCodec.decode(typedConfig!.value).rds!.routeConfigName;
  });
  return new Set(names);
}

function addressOf(
  { endpoint }: {
    endpoint?: { address?: { socketAddress?: { address: string; portValue?: number } } };
  },
): string {
  const { address, portValue } = endpoint!.address!.socketAddress!;
  return `${address}:${portValue}`;
}

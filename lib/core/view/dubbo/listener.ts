/**
 * Builds the single Listener for Dubbo applications.
 *
 * Dubbo reads only route configuration names from listeners. Adding, removing or changing a
 * listener at run time stops all further updates, because Dubbo's reader thread then waits for a
 * response that only it could read. One constant listener avoids the deadlock. It is served even
 * without services, because Dubbo does not start without a listener.
 */
import type { Resource } from "../../../base/model/resource.ts";
import {
  httpConnectionManagerCodec,
  listenerCodec,
  routerCodec,
} from "../../../base/wire/messages.ts";
import { viewResource } from "../shared/view_resource.ts";

/** The name of both the listener and the route configuration that holds every service. */
export const DUBBO_ROUTES = "dubbo";

/** Builds the listener, which is never bound to a port. */
export function dubboListener(): Resource {
  const manager = httpConnectionManagerCodec.pack({
    statPrefix: DUBBO_ROUTES,
    rds: { routeConfigName: DUBBO_ROUTES, configSource: { ads: {}, resourceApiVersion: "V3" } },
    httpFilters: [{ name: "envoy.filters.http.router", typedConfig: routerCodec.pack({}) }],
  });
  return viewResource(listenerCodec, DUBBO_ROUTES, {
    name: DUBBO_ROUTES,
    address: { socketAddress: { address: "127.0.0.1", portValue: 0 } },
    bindToPort: { value: false },
    filterChains: [{
      filters: [{
        name: "envoy.filters.network.http_connection_manager",
        typedConfig: manager,
      }],
    }],
  });
}

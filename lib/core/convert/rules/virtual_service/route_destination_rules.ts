/** Rules for the destinations and weights of HTTP, TCP and TLS routes. */
import type { RouteDestination, VirtualService } from "../../../../base/wire/istio.ts";
import { checkDestination } from "./destinations.ts";
import type { Located } from "../part_rules.ts";
import { isFromGatewayApi } from "./route_semantics.ts";
import type { Rule } from "../rule.ts";

type Route = readonly Pick<RouteDestination, "destination" | "weight">[];

const destinations: Rule<VirtualService> = {
  id: "istio/route-destination",
  severity: "error",
  check: ({ spec, metadata }, report) => {
    for (const [path, route] of routesOf(spec)) {
      route.forEach(({ destination }, index) => {
        const at = [...path, index];
        if (destination === undefined) report({ path: at, message: "destination is required" });
        // Objects generated from Gateway API routes use other forms of destination.
        else if (!isFromGatewayApi(metadata)) {
          checkDestination([...at, "destination"], destination, report);
        }
      });
    }
  },
};

const weights: Rule<VirtualService> = {
  id: "istio/route-weights",
  severity: "error",
  check: ({ spec }, report) => {
    for (const [path, route] of routesOf(spec)) {
      route.forEach(({ weight }, index) => {
        if (weight >= 0) return;
        report({ path: [...path, index, "weight"], message: "weight must not be negative" });
      });
      // Istio sums the weights as an int32.
      const total = route.reduce((sum, { weight }) => (sum + weight) | 0, 0);
      if (route.length < 2 || total !== 0) continue;
      report({
        path,
        message: "all weights are 0, so no destination receives traffic",
        hint: "give each destination a `weight`, such as 80 and 20",
      });
    }
  },
};

function* routesOf({ http, tcp, tls }: VirtualService): Iterable<Located<Route>> {
  for (const [key, routes] of Object.entries({ http, tcp, tls })) {
    for (const [index, { route }] of routes.entries()) yield [[key, index, "route"], route];
  }
}

export const ROUTE_DESTINATION_RULES: readonly Rule<VirtualService>[] = [destinations, weights];

/**
 * Rules for where routes lead to, of whatever protocol.
 *
 * @module
 */
import type { RouteDestination, VirtualService } from "../../../wire/istio.ts";
import { checkDestination } from "./destinations.ts";
import type { Placed } from "../part_rules.ts";
import { isDerived } from "./route_semantics.ts";
import type { Rule } from "../rule.ts";

type Route = readonly Pick<RouteDestination, "destination" | "weight">[];

const destinations: Rule<VirtualService> = {
  id: "istio/route-destination",
  severity: "error",
  check: ({ spec, metadata }, report) => {
    for (const [path, route] of routesOf(spec)) {
      route.forEach(({ destination }, index) => {
        const at = [...path, index];
        if (destination === undefined) report({ path: at, message: "it needs a destination" });
        // Objects made of the Gateway API's routes lead to services of other forms.
        else if (!isDerived(metadata)) {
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
        report({ path: [...path, index, "weight"], message: "a weight must not be negative" });
      });
      // As a sum of 32 bits, which is what Istio makes.
      const total = route.reduce((sum, { weight }) => (sum + weight) | 0, 0);
      if (route.length < 2 || total !== 0) continue;
      report({
        path,
        message: "all weights are 0, so nothing gets any request",
        hint: "give each a `weight`: shares, as 80 and 20",
      });
    }
  },
};

function* routesOf({ http, tcp, tls }: VirtualService): Iterable<Placed<Route>> {
  for (const [key, routes] of Object.entries({ http, tcp, tls })) {
    for (const [index, { route }] of routes.entries()) yield [[key, index, "route"], route];
  }
}

/** Rules for the destinations of every route. */
export const ROUTE_DESTINATION_RULES: readonly Rule<VirtualService>[] = [destinations, weights];

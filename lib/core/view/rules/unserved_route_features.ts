/** Reports VirtualService route features that a kind of client does not support. */
import type { Traffic } from "../served_service.ts";
import { listAll } from "../../../base/util/text.ts";
import { type Omission, routeOrigin } from "./omission.ts";
import type { Path } from "../../../base/util/value_path.ts";

/** Describes the route features that are not in `served`, for use in findings. */
export function unservedRouteFeatures(
  traffic: Traffic,
  served: ReadonlySet<string> = NOTHING,
): Omission[] {
  return traffic.http.flatMap((route) => {
    const { of, features, to, virtualService = traffic.virtualService } = route;
    const names = Object.keys(features ?? {}).filter((name) => name !== "of" && !served.has(name));
    const path = pathOf(names[0]);
    if (to.some(({ headers }) => headers !== undefined)) names.push("destination headers");
    if (names.length === 0) return [];
    const where = of ?? features?.of ?? "a route";
    const fails = names.includes("redirect") || names.includes("directResponse");
    const outcome = fails ? ": matching requests fail" : "";
    return [{
      text: `the ${listAll(names)} of ${where} (VirtualService ${virtualService})${outcome}`,
      origin: routeOrigin(route, traffic, ...path),
    }];
  });
}

const NOTHING: ReadonlySet<string> = new Set();

/** Returns the field of a feature or, without one, that of the headers of a destination. */
function pathOf(feature: string | undefined): Path {
  if (feature === undefined) return ["route", "headers"];
  return feature === "mirrors" ? ["mirrors", "mirror"] : [feature];
}

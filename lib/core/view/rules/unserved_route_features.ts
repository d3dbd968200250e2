/** Reports VirtualService route features that a kind of client does not support. */
import type { Traffic } from "../served_service.ts";
import { listAll } from "../../../base/util/text.ts";

/** Describes the route features that are not in `served`, for use in findings. */
export function unservedRouteFeatures(
  traffic: Traffic,
  served: ReadonlySet<string> = NOTHING,
): string[] {
  return traffic.http.flatMap(({ of, features, to, virtualService = traffic.virtualService }) => {
    const names = Object.keys(features ?? {}).filter((name) => name !== "of" && !served.has(name));
    if (to.some(({ headers }) => headers !== undefined)) names.push("destination headers");
    if (names.length === 0) return [];
    const where = of ?? features?.of ?? "a route";
    const fails = names.includes("redirect") || names.includes("directResponse");
    const outcome = fails ? ": matching requests fail" : "";
    return [`the ${listAll(names)} of ${where} (VirtualService ${virtualService})${outcome}`];
  });
}

const NOTHING: ReadonlySet<string> = new Set();

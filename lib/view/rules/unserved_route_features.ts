/**
 * Reports VirtualService route features that a kind of client does not support.
 *
 * @module
 */
import type { Traffic } from "../served_service.ts";

/** Describes the route features that are not in `served`, for use in findings. */
export function unservedAsks(
  { http, virtualService }: Traffic,
  served: ReadonlySet<string> = NOTHING,
): string[] {
  return http.flatMap(({ asks, to }) => {
    const names = Object.keys(asks ?? {}).filter((name) => name !== "of" && !served.has(name));
    if (to.some(({ headers }) => headers !== undefined)) names.push("destination headers");
    if (names.length === 0) return [];
    const where = asks === undefined ? "a route" : asks.of;
    const nowhere = names.includes("redirect") || names.includes("directResponse");
    const outcome = nowhere ? ": matching requests fail" : "";
    return [`the ${names.join(", ")} of ${where} (VirtualService ${virtualService})${outcome}`];
  });
}

const NOTHING: ReadonlySet<string> = new Set();

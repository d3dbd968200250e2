/** Compares a view that holds only endpoints with the full view. */
import { assertEquals } from "@std/assert";
import type { Addresses } from "../../../lib/base/model/service.ts";
import type { Catalogue } from "../../../lib/core/view/served_service.ts";
import { VIEW_BUILDERS } from "../../../lib/core/view/view_builders.ts";

/** Asserts that both views have the same endpoints and lookups, and that nothing else is built. */
export function assertSameEndpoints(
  kind: "envoy" | "grpc",
  catalogue: Catalogue,
  addresses: Addresses,
): void {
  const full = VIEW_BUILDERS[kind]().build(catalogue, addresses);
  const only = VIEW_BUILDERS[kind](true).build(catalogue, addresses);
  assertEquals([...only.collections.keys()], ["ClusterLoadAssignment"]);
  const [expected, actual] = [full, only].map(({ collections, lookUps }) => ({
    endpoints: [...collections.get("ClusterLoadAssignment")!],
    lookUps,
  }));
  assertEquals(actual, expected);
}

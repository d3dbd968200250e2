/**
 * VirtualServices that Istio makes of the Gateway API's routes: it is laxer with them.
 *
 * @module
 */
import type { Metadata } from "../rule.ts";

/** Whether the object says that it was made of a route of the Gateway API. */
export function isDerived({ annotations }: Metadata): boolean {
  const key = "internal.istio.io/route-semantics";
  return Object.hasOwn(annotations, key) && annotations[key] === "gateway";
}

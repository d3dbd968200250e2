/** Detects VirtualServices made from Gateway API routes, which Istio validates less strictly. */
import type { Metadata } from "../../../../base/wire/encode_resource.ts";

/** Whether the object is annotated as generated from a Gateway API route. */
export function isFromGatewayApi({ annotations }: Metadata): boolean {
  const key = "internal.istio.io/route-semantics";
  return Object.hasOwn(annotations, key) && annotations[key] === "gateway";
}

/**
 * Finds the values that Istio's validation accepts and Envoy rejects. Envoy rejects a whole listener,
 * route configuration or cluster update, so one such value also affects other services.
 * `tests/interop/envoy_accepts_test.ts` compares these checks with istiod and Envoy.
 */
import type { KindName, SpecByKind } from "../../../base/wire/istio.ts";
import { checkDestinationRule } from "./destination_rule.ts";
import { checkServiceEntry } from "./service_entry.ts";
import type { Reject, RejectedValue } from "./values.ts";
import { checkVirtualService } from "./virtual_service.ts";

export type { RejectedValue };

const CHECKS: { readonly [K in KindName]?: (spec: SpecByKind[K], reject: Reject) => void } = {
  DestinationRule: checkDestinationRule,
  ServiceEntry: checkServiceEntry,
  VirtualService: checkVirtualService,
};

/** Takes a decoded spec. Values that Istio's own validation rejects may be left out. */
export function rejectedByEnvoy<K extends KindName>(kind: K, spec: SpecByKind[K]): RejectedValue[] {
  const found: RejectedValue[] = [];
  CHECKS[kind]?.(spec, (path, what, hint, variant) => {
    found.push({ path, message: `Envoy rejects ${what}`, hint, ...(variant && { variant }) });
  });
  return found;
}

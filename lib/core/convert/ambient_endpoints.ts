/**
 * Works around how ambient mode reads inline endpoints:
 * https://github.com/istio/istio/blob/master/pilot/pkg/serviceregistry/ambient/workloads.go
 */
import type { Endpoint, Service } from "../../base/model/service.ts";
import { canSelectWorkloads, hasSharedAddress } from "../../base/model/shared_address.ts";
import { SHARED_ADDRESS_ANNOTATION } from "../../base/model/registry_annotation.ts";

/** An endpoint without a network gets that of the one before it. Keeps an array that is in order. */
export function localNetworkFirst(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  const isInOrder = endpoints.every((one, at) => one.network !== "" || !endpoints[at - 1]?.network);
  if (isInOrder) return endpoints;
  return endpoints.toSorted((a, b) => Number(a.network !== "") - Number(b.network !== ""));
}

/** See {@link SHARED_ADDRESS_ANNOTATION}. Draining endpoints count, so that a drain keeps the shape. */
export function withSharedAddressMark(service: Service): Service {
  if (!canSelectWorkloads(service.resolution) || !hasSharedAddress(service.endpoints)) {
    return service;
  }
  const annotations = { ...service.annotations, [SHARED_ADDRESS_ANNOTATION]: "true" };
  return { ...service, annotations };
}

/** Reads the record of a service that a snapshot keeps beside its Istio objects. */
import type { Resource } from "./resource.ts";
import type { ServiceRecord } from "./service.ts";

/** Records come from the store or the loader, which have already validated them. */
export function parseRecord({ bytes }: Resource): ServiceRecord {
  return JSON.parse(new TextDecoder().decode(bytes));
}

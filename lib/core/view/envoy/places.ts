/** Orders the parts of services that share a TCP port. See `core/snapshot/port_order.ts`. */
import { DEFAULT_PLACE } from "../../snapshot/port_order.ts";

export interface Placed {
  /** Absent if the service has the default place. */
  readonly place?: number;
}

/** Parts arrive sorted by key, and a stable sort leaves equal places in that order. */
export function byPlace(a: Placed, b: Placed): number {
  return (a.place ?? DEFAULT_PLACE) - (b.place ?? DEFAULT_PLACE);
}

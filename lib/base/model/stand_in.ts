/** The addresses that tunnelled endpoints have inside a receiver. No source can send one. */

/** The stand-in address in a single receiver, which refuses each object that arrives with one. */
export const SINGLE_STAND_IN = /^100:(?::[\da-f]{4}){4}$/;

/** The start of the stand-in address in a replica. Validation refuses such an address. */
export const REPLICA_STAND_IN = "tunnel://";

export function isTunnelStandIn(address: string): boolean {
  return address.startsWith(REPLICA_STAND_IN) || SINGLE_STAND_IN.test(address);
}

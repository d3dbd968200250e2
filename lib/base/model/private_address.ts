/** Recognises the addresses that mean a different machine at each site. */
import ipaddr from "ipaddr.js";

const PRIVATE_RANGES: ReadonlySet<string> = new Set([
  "private",
  "carrierGradeNat",
  "uniqueLocal",
  "linkLocal",
  "loopback",
]);

export function isPrivateAddress(address: string): boolean {
  return ipaddr.isValid(address) && PRIVATE_RANGES.has(ipaddr.process(address).range());
}

/** Detects loopback hosts. */
import ipaddr from "ipaddr.js";

/**
 * Returns whether `host` (IPv6 without brackets) is `localhost`, in 127.0.0.0/8, or ::1. Any other
 * name is treated as non-loopback, whatever it resolves to.
 */
export function isLoopback(host: string): boolean {
  if (host.toLowerCase() === "localhost") return true;
  const isAddress = ipaddr.IPv4.isValidFourPartDecimal(host) || ipaddr.IPv6.isValid(host);
  return isAddress && ipaddr.process(host).range() === "loopback";
}

/** Addresses of the admin listener, as clients write them. */

/** Equal to the default of the `admin` setting. */
export const DEFAULT_ADMIN = "127.0.0.1:15014";

/** Replaces a missing or wildcard host, which stands for every interface, with loopback. */
export function reachableAddress(address: string): string {
  return address.replace(/^(?:(?:0\.0\.0\.0|\[::\])?:)?(?=\d+$)/, "127.0.0.1:");
}

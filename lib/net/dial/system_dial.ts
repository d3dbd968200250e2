/** The production implementations of `Resolve` and `Dial`, using the system resolver and clock. */
import type { LimitSettings } from "../../model/settings.ts";
import { type Dial, dialTarget } from "./dial_target.ts";
import { systemLookups } from "../dns/shared_lookups.ts";

/**
 * Resolves a name with the system resolver, and returns an IP address as is. Rejects if there is no
 * address.
 */
export function resolveHost(host: string): Promise<readonly string[]> {
  return systemLookups.find(host);
}

/** Returns a `Dial` that reads the current `limits` on each attempt. */
export function dialWith(limits: () => LimitSettings): Dial {
  return (target, address, path, { signal }) =>
    dialTarget(target, address, path, {
      signal,
      now: () => performance.now(),
      maxReceive: limits().message,
    });
}

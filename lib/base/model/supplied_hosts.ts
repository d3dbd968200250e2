/** The hosts that service registries may supply, as far as the configuration tells. */
import { matchesPattern } from "../util/pattern.ts";

export interface SuppliedHosts {
  /** The name of the source. */
  readonly source: string;
  /** In lower case. `*` is any text. */
  readonly pattern: string;
}

/** Returns the first entry that may supply the host. Registries supply only lower-case DNS names. */
export function supplierOf(
  host: string,
  supplied: readonly SuppliedHosts[],
): SuppliedHosts | undefined {
  return supplied.find(({ pattern }) =>
    matchesPattern(pattern, host) && /^[a-z0-9.-]+$/.test(host)
  );
}

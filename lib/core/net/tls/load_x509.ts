/** Loads the X.509 code on first use, so that a process without TLS does not pay for it. */
import type * as x509 from "./x509/mod.ts";

let loading: Promise<typeof x509> | undefined;

/** Returns the X.509 module. */
export function loadX509(): Promise<typeof x509> {
  return loading ??= import("./x509/mod.ts");
}

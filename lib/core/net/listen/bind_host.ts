/** Selects the address that a listener binds to. */

/** An empty host means all interfaces: both IP versions if the machine has IPv6, otherwise IPv4. */
export function bindHost(host: string): string {
  if (host !== "") return host;
  try {
    // Binding to :: is no test, because it also succeeds where IPv6 is disabled.
    Deno.listen({ hostname: "::1", port: 0 }).close();
    return "::";
  } catch {
    return "0.0.0.0";
  }
}

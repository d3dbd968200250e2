/** Whether two endpoints have one address, and differ in their ports or network. */
export function hasSharedAddress(
  endpoints: readonly Partial<Record<"address" | "ports" | "network", unknown>>[],
): boolean {
  if (endpoints.length < 2) return false;
  const machines = new Set(endpoints.map(({ address }) => address)).size;
  if (machines === endpoints.length) return false;
  const places = endpoints.map((one) => JSON.stringify([one.address, one.ports, one.network]));
  return new Set(places).size > machines;
}

/** Whether an entry with this resolution balances over the WorkloadEntries that it selects. */
export function canSelectWorkloads(resolution: unknown): boolean {
  return resolution === "STATIC" || resolution === "DNS";
}

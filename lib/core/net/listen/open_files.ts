/** Derives a connection limit from the process's open file limit. */

/** The runtime accepts up to this many connections before any of them can be refused. */
export const ACCEPT_BATCH = 128;

/** File descriptors reserved for everything but connections: a fraction of the limit, and a minimum. */
const [RESERVED_SHARE, MIN_RESERVED] = [0.1, ACCEPT_BATCH + 64];

/** The lowest connection limit, regardless of the open file limit. */
export const MIN_CONNECTIONS = 16;

/** Returns how many connections a process with this open file limit can accept. */
export function connectionsWithin(limit: number): number {
  if (limit === Infinity) return Infinity;
  return Math.max(
    MIN_CONNECTIONS,
    Math.floor(limit - Math.max(MIN_RESERVED, limit * RESERVED_SHARE)),
  );
}

/**
 * Returns how many descriptors remain when all connections are in use and the minimum reserve is
 * set aside. Returns undefined if the limit is unknown.
 */
export function spareDescriptors(limits: () => string = readLimits): number | undefined {
  const limit = openFileLimit(limits);
  if (limit === Infinity) return undefined;
  return Math.max(0, limit - connectionsWithin(limit) - MIN_RESERVED);
}

/** Returns Infinity if the limit is unknown: reading it requires Linux and all Deno permissions. */
export function openFileLimit(limits: () => string = readLimits): number {
  let text: string;
  try {
    text = limits();
  } catch {
    return Infinity;
  }
  const soft = /^Max open files\s+(\d+|unlimited)\s/m.exec(text)?.[1];
  return soft === undefined || soft === "unlimited" ? Infinity : Number(soft);
}

/** Kept, because a server can read it only until it gives up a permission. */
let ownLimits: string | undefined;

function readLimits(): string {
  return ownLimits ??= Deno.readTextFileSync("/proc/self/limits");
}

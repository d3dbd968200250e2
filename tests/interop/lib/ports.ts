/**
 * Free ports of the loopback interface.
 *
 * @module
 */

/**
 * Below what systems give to port 0 and to outgoing connections: seconds may pass until a program binds
 * its port, and it lets go of it at each restart.
 */
const RANGE = { from: 23_000, size: 9000 };

/** Ports that were tried. One that was handed out looks free until it is bound. */
const tried = new Set<number>();

/** That many ports as by {@link freePort}. */
export function freePorts(count: number): number[] {
  return Array.from({ length: count }, freePort);
}

/**
 * A port that is free at this moment, and was not handed out before.
 *
 * @throws {Error} if there is none left
 */
export function freePort(): number {
  while (tried.size < RANGE.size) {
    // At random, since test files that run at once know nothing of each other.
    const port = RANGE.from + Math.floor(Math.random() * RANGE.size);
    if (take(port)) return port;
  }
  throw new Error(`none of ${RANGE.size} ports from ${RANGE.from} on is free`);
}

function take(port: number): boolean {
  if (tried.has(port)) return false;
  tried.add(port);
  try {
    Deno.listen({ hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}

/**
 * That many different ports, each free at this moment together with the port that far above it: for an
 * upstream, and for the listener of a proxy that is moved by that much.
 *
 * @throws {Error} if a hundred tries find none
 */
export function freePortsWithRoom(count: number, offset: number): number[] {
  const held: Deno.Listener[] = [];
  const listen = (port: number) => {
    const listener = Deno.listen({ hostname: "127.0.0.1", port });
    held.push(listener);
    return listener.addr.port;
  };
  const found: number[] = [];
  try {
    for (let tries = 0; found.length < count; tries++) {
      const port = listen(0);
      try {
        listen(port + offset);
        found.push(port);
      } catch (error) {
        if (tries >= 100) throw new Error(`no two free ports ${offset} apart`, { cause: error });
      }
    }
    return found;
  } finally {
    for (const listener of held) listener.close();
  }
}

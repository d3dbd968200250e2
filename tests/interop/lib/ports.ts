/**
 * Finds free loopback ports.
 *
 * @module
 */
import { tmpdir } from "node:os";

/**
 * Below the ephemeral range, so that nothing else takes a port before a process binds it or while
 * the process restarts.
 */
const RANGE = { from: 23_000, size: 9000 };

const tried = new Set<number>();

/** The processes of one suite share `TEST_RUN_ID`, and suites that CI runs side by side `CI_RUN_ID`. */
const GROUP = Deno.env.get("CI_RUN_ID") ?? Deno.env.get("TEST_RUN_ID") ?? Deno.pid;

/**
 * The prefix of a folder that reserves a port. A port that was handed out appears free until it is
 * bound, and parallel test files share no memory.
 */
const RESERVATION = `${tmpdir()}/pinnace-${GROUP}-port-`;

/** Returns `count` ports from {@link freePort}. */
export function freePorts(count: number): number[] {
  return Array.from({ length: count }, freePort);
}

/**
 * Returns a port that is currently free, and that neither this test file nor a parallel one has.
 * @throws {Error} if there is none left
 */
export function freePort(): number {
  while (tried.size < RANGE.size) {
    // Choose at random, because separate test runs do not coordinate.
    const port = RANGE.from + Math.floor(Math.random() * RANGE.size);
    if (take(port)) return port;
  }
  throw new Error(`no free port among the ${RANGE.size} starting at ${RANGE.from}`);
}

function take(port: number): boolean {
  if (tried.has(port)) return false;
  tried.add(port);
  try {
    Deno.mkdirSync(RESERVATION + port);
    addEventListener("unload", () => Deno.removeSync(RESERVATION + port));
    Deno.listen({ hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}

/**
 * Returns `count` distinct free ports for which `port + offset` is also free, for an upstream and
 * the proxy listener in front of it.
 * @throws {Error} if 100 attempts find none
 */
export function freePortsWithOffset(count: number, offset: number): number[] {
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
        if (tries >= 100) {
          throw new Error(`cannot find two free ports ${offset} apart`, { cause: error });
        }
      }
    }
    return found;
  } finally {
    for (const listener of held) listener.close();
  }
}

/**
 * Locates the peer binaries, and defines tests that depend on them.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

/** The directory of links to the peers in the cache. */
export const BIN = new URL("../bin/", import.meta.url);

/** Returns the path of a peer binary. */
export function binary(name: string): string {
  return fileURLToPath(new URL(name, BIN));
}

/**
 * Defines a test that needs the given peers. If one is missing the test is ignored, unless `CI` is
 * set, in which case it fails.
 */
export function interopTest(
  name: string,
  peers: readonly string[],
  run: (t: Deno.TestContext) => Promise<void>,
): void {
  const missing = peers.filter((peer) => !exists(binary(peer)));
  const inCI = (Deno.env.get("CI") ?? "") !== "";
  Deno.test({
    name,
    ignore: missing.length > 0 && !inCI,
    async fn(t) {
      if (missing.length > 0) {
        throw new Error(
          `missing peers: ${missing.join(", ")}; run \`deno task interop\` to build them`,
        );
      }
      await run(t);
    },
  });
}

function exists(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

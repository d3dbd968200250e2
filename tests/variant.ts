/**
 * The key that chooses among the clients and protocol variants of a short run. It is the commit's
 * hash, so that successive commits cover them all, while `SEED` keeps the random cases fixed.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { ROOT } from "./source_files.ts";

/** A full hash and its abbreviation make the same choice. */
const KEY_LENGTH = 7;

const KEY_WITHOUT_COMMIT = "0";

/** Returns `given`, or else the commit that `root` has checked out. Throws if `given` is invalid. */
export function variantKey(
  given: string | undefined = Deno.env.get("VARIANT"),
  root: string = ROOT,
): string {
  const key = given || commitOf(root) || KEY_WITHOUT_COMMIT;
  if (!/^[0-9a-f]+$/i.test(key)) {
    throw new Error(`VARIANT is ${JSON.stringify(key)}; set it to a commit's hash or a number`);
  }
  return key.slice(0, KEY_LENGTH);
}

/** Chooses the variant of the test `name`. The keys 0, 1, 2 and so on take each in turn. */
export function chooseVariant<T>(name: string, all: readonly T[], key: string): T {
  return all[(crc32(name) + parseInt(key, 16)) % all.length]!;
}

/**
 * Gives each scenario to one of the routes that list it. The chosen route keeps all of its own, and
 * the routes after it get what is left. A route without any is not returned.
 */
export function spreadOverRoutes<Route extends string>(
  name: string,
  scenarios: ReadonlyMap<Route, readonly string[]>,
  key: string,
): Map<Route, string[]> {
  const routes = [...scenarios.keys()];
  const first = routes.indexOf(chooseVariant(name, routes, key));
  const ordered = [...routes.slice(first), ...routes.slice(0, first)];
  const titles = new Set([...scenarios.values()].flat());
  return Map.groupBy(
    titles,
    (title) => ordered.find((one) => scenarios.get(one)!.includes(title))!,
  );
}

function commitOf(root: string): string | undefined {
  if (!existsSync(join(root, ".git"))) return undefined;
  // A container often runs the tests as another user than the checkout's owner.
  const args = ["-c", "safe.directory=*", "rev-parse", "HEAD"];
  try {
    return execFileSync("git", args, { cwd: root, encoding: "utf8", stdio: "pipe" }).trim();
  } catch {
    return undefined; // git is not installed, or the repository has no commit
  }
}

/**
 * Collects the licence texts of the bundled packages, which their licences require in every copy.
 *
 * @module
 */
import { join } from "node:path";
import { type LockedPackage, lockedPackages, programRoots } from "./locked_packages.ts";

export const NOTICES = "THIRD_PARTY_NOTICES.txt";

const LICENCE_FILE = /^(?:licen[cs]e|copying|notice)/i;

const HEAD = `Pinnace depends on the packages below, and its bundle contains parts of them.

The binary and the image also contain the Deno runtime, which is copyright the Deno authors and
under the MIT licence. Its source and licence are at https://github.com/denoland/deno.
`;

/** Returns the text of {@link NOTICES}. Throws if a package is not in Deno's cache. */
export async function thirdPartyNotices(): Promise<string> {
  const packages = (await lockedPackages(await programRoots())).filter((one) => one.inProgram);
  return [HEAD, ...await Promise.all(packages.map(noticeOf))].join(`\n${"=".repeat(80)}\n`);
}

async function noticeOf({ name, version, folder, manifest }: LockedPackage): Promise<string> {
  if (folder === undefined) {
    throw new Error(`${name}@${version} is not in Deno's cache; run \`deno install\``);
  }
  const files = (await Array.fromAsync(Deno.readDir(folder)))
    .filter((entry) => entry.isFile && LICENCE_FILE.test(entry.name)).map(({ name }) => name);
  const texts = await Promise.all(files.sort().map((one) => Deno.readTextFile(join(folder, one))));
  const text = texts.join("\n").trim() || "The package has no licence file.";
  return `${name} ${version} (${manifest?.license ?? "see below"})\n\n${text}\n`;
}

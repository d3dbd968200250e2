/**
 * Fetches the programs of the platform tests into the cache of the interop peers. Nothing is
 * installed on the machine.
 *
 * @module
 */
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import manifest from "../../package.json" with { type: "json" };
import { print } from "../../scripts/script.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { step } from "../interop/lib/installs.ts";
import { cached, cacheFolder } from "../interop/lib/peer_cache.ts";

type DenoPackage = keyof typeof manifest.optionalDependencies;

/** Returns the path that `make` has written, in this run or an earlier one. */
export function fetchOnce(
  name: string,
  inputs: unknown,
  make: (path: string) => Promise<void>,
): Promise<string> {
  return cached(cacheFolder(), name, inputs, (path) => {
    print(`preparing ${name}`);
    return make(path);
  });
}

/** Returns the executable `file` of the Deno that an npm install gets on another system. */
export function foreignDeno(name: DenoPackage, file: string): Promise<string> {
  const spec = `${name}@${manifest.optionalDependencies[name]}`;
  return fetchOnce(file, spec, async (path) => {
    await using folder = await TempFolder.create();
    // `npm install` refuses the package of another system.
    await step(folder.path, "npm", ["pack", "--loglevel=error", spec]);
    const [archive] = globSync(folder.at("*.tgz"));
    const member = ["--strip-components=1", `package/${file}`];
    await step(dirname(path), "tar", ["--extract", "--file", archive!, ...member]);
    await Deno.chmod(path, 0o755);
  });
}

/** Returns the folder of an environment with this package from conda-forge. */
export function condaEnvironment(name: string, version: string): Promise<string> {
  return fetchOnce(name, version, async (path) => {
    await step(dirname(path), "micromamba", [
      ...["create", "--yes", "--quiet", "--prefix", path],
      ...["--override-channels", "--channel", "conda-forge", `${name}=${version}`],
    ]);
  });
}

/** Returns the address of the machine's own mirror of Debian, or undefined on another system. */
export async function debianMirror(): Promise<string | undefined> {
  const release = await Deno.readTextFile("/etc/os-release");
  const codename = /^VERSION_CODENAME=(\w+)$/m.exec(release)?.[1];
  if (!/^ID=debian$/m.test(release) || codename === undefined) return undefined;
  const addresses = await step("/", "apt-get", ["update", "--print-uris"]);
  const mirror = new RegExp(`^'(\\S+)/dists/${codename}/InRelease'`, "m").exec(addresses)?.[1];
  if (mirror === undefined) throw new Error(`apt has no source for Debian ${codename}`);
  return mirror;
}

/** Writes a list of sources with only this release of Debian, and returns apt's options for it. */
export async function sourceOptions(
  folder: string,
  mirror: string,
  codename: string,
): Promise<string[]> {
  const list = join(folder, "sources.list");
  const keyring = "/usr/share/keyrings/debian-archive-keyring.gpg";
  await Deno.writeTextFile(list, `deb [signed-by=${keyring}] ${mirror} ${codename} main\n`);
  return [
    `Dir::Etc::SourceList=${list}`,
    `Dir::Etc::SourceParts=${join(folder, "none")}`,
    // Otherwise apt would prefer an installed package.
    "Dir::State::Status=/dev/null",
    "Acquire::Languages=none",
  ].flatMap((option) => ["-o", option]);
}

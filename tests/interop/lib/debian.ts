/**
 * Unpacks the peers that come from Debian. It installs nothing, so no package starts a service.
 *
 * @module
 */
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { binary } from "./binaries.ts";
import { step } from "./installs.ts";
import type { Peer } from "./peers.ts";

/** A program in `/usr/bin`, and the packages that are unpacked with it. */
export interface DebianPeer extends Peer {
  readonly packages: readonly string[];
}

/** Unpacks the packages beside `path`, which becomes a link to the program. */
export async function fetchDebian(peer: DebianPeer, path: string): Promise<void> {
  const root = join(dirname(path), "root");
  await unpackDebian(peer.packages, root);
  await Deno.symlink(join(root, "usr/bin", peer.binary), path);
}

/** Unpacks the packages into the folder `root`. `aptOptions` may select other sources. */
export async function unpackDebian(
  packages: readonly string[],
  root: string,
  aptOptions: readonly string[] = [],
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "pinnace-debian-" });
  try {
    // The machine's package lists may be missing or out of date, and must stay as they are.
    const ownLists = ["-o", `Dir::State::Lists=${folder}`, "-o", `Dir::Cache=${folder}`];
    await step(folder, "apt-get", [...ownLists, ...aptOptions, "update"]);
    await step(folder, "apt-get", [...ownLists, ...aptOptions, "download", ...packages]);
    for (const file of globSync(join(folder, "*.deb"))) {
      await step(folder, "dpkg-deb", ["--extract", file, root]);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Returns where a file of the peer's packages is. `path` is where Debian would install it. */
export function unpacked(peer: DebianPeer, path: string): string {
  return join(Deno.realPathSync(binary(peer.binary)), "../../..", path);
}

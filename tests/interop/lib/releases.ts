/**
 * Builds earlier releases of Pinnace from the repository's history, to run them as peers.
 *
 * @module
 */
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type Launch, taskFlags } from "../../program.ts";
import { ROOT } from "../../source_files.ts";
import { binary } from "./binaries.ts";
import { step, writeLauncher } from "./installs.ts";
import type { Peer } from "./peers.ts";

/** The commit of each earlier release. */
export const RELEASES = {
  "0.1.0": "fdd16bf797fd7158eaf02426b5f532eb59a6413f",
  "0.2.0": "695fbce7a006e34b0ab15d83f2d1a42d4f4f1393",
  "0.3.0": "438388650dac4444ed2b8fe6104363b66e167036",
  "0.4.0": "c1553369d7b899a6ac9a51a8c904dbdd1283774d",
  "0.5.0": "094c8b8dc917bf1b6ff37a26d2872c50044163fd",
  "0.6.0": "8de32fbf9a96354c929183a3adc7247172c74e02",
  "0.7.0": "f9a5c59d68a57f10b634a405ceb91e40091c0582",
  "0.8.0": "e671ab39a2bad2916298fdb5ce30d1f3cf5bdeb4",
  "0.9.0": "19c838dc0c664b28357cb2dcdd8f9024d3205c06",
  "0.10.0": "d03d91a76a815f5860adb783243f1d97e6ab86a6",
} as const;

export type Release = keyof typeof RELEASES;

export const ALL_RELEASES = Object.keys(RELEASES) as readonly Release[];

export const LAST_RELEASE: Release = ALL_RELEASES.at(-1)!;

/** Whether `release` is `first` or a later one. */
export function isAtLeast(release: Release, first: Release): boolean {
  return ALL_RELEASES.indexOf(release) >= ALL_RELEASES.indexOf(first);
}

/** The releases that have the Kubernetes sink, and so can be replicas. */
export const CLUSTER_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.2.0"));

/** The releases that have tunnels, enrolment and verdicts on single objects. */
export const TUNNEL_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.3.0"));

/** The releases that store stages, retained tunnel targets, waiting endpoints and offers. */
export const STAGING_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.5.0"));

/** The releases that store which changes wait for an istiod that has disconnected. */
export const ISTIOD_WATCH_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.6.0"));

/** The releases that store how their files end, `trafficPolicy`, and the health of a site's services. */
export const FILE_ENDING_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.7.0"));

/** The releases that store which endpoint is a primary, and which failing ones stay served. */
export const PRIMARY_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.8.0"));

/** The releases that store a site's second machine, and `toCluster`. */
export const STANDBY_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.9.0"));

/** The releases that store editions, the stages of TLS, and policies that wait for a name. */
export const EDITION_RELEASES = ALL_RELEASES.filter((release) => isAtLeast(release, "0.10.0"));

/** Returns the keys of a service that keep the defaults of a release, which its recordings have. */
export function defaultsOf(release: Release): { exportTo?: string[] } {
  return isAtLeast(release, "0.9.0") ? {} : { exportTo: ["*"] };
}

export interface ReleasePeer extends Peer {
  readonly commit: string;
}

export const RELEASE_PEERS: readonly ReleasePeer[] = ALL_RELEASES.map((release) => ({
  binary: releasePeer(release),
  commit: RELEASES[release],
  what: "an earlier release",
}));

/** Returns the name of a release among the peers of `interopTest`. Throws if it is unknown. */
export function releasePeer(release: Release): string {
  if (!ALL_RELEASES.includes(release)) {
    throw new Error(`unknown release ${release}; use one of ${ALL_RELEASES.join(", ")}`);
  }
  return `pinnace-${release}`;
}

/** Returns the command that starts a release. */
export function releaseLaunch(release: Release): Launch {
  return { command: binary(releasePeer(release)), args: [], cwd: ROOT };
}

const BUNDLE_SCRIPT = `
  import { bundle } from "./scripts/compile.ts";
  const { ok, output } = await bundle(Deno.args[0]);
  if (!ok) throw new Error(output);
`;

/** Bundles a release with its own build script and lock file, and writes a launcher to `path`. */
export async function buildRelease({ commit }: ReleasePeer, path: string): Promise<void> {
  const source = join(dirname(path), "source");
  const bundle = join(dirname(path), "bundle");
  await Deno.mkdir(source);
  await step(ROOT, "git", ["archive", `--output=${source}/tree.tar`, commit]).catch((error) => {
    throw new Error(`${error.message}; a shallow clone needs \`git fetch --unshallow\``);
  });
  await step(source, "tar", ["xf", "tree.tar"]);
  await step(source, Deno.execPath(), ["eval", BUNDLE_SCRIPT, bundle]);
  const flags = [...taskFlags(source), "--no-config"];
  await writeLauncher(path, [Deno.execPath(), "run", ...flags, join(bundle, "main.js")]);
  await rm(source, { recursive: true });
}

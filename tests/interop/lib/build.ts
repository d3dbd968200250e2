/**
 * Builds, downloads or installs the peers that the cache lacks, and links them into `bin/`.
 *
 * @module
 */
import { rm } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { errorMessage } from "../../../lib/base/util/error_message.ts";
import { BIN, binary } from "./binaries.ts";
import { CONDA_PEERS, type CondaPeer, CONSUL_PEER, fetchConda, RELEASE_TOOLS } from "./conda.ts";
import { DATABASE_PYTHON, MYSQL, POSTGRES } from "./database_peers.ts";
import { type DebianPeer, fetchDebian } from "./debian.ts";
import { install, type InstalledPeer, INSTALLS, step, toolVersion } from "./installs.ts";
import { copyModuleFile, GATEWAY_CRDS, ISTIO_CRDS, type ModuleFile } from "./module_files.ts";
import { type BuiltPeer, type Peer, PEERS } from "./peers.ts";
import { fetchWheel, type WheelPeer, WHEELS } from "./wheels.ts";
import { cached, cacheFolder, hashFolder, prune } from "./peer_cache.ts";
import { buildRelease, RELEASE_PEERS, type ReleasePeer } from "./releases.ts";

export interface BuildFailure {
  readonly peer: Peer;
  readonly reason: string;
}

/** The peers to prepare, grouped by how they are obtained. */
export interface Wanted {
  readonly wheels?: readonly WheelPeer[];
  readonly conda?: readonly CondaPeer[];
  readonly debian?: readonly DebianPeer[];
  readonly installs?: readonly InstalledPeer[];
  readonly files?: readonly ModuleFile[];
  readonly releases?: readonly ReleasePeer[];
  readonly built?: readonly BuiltPeer[];
}

/** What a Kubernetes API server with Istio's CRDs needs, and its clients. */
export const KUBERNETES: Wanted = { conda: CONDA_PEERS, files: [ISTIO_CRDS] };

/** All peers but those of a node. */
export const ALL: Wanted = {
  ...KUBERNETES,
  conda: [...CONDA_PEERS, CONSUL_PEER, ...RELEASE_TOOLS],
  files: [ISTIO_CRDS, ...GATEWAY_CRDS],
  wheels: WHEELS,
  installs: [...INSTALLS, POSTGRES, MYSQL, DATABASE_PYTHON],
  releases: RELEASE_PEERS,
  built: PEERS,
};

const NO_GO = "Go is not installed (https://go.dev/dl)";
const NO_MICROMAMBA = "micromamba is not installed (https://mamba.readthedocs.io)";

/** Without debug data, Go compiles a tenth faster. */
const GO_BUILD = ["build", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-ldflags=-w"];

/** How to obtain one peer. */
interface Recipe {
  readonly peer: Peer;
  /** Returns what the peer is made from, besides the fields of `peer`. */
  readonly inputs?: () => unknown;
  readonly make: (path: string) => Promise<void>;
}

/** Prepares the peers. A failure does not stop the others. */
export async function buildPeers(
  report: (line: string) => void,
  { wheels = [], conda = [], debian = [], installs = [], files = [], releases = [], built = [] }:
    Wanted,
): Promise<readonly BuildFailure[]> {
  const cache = cacheFolder();
  await Deno.mkdir(cache, { recursive: true });
  await Deno.mkdir(BIN, { recursive: true });
  const downloads = [
    ...wheels.map(wheelRecipe),
    ...conda.map(condaRecipe),
    ...debian.map(debianRecipe),
    ...installs.map(installRecipe),
    ...files.map(fileRecipe),
    ...releases.map(releaseRecipe),
  ];
  const failures: BuildFailure[] = [];
  const prepareAll = async (recipes: readonly Recipe[]) => {
    for (const recipe of recipes) {
      try {
        await prepare(recipe, cache, report);
      } catch (error) {
        // No test may pass against a peer that was made from other inputs.
        await rm(binary(recipe.peer.binary), { force: true });
        failures.push({ peer: recipe.peer, reason: errorMessage(error) });
      }
    }
  };
  // Downloads mostly wait, and builds mostly compute.
  await Promise.all([prepareAll(downloads), prepareAll(built.map(goRecipe))]);
  await prune(cache, Date.now());
  return failures;
}

async function prepare(
  { peer, inputs, make }: Recipe,
  cache: string,
  report: (line: string) => void,
): Promise<void> {
  const { what, ...fields } = peer;
  const target = await cached(cache, peer.binary, [fields, await inputs?.()], (path) => {
    report(`preparing ${peer.binary}: ${what}`);
    return make(path);
  });
  // Replace the link atomically, because a test may be about to use it.
  const link = binary(`.${crypto.randomUUID()}`);
  await Deno.symlink(target, link);
  await Deno.rename(link, binary(peer.binary));
}

function wheelRecipe(peer: WheelPeer): Recipe {
  return { peer, make: (path) => fetchWheel(peer, path) };
}

function condaRecipe(peer: CondaPeer): Recipe {
  return {
    peer,
    async make(path) {
      await requireTool(["micromamba", "--version"], NO_MICROMAMBA);
      await fetchConda(peer, path);
    },
  };
}

function debianRecipe(peer: DebianPeer): Recipe {
  return { peer, make: (path) => fetchDebian(peer, path) };
}

function installRecipe(peer: InstalledPeer): Recipe {
  return {
    peer,
    inputs: async () => [await requireTool(peer.tool, peer.missing), hashFolder(at(peer.folder))],
    make: (path) => install(peer, path),
  };
}

function fileRecipe(peer: ModuleFile): Recipe {
  return { peer, inputs: () => goInputs(peer.module), make: (path) => copyModuleFile(peer, path) };
}

function releaseRecipe(peer: ReleasePeer): Recipe {
  return {
    peer,
    inputs: () => [Deno.version.deno, Deno.execPath()],
    make: (path) => buildRelease(peer, path),
  };
}

function goRecipe(peer: BuiltPeer): Recipe {
  return {
    peer,
    inputs: () => goInputs(peer.module),
    async make(path) {
      await step(at(peer.module), "go", [...GO_BUILD, "-o", path, peer.package]);
    },
  };
}

async function goInputs(module: string): Promise<unknown> {
  return [await requireTool(["go", "version"], NO_GO), GO_BUILD, hashFolder(at(module))];
}

/** Returns a tool's version. Throws `missing` if it is not installed. */
async function requireTool(command: readonly string[], missing: string): Promise<string> {
  const version = await toolVersion(command);
  if (version === undefined) throw new Error(missing);
  // Maven also prints the locale and the kernel, which do not affect what it builds.
  return version.replace(/^(Default locale|OS name):.*/gm, "");
}

/** Resolves a path that is relative to `tests/interop/`. */
function at(path: string): string {
  return fileURLToPath(new URL(`../${path}`, import.meta.url));
}

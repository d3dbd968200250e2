/**
 * Compares Pinnace with an earlier release in one run.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { V8_FLAGS } from "../packaging/runtime_flags.js";
import { binary } from "../tests/interop/lib/binaries.ts";
import { buildPeers } from "../tests/interop/lib/build.ts";
import {
  type Release,
  RELEASE_PEERS,
  type ReleasePeer,
  releasePeer,
} from "../tests/interop/lib/releases.ts";
import type { Figures } from "./figures.ts";
import { measureEdit } from "./files_workloads.ts";
import { type BenchContext, PinnaceServer } from "./pinnace_server.ts";
import { usageAtRest } from "./programs.ts";

/** Installs the release and `peers`, and returns the release's arguments for `deno run`. */
export function releasedProgram(
  release: Release,
  peers: Parameters<typeof buildPeers>[1] = {},
): Promise<string[]> {
  return earlierProgram(
    RELEASE_PEERS.find(({ binary }) => binary === releasePeer(release))!,
    peers,
  );
}

/** Like {@link releasedProgram}, for any commit. The bundle stays in the cache of peers. */
export async function earlierProgram(
  peer: ReleasePeer,
  peers: Parameters<typeof buildPeers>[1] = {},
): Promise<string[]> {
  const [failure] = await buildPeers(() => {}, { ...peers, releases: [peer] });
  if (failure !== undefined) throw new Error(`${failure.peer.binary}: ${failure.reason}`);
  return [V8_FLAGS, join(dirname(await Deno.realPath(binary(peer.binary))), "bundle/main.js")];
}

/** Measures an edge without optional features: an edit, its first start and its idle memory. */
export async function measurePlainEdge(context: BenchContext): Promise<Figures> {
  const edit = await measureEdit(context); // also warms Deno's cache for this program
  await using pinnace = new PinnaceServer(context, { services: 1000 });
  const from = performance.now();
  await pinnace.serve();
  const ready = performance.now() - from;
  const { memory } = await usageAtRest(pinnace.process);
  return { ready, memory, ...edit };
}

/** Hashes what an edge publishes through a tunnel. Edges of all releases must get equal results. */
import { keyOf } from "../../../base/model/blocks.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { readEntryHead } from "../../../base/wire/entry_head.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { Permissions } from "../../../base/model/tunnel.ts";
import type { MarkedView } from "../../../core/dialout/tunnel_hooks.ts";

const ENTRY_PREFIX = keyOf({ kind: SERVICE_ENTRY, name: "" });

/** An object gets new permissions whenever it changes. */
const lines = new WeakMap<Permissions, string>();
const digests = new WeakMap<MarkedView, string>();

/** Covers the name, the hosts and the targets of each tunnelled object. */
export function digestOf(marked: MarkedView): string {
  let digest = digests.get(marked);
  if (digest === undefined) {
    const all = Array.from(marked.permissions, ([key, targets]) => lineOf(marked, key, targets));
    digest = contentHash([all.sort().join("\n")]);
    digests.set(marked, digest);
  }
  return digest;
}

function lineOf({ view }: MarkedView, key: string, targets: Permissions): string {
  let line = lines.get(targets);
  if (line === undefined) {
    const entry = key.startsWith(ENTRY_PREFIX)
      ? view.collections.get(SERVICE_ENTRY)!.get(key.slice(ENTRY_PREFIX.length))
      : undefined;
    const hosts = entry === undefined ? [] : readEntryHead(entry.bytes).hosts;
    line = JSON.stringify([key, hosts.toSorted(), [...targets.keys()].sort()]);
    lines.set(targets, line);
  }
  return line;
}

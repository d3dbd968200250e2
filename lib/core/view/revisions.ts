/**
 * Control plane revisions. As in Istio, an object with the `istio.io/rev` label applies only to
 * that revision, and an object without it applies to all.
 */
import { type Resource, REVISION_LABEL } from "../../base/model/resource.ts";
import type { ClientKind, PeerRule } from "../../base/model/settings.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { mcpResourceCodec } from "../../base/wire/messages.ts";
import type { PeerFacts } from "../../base/model/peer_rules.ts";

/** Represents every revision that no object names. Such peers get only unlabelled objects. */
export const NO_REVISION = "";

/**
 * Returns a peer's revision, from its rule or else from the metadata that istiod reports. A sink
 * without a revision may be a relay that does its own filtering, so it gets undefined, meaning all
 * objects. An xDS client without one gets {@link NO_REVISION}.
 */
export function revisionOf(
  rule: PeerRule | undefined,
  kind: ClientKind,
  { metadata }: PeerFacts,
): string | undefined {
  if (rule?.revision !== undefined) return rule.revision;
  const reported = Object.hasOwn(metadata, "ISTIO_REVISION")
    ? metadata["ISTIO_REVISION"]
    : undefined;
  return reported ?? (kind === "istio" ? undefined : NO_REVISION);
}

/** Tracks the revisions named by objects in the newest snapshot. */
export class Revisions {
  /** The revision of each labelled object, by kind and then by name. */
  readonly #named = new Map<string, Map<string, string>>();
  #collections: ReadonlyMap<string, Collection> = new Map();
  #inUse: ReadonlySet<string> = new Set();

  /** Every revision that at least one object names. */
  get inUse(): ReadonlySet<string> {
    return this.#inUse;
  }

  /** Applies a snapshot in time linear in the change. Returns whether revisions in use changed. */
  update({ collections }: Snapshot): boolean {
    let touched = false;
    for (const [kind, collection] of collections) {
      const before = this.#collections.get(kind);
      if (before === collection) continue;
      touched = this.#update(kind, collection, before) || touched;
    }
    this.#collections = collections;
    if (!touched) return false;
    const inUse = new Set(this.#named.values().flatMap((named) => named.values()));
    const same = inUse.size === this.#inUse.size && inUse.isSubsetOf(this.#inUse);
    this.#inUse = inUse;
    return !same;
  }

  #update(kind: string, collection: Collection, before: Collection | undefined): boolean {
    const named = this.#named.get(kind) ?? new Map<string, string>();
    this.#named.set(kind, named);
    const { changed, removed } = before === undefined
      ? { changed: collection, removed: [] }
      : collection.diff(before);
    let touched = false;
    for (const name of removed) touched = named.delete(name) || touched;
    for (const resource of changed) {
      const revision = revisionLabel(resource);
      if (named.get(resource.name) === revision) continue;
      touched = true;
      if (revision === undefined) named.delete(resource.name);
      else named.set(resource.name, revision);
    }
    return touched;
  }
}

/** Returns an object's revision label, if any. */
function revisionLabel({ bytes }: Resource): string | undefined {
  // Few objects have the label, so avoid decoding the rest.
  if (!containsProtoString(bytes, REVISION_LABEL)) return undefined;
  const labels = mcpResourceCodec.decode(bytes).metadata?.labels ?? {};
  return Object.hasOwn(labels, REVISION_LABEL) ? labels[REVISION_LABEL] : undefined;
}

/** Whether the bytes contain a short ASCII string with its protobuf length prefix. */
function containsProtoString(bytes: Uint8Array, text: string): boolean {
  for (let at = bytes.indexOf(text.length); at >= 0; at = bytes.indexOf(text.length, at + 1)) {
    let same = 0;
    while (same < text.length && bytes[at + 1 + same] === text.charCodeAt(same)) same++;
    if (same === text.length) return true;
  }
  return false;
}

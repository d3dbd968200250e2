/**
 * Revisions of control planes: an object with the label `istio.io/rev` is for those of that revision
 * alone, as Istio has it; one without is for all.
 *
 * @module
 */
import { type Resource, REVISION_LABEL } from "../model/resource.ts";
import type { ClientKind, PeerRule } from "../model/settings.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { mcpResourceCodec } from "../wire/messages.ts";
import type { PeerFacts } from "./peer_rules.ts";

/** What stands for every revision that no object names: its peers get what is for all. */
export const NO_REVISION = "";

/**
 * The revision of a peer: as its rule says, else as an istiod says of itself. A sink that says none may be a
 * relay, and filters itself: undefined, it gets everything. A client that is served directly has none.
 */
export function revisionOf(
  rule: PeerRule | undefined,
  kind: ClientKind,
  { metadata }: PeerFacts,
): string | undefined {
  if (rule?.revision !== undefined) return rule.revision;
  const told = Object.hasOwn(metadata, "ISTIO_REVISION") ? metadata["ISTIO_REVISION"] : undefined;
  return told ?? (kind === "istio" ? undefined : NO_REVISION);
}

/** Knows which revisions the objects of the newest snapshot name. */
export class Revisions {
  /** By kind, then by name: the revision of each object that names one. */
  readonly #named = new Map<string, Map<string, string>>();
  #collections: ReadonlyMap<string, Collection> = new Map();
  #inUse: ReadonlySet<string> = new Set();

  /** Every revision that some object names. */
  get inUse(): ReadonlySet<string> {
    return this.#inUse;
  }

  /** Takes a snapshot; costs what changed. Gives whether other revisions are in use than before. */
  take({ collections }: Snapshot): boolean {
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
      const revision = revisionNamed(resource);
      if (named.get(resource.name) === revision) continue;
      touched = true;
      if (revision === undefined) named.delete(resource.name);
      else named.set(resource.name, revision);
    }
    return touched;
  }
}

/** The revision that an object names; undefined for none. */
function revisionNamed({ bytes }: Resource): string | undefined {
  // Nearly none does: their labels need not be read.
  if (!mentions(bytes, REVISION_LABEL)) return undefined;
  const labels = mcpResourceCodec.decode(bytes).metadata?.labels ?? {};
  return Object.hasOwn(labels, REVISION_LABEL) ? labels[REVISION_LABEL] : undefined;
}

/** Whether bytes hold a short ASCII text as protobuf writes it, behind its length. */
function mentions(bytes: Uint8Array, text: string): boolean {
  for (let at = bytes.indexOf(text.length); at >= 0; at = bytes.indexOf(text.length, at + 1)) {
    let same = 0;
    while (same < text.length && bytes[at + 1 + same] === text.charCodeAt(same)) same++;
    if (same === text.length) return true;
  }
  return false;
}

/**
 * A sink that is not a replica writes the objects of all sources under one owner name, so the cluster
 * does not show whose they are. This remembers the source of each wanted object, and of the version
 * that the cluster has until that is replaced. No I/O.
 */
import { type BlockedObject, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { SOURCE_LABEL } from "../../base/model/shared_hosts.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import { sourceLabel } from "../../core/convert/source_label.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import { HOST_KINDS } from "./order/phases.ts";
import type { Takeover, Takeovers } from "./order/takeovers.ts";

interface Version {
  readonly source: string;
  readonly resource: Resource;
}

export class ObjectSources implements Takeovers {
  readonly #isWithdrawn: (source: string, object: ObjectName) => boolean;
  #view: Snapshot | undefined;
  /** The view of the last outcome. The cluster has it, but for the objects in {@link #unwritten}. */
  #written: Snapshot | undefined;
  /** By key, the version that preceded each blocked one, if there was any. */
  #unwritten: ReadonlyMap<string, Version | undefined> = new Map();
  #ofOrphans: ReadonlyMap<string, string | undefined> = new Map();

  /** `isWithdrawn` tells whether a source has been revoked, or has lost its grant for an object. */
  constructor(isWithdrawn: (source: string, object: ObjectName) => boolean) {
    this.#isWithdrawn = isWithdrawn;
  }

  /** Must get every plan's view and the objects that it would delete. */
  planned(view: Snapshot, orphans: readonly ObjectName[]): void {
    this.#ofOrphans = new Map(orphans.map((object) => [keyOf(object), this.get(object)]));
    this.#view = view;
  }

  /** Must get the blocks of every outcome. Returns them with {@link BlockedObject.keptFor}. */
  reported(blocked: readonly BlockedObject[]): BlockedObject[] {
    this.#unwritten = new Map(blocked.map((one) => [keyOf(one), this.#inCluster(one)]));
    this.#written = this.#view;
    return blocked.map((block) => {
      const keptFor = this.#keptFor(block);
      return keptFor.length === 0 ? block : { ...block, keptFor };
    });
  }

  /** Returns the source of a wanted object, or of a removed one that this process has wanted. */
  get(object: ObjectName): string | undefined {
    return versionIn(this.#view, object)?.source ?? this.#ofOrphans.get(keyOf(object));
  }

  /** Whether an object is no longer wanted, and its source may not have it either. */
  wasRevoked(object: ObjectName): boolean {
    return versionIn(this.#view, object) === undefined && this.isOfRevokedSource(object);
  }

  takeoverOf(live: readonly ObjectName[], wanted: readonly ObjectName[]): Takeover | undefined {
    const entries = live.filter(isEntry);
    const owners = new Set(entries.map((one) => this.#sourceInCluster(one)));
    if (owners.size === 0 || owners.has(undefined)) return undefined;
    const heirs = wanted.filter(isEntry).flatMap((one) => this.get(one) ?? [])
      .filter((source) => !owners.has(source));
    if (heirs.length === 0) return undefined;
    const members = new Set(entries.flatMap((one) => this.#membersInCluster(one)));
    return {
      changesOwner: heirs.some((source) => !members.has(sourceLabel(source))),
      // The stages of a route would go on sending requests to a revoked source's endpoints.
      skipsRoutes: entries.some((one) => this.isOfRevokedSource(one)),
    };
  }

  mayHandOver(object: ObjectName): boolean {
    if (!HOST_KINDS.includes(object.kind)) return false;
    const wanted = versionIn(this.#view, object);
    return wanted === undefined ||
      (this.#sourceInCluster(object) ?? wanted.source) !== wanted.source;
  }

  isOfRevokedSource(object: ObjectName): boolean {
    const source = this.#sourceInCluster(object) ?? LOCAL_PART;
    return source !== LOCAL_PART && this.#isWithdrawn(source, object);
  }

  #sourceInCluster(object: ObjectName): string | undefined {
    return this.#ofOrphans.get(keyOf(object)) ?? this.#inCluster(object)?.source;
  }

  #inCluster(object: ObjectName): Version | undefined {
    const key = keyOf(object);
    return this.#unwritten.has(key) ? this.#unwritten.get(key) : versionIn(this.#written, object);
  }

  /** Returns the labels of the sources with endpoints in the cluster's version of a shared entry. */
  #membersInCluster(entry: ObjectName): string[] {
    const resource = this.#inCluster(entry)?.resource;
    const endpoints = (resource && decodeEntry(resource))?.entry.endpoints ?? [];
    return endpoints.flatMap(({ labels }) => labels[SOURCE_LABEL] ?? []);
  }

  #keptFor(block: BlockedObject): string[] {
    const { staleEndpoints } = block;
    if (!staleEndpoints && versionIn(this.#view, block) !== undefined) return [];
    const owner = this.#sourceInCluster(block);
    const members = staleEndpoints ? this.#membersInCluster(block) : [];
    return [...new Set([...owner === undefined ? [] : [sourceLabel(owner)], ...members])];
  }
}

function isEntry({ kind }: ObjectName): boolean {
  return kind === SERVICE_ENTRY;
}

function versionIn(view: Snapshot | undefined, { kind, name }: ObjectName): Version | undefined {
  const resource = view?.collections.get(kind)?.get(name);
  return resource && { resource, source: sourceOf(view!.origins, kind, name) ?? LOCAL_PART };
}

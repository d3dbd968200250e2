/**
 * A single receiver merges the objects of all sources, and each source must learn which of its
 * objects are not served. This file collects for one source the conflicts that it has lost, and the
 * objects that wait or that a cluster has refused. It also reports which sources a change concerns,
 * so that only those sources are checked again.
 */
import type { SourceConflicts, UnionChanges } from "../../ingest/source_context.ts";
import { type BlockedObject, isFault } from "../../../base/model/blocks.ts";
import { hasTlsFor } from "../../hosts/shared_tls.ts";
import { conflictBlock } from "../../merge/hidden.ts";
import type { MergeController } from "../../merge/merge_controller.ts";
import { LOCAL_PART } from "../../../core/publish/source_states.ts";
import type { MeshNetwork } from "../../grants/mesh_network.ts";
import { ObjectsBySource } from "../../../core/rollout/objects_by_source.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Sources } from "../../ingest/sources.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";

/** A part that can delay accepted objects, such as for a stage, a tunnel port or a confirmation. */
export interface Delayer {
  blocksOf(source: string): readonly BlockedObject[];
}

export interface UnionConflictsOptions {
  readonly merge: MergeController;
  readonly publisher: { readonly newest: Pick<Snapshot, "origins"> | undefined };
  readonly ranges?: { readonly network: MeshNetwork };
  readonly sources: Pick<Sources, "blockedChanges">;
  /** Lists the objects that the sinks without a stream have not written. */
  readonly sinks: { blockedObjects(): readonly BlockedObject[] };
  readonly delayers: readonly Delayer[];
}

/** The key under which a judgement depends on the mesh's ranges. No host has a space. */
const NETWORK_KEY = "mesh network";

export class UnionConflicts {
  readonly #options: UnionConflictsOptions;
  /** As of the last {@link takeChanges}. */
  readonly #inCluster = new ObjectsBySource<BlockedObject>();
  #network: MeshNetwork | undefined;

  constructor(options: UnionConflictsOptions) {
    this.#options = options;
  }

  of(source: string): SourceConflicts {
    const { merge, sources, delayers, ranges } = this.#options;
    const delayed = delayers.flatMap((one) => one.blocksOf(source));
    return {
      undelivered: [
        ...merge.threatenedRulesOf(source),
        ...merge.closedPoliciesOf(source),
        ...merge.collisionsOf(source),
        ...this.#inCluster.of(source),
        ...delayed,
      ],
      ownership: merge.ownershipFor(source),
      notes: merge.notesOf(source),
      lost: Array.from(merge.hidden(source), conflictBlock),
      othersFor: (kind, host) => merge.othersFor(source, kind, host),
      isServed: (kind, resource) => merge.isServed(source, kind, resource),
      hasOtherOwner: (kind, name) => merge.hasOtherOwner(source, kind, name),
      servesAlone: ({ name }) =>
        !Iterator.from(merge.hidden(source)).some((one) =>
          one.kind === SERVICE_ENTRY && one.name === name
        ) &&
        !Iterator.from(merge.sharedEntries()).some(({ claims }) =>
          claims.some((one) => one.source.name === source && one.resource.name === name)
        ),
      joinedHosts: (entry) => merge.joinedHosts(source, entry),
      membersNeedTls: (host, port) =>
        merge.memberRulesOf(source, host).entries().some(([site, stored]) =>
          hasTlsFor([...stored, ...sources.blockedChanges(site).rules], host, port)
        ),
      existingHosts: (domain, reads) => {
        reads.add(NETWORK_KEY);
        return { ...merge.existingHostsOf(source, domain, reads), network: ranges?.network };
      },
      predict: (kind, resource, isRemoved, refusedHosts) => {
        const conflict = merge.predict(source, kind, resource, {
          blocked: (name) => sources.blockedChanges(name).entries,
          blockedRule: (site, name) => sources.blockedChanges(site).rule(name),
          isRemoved,
          refusedHosts,
        });
        if (conflict === undefined) return undefined;
        const block = conflictBlock(conflict);
        const { drops, yieldedHosts, dropsCopy } = conflict;
        return drops === undefined ? block : { ...block, drops, yieldedHosts, dropsCopy };
      },
    };
  }

  takeChanges(): UnionChanges {
    const { merge } = this.#options;
    const sources = [...merge.takeAffected(), ...this.#takeChangedInCluster()];
    const keys = new Map(merge.takeChangedHolders());
    const network = this.#options.ranges?.network;
    if (network !== this.#network) {
      keys.set(LOCAL_PART, new Set(keys.get(LOCAL_PART)).add(NETWORK_KEY));
    }
    this.#network = network;
    return { keys, sources };
  }

  #takeChangedInCluster(): Set<string> {
    const bySource = new Map<string | undefined, BlockedObject[]>();
    for (const block of this.#options.sinks.blockedObjects()) {
      for (const [source, name] of this.#sourcesToTell(block)) {
        bySource.getOrInsert(source, []).push({ ...block, name });
      }
    }
    return this.#inCluster.replace(bySource);
  }

  /**
   * Returns the sources that a block in a cluster concerns, each with its own name for the object. A
   * stage is reported only to the owner, so that an edit does not visit every site of a shared host.
   */
  #sourcesToTell(block: BlockedObject): Map<string | undefined, string> {
    const { merge, publisher } = this.#options;
    const { kind, name, keptFor = [] } = block;
    const earlier = keptFor.map((label) => [merge.sourceWithLabel(label), name] as const);
    const others = isFault(block) ? merge.otherSendersOf(block) : [];
    return new Map([
      ...earlier,
      ...others.map(({ source, name }) => [source, name] as const),
      [sourceOf(publisher.newest?.origins, kind, name), name],
    ]);
  }
}

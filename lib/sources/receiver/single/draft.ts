/** A private copy of a single receiver's union, with the admission and the guard of each source. */
import type { Log } from "../../../base/log/log.ts";
import { type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import { type ShownObject, TUNNELLED } from "../../../base/model/preview.ts";
import { RESOLVED_AT_SITE_ANNOTATION } from "../../../base/model/tunnel.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { kubernetesSinks } from "../../../base/model/kubernetes_sinks.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { systemSlices } from "../../../base/util/slices.ts";
import { renderResource } from "../../../core/convert/render.ts";
import { GuardedSet, LOCAL_PART, type Merger } from "../../../core/publish/source_states.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { collectionsId, type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { type PortLease, PortTable } from "../../../sites/tunnel/port_table.ts";
import type { MeshNetwork } from "../../grants/mesh_network.ts";
import { rankingNamespaces, type SourceGrants } from "../../grants/rights.ts";
import type { BlockedChanges } from "../../ingest/blocked_changes.ts";
import { admitInUnion, withoutPorts } from "../../ingest/dry_run.ts";
import { HostCompletion } from "../../ingest/host_completion.ts";
import { withPlaceholders } from "../../ingest/placeholders.ts";
import { withUnionMoves } from "../../ingest/site_moves.ts";
import { surroundingsOfHold } from "../../ingest/source_admission.ts";
import type { Sources } from "../../ingest/sources.ts";
import { MergeController } from "../../merge/merge_controller.ts";
import type { DraftOutcome, ReceiverDraft, ScreenedSource } from "../draft.ts";
import { hostBehind, tunnelledObjectOf } from "./tunnel/stand_ins.ts";
import { UnionConflicts } from "./union_conflicts.ts";

export interface UnionDraftOptions {
  readonly published: Snapshot;
  readonly settings: Settings;
  readonly sources: Pick<Sources, "inboundSets" | "blockedChanges" | "grantsOf">;
  readonly domain: string | undefined;
  readonly network: MeshNetwork | undefined;
  readonly portLeases: readonly PortLease[];
  readonly log: Log;
}

/** The objects of one source that have passed its guard, and the keys of those that lose a conflict. */
interface Served {
  readonly collections: Collections;
  readonly lost: ReadonlySet<string>;
}

const OWN_CLUSTER = "the verdict of the cluster to which the receiver writes";

export class UnionDraft implements ReceiverDraft, Disposable {
  readonly #options: UnionDraftOptions;
  readonly #merge: MergeController;
  readonly #merger: Merger;
  readonly #conflicts: UnionConflicts;
  readonly #ports: PortTable | undefined;
  readonly #before = new Map<string, Served>();
  /** The accepted sets as they were sent, and with complete hosts. */
  readonly #stored = new Map<string, Collections>();
  readonly #sets = new Map<string, Collections>();
  readonly #blocked = new Map<string, BlockedChanges>();
  readonly #affected = new Set<string>();

  private constructor(options: UnionDraftOptions) {
    const { published, settings, network, portLeases, log } = this.#options = options;
    const tunnel = settings.receive?.tunnel;
    this.#ports = tunnel && new PortTable(portLeases, { ...tunnel, now: Date.now() });
    this.#merge = new MergeController(log);
    this.#merger = this.#merge.createMerger(published);
    this.#conflicts = new UnionConflicts({
      merge: this.#merge,
      publisher: { newest: undefined },
      sources: { blockedChanges: (name) => this.#blockedOf(name) },
      sinks: { blockedObjects: () => [] },
      delayers: [],
      ...(network && { ranges: { network } }),
    });
  }

  static async of(options: UnionDraftOptions): Promise<UnionDraft> {
    const draft = new UnionDraft(options);
    await systemSlices().finish(draft.#copySources());
    return draft;
  }

  apply({ owner, grants, hosts, sent, pushes }: ScreenedSource): Promise<DraftOutcome> {
    const stateBefore = this.#stateOf(owner);
    this.#allow(owner, grants);
    const stored = this.#stored.get(owner) ?? new Map();
    const others = this.#conflicts.of(owner);
    const admitted = admitInUnion({ stored, grants, hosts, others }, pushes);

    // The guard compares with what is served now, however often the source is applied.
    const guarded = new GuardedSet(owner, () => {});
    guarded.force(this.#before.get(owner)?.collections);
    guarded.offer(hosts.complete(admitted.set.collections), {
      limit: this.#options.settings.push.guard,
      now: 0,
      surroundingsOf: (before, after) => surroundingsOfHold(before, after, grants, others, hosts),
    });
    const accepted = guarded.held ? guarded.served! : admitted.set.collections;
    this.#blocked.set(owner, admitted.blocked);
    this.#publish(owner, admitted.oversized.length > 0 ? stored : accepted, hosts);
    for (const name of this.#conflicts.takeChanges().sources) this.#affected.add(name);

    const { lost, undelivered } = this.#conflicts.of(owner);
    const all: BlockedObject[] = [
      ...admitted.oversized,
      ...this.#ports ? withoutPorts(sent, owner, this.#ports) : [],
      ...undelivered,
      ...lost,
      ...admitted.blocked.objects,
    ];
    const blocked = withUnionMoves(all, admitted, others, hosts);
    const hasChanged = this.#stateOf(owner) !== stateBefore;
    const untested = kubernetesSinks(this.#options.settings).length > 0 ? [OWN_CLUSTER] : [];
    return Promise.resolve({ blocked, held: guarded.held?.verdict, untested, hasChanged });
  }

  objectsOf(owner: string, side: "before" | "after"): ShownObject[] {
    const served = side === "before" ? this.#before.get(owner) : this.#servedOf(owner);
    return [...served?.collections ?? []].flatMap(([kind, all]) =>
      [...all].filter(({ name }) => !served!.lost.has(keyOf({ kind, name }))).map(shown)
    );
  }

  affected(): Iterable<string> {
    return this.#affected;
  }

  [Symbol.dispose](): void {
    this.#merge[Symbol.dispose]();
  }

  /** The receiver's own objects, and those that it pulls, are all that no inbound source has sent. */
  *#copySources(): Generator<void, void> {
    const { published: { collections, origins }, sources, domain } = this.#options;
    const sets = sources.inboundSets("accepted");
    const local = Array.from(collections, ([kind, all]) => {
      const names = Array.from(all, ({ name }) => name);
      const inbound = names.filter((name) => sets.has(sourceOf(origins, kind, name) ?? LOCAL_PART));
      return [kind, all.patch([], inbound)] as const;
    });
    this.#merger.set(LOCAL_PART, new Map(local));
    for (const [name, set] of sets) {
      yield;
      const hosts = new HostCompletion();
      hosts.setDomain(domain);
      this.#allow(name, sources.grantsOf(name));
      this.#publish(name, set, hosts);
    }
    this.#merge.finishRestore();
    this.#conflicts.takeChanges();
    for (const name of sets.keys()) this.#before.set(name, this.#servedOf(name));
  }

  #allow(name: string, grants: SourceGrants | undefined): void {
    if (grants !== undefined) this.#merge.allow(name, rankingNamespaces(grants), grants.confined);
    this.#merge.setGrants(name, grants);
  }

  #publish(name: string, set: Collections, hosts: HostCompletion): void {
    const served = hosts.complete(set);
    this.#stored.set(name, set);
    this.#sets.set(name, served);
    this.#merger.set(name, withPlaceholders(served, this.#blockedOf(name).placeholders));
  }

  #blockedOf(name: string): BlockedChanges {
    return this.#blocked.get(name) ?? this.#options.sources.blockedChanges(name);
  }

  #servedOf(name: string): Served {
    const lost = new Set(this.#conflicts.of(name).lost.map(keyOf));
    return { collections: this.#sets.get(name) ?? new Map(), lost };
  }

  #stateOf(name: string): string {
    const set = collectionsId(name, this.#sets.get(name) ?? new Map());
    return [set, ...this.#blockedOf(name).objects.map(keyOf)].join();
  }
}

function shown(resource: Resource): ShownObject {
  const { kind, metadata: { labels = {}, annotations: all = {} }, spec } = renderResource(resource);
  const { [RESOLVED_AT_SITE_ANNOTATION]: _, ...annotations } = all;
  const atSite = (key: string, value: unknown): unknown =>
    key === "address" && typeof value === "string" ? hostBehind(value) ?? value : value;
  const marks = tunnelledObjectOf(kind, resource) && TUNNELLED;
  const metadata = { labels, annotations: { ...annotations, ...marks } };
  return { kind, name: resource.name, metadata, spec: JSON.parse(JSON.stringify(spec, atSite)) };
}

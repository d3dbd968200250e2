/** A private copy of the replicas' state: the cluster's objects, the Leases and the tunnel ports. */
import { keyOf } from "../../base/model/blocks.ts";
import { replicaSink } from "../../base/model/kubernetes_sinks.ts";
import { ruleFor, sinkFacts } from "../../base/model/peer_rules.ts";
import type { ShownObject } from "../../base/model/preview.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { PortTable } from "../../sites/tunnel/port_table.ts";
import { policyOf } from "../../sources/ingest/source_rules.ts";
import {
  type DraftOutcome,
  type ReceiverDraft,
  requestOf,
  type ScreenedSource,
} from "../../sources/receiver/draft.ts";
import type { DraftCluster } from "../sink/draft/cluster.ts";
import { OwnerDraft, type OwnerOutcome } from "../sink/draft/owner.ts";
import { declaredObjects, type Targets } from "../sink/draft/shown_objects.ts";
import { type LiveObject, ownerNameOf } from "../sink/live/objects.ts";
import type { ClusterPlan } from "../sink/plan/plan.ts";
import type { DesiredState } from "../sink/plan/planner.ts";
import { entriesSelecting } from "../sink/workloads/selection.ts";
import { LeaseDirectory } from "./directory.ts";
import { draftPorts, type DryRunContext, planningOf } from "./dry_run.ts";
import { FollowedSites } from "./followed_sites.ts";
import { LastingHold } from "./lasting_hold.ts";
import { formatOffers, objectMark, type Offers } from "./lease_offers.ts";
import { ANNOTATIONS, leaseName } from "./lease_rules.ts";
import type { SiteFacts } from "./sharing/offers.ts";
import { mayTakeOver } from "./withdrawn.ts";

/** Has the offers that the previewed sites would record in their Leases. */
class DraftDirectory extends LeaseDirectory {
  readonly drafted = new Map<string, Offers>();
  #now: number | undefined;

  /** No Lease is renewed in a draft, so none may expire. */
  override get now(): number {
    return this.#now ??= super.now;
  }

  override get hasOffers(): boolean {
    return super.hasOffers || this.drafted.values().some(({ marks }) => marks.size > 0);
  }

  override siteFacts(owner: string): SiteFacts | undefined {
    const facts = super.siteFacts(owner);
    const offers = this.drafted.get(owner);
    return offers ? { firstSeen: facts?.firstSeen ?? this.now, isConnected: true, offers } : facts;
  }

  override sitesOffering(mark: string): ReadonlySet<string> {
    const drafted = this.drafted.keys().filter((one) => this.drafted.get(one)!.marks.has(mark));
    return super.sitesOffering(mark).difference(this.drafted).union(new Set(drafted));
  }
}

export interface ReplicaDraftOptions {
  readonly cluster: DraftCluster;
  /** With the rules of the invited sites. */
  readonly settings: Settings;
  /** The namespace of the Leases. */
  readonly namespace: string;
  readonly asksServer: boolean;
}

export class ReplicaDraft implements ReceiverDraft {
  /** The latest outcome of each owner that was applied. */
  readonly outcomes = new Map<string, OwnerOutcome>();
  readonly cluster: DraftCluster;
  readonly #asksServer: boolean;
  readonly #directory: DraftDirectory;
  readonly #context: DryRunContext;
  readonly #ports: PortTable | undefined;
  readonly #servedTargets: Targets;
  /** The holds that Leases record, by the name of the Lease. */
  readonly #holds = new Map<string, string>();
  readonly #sources = new WeakMap<ScreenedSource, { draft: OwnerDraft; state: DesiredState }>();

  private constructor(options: ReplicaDraftOptions, directory: DraftDirectory) {
    const { cluster, settings, namespace, asksServer } = options;
    this.cluster = cluster;
    this.#asksServer = asksServer;
    this.#directory = directory;
    this.#context = {
      cluster,
      directory,
      leases: { namespace },
      settings: () => settings,
      select: ruleFor(settings.peers, sinkFacts(replicaSink(settings)!.name)),
      mayHave: (name, object) => mayTakeOver(object, policyOf({ name }, settings)),
    };
    this.#ports = draftPorts(this.#context);
    this.#servedTargets = this.targets("after");
    for (const { metadata: { name, annotations } } of cluster.resources.originals.values()) {
      const hold = annotations?.[ANNOTATIONS.held];
      if (hold !== undefined) this.#holds.set(name, hold);
    }
  }

  static async of(options: ReplicaDraftOptions): Promise<ReplicaDraft> {
    const directory = new DraftDirectory(options.cluster, options.namespace);
    await directory.start();
    return new ReplicaDraft(options, directory);
  }

  async apply(source: ScreenedSource): Promise<DraftOutcome> {
    const { owner } = source;
    const stateBefore = this.#stateOf(owner);
    if (!this.#sources.has(source)) this.#sources.set(source, await this.#start(source));
    const { draft, state } = this.#sources.get(source)!;
    const outcome = await draft.settle(state);
    this.outcomes.set(owner, outcome);
    return { ...outcome, hasChanged: this.#stateOf(owner) !== stateBefore };
  }

  objectsOf(owner: string, side: "before" | "after"): ShownObject[] {
    return declaredObjects(this.cluster.servedFor(owner, side), this.targets(side));
  }

  targets(side: "before" | "after"): Targets {
    if (side === "before") return this.#servedTargets;
    return new Map(this.#ports?.leases.map(({ port, target }) => [port, target]));
  }

  /**
   * A changed object concerns its owners, the sites that have a copy, and those that it selects. A
   * deleted endpoint also concerns the owner of its entry.
   */
  affected(): Iterable<string> {
    const versions = this.cluster.changes.values().flatMap(({ before, after }) => [before, after])
      .filter((one) => one !== undefined);
    const deleted = new Set(
      this.cluster.changes.values().map(({ before, after }) => after ? undefined : before),
    );
    const entriesOf = (one: LiveObject): LiveObject[] =>
      deleted.has(one) && one.selectedAs ? entriesSelecting(one, this.cluster.objects) : [];
    return new Set(versions.flatMap((one) => [
      ...[one, ...this.cluster.selectedWith(one), ...entriesOf(one)].flatMap((live) =>
        ownerNameOf(live) ?? []
      ),
      ...this.#directory.sitesOffering(objectMark(one.kind, one.name, one.digest)),
    ]));
  }

  async #start(source: ScreenedSource): Promise<{ draft: OwnerDraft; state: DesiredState }> {
    const { cluster } = this;
    const { owner, pushes } = source;
    const request = requestOf(source);
    const followed = new FollowedSites(this.#directory, () => {});
    const { options, state } = await planningOf(this.#context, request, followed, this.#ports);
    const removed = new Set(
      pushes.flatMap(({ kindName: kind = "", removed }) =>
        removed.map((name) => keyOf({ kind, name }))
      ),
    );
    const hold = new LastingHold(this.#holds.get(leaseName(owner)));
    const draft = new OwnerDraft({
      ...options,
      cluster,
      asksServer: this.#asksServer,
      removes: (object) => request.isComplete || removed.has(keyOf(object)),
      heldFrom: hold.heldFrom(state.collections),
      onPlan: ({ offers, policies }: ClusterPlan) =>
        this.#directory.drafted.set(owner, { isCurrent: true, marks: offers!, policies }),
    });
    return { draft, state };
  }

  #stateOf(owner: string): string {
    const offers = this.#directory.siteFacts(owner)?.offers;
    return `${this.cluster.revision} ${offers && formatOffers(0, offers)}`;
  }
}

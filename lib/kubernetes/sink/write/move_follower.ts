/** Follows the pods of one owner's moving services whose entries no plan is writing. */
import type { Logger } from "../../../base/log/log.ts";
import { keyOf } from "../../../base/model/blocks.ts";
import { clusterShareOf } from "../../../base/model/cluster_move.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { hasPodsFor } from "../../../base/model/service_clash.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { ApiError } from "../../api/errors.ts";
import { SERVICE } from "../../api/resources.ts";
import type { ObjectProblem, SinkProblem } from "../findings.ts";
import { moveWarning } from "../judge/move_findings.ts";
import { judgeStandIn, type MovingService } from "../judge/stand_in.ts";
import { outlineOfLiveEntry } from "../keys/outlines.ts";
import type { Cluster } from "../live/cluster.ts";
import { isGone, type LiveObject, ownerLabel, parentOf } from "../live/objects.ts";
import { ReadyPods, servingPortsOf, slicesOf } from "../live/ready_pods.ts";
import { type PlanInput, serviceOf } from "../plan/plan.ts";
import { editsOfServedMove } from "../plan/served_moves.ts";
import type { Writer } from "./writer.ts";

export interface FollowInput extends Pick<PlanInput, "clusterDomain" | "mayMove"> {
  /** Takes the key of an entry or a route, and tells whether no plan is writing that object. */
  readonly isUnattended: (key: string) => boolean;
  /** Called before the edits of each service. Resolves with undefined if none may be made. */
  readonly writer: () => Promise<Writer | undefined>;
}

export interface Followed {
  readonly warnings: readonly ObjectProblem[];
  readonly failures: readonly SinkProblem[];
  /** Set if an edit is still to be made, and no event may announce its time. */
  readonly needsRecheck: boolean;
}

interface Candidate {
  readonly entry: LiveObject;
  readonly host: string;
  readonly service: string;
  readonly share: number;
}

export class MoveFollower implements Disposable {
  readonly #cluster: Cluster;
  readonly #label: string;
  readonly #log: Logger;
  readonly #onChange: () => void;
  readonly #pods: ReadyPods;

  /** `onChange` is called when {@link follow} should be called again. */
  constructor(cluster: Cluster, owner: string, log: Logger, onChange: () => void) {
    this.#cluster = cluster;
    this.#label = ownerLabel(owner);
    this.#log = log;
    this.#onChange = () => onChange();
    this.#pods = new ReadyPods(cluster, onChange);
  }

  async follow(input: FollowInput, signal: AbortSignal): Promise<Followed> {
    const cluster = this.#cluster;
    const candidates = [...this.#candidates(input)];
    const reads = new Set<string>();
    const objects = cluster.objects.recordingTo(reads, this.#label);
    for (const { service } of candidates) {
      await cluster.watch({ kind: SERVICE, namespace: namespaceOf(service) });
    }
    const withPods = candidates.filter((one) => objects.get(SERVICE, one.service) && one.share > 0);
    if (candidates.length > 0) cluster.readers.set(this.#onChange, reads);
    else cluster.readers.delete(this.#onChange);
    await this.#pods.follow(new Set(withPods.map(({ service }) => service)), signal);

    const view = { pods: this.#pods, isWatched: cluster.isWatched.bind(cluster) };
    const warnings: ObjectProblem[] = [];
    const failures: SinkProblem[] = [];
    let needsRecheck = false;
    for (const candidate of candidates) {
      const { entry, service, share } = candidate;
      const found = cluster.objects.get(SERVICE, service);
      const moving = { service, found, ports: outlineOfLiveEntry(entry).ports };
      const { isOnMachines, notice } = judgeStandIn(moving, share, view);
      if (notice !== undefined) warnings.push(moveWarning(entry, notice));
      if (isOnMachines === undefined) continue;
      const move = { ...candidate, found, isOnMachines };
      const edits = editsOfServedMove(move, cluster.objects, input.clusterDomain)
        .filter(({ live }) => parentOf(live) !== undefined || input.isUnattended(keyOf(live)));
      if (edits.length === 0) continue;
      needsRecheck = true;
      if (share > 0 && !await this.#isCurrent(moving, isOnMachines, signal)) continue;
      const writer = await input.writer();
      if (writer === undefined) continue;
      for (const { live, spec } of edits) {
        const result = await writer.replace(live, spec);
        if (typeof result === "object") failures.push(result.problem);
        if (result !== "updated") break;
        this.#log.info("followed the pods of a moving service", { object: keyOf(live) });
      }
    }
    return { warnings, failures, needsRecheck };
  }

  [Symbol.dispose](): void {
    this.#cluster.readers.delete(this.#onChange);
    this.#pods[Symbol.dispose]();
  }

  *#candidates({ isUnattended, clusterDomain, mayMove }: FollowInput): Generator<Candidate> {
    for (const entry of this.#cluster.objects.ownedBy(this.#label)) {
      const share = entry.kind === SERVICE_ENTRY ? clusterShareOf(entry.annotations) : undefined;
      if (share === undefined || isGone(entry) || !isUnattended(keyOf(entry))) continue;
      const host = entry.hosts[0]!;
      const service = entry.hosts.length === 1 ? serviceOf(host, clusterDomain) : undefined;
      if (service && mayMove?.(entry, host) !== false) yield { entry, host, service, share };
    }
  }

  /** Every replica follows an absent site, and one whose watch lags must not undo another's edit. */
  async #isCurrent(
    { service, found = {}, ports }: MovingService,
    isOnMachines: boolean,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { resources } = this.#cluster;
    try {
      const { objects } = await resources.list(slicesOf(service), {}, servingPortsOf, signal);
      return hasPodsFor(ports, found, objects.flat()) !== isOnMachines;
    } catch (error) {
      if (error instanceof ApiError) return false;
      throw error;
    }
  }
}

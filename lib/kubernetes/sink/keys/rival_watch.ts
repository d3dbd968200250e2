/** Reports other people's rules that can cancel a key, and notices when one of them changes. */
import type { Collections } from "../../../core/snapshot/collection.ts";
import type { SinkProblem } from "../findings.ts";
import type { ChangeListener, Cluster } from "../live/cluster.ts";
import { ownerLabel } from "../live/objects.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import { findCancelledKeys } from "./cancelled_keys.ts";

export class RivalWatch implements Disposable {
  readonly #cluster: Cluster;
  readonly #label: string;
  readonly #listener: ChangeListener;

  /** `onChange` is called when the last result of {@link check} may be outdated. */
  constructor(cluster: Cluster, owner: string, onChange: () => void) {
    this.#cluster = cluster;
    this.#label = ownerLabel(owner);
    this.#listener = (live) => {
      if (live.owner !== this.#label) onChange();
    };
  }

  check(desired: Collections, plan: ClusterPlan, clusterDomain: string): SinkProblem[] {
    const label = this.#label;
    const reads = new Set<string>();
    const problems = findCancelledKeys({
      desired,
      label,
      clusterDomain,
      objects: this.#cluster.objects.recordingTo(reads, label),
      refused: plan.refused,
    });
    this.#cluster.readers.set(this.#listener, reads);
    return problems;
  }

  [Symbol.dispose](): void {
    this.#cluster.readers.delete(this.#listener);
  }
}

/** Reports other people's rules that can cancel a key, and notices when one of them changes. */
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import type { ChangeListener, Cluster } from "../live/cluster.ts";
import { ownerLabel } from "../live/objects.ts";
import type { ClusterPlan } from "../plan/plan.ts";
import {
  type CancelledKeys,
  findCancelledKeys,
  findOverlaps,
  hasDefaultTls,
  type Overlap,
} from "./cancelled_keys.ts";
import type { RulesInput } from "./tls_threats.ts";

type Watched = Pick<Cluster, "objects" | "readers">;

interface Search {
  /** The cluster's domain and the collections that the search has read, compared by identity. */
  readonly inputs: readonly unknown[];
  readonly overlaps: readonly Overlap[];
}

export class RivalWatch implements Disposable {
  readonly #cluster: Watched;
  readonly #label: string;
  readonly #listener: ChangeListener;
  /** Kept because most edits change only endpoints. */
  #last: Search | undefined;

  /** `onChange` is called when the last result of {@link check} may be outdated. */
  constructor(cluster: Watched, owner: string, onChange: () => void) {
    this.#cluster = cluster;
    this.#label = ownerLabel(owner);
    this.#listener = (live) => {
      if (live.owner === this.#label) return;
      this.#last = undefined;
      onChange();
    };
  }

  check(
    desired: Collections,
    { refused }: Pick<ClusterPlan, "refused">,
    clusterDomain: string,
  ): CancelledKeys {
    const { objects } = this.#cluster;
    const input = { desired, refused, clusterDomain, objects, label: this.#label };
    const entries = hasDefaultTls(input) ? desired.get(SERVICE_ENTRY) : undefined;
    const inputs = [clusterDomain, entries, ...RULE_KINDS.map((kind) => desired.get(kind))];
    if (!this.#last?.inputs.every((one, at) => one === inputs[at])) {
      this.#last = { inputs, overlaps: this.#search(input) };
    }
    return findCancelledKeys(input, this.#last.overlaps);
  }

  [Symbol.dispose](): void {
    this.#cluster.readers.delete(this.#listener);
    this.#last = undefined;
  }

  /** Subscribes to what it has read in the same turn, so no event is missed. */
  #search(input: RulesInput): Overlap[] {
    const reads = new Set<string>();
    const objects = this.#cluster.objects.recordingTo(reads, this.#label);
    const overlaps = findOverlaps({ ...input, objects });
    this.#cluster.readers.set(this.#listener, reads);
    return overlaps;
  }
}

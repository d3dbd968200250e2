/** Records what one judgement of a source learns about the others. */
import { type BlockedObject, keyOf } from "../model/blocks.ts";
import type { Resource } from "../model/resource.ts";
import type { ExistingHosts } from "../snapshot/grants/rights.ts";
import type { Conflicts } from "./blocked_changes.ts";

/** The queries that a judgement can make about the other sources. */
export interface OtherSources extends Pick<Conflicts, "lost" | "predict"> {
  /** The result adds the keys that it reads to `reads`. */
  readonly existingHosts: (domain: string, reads: Set<string>) => ExistingHosts;
}

interface Prediction {
  readonly kind: string;
  readonly resource: Resource;
  /** The entries that went in the same change, as far as the prediction has asked. */
  readonly removed: ReadonlySet<string>;
  readonly conflict: BlockedObject | undefined;
}

export class JudgementInputs {
  /** The keys of its lookups among the hosts and addresses that are served. */
  readonly keys = new Set<string>();
  readonly #conflicts: OtherSources;
  #predictions: Prediction[] = [];

  constructor(conflicts: OtherSources) {
    this.#conflicts = conflicts;
  }

  get lost(): readonly BlockedObject[] {
    return this.#conflicts.lost;
  }

  get hasPredictions(): boolean {
    return this.#predictions.length > 0;
  }

  existingHosts(domain: string): ExistingHosts {
    return this.#conflicts.existingHosts(domain, this.keys);
  }

  predict(
    kind: string,
    resource: Resource,
    isRemoved?: (name: string) => boolean,
  ): BlockedObject | undefined {
    // The callback is not kept, because it holds the whole push.
    const removed = new Set<string>();
    const conflict = this.#conflicts.predict(kind, resource, (name) => {
      if (isRemoved?.(name)) removed.add(name);
      return removed.has(name);
    });
    this.#predictions.push({ kind, resource, removed, conflict });
    return conflict;
  }

  /** Drops the predictions for the changes that have entered the set. The union follows those. */
  finish(blocked: readonly BlockedObject[]): void {
    const keys = new Set(blocked.map(keyOf));
    this.#predictions = this.#predictions.filter(({ kind, resource: { name }, conflict }) =>
      conflict !== undefined || keys.has(keyOf({ kind, name }))
    );
  }

  /**
   * Whether a blocked change now has another conflict, or none. That can depend on what other sites
   * have sent and nothing serves, so no key stands for it. Asking costs far less than a judgement.
   */
  hasOtherConflicts(): boolean {
    return this.#predictions.some(({ kind, resource, removed, conflict }) => {
      const now = this.#conflicts.predict(kind, resource, (name) => removed.has(name));
      return JSON.stringify(now) !== JSON.stringify(conflict);
    });
  }
}

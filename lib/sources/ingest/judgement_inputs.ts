/**
 * Whether a source's change is blocked depends on the other sources, so the decision (a judgement)
 * must be repeated when they change. Judging all sources after every change would be too slow. This
 * file records each question that one judgement asks about the other sources, so that
 * `review_queue.ts` can tell when an answer has changed.
 */
import { type BlockedObject, keyOf } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { ExistingHosts } from "../grants/rights.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import type { TrafficObject } from "../../core/safety/resolve/needs.ts";
import type { Conflicts } from "./judgement_terms.ts";

/** The queries that a judgement can make about the other sources. */
export interface OtherSources extends
  Pick<
    Conflicts,
    "lost" | "predict" | "othersFor" | "isServed" | "joinedHosts" | "membersNeedTls"
  > {
  /** The result adds the keys that it reads to `reads`. */
  readonly existingHosts: (domain: string, reads: Set<string>) => ExistingHosts;
}

interface Prediction {
  readonly kind: string;
  readonly resource: Resource;
  /** For each entry that the prediction has asked about, whether it went in the same change. */
  readonly removed: ReadonlyMap<string, boolean>;
  readonly refusedHosts: readonly string[] | undefined;
  readonly conflict: BlockedObject | undefined;
}

/** The other sources' objects of one kind for a host, as a judgement has read them. */
interface Surrounding {
  readonly kind: string;
  readonly host: string;
  readonly objects: readonly TrafficObject[];
}

export class JudgementInputs {
  /** The keys of its lookups among the hosts and addresses that are served. */
  readonly keys = new Set<string>();
  readonly #conflicts: OtherSources;
  #predictions: Prediction[] = [];
  /** The objects of which no other source had a copy served. */
  #unserved: Pick<Prediction, "kind" | "resource">[] = [];
  /** The ports whose TLS a member has needed. */
  readonly #neededTls: { readonly host: string; readonly port: number }[] = [];
  /** By kind and host. */
  readonly #surroundings = new Map<string, Surrounding>();

  constructor(conflicts: OtherSources) {
    this.#conflicts = conflicts;
  }

  get lost(): readonly BlockedObject[] {
    return this.#conflicts.lost;
  }

  get hasPredictions(): boolean {
    return this.#predictions.length + this.#surroundings.size + this.#neededTls.length > 0;
  }

  othersFor(kind: string, host: string): readonly TrafficObject[] {
    const objects = this.#conflicts.othersFor?.(kind, host) ?? [];
    this.#surroundings.set(`${kind} ${host}`, { kind, host, objects });
    return objects;
  }

  isServed(kind: string, resource: Resource): boolean {
    const isServed = this.#conflicts.isServed?.(kind, resource) === true;
    if (!isServed) this.#unserved.push({ kind, resource });
    return isServed;
  }

  /** Not recorded: the prediction for a rule that follows from it changes with the host's owner. */
  joinedHosts(entry: Resource): readonly string[] {
    return this.#conflicts.joinedHosts?.(entry) ?? [];
  }

  membersNeedTls(host: string, port: number): boolean {
    const isNeeded = this.#conflicts.membersNeedTls?.(host, port) === true;
    if (isNeeded) this.#neededTls.push({ host, port });
    return isNeeded;
  }

  existingHosts(domain: string): ExistingHosts {
    return this.#conflicts.existingHosts(domain, this.keys);
  }

  predict(
    kind: string,
    resource: Resource,
    isRemoved?: (name: string) => boolean,
    refusedHosts?: readonly string[],
  ): BlockedObject | undefined {
    // The callback is not kept, because it holds the whole push.
    const removed = new Map<string, boolean>();
    const conflict = this.#conflicts.predict(kind, resource, (name) => {
      removed.set(name, isRemoved?.(name) === true);
      return removed.get(name)!;
    }, refusedHosts);
    this.#predictions.push({ kind, resource, removed, refusedHosts, conflict });
    return conflict;
  }

  /**
   * Drops the predictions for the changes that have entered the set. The union follows those, unless
   * they depend on refused hosts.
   */
  finish(blocked: readonly BlockedObject[]): void {
    // Another source's objects matter only to an endpoint that stays for a route, and to TLS.
    const dependsOnOthers = blocked.some((one) =>
      one.staleEndpoints || one.awaitsTls || (one.kind === RULE && one.code === "conflict")
    );
    if (!dependsOnOthers) this.#surroundings.clear();
    const keys = new Set(blocked.map(keyOf));
    this.#unserved = this.#unserved.filter(({ kind, resource: { name } }) =>
      keys.has(keyOf({ kind, name }))
    );
    this.#predictions = this.#predictions.filter((
      { kind, resource: { name }, refusedHosts, conflict },
    ) => conflict !== undefined || refusedHosts !== undefined || keys.has(keyOf({ kind, name })));
  }

  /** Whether a rule in the set must now give way, because the source's refused entry has lost a host. */
  hasDisplacedRule(): boolean {
    return this.#predictions.some(({ kind, resource, refusedHosts, conflict }) =>
      refusedHosts !== undefined && conflict === undefined &&
      this.#conflicts.predict(kind, resource, () => false, refusedHosts) !== undefined
    );
  }

  /**
   * Whether a blocked change now has another conflict or none, or has other routes or TLS rules
   * around it. The answer can depend on unserved objects of other sites, which the
   * recorded index keys do not cover. Asking costs far less than a judgement.
   */
  hasOtherConflicts(): boolean {
    const { isServed, othersFor, membersNeedTls } = this.#conflicts;
    const hasChanged = ({ kind, host, objects }: Surrounding): boolean =>
      JSON.stringify(othersFor?.(kind, host) ?? []) !== JSON.stringify(objects);
    if (this.#surroundings.values().some(hasChanged)) return true;
    if (this.#neededTls.some(({ host, port }) => !membersNeedTls?.(host, port))) return true;
    if (this.#unserved.some(({ kind, resource }) => isServed?.(kind, resource))) return true;
    return this.#predictions.some(({ kind, resource, removed, refusedHosts, conflict }) => {
      let hasNewQuestion = false;
      const now = this.#conflicts.predict(kind, resource, (name) => {
        hasNewQuestion ||= !removed.has(name);
        return removed.get(name) === true;
      }, refusedHosts);
      return hasNewQuestion || JSON.stringify(now) !== JSON.stringify(conflict);
    });
  }
}

/**
 * Merges the resources of one kind from several sources into one collection. Where sources compete
 * for a name or host, a `ClaimTable` chooses the resource that is served.
 */
import type { Minority } from "../hosts/verdict.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../base/model/kind.ts";
import { Collection } from "../../core/snapshot/collection.ts";
import {
  type ClaimedResource,
  type ClaimTable,
  isCopy,
  type LostClaim,
  type MergeClaim,
  type MergeSource,
  type PendingEntries,
} from "./claim.ts";
import type { LostClaims } from "./lost_claims.ts";

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

/** The union of one kind. If only one source has the kind, its collection is used uninspected. */
export class KindUnion {
  readonly lost: LostClaims;
  readonly #table: ClaimTable;
  /** The non-empty collections. */
  readonly #sources = new Map<MergeSource, Collection>();
  /** Whether the table has the claims. It need not while there is only one source. */
  #isIndexed = false;
  #collection = EMPTY;
  /** Changes to `#collection`. Applying them together rebuilds each of its leaves only once. */
  readonly #edits = new Map<string, ClaimedResource | undefined>();
  #reassigned = new Set<string>();

  /** `table` must record its losers in `lost`. */
  constructor(table: ClaimTable, lost: LostClaims) {
    this.#table = table;
    this.lost = lost;
  }

  get collection(): Collection {
    if (this.#edits.size === 0) return this.#collection;
    const changed = [...this.#edits.values()].flatMap((served) => served?.resource ?? []);
    this.#collection = this.#collection.patch(changed, this.#edits.keys());
    this.#edits.clear();
    return this.#collection;
  }

  /** Returns the source whose resource is served under a name. */
  owner(name: string): MergeSource | undefined {
    if (this.#isIndexed) return this.#table.owner(name);
    return this.#sources.entries().find(([, collection]) => collection.get(name))?.[0];
  }

  /** Returns the names whose owner may have changed since the last call, even if their content has not. */
  takeReassigned(): ReadonlySet<string> {
    const reassigned = this.#reassigned;
    this.#reassigned = new Set();
    return reassigned;
  }

  /** Makes the table complete, unless no other source has this kind. Returns whether one does. */
  indexRivalsOf(source: MergeSource): boolean {
    if (this.#sources.size === (this.#sources.has(source) ? 1 : 0)) return false;
    this.#index();
    return true;
  }

  /** Returns why a claim would not be served. The first call may build the indexes. */
  predict(claim: MergeClaim, pending: PendingEntries): LostClaim | Minority | undefined {
    if (!this.indexRivalsOf(claim.source)) return undefined;
    const cause = this.#table.predict(claim, pending);
    return cause?.is === "conflict" && isCopy(cause) ? undefined : cause;
  }

  /**
   * Replaces a source's collection. `restored` is the collection served before a restart, passed for
   * as long as it decides ownership.
   */
  set(source: MergeSource, next: Collection, restored?: Collection): void {
    const before = this.#sources.get(source) ?? EMPTY;
    if (next === before || (next.size === 0 && before.size === 0)) return;
    const hasOthers = this.#sources.size > (before === EMPTY ? 0 : 1);
    if (hasOthers) this.#index();
    if (next.size === 0) this.#sources.delete(source);
    else this.#sources.set(source, next);
    if (hasOthers) {
      const { changed, removed } = next.diff(before);
      for (const resource of changed) this.#table.put(source, resource.name, resource);
      for (const name of removed) this.#table.put(source, name, undefined);
      this.resolve(restored);
    } else if (before !== EMPTY) {
      // Another source may bring the same resources before anyone has seen them go.
      for (const name of next.diff(before).removed) this.#reassigned.add(name);
    }
    if (this.#sources.size < 2) this.#useSingleSource();
  }

  /** Applies the changes that the table has been told of. */
  resolve(restored?: Collection): void {
    for (const [name, served] of this.#table.resolve(restored)) {
      this.#edits.set(name, served);
      this.#reassigned.add(name);
    }
  }

  /** Handles the case of at most one source, which has no conflicts. */
  #useSingleSource(): void {
    if (this.#isIndexed) this.#table.reset([]);
    this.#isIndexed = false;
    this.#edits.clear();
    const whole = this.#sources.values().next().value ?? EMPTY;
    if (whole.version !== this.#collection.version) this.#collection = whole;
  }

  /** Prepares for a second source. */
  #index(): void {
    if (this.#isIndexed) return;
    this.#isIndexed = true;
    for (const [source, collection] of this.#sources) {
      this.#table.reset(Array.from(collection, (resource) => ({ source, resource })));
    }
  }
}

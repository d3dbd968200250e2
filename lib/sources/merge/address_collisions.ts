/**
 * The addresses of two entries may collide (`base/model/address_collision.ts`), whether they come
 * from one source or two. This file keeps the change that would cause that out of the merged
 * entries: a new entry is left out, and an edited one stays as it was. No I/O.
 */
import { COLLISION_RULE, explainCollision } from "../../base/model/address_collision.ts";
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Multimap } from "../../base/util/indexes/multimap.ts";
import { Collection, type Collections } from "../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { indexListeners, ListenerAdmission, type Obstacle } from "./listener_admission.ts";
import type { Union } from "./union.ts";

const MAX_FINDINGS = 50;

interface Collision extends Obstacle {
  readonly source: string;
}

export class AddressCollisions {
  /** The entries that are served. During a restore, it also has the stored ones that are still absent. */
  #served: Collection | undefined;
  /** The names of those entries, by listener. Undefined until there is a source. */
  #byListener: Multimap | undefined;
  #isRestoring = false;
  #blocked = new Map<string, Collision>();
  #affected = new Set<string>();
  #input: Collections | undefined;
  #output: Collections = new Map();

  /** The entries of a stored snapshot keep their listeners until {@link finishRestore}. */
  restore(stored: Collections | undefined): void {
    this.#served = stored?.get(SERVICE_ENTRY);
    this.#isRestoring = this.#served !== undefined;
  }

  finishRestore(): void {
    this.#isRestoring = false;
    this.#input = undefined;
  }

  /** Returns the collections to serve. They keep their identity while nothing changes. */
  update(collections: Collections, union: Pick<Union, "isOwn" | "owner">): Collections {
    if (collections === this.#input) return this.#output;
    this.#input = collections;
    const wanted = collections.get(SERVICE_ENTRY)!;
    // The loader refuses a collision among the local files, so they alone need no index.
    if (union.isOwn && this.#byListener === undefined) {
      if (!this.#isRestoring) this.#served = wanted;
      return this.#output = collections;
    }
    const before = this.#served ?? Collection.empty(wanted.anyType);
    const { changed, removed } = wanted.diff(before);
    const absent = this.#isRestoring ? removed.map((name) => before.get(name)!) : [];
    const index = this.#byListener ??= indexListeners(before);
    const admission = new ListenerAdmission(index, before);
    if (!this.#isRestoring) { for (const name of removed) admission.remove(name); }
    this.#setBlocked(admission.admitAll(changed), union);
    const names = [...this.#blocked.keys()];
    const served = wanted.patch(names.flatMap((name) => admission.servedAs(name) ?? []), names);
    this.#served = served.patch(absent, []);
    return this.#output = served === wanted
      ? collections
      : new Map(collections).set(SERVICE_ENTRY, served);
  }

  blocksOf(source: string): BlockedObject[] {
    return [...this.#blocked].filter(([, one]) => one.source === source)
      .map(([name, { listener, service }]) => ({
        kind: SERVICE_ENTRY,
        name,
        code: "conflict",
        ...explainCollision(listener, service),
      }));
  }

  /** Returns the sources whose {@link blocksOf} have changed since the last call. */
  takeAffected(): ReadonlySet<string> {
    const affected = this.#affected;
    this.#affected = new Set();
    return affected;
  }

  findings(): Finding[] {
    return this.#blocked.entries().take(MAX_FINDINGS).map(([subject, obstacle]) => {
      const { reason, remedy } = explainCollision(
        obstacle.listener,
        obstacle.service,
        obstacle.rival,
      );
      const { severity, id: rule } = COLLISION_RULE;
      return {
        severity,
        rule,
        subject,
        message: `its change is not served: ${reason}`,
        hint: remedy,
      };
    }).toArray();
  }

  #setBlocked(found: ReadonlyMap<string, Obstacle>, union: Pick<Union, "owner">): void {
    const before = this.#blocked;
    this.#blocked = new Map(
      Array.from(
        found,
        ([name, obstacle]) => [name, { ...obstacle, source: union.owner(SERVICE_ENTRY, name)! }],
      ),
    );
    for (const [some, others] of [[before, this.#blocked], [this.#blocked, before]] as const) {
      for (const [name, { source }] of some) {
        if (others.get(name)?.source !== source) this.#affected.add(source);
      }
    }
  }
}

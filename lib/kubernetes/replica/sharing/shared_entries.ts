/**
 * Every replica checks the shared hosts of its cluster each second, for sites to withdraw. This
 * caches what the check has read of each host, until the ServiceEntry or one of its WorkloadEntries
 * changes.
 */
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import type { LiveObject } from "../../sink/live/objects.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { entriesOf } from "./members.ts";
import { readSharedEntry, type SharedEntry } from "./withdrawal.ts";

export class SharedEntries {
  readonly #objects: ObjectIndex;
  readonly #byName = new Map<string, SharedEntry>();
  /** The names to read again. Undefined stands for all. */
  #stale: Set<string> | undefined;

  constructor(objects: ObjectIndex) {
    this.#objects = objects;
  }

  /** Takes the old or the new state of an object that has changed. */
  changed(live: LiveObject): void {
    if (this.#stale === undefined) return;
    if (live.kind === SERVICE_ENTRY) this.#stale.add(live.name);
    if (live.selectedAs === undefined) return;
    for (const { name } of entriesOf(this.#objects, live)) this.#stale.add(name);
  }

  /** Forgets everything, and stops following changes until the next {@link read}. */
  clear(): void {
    this.#byName.clear();
    this.#stale = undefined;
  }

  /** An entry keeps its identity while none of its objects changes. */
  read(): SharedEntry[] {
    const names = this.#stale ?? this.#objects.ofKind(SERVICE_ENTRY).map(({ name }) => name);
    for (const name of names) {
      const live = this.#objects.get(SERVICE_ENTRY, name);
      const entry = live && readSharedEntry(this.#objects, live);
      if (entry === undefined) this.#byName.delete(name);
      else this.#byName.set(name, entry);
    }
    this.#stale = new Set();
    return [...this.#byName.values()];
  }
}

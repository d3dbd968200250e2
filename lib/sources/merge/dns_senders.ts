/**
 * To keep istiod from crashing, the merge may remove the localities of DNS endpoints
 * (`grouped_entries.ts`), and must tell their source so. This file remembers which sources have
 * sent a ServiceEntry with DNS resolution, so that the pushes of other sources need not wait for
 * that step.
 */
import { isResolvedByDns } from "../../base/wire/entry_head.ts";
import { changesOf } from "../../core/snapshot/changes_of.ts";
import type { Collection, Collections } from "../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";

export class DnsSenders {
  /** The last entries of each source that has sent no DNS entry. */
  readonly #others = new Map<string, Collection | undefined>();
  readonly #senders = new Set<string>();

  /** Undefined forgets the source. Only the entries that have changed are read. */
  set(source: string, collections: Collections | undefined): void {
    const before = this.#others.get(source);
    this.#others.delete(source);
    if (collections === undefined) {
      this.#senders.delete(source);
      return;
    }
    if (this.#senders.has(source)) return;
    const entries = collections.get(SERVICE_ENTRY);
    const hasDns = changesOf(before, entries)
      .some(({ after }) => after !== undefined && isResolvedByDns(after.bytes));
    if (hasDns) this.#senders.add(source);
    else this.#others.set(source, entries);
  }

  has(source: string): boolean {
    return this.#senders.has(source);
  }
}

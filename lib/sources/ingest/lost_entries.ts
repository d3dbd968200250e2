/**
 * An entry that has lost its host is stored, and the merge serves it as soon as the winner goes. By
 * then its TLS rule may be blocked, or cancelled by a rule that the winner has left behind. This
 * file follows the lost entries of one source, so that they are judged before they are published.
 */
import type { ObjectName } from "../../base/model/blocks.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";

export class LostEntries {
  #names: ReadonlySet<string> = new Set();

  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  /** Adds the entries among `lost`. Each stays until {@link takeWinners} has returned it. */
  add(lost: readonly ObjectName[]): void {
    this.#names = this.#names.union(entriesAmong(lost));
  }

  /** Returns the entries that are no longer among `lost`, and forgets them. */
  takeWinners(lost: readonly ObjectName[]): ObjectName[] {
    const winners = this.#names.difference(entriesAmong(lost));
    this.#names = this.#names.difference(winners);
    return Array.from(winners, (name) => ({ kind: SERVICE_ENTRY, name }));
  }
}

function entriesAmong(objects: readonly ObjectName[]): Set<string> {
  return new Set(objects.filter(({ kind }) => kind === SERVICE_ENTRY).map(({ name }) => name));
}

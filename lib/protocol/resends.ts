/** Tracks the names that the next incremental push must mention although they have not changed. */
import type { Collection } from "../snapshot/collection.ts";
import { invalidateVersions, type NameFilter } from "./initial_versions.ts";
import type { Proposal } from "./parking.ts";

/** The names that one subscription owes an answer for. */
export class Resends {
  /** Names that the peer asked for, or whose parent changed. */
  readonly #requested = new Set<string>();
  /** Names that the peer unsubscribed from while its wildcard stays active. */
  readonly #unsure = new Set<string>();
  /** Names unsubscribed during a push of them. A resubscribing peer may or may not have them. */
  readonly #droppedInFlight = new Set<string>();

  get any(): boolean {
    return this.#requested.size + this.#unsure.size + this.#droppedInFlight.size > 0;
  }

  /** The number of names that the subscription itself no longer counts. */
  get unsure(): number {
    return this.#unsure.size;
  }

  get anyDroppedInFlight(): boolean {
    return this.#droppedInFlight.size > 0;
  }

  addRequested(name: string): void {
    this.#requested.add(name);
  }

  addUnsure(name: string): void {
    this.#unsure.add(name);
  }

  addDroppedInFlight(name: string): void {
    this.#droppedInFlight.add(name);
  }

  /** Forgets the names that the peer has unsubscribed from. */
  restrict(wanted: NameFilter): void {
    for (const names of [this.#requested, this.#unsure]) {
      for (const name of names) if (!wanted.has(name)) names.delete(name);
    }
  }

  /** Ends the push in flight. A name that is still unsubscribed is certainly gone from the peer. */
  settle(wanted: NameFilter): void {
    for (const name of this.#droppedInFlight) {
      if (!wanted.has(name)) this.#droppedInFlight.delete(name);
    }
  }

  clear(): void {
    // Clearing a set allocates, even if the set is empty.
    if (!this.any) return;
    for (const names of [this.#requested, this.#unsure, this.#droppedInFlight]) names.clear();
  }

  /**
   * Returns `accepted` with the versions of these names cleared, so that a diff against it sends
   * them, or reports them as removed if they do not exist. `partial` is whether the peer may have
   * applied part of a push that it rejected.
   */
  invalidate(accepted: Collection, proposal: Proposal, partial: boolean): Collection {
    const { target, collection, retried } = proposal;
    if (!this.any && retried === undefined) return accepted;
    const names = [...this.#unsure, ...this.#droppedInFlight];
    for (const name of this.#requested) {
      // The diff already has a resource that exists and that the peer lacks.
      if (accepted.get(name) !== undefined || target.get(name) === undefined) names.push(name);
    }
    if (retried !== undefined && partial) {
      names.push(...retried.changed.map((r) => r.name), ...retried.removed);
    }
    return invalidateVersions(accepted, names, collection);
  }
}

/** Tracks the names that the next incremental push must mention although they have not changed. */
import type { Collection } from "../snapshot/collection.ts";
import { invalidateVersions, type NameFilter } from "./initial_versions.ts";
import { NameSet } from "./name_set.ts";
import type { Proposal } from "./parking.ts";

/** The names that one subscription owes an answer for. */
export class Resends {
  /** Names that the peer asked for, or whose parent changed. */
  readonly #requested = new NameSet();
  /** Names that the peer unsubscribed from while its wildcard stays active. */
  readonly #unsure = new NameSet();
  /** Names unsubscribed during a push of them. A resubscribing peer may or may not have them. */
  readonly #droppedInFlight = new NameSet();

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

  /** Adds requested names, which the caller must not change afterwards. */
  addAllRequested(names: ReadonlySet<string>): void {
    this.#requested.addAll(names);
  }

  addUnsure(name: string): void {
    this.#unsure.add(name);
  }

  addDroppedInFlight(name: string): void {
    this.#droppedInFlight.add(name);
  }

  /** Forgets the names that the peer has unsubscribed from. */
  restrict(wanted: NameFilter): void {
    for (const names of [this.#requested, this.#unsure]) names.retain((name) => wanted.has(name));
  }

  /** Ends the push in flight. A name that is still unsubscribed is certainly gone from the peer. */
  settle(wanted: NameFilter): void {
    if (this.anyDroppedInFlight) this.#droppedInFlight.retain((name) => wanted.has(name));
  }

  clear(): void {
    if (!this.any) return;
    for (const names of [this.#requested, this.#unsure, this.#droppedInFlight]) names.clear();
  }

  /**
   * Returns `accepted` with the versions of these names cleared, so that a diff against it sends
   * them, or reports them as removed if they do not exist. `partial` is whether the peer may have
   * applied part of a push that it rejected. `allExist` is whether every subscribed name is known to
   * be in the proposal's target.
   */
  invalidate(
    accepted: Collection,
    proposal: Proposal,
    partial: boolean,
    allExist: boolean,
  ): Collection {
    const { target, collection, retried } = proposal;
    if (!this.any && retried === undefined) return accepted;
    const names = [...this.#unsure.names, ...this.#droppedInFlight.names];
    for (const name of allExist && accepted.size === 0 ? [] : this.#requested.names) {
      // The diff already has a resource that exists and that the peer lacks.
      if (accepted.get(name) !== undefined || target.get(name) === undefined) names.push(name);
    }
    if (retried !== undefined && partial) {
      names.push(...retried.changed.map((r) => r.name), ...retried.removed);
    }
    return invalidateVersions(accepted, names, collection);
  }
}

/**
 * Tracks unchanged resources that must be resent because their parent changed, such as the
 * endpoints of a changed cluster. The peer counts as having them again only after it ACKs the
 * resend.
 */
import type { Collection } from "../snapshot/collection.ts";
import type { NameFilter } from "./initial_versions.ts";

/** The pending resends of one subscription. */
export class Renewals {
  /** Maps each name to the nonce of the push that carried it, or to undefined if not sent yet. */
  readonly #pushes = new Map<string, string | undefined>();
  #deferred: Set<string> | undefined;

  /** Whether any resend is pending. */
  get any(): boolean {
    return this.#pushes.size > 0;
  }

  /** Whether the peer has yet to ACK a resend of this resource. */
  has(name: string): boolean {
    return this.#pushes.has(name);
  }

  /** Marks a resource for resending, even if an earlier resend is in flight. */
  add(name: string): void {
    this.#pushes.set(name, undefined);
  }

  /** Remembers a missing resource to resend once it is back. The peer may never see it go. */
  defer(name: string): void {
    (this.#deferred ??= new Set()).add(name);
  }

  /** Returns and forgets the deferred names, if any. They do not count as pending. */
  takeDeferred(): ReadonlySet<string> | undefined {
    const names = this.#deferred;
    this.#deferred = undefined;
    return names;
  }

  /** Records that `collection` was pushed with this nonce. */
  sent(nonce: string, collection: Collection): void {
    for (const name of this.#pushes.keys()) {
      if (collection.get(name) !== undefined) this.#pushes.set(name, nonce);
    }
  }

  /** Clears the resends that the ACKed push carried. */
  accepted(nonce: string): void {
    for (const [name, sent] of this.#pushes) if (sent === nonce) this.#pushes.delete(name);
  }

  /** Drops the names that the peer has unsubscribed from. */
  restrict(wanted: NameFilter): void {
    for (const name of this.#pushes.keys()) if (!wanted.has(name)) this.#pushes.delete(name);
  }
}

/**
 * Withholds discovery responses and pushes while the published snapshot is known to be incomplete.
 * Peers treat a resource missing from a response as deleted, but keep their state while they wait.
 */

/** Maximum length of the header value, in characters. */
const HEADER_LENGTH = 500;

/** One reason to withhold. */
export interface WithholdingReason {
  /** Identifies the component that set the reason. */
  readonly key: string;
  readonly message: string;
}

/** The current reasons to withhold. Peers are served only while there is none. */
export class Withholding {
  readonly #reasons = new Map<string, string>();
  readonly #listeners = new Set<() => void>();

  /** Whether responses are withheld. */
  get active(): boolean {
    return this.#reasons.size > 0;
  }

  /** The reasons, oldest first. */
  get reasons(): readonly WithholdingReason[] {
    return Array.from(this.#reasons, ([key, message]) => ({ key, message }));
  }

  /** The reasons as a value for {@link WITHHELD_HEADER}. */
  get header(): string {
    const text = [...this.#reasons.values()].join("; ");
    return text.replace(/[^ -~]/g, "?").slice(0, HEADER_LENGTH).trim();
  }

  /** Sets or clears a reason. Clear it only after the complete snapshot has been published. */
  set(key: string, reason: string | undefined): void {
    const wasActive = this.active;
    if (reason === undefined) this.#reasons.delete(key);
    else this.#reasons.set(key, reason);
    if (this.active === wasActive) return;
    for (const changed of [...this.#listeners]) changed();
  }

  /** Calls `changed`, which must not throw, whenever {@link active} changes, until disposed. */
  subscribe(changed: () => void): Disposable {
    this.#listeners.add(changed);
    return { [Symbol.dispose]: () => void this.#listeners.delete(changed) };
  }
}

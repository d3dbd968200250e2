/** The observable serving state that health checks report. */

/** Whether the process has something to serve and is accepting clients. */
export class ServingState {
  readonly #listeners = new Set<() => void>();
  #serving: boolean;

  constructor(serving = false) {
    this.#serving = serving;
  }

  get serving(): boolean {
    return this.#serving;
  }

  /** Updates the state. Watchers are notified of a change synchronously. */
  set(serving: boolean): void {
    if (serving === this.#serving) return;
    this.#serving = serving;
    for (const changed of [...this.#listeners]) changed();
  }

  /** Calls `changed` on each change until disposed. It must not throw. */
  watch(changed: () => void): Disposable {
    const listener = () => changed(); // unique, even if the same function is passed twice
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => this.#listeners.delete(listener) };
  }
}

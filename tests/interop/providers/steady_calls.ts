import { pause, until } from "../lib/wait.ts";

/** The pause between two calls, in milliseconds. */
const GAP = 40;

/** An application that repeats one call until it is stopped. */
export class SteadyCalls implements AsyncDisposable {
  successes = 0;
  readonly failures: string[] = [];
  #isStopped = false;
  readonly #ended: Promise<void>;

  constructor(call: () => Promise<unknown>) {
    this.#ended = this.#repeat(call);
  }

  /** Waits until `count` further calls have succeeded. */
  async succeed(count = 20): Promise<void> {
    const goal = this.successes + count;
    await until(`${count} calls succeed`, () => {
      if (this.successes < goal) throw new Error(this.failures.at(-1) ?? "none has failed");
      return true;
    });
  }

  /** Waits until `count` further calls have failed. */
  async fail(count = 20): Promise<void> {
    const goal = this.failures.length + count;
    await until(`${count} calls fail`, () => this.failures.length >= goal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#ended;
  }

  async #repeat(call: () => Promise<unknown>): Promise<void> {
    while (!this.#isStopped) {
      try {
        await call();
        this.successes++;
      } catch (error) {
        this.failures.push(String(error));
      }
      await pause(GAP);
    }
  }
}

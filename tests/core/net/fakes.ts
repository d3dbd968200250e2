/**
 * Fakes for session and link tests: an in-memory stream and a manual clock.
 *
 * @module
 */
import type { Clock } from "../../../lib/base/util/clock.ts";
import type { EndStatus, Peer, PushStream } from "../../../lib/core/net/grpc/push_stream.ts";
import { flatten, type Message } from "../../../lib/base/wire/compose.ts";

/** A clock that advances only when the test calls `pass`. */
export class FakeClock implements Clock {
  #now = 1_700_000_000_000;
  readonly #sleepers = new Set<{ until: number; wake: () => void }>();

  now(): number {
    return this.#now;
  }

  sleep(ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const sleeper = { until: this.#now + ms, wake: () => {} };
      sleeper.wake = () => {
        this.#sleepers.delete(sleeper);
        signal.removeEventListener("abort", sleeper.wake);
        resolve();
      };
      signal.addEventListener("abort", sleeper.wake);
      this.#sleepers.add(sleeper);
    });
  }

  /** Advances the time, waking sleepers in order and letting their continuations run. */
  async pass(ms: number): Promise<void> {
    const end = this.#now + ms;
    await settle();
    while (true) {
      const next = [...this.#sleepers].sort((a, b) => a.until - b.until)[0];
      if (next === undefined || next.until > end) break;
      this.#now = next.until;
      next.wake();
      await settle();
    }
    this.#now = end;
    await settle();
  }
}

/** Lets pending promises and immediates run. */
export async function settle(): Promise<void> {
  for (let i = 0; i < 5; i++) await new Promise((resolve) => setTimeout(resolve, 0));
}

/** An in-memory stream. The test acts as the peer. */
export class FakeStream implements PushStream {
  readonly path: string = "/test.Service/Stream";
  readonly peer: Peer;
  readonly metadata = {};
  readonly progress = { taken: 0, at: 0 };
  readonly traffic = {
    received: 0,
    sent: 0,
    delivered: 0,
    midMessage: false,
    receiveIdle: Infinity,
    sendIdle: Infinity,
  };
  readonly written: Uint8Array[] = [];
  responseHeaders: PushStream["metadata"] = {};
  ended: EndStatus | undefined;
  failure: string | undefined;
  readonly #abort = new AbortController();
  #callback: ((bytes: Uint8Array) => void) | undefined;

  constructor(peer: Partial<Peer> = {}) {
    this.peer = { address: "192.0.2.1", port: 4321, ...peer };
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  onRequest(callback: (bytes: Uint8Array) => void): void {
    this.#callback = callback;
  }

  write(message: Message): Promise<void> {
    this.written.push(flatten(message));
    return Promise.resolve();
  }

  end(status?: EndStatus): void {
    this.ended = status;
    this.#abort.abort();
  }

  cut(reason: string): void {
    this.failure = reason;
    this.#abort.abort();
  }

  /** Delivers a message from the peer. */
  request(bytes: Uint8Array): void {
    this.#callback?.(bytes);
  }

  /** Simulates the peer disconnecting. */
  leave(): void {
    this.#abort.abort();
  }
}

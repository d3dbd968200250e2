/** Retries opening a port whose TLS files are not usable yet, without delaying the other ports. */
import { errorMessage } from "../../../base/util/error_message.ts";
import type { Settings } from "../../../base/model/settings.ts";
import { systemClock } from "../../../base/util/clock.ts";
import { ListenError } from "./listener.ts";

/** A port cannot open until its files are fixed. Other ports are not affected. */
export class PortNotReadyError extends ListenError {}

/**
 * Throws a ListenError if the process would do nothing: every port is waiting, and there are no
 * sinks or pull sources. `listen` and `receive` are the ports of those settings.
 */
export function throwIfIdle(
  { listen, receive }: {
    readonly listen: readonly WaitState[];
    readonly receive: readonly WaitState[];
  },
  { sinks, pull }: Pick<Settings, "sinks" | "pull">,
): void {
  const [first, ...others] = [...listen, ...receive];
  if (
    first?.waitingReason === undefined ||
    others.some(({ waitingReason }) => waitingReason === undefined)
  ) return;
  if (sinks.length + pull.length > 0) return;
  const setting = listen.length > 0 ? "listen" : "receive";
  throw new ListenError(`${first.waitingReason}; check \`${setting}\` in the configuration`);
}

/** `waits` is the reason why a port is not open, and is absent if it is open. */
interface WaitState {
  readonly waitingReason?: string;
}

/** Returns the addresses of the ports that are open. */
export function openAddresses(
  ports: readonly (WaitState & { readonly address: string })[],
): readonly string[] {
  return ports.filter(({ waitingReason }) => waitingReason === undefined).map(({ address }) =>
    address
  );
}

export interface WaitingOptions<T> {
  /** The error of the first attempt. */
  readonly error: Error;
  /** Opens the port. Rejects if it cannot open yet. */
  readonly open: () => Promise<T>;
  /** Called when the reason changes, and with undefined once the port opens. Must not throw. */
  readonly onChange: (reason: string | undefined) => void;
  /** Retry interval in milliseconds. Default: 2 s. */
  readonly every?: number;
}

const RETRY_INTERVAL = 2000;

/** Retries until the port opens. Disposing it stops the retries, or closes the opened port. */
export class WaitingPort<T extends AsyncDisposable> implements AsyncDisposable {
  readonly #options: WaitingOptions<T>;
  readonly #closing = new AbortController();
  readonly #waiting: Promise<void>;
  #reason: string;
  #opened: T | undefined;

  constructor(options: WaitingOptions<T>) {
    this.#options = options;
    this.#reason = options.error.message;
    this.#waiting = this.#wait();
  }

  /** The opened port, or undefined while waiting. */
  get opened(): T | undefined {
    return this.#opened;
  }

  /** Why the last attempt failed. */
  get reason(): string {
    return this.#reason;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#waiting;
    await this.#opened?.[Symbol.asyncDispose]();
  }

  async #wait(): Promise<void> {
    const { every = RETRY_INTERVAL, onChange } = this.#options;
    const { signal } = this.#closing;
    while (this.#opened === undefined) {
      await systemClock.sleep(every, signal);
      if (signal.aborted) return;
      const reason = await this.#try();
      if (reason === this.#reason) continue;
      if (reason !== undefined) this.#reason = reason;
      onChange(reason);
    }
  }

  async #try(): Promise<string | undefined> {
    try {
      this.#opened = await this.#options.open();
      return undefined;
    } catch (error) {
      return errorMessage(error);
    }
  }
}

/**
 * Sends a steady stream of requests through a proxy, and records the upstream or the error of each.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { pause } from "./wait.ts";

/** The results of a series of requests. */
export interface Tally {
  /** Successful requests by upstream name (`x-who`). */
  readonly answers: ReadonlyMap<string, number>;
  /** Failed requests by reason: the status and the start of the body, or the error. */
  readonly failures: ReadonlyMap<string, number>;
  /** The highest latency in milliseconds. */
  readonly slowest: number;
}

/** The destination of requests. */
export interface Target {
  /** The full URL, with the address of the proxy's listener. */
  readonly url: string;
  /** The Host header. */
  readonly host: string;
}

export interface LoadOptions {
  /** Requests per second. Defaults to 100. */
  readonly rate?: number;
  /** The request timeout in milliseconds. Defaults to 10,000. */
  readonly deadline?: number;
}

/**
 * The upstreams share the sender's thread. On a busy machine, many more requests would time out in
 * that thread's own queue.
 */
const MAX_IN_FLIGHT = 50;

/**
 * Sends requests at a fixed rate until stopped, alternating between new and pooled connections.
 * Requests are never retried.
 */
export class Load implements AsyncDisposable {
  readonly #requester: Requester;
  readonly #rate: number;
  readonly #stopped = new AbortController();
  readonly #sender: Promise<void>;

  constructor(target: Target, { rate = 100, deadline = 10_000 }: LoadOptions = {}) {
    this.#requester = new Requester(target, deadline);
    this.#rate = rate;
    this.#sender = this.#send();
  }

  /** The results of the completed requests. */
  get tally(): Tally {
    return this.#requester.tally;
  }

  /** The number of successful requests so far. */
  get answered(): number {
    return sum(this.tally.answers);
  }

  /** Stops sending, waits for the requests in flight, and returns the results. */
  async stop(): Promise<Tally> {
    this.#stopped.abort();
    await this.#sender;
    return this.tally;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    this.#requester[Symbol.dispose]();
  }

  async #send(): Promise<void> {
    const start = performance.now();
    const inFlight = new Set<Promise<void>>();
    for (let sent = 0; !this.#stopped.signal.aborted; sent++) {
      const due = start + sent * 1000 / this.#rate - performance.now();
      if (due > 0) await pause(due);
      // A busy machine lowers the rate. A request that is lost still fails, by its timeout.
      if (inFlight.size >= MAX_IN_FLIGHT) await Promise.race(inFlight);
      const request = this.#requester.request(sent % 2 === 0);
      inFlight.add(request);
      request.finally(() => inFlight.delete(request));
    }
    await Promise.all(inFlight);
  }
}

/**
 * Sends 200 requests and returns the sorted names of the upstreams that responded. Throws if any
 * fails.
 */
export async function respondingUpstreams(target: Target): Promise<string> {
  const { answers, failures } = await sendMany(target, 200);
  assertEquals(Object.fromEntries(failures), {});
  return [...answers.keys()].sort().join(" ");
}

/** Sends `count` requests, `atOnce` at a time. */
export async function sendMany(target: Target, count: number, atOnce = 20): Promise<Tally> {
  using requester = new Requester(target, 30_000);
  let left = count;
  const one = async () => {
    while (left-- > 0) await requester.request(false);
  };
  await Promise.all(Array.from({ length: atOnce }, one));
  return requester.tally;
}

/** Sends one request and returns the upstream's name. Rejects with the reason if it fails. */
export async function sendOne(target: Target): Promise<string> {
  const { answers, failures } = await sendMany(target, 1, 1);
  const [reason] = failures.keys();
  if (reason !== undefined) throw new Error(`${target.host} at ${target.url}: ${reason}`);
  return [...answers.keys()][0]!;
}

export function sum(counts: ReadonlyMap<string, number>): number {
  return counts.values().reduce((all, count) => all + count, 0);
}

/** Formats an error with its chain of causes. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? "" : `: ${reasonOf(error.cause)}`;
  return `${error.name}: ${error.message}${cause}`;
}

class Requester implements Disposable {
  readonly #target: Target;
  readonly #deadline: number;
  readonly #pooled = Deno.createHttpClient({ allowHost: true });
  readonly #unpooled = Deno.createHttpClient({ allowHost: true, poolMaxIdlePerHost: 0 });
  readonly #answers = new Map<string, number>();
  readonly #failures = new Map<string, number>();
  #slowest = 0;

  constructor(target: Target, deadline: number) {
    this.#target = target;
    this.#deadline = deadline;
  }

  get tally(): Tally {
    return { answers: this.#answers, failures: this.#failures, slowest: this.#slowest };
  }

  failed(reason: string): void {
    this.#failures.set(reason, (this.#failures.get(reason) ?? 0) + 1);
  }

  /** Never rejects. */
  async request(ownConnection: boolean): Promise<void> {
    const start = performance.now();
    const client = ownConnection ? this.#unpooled : this.#pooled;
    try {
      const response = await fetch(this.#target.url, {
        client,
        headers: { host: this.#target.host },
        signal: AbortSignal.timeout(this.#deadline),
      });
      const text = await response.text();
      const who = response.headers.get("x-who");
      if (response.ok && who !== null) this.#answers.set(who, (this.#answers.get(who) ?? 0) + 1);
      else this.failed(`${response.status} ${text.slice(0, 200)}`);
    } catch (error) {
      this.failed(reasonOf(error));
    } finally {
      this.#slowest = Math.max(this.#slowest, performance.now() - start);
    }
  }

  [Symbol.dispose](): void {
    this.#pooled.close();
    this.#unpooled.close();
  }
}

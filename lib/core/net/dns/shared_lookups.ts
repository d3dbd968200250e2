/**
 * Limits the DNS lookups of the whole process. A system lookup cannot be cancelled, and it occupies
 * one of the few threads that file I/O and listening also need. Only a few run at once, and names
 * that hang leave capacity for names that resolve.
 */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";

/**
 * Maximum running lookups, including the new one, by the history of the name to start. `hung` also
 * covers new names in a domain where another name hung. The runtime has 32 threads for all blocking
 * work.
 */
const MAX_RUNNING = { answered: 8, unknown: 6, hung: 4 } as const;

/** Scheduling priority, highest first. */
const PRIORITY = ["answered", "unknown", "hung"] as const;

/** A lookup that takes longer counts as hung. In milliseconds. */
const HUNG_AFTER = 2000;

/** Maximum number of names, and of domains, whose history is kept. */
const MAX_HISTORY = 4096;

/** The outcome of a name's last lookup. */
type Outcome = keyof typeof MAX_RUNNING;

/** A queued or running lookup. */
interface Lookup {
  readonly host: string;
  readonly found: PromiseWithResolvers<readonly string[]>;
}

/** Resolves names a few at a time. Concurrent callers share one lookup per name. */
export class SharedLookups {
  readonly #resolve: (host: string) => Promise<readonly string[]>;
  readonly #clock: Pick<Clock, "now">;
  readonly #history = new Map<string, Outcome>();
  /** Domains in which a name hung and none has answered since. */
  readonly #hungDomains = new Map<string, true>();
  readonly #active = new Map<string, Lookup>();
  readonly #waiting = new Set<Lookup>();
  #running = 0;

  /** `resolve` resolves one name and may hang. */
  constructor(resolve: (host: string) => Promise<readonly string[]>, clock: Pick<Clock, "now">) {
    this.#resolve = resolve;
    this.#clock = clock;
  }

  /**
   * Returns the addresses of a name, or an IP address as is. Rejects if there are none. Neither the
   * wait in the queue nor the system lookup has a timeout.
   */
  find(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const active = this.#active.get(host);
    if (active !== undefined) return active.found.promise;
    const lookUp = { host, found: Promise.withResolvers<readonly string[]>() };
    this.#active.set(host, lookUp);
    this.#waiting.add(lookUp);
    this.#startNext();
    return lookUp.found.promise;
  }

  #startNext(): void {
    for (const outcome of PRIORITY) {
      for (const lookUp of this.#waiting) {
        if (this.#running >= MAX_RUNNING[outcome]) return; // later classes have lower limits
        if (this.#lastOutcome(lookUp.host) !== outcome) continue;
        this.#waiting.delete(lookUp);
        void this.#run(lookUp);
      }
    }
  }

  #lastOutcome(host: string): Outcome {
    return this.#history.get(host) ?? (this.#hungDomains.has(domainOf(host)) ? "hung" : "unknown");
  }

  async #run({ host, found }: Lookup): Promise<void> {
    const began = this.#clock.now();
    this.#running++;
    try {
      found.resolve(await this.#resolve(host));
    } catch (error) {
      found.reject(error);
    }
    this.#running--;
    this.#active.delete(host);
    this.#remember(host, this.#clock.now() - began > HUNG_AFTER ? "hung" : "answered");
    this.#startNext();
  }

  #remember(host: string, outcome: Outcome): void {
    remember(this.#history, host, outcome);
    if (outcome === "answered") this.#hungDomains.delete(domainOf(host));
    else remember(this.#hungDomains, domainOf(host), true);
  }
}

/** Returns the parent domain. A name without a dot is its own domain. */
function domainOf(host: string): string {
  return host.slice(host.indexOf(".") + 1);
}

/** Stores an entry as the newest, and evicts the oldest if the map is full. */
export function remember<K, T>(known: Map<K, T>, key: K, value: T): void {
  known.delete(key);
  known.set(key, value);
  if (known.size <= MAX_HISTORY) return;
  const [oldest] = known.keys();
  known.delete(oldest!);
}

/** The process-wide instance for the system resolver, whose threads the whole process shares. */
export const systemLookups: SharedLookups = new SharedLookups(
  async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  monotonicClock,
);

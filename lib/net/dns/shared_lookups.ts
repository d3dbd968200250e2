/**
 * Limits the DNS lookups of the whole process. A system lookup cannot be cancelled, and it occupies
 * one of the few threads that file I/O and listening also need. Only a few run at once, and names
 * that hang leave capacity for names that resolve.
 *
 * @module
 */
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { type Clock, monotonicClock } from "../../base/clock.ts";

/**
 * Maximum running lookups, including the new one, by the history of the name to start. `hung` also
 * covers new names in a domain where another name hung. The runtime has 32 threads for all blocking
 * work.
 */
const MOST = { answered: 8, unknown: 6, hung: 4 } as const;

/** Scheduling priority, highest first. */
const ORDER = ["answered", "unknown", "hung"] as const;

/** A lookup that takes longer counts as hung. In milliseconds. */
const HANGS_AFTER = 2000;

/** Maximum number of names, and of domains, whose history is kept. */
const MOST_KNOWN = 4096;

/** The outcome of a name's last lookup. */
type Past = keyof typeof MOST;

/** A queued or running lookup. */
interface LookUp {
  readonly host: string;
  readonly found: PromiseWithResolvers<readonly string[]>;
}

/** Resolves names a few at a time. Concurrent callers share one lookup per name. */
export class SharedLookUps {
  readonly #resolve: (host: string) => Promise<readonly string[]>;
  readonly #clock: Pick<Clock, "now">;
  readonly #past = new Map<string, Past>();
  /** Domains in which a name hung and none has answered since. */
  readonly #silent = new Map<string, true>();
  readonly #asked = new Map<string, LookUp>();
  readonly #waiting = new Set<LookUp>();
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
    const asked = this.#asked.get(host);
    if (asked !== undefined) return asked.found.promise;
    const lookUp = { host, found: Promise.withResolvers<readonly string[]>() };
    this.#asked.set(host, lookUp);
    this.#waiting.add(lookUp);
    this.#startNext();
    return lookUp.found.promise;
  }

  #startNext(): void {
    for (const past of ORDER) {
      for (const lookUp of this.#waiting) {
        if (this.#running >= MOST[past]) return; // later classes have lower limits
        if (this.#pastOf(lookUp.host) !== past) continue;
        this.#waiting.delete(lookUp);
        void this.#run(lookUp);
      }
    }
  }

  #pastOf(host: string): Past {
    return this.#past.get(host) ?? (this.#silent.has(domainOf(host)) ? "hung" : "unknown");
  }

  async #run({ host, found }: LookUp): Promise<void> {
    const began = this.#clock.now();
    this.#running++;
    try {
      found.resolve(await this.#resolve(host));
    } catch (error) {
      found.reject(error);
    }
    this.#running--;
    this.#asked.delete(host);
    this.#remember(host, this.#clock.now() - began > HANGS_AFTER ? "hung" : "answered");
    this.#startNext();
  }

  #remember(host: string, past: Past): void {
    remember(this.#past, host, past);
    if (past === "answered") this.#silent.delete(domainOf(host));
    else remember(this.#silent, domainOf(host), true);
  }
}

/** Returns the parent domain. A name without a dot is its own domain. */
function domainOf(host: string): string {
  return host.slice(host.indexOf(".") + 1);
}

/** Stores an entry as the newest, and evicts the oldest if the map is full. */
function remember<T>(known: Map<string, T>, key: string, value: T): void {
  known.delete(key);
  known.set(key, value);
  if (known.size <= MOST_KNOWN) return;
  const [oldest] = known.keys();
  known.delete(oldest!);
}

/** The process-wide instance for the system resolver, whose threads the whole process shares. */
export const systemLookUps: SharedLookUps = new SharedLookUps(
  async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  monotonicClock,
);

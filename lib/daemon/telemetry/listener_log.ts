/**
 * Logs rejected connections, exceeded limits and protocol violations.
 *
 * @module
 */
import { type Log, Throttle } from "../../log/log.ts";
import type { ListenerHooks } from "../../net/listen/listener.ts";

/** The throttling period in milliseconds. Each client and reason gets one line per period. */
const QUIET = 10_000;

/**
 * Maximum lines per address, reason and period. Many clients may share an address, and one client
 * may use many names.
 */
const PER_ADDRESS = 5;

/** Maximum lines per reason and period. */
const PER_REASON = 50;

/** Maximum number of clients to track. */
const KEYS = 10_000;

/**
 * Number of leading characters of a detail that identify a client. A detail may contain all the
 * names in a certificate.
 */
const TELLING = 300;

/**
 * Returns hooks that log each client separately, so that one cannot hide another. Beyond the line
 * budget, events are only counted. `now` is a monotonic clock in milliseconds.
 */
export function logListeners(
  log: Log,
  { now = () => performance.now() }: { readonly now?: () => number } = {},
): ListenerHooks {
  const logger = log.logger("listener");
  const each = new Throttle({ period: QUIET, keys: KEYS, now });
  const others = new Throttle({ period: QUIET, now });
  const budget = new Budget(now);
  const say = (what: string, reason: string, address: string, detail?: string) =>
    each.run(JSON.stringify([what, reason, address, detail?.slice(0, TELLING)]), (unsaid) => {
      const more = (count: number) => count > 0 ? { unsaid: count } : {};
      const fits = budget.take(`${reason} ${address}`, PER_ADDRESS) &&
        budget.take(reason, PER_REASON);
      if (fits) logger.warn(what, { reason, peer: address, detail, ...more(unsaid) });
      else {
        others.run(`${what} ${reason}`, (unsaid) => {
          logger.warn(`${what}: too many to log individually`, { reason, ...more(unsaid) });
        });
      }
    });
  return {
    refused: (reason, address, detail) => {
      if (reason !== "deadline") say("connection refused", reason, address, detail);
    },
    limited: (limit, address) => say("peer reached a limit", `limits.${limit}`, address),
    violation: ({ reason, detail }, address) => {
      // A client that does not speak HTTP/2 is usually a probe.
      if (reason === "preface") logger.debug("not HTTP/2", { peer: address });
      else say("connection closed: peer violated the HTTP/2 protocol", reason, address, detail);
    },
  };
}

/** Limits the number of log lines per key in each 10 s period. */
export class Budget {
  readonly #taken = new Map<string, number>();
  readonly #now: () => number;
  #since = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Uses one line of the key's budget. Returns false if none is left. */
  take(key: string, of: number): boolean {
    if (this.#now() - this.#since >= QUIET) {
      this.#taken.clear();
      this.#since = this.#now();
    }
    const taken = this.#taken.get(key) ?? 0;
    if (taken >= of || this.#taken.size >= KEYS) return false;
    this.#taken.set(key, taken + 1);
    return true;
  }
}

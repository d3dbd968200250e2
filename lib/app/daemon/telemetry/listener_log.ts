/** Logs rejected connections, exceeded limits and protocol violations. */
import { type Log, suppressedField, Throttle } from "../../../base/log/log.ts";
import type { ListenerHooks } from "../../../core/net/listen/listener.ts";

/** The throttling period in milliseconds. Each client and reason gets one line per period. */
const THROTTLE_PERIOD = 10_000;

/** Maximum lines per address, reason and period. Clients may share an address or use many names. */
const MAX_LINES_PER_ADDRESS = 5;

/** Maximum lines per reason and period. */
const MAX_LINES_PER_REASON = 50;

/** Maximum number of clients to track. */
const MAX_KEYS = 10_000;

/**
 * Number of leading characters of a detail that identify a client. A detail may contain all the
 * names in a certificate.
 */
const DETAIL_KEY_LENGTH = 300;

/**
 * Returns hooks that log each client separately, so that one cannot hide another. Beyond the line
 * budget, events are only counted. `now` is a monotonic clock in milliseconds.
 */
export function logListeners(
  log: Log,
  { now = () => performance.now() }: { readonly now?: () => number } = {},
): ListenerHooks {
  const logger = log.logger("listener");
  const perClient = new Throttle({ period: THROTTLE_PERIOD, keys: MAX_KEYS, now });
  const overflow = new Throttle({ period: THROTTLE_PERIOD, now });
  const budget = new LineBudget(now);
  const warn = (what: string, reason: string, address: string, detail?: string) =>
    perClient.run(
      JSON.stringify([what, reason, address, detail?.slice(0, DETAIL_KEY_LENGTH)]),
      (suppressed) => {
        const withinBudget = budget.take(`${reason} ${address}`, MAX_LINES_PER_ADDRESS) &&
          budget.take(reason, MAX_LINES_PER_REASON);
        if (withinBudget) {
          logger.warn(what, {
            reason,
            peer: address,
            detail,
            ...suppressedField(suppressed),
          });
        } else {
          overflow.run(`${what} ${reason}`, (suppressed) => {
            logger.warn(`${what}: too many to log individually`, {
              reason,
              ...suppressedField(suppressed),
            });
          });
        }
      },
    );
  return {
    refused: (reason, address, detail) => {
      if (reason !== "deadline") warn("connection refused", reason, address, detail);
    },
    limited: (limit, address) => warn("peer reached a limit", `limits.${limit}`, address),
    violation: ({ reason, detail }, address) => {
      // A client that does not speak HTTP/2 is usually a probe.
      if (reason === "preface") logger.debug("not HTTP/2", { peer: address });
      else warn("connection closed: peer violated the HTTP/2 protocol", reason, address, detail);
    },
  };
}

/** Limits the number of log lines per key in each 10 s period. */
export class LineBudget {
  readonly #taken = new Map<string, number>();
  readonly #now: () => number;
  #since = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Uses one line of the key's budget. Returns false if none is left. */
  take(key: string, limit: number): boolean {
    if (this.#now() - this.#since >= THROTTLE_PERIOD) {
      this.#taken.clear();
      this.#since = this.#now();
    }
    const taken = this.#taken.get(key) ?? 0;
    if (taken >= limit || this.#taken.size >= MAX_KEYS) return false;
    this.#taken.set(key, taken + 1);
    return true;
  }
}

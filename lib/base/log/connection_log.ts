/** The log of tunnelled connections, which `log.connections` turns on. */
import type { Clock } from "../util/clock.ts";
import type { ClosedConnection } from "../model/tunnel.ts";
import type { Log } from "./log.ts";

/** In milliseconds. */
const PERIOD = 10_000;
/** The most lines in one period. */
const MAX_LINES = 1000;
/** The part of them that one site or backend may take, so that it cannot hide the others. */
const MAX_SHARE = MAX_LINES / 2;

const CATEGORY = "tunnel.connection";

/** The tunnel that carried a connection. */
export interface ConnectionPlace {
  /** The source's name on a receiver, and `instance` on an edge. */
  readonly site: string;
  /** Set on an edge. */
  readonly sink?: string;
}

/** Writes lines at a limited rate, whatever the log's level. Disposing it reports the last drops. */
export class ConnectionLog implements Disposable {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #onDrop: () => void;
  readonly #disposed = new AbortController();
  /** The lines of this period, by site on a receiver and by backend on an edge. */
  readonly #shares = new Map<string, number>();
  #periodEnd = -Infinity;
  #lines = 0;
  #unreportedDrops = 0;

  constructor(log: Log, clock: Clock, onDrop: () => void) {
    this.#log = log;
    this.#clock = clock;
    this.#onDrop = onDrop;
  }

  record({ site, sink }: ConnectionPlace, connection: ClosedConnection): void {
    if (!this.#log.hasConnections) return;
    const { backend, client, bytesToSite, bytesFromSite, duration, outcome, reason } = connection;
    if (!this.#takeLine(sink === undefined ? site : backend)) return this.#drop();
    this.#log.writeAtAnyLevel("info", CATEGORY, "connection ended", {
      site,
      sink,
      backend,
      client,
      bytesToSite,
      bytesFromSite,
      ms: Math.round(duration),
      outcome,
      reason,
    });
  }

  [Symbol.dispose](): void {
    this.#disposed.abort();
    this.#reportDrops();
  }

  #takeLine(owner: string): boolean {
    const now = this.#clock.now();
    if (now >= this.#periodEnd) {
      this.#periodEnd = now + PERIOD;
      this.#lines = 0;
      this.#shares.clear();
    }
    const share = this.#shares.get(owner) ?? 0;
    if (this.#lines >= MAX_LINES || share >= MAX_SHARE) return false;
    this.#lines++;
    this.#shares.set(owner, share + 1);
    return true;
  }

  #drop(): void {
    this.#onDrop();
    this.#unreportedDrops++;
    if (this.#unreportedDrops > 1) return;
    const rest = this.#periodEnd - this.#clock.now();
    void this.#clock.sleep(rest, this.#disposed.signal).then(() => this.#reportDrops());
  }

  #reportDrops(): void {
    if (this.#unreportedDrops === 0) return;
    this.#log.writeAtAnyLevel("warn", CATEGORY, "dropped lines above the log's rate limit", {
      dropped: this.#unreportedDrops,
    });
    this.#unreportedDrops = 0;
  }
}

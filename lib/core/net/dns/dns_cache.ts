/**
 * Resolves DNS names for clients that cannot resolve them. Names are refreshed periodically, so
 * that client views follow address changes.
 */
import { isIP } from "node:net";
import { sameStrings } from "../../../base/util/text.ts";
import type { Addresses } from "../../../base/model/service.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { Clock } from "../../../base/util/clock.ts";
import { type Backoff, backoffDelay } from "../../../base/util/backoff.ts";

export interface DnsCacheOptions {
  /** Resolves one name. Rejects if it has no address. May hang. */
  readonly resolve: (host: string) => Promise<readonly string[]>;
  readonly clock: Clock;
  /** Returns a random number between 0 and 1. */
  readonly random: () => number;
  /** Called once for each batch of names whose addresses changed. Must not throw. */
  readonly onChange: (names: readonly string[]) => void;
  /** Called on the first of a name's consecutive lookup failures. Must not throw. */
  readonly onFailure?: (host: string) => void;
  /**
   * Called instead of `onChange` when names stop being {@link DnsCache.pending} but no addresses
   * changed. Must not throw.
   */
  readonly onTried?: () => void;
  /** Maximum number of names. Default: 10,000. */
  readonly most?: number;
}

/** The resolution state of a name. */
export interface NameStatus {
  readonly addresses?: readonly string[];
  /** Why the last lookup failed. Absent if it succeeded. */
  readonly failure?: string;
}

/** Refresh interval in milliseconds. A jitter of ±10% is applied. */
const REFRESH_INTERVAL = 30_000;

/** Retry delays after a failed lookup. */
const RETRY_BACKOFF: Backoff = { initial: 1000, max: REFRESH_INTERVAL };

/** Window for batching change notifications and due lookups, in milliseconds. */
const BATCH_WINDOW = 250;

/** Maximum concurrent lookups. Leaves capacity for other users of the resolver. */
const MAX_CONCURRENT = 8;

/** A lookup that takes longer counts as hung. In milliseconds. */
const HUNG_AFTER = 2000;

/** Hung lookups allowed beyond the concurrency limit, so that a few names cannot block the rest. */
const MAX_HUNG = 64;

/** Maximum addresses kept per name. */
const MAX_ADDRESSES = 256;

/** Milliseconds after which a name stops being pending. A late first result is still used. */
const FIRST_LOOKUP_TIMEOUT = 5000;

interface Entry {
  readonly host: string;
  /** When the name was added, in milliseconds on `clock`. */
  readonly since: number;
  /** Whether a lookup has finished or the first one timed out. */
  tried: boolean;
  /** When the next lookup is due, in milliseconds on `clock`. Infinity while queued or running. */
  due: number;
  addresses?: readonly string[];
  /** Number of consecutive failed lookups. */
  failures: number;
  failure?: string;
}

/**
 * Keeps a set of names resolved. A name that stops resolving keeps its last addresses, because a
 * resolver outage must not remove endpoints. Disposing it stops the lookups.
 */
export class DnsCache implements Addresses, AsyncDisposable {
  readonly #options: DnsCacheOptions;
  readonly #entries = new Map<string, Entry>();
  /** Entries that are due, oldest first. */
  readonly #waiting = new Set<Entry>();
  /** Running lookups and their start times. */
  readonly #running = new Map<Entry, number>();
  /** Names whose change has not been reported yet. */
  readonly #changed = new Set<string>();
  /** Entries that await their first result. */
  readonly #pending = new Set<Entry>();
  /** Whether an entry has stopped being pending since the last notification. */
  #tried = false;
  readonly #closing = new AbortController();
  readonly #loop: Promise<void>;
  #wakeup = new AbortController();
  #version = 0;

  constructor(options: DnsCacheOptions) {
    this.#options = options;
    this.#loop = this.#run();
  }

  get version(): number {
    return this.#version;
  }

  get(host: string): readonly string[] | undefined {
    return this.#entries.get(host)?.addresses;
  }

  /** Whether the name awaits its first result. This lasts at most 5 s. */
  pending(host: string): boolean {
    return this.#entries.get(host)?.tried === false;
  }

  /** Returns the state of a name, or undefined if it is not tracked. */
  status(host: string): NameStatus | undefined {
    const entry = this.#entries.get(host);
    if (entry === undefined) return undefined;
    const { addresses, failure } = entry;
    return {
      ...(addresses === undefined ? {} : { addresses }),
      ...(failure === undefined ? {} : { failure }),
    };
  }

  /** Returns the names whose last lookup failed, with their state, sorted by name. */
  failing(): (readonly [host: string, status: NameStatus])[] {
    const failing = [...this.#entries.values()].filter(({ failure }) => failure !== undefined);
    return failing.map(({ host }) => [host, this.status(host)!] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1));
  }

  /**
   * Replaces the set of tracked names and returns how many exceed the limit. Names that are already
   * tracked take precedence, followed by new names in the given order.
   */
  setNames(names: Iterable<string>): number {
    const { most = 10_000, clock } = this.#options;
    const wanted = new Set(names);
    for (const [host, entry] of this.#entries) if (!wanted.has(host)) this.#forget(entry);
    let omitted = 0;
    for (const host of wanted) {
      if (this.#entries.has(host)) continue;
      if (this.#entries.size >= most) omitted++;
      else this.#add(host, clock.now());
    }
    this.#wakeup.abort();
    return omitted;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#loop;
  }

  #add(host: string, now: number): void {
    const entry = { host, since: now, tried: false, due: now, failures: 0 };
    this.#entries.set(host, entry);
    this.#pending.add(entry);
  }

  #forget(entry: Entry): void {
    this.#entries.delete(entry.host);
    this.#version++;
    this.#pending.delete(entry);
    this.#waiting.delete(entry);
    this.#changed.delete(entry.host);
  }

  async #run(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      this.#wakeup = new AbortController();
      const next = this.#queueDue();
      this.#start();
      this.#expirePending();
      this.#notify();
      const busy = this.#waiting.size + this.#running.size > 0;
      const pause = busy ? BATCH_WINDOW : Math.max(BATCH_WINDOW, next - clock.now());
      await clock.sleep(
        Math.min(pause, REFRESH_INTERVAL),
        AbortSignal.any([signal, this.#wakeup.signal]),
      );
    }
  }

  /** Stops waiting for names whose first lookup has timed out. `#pending` is ordered by age. */
  #expirePending(): void {
    const until = this.#options.clock.now() - FIRST_LOOKUP_TIMEOUT;
    for (const entry of this.#pending) {
      if (entry.since > until) return;
      this.#markTried(entry);
    }
  }

  #markTried(entry: Entry): void {
    if (entry.tried) return;
    entry.tried = true;
    this.#pending.delete(entry);
    this.#tried = true;
  }

  /** Queues the names that are due and returns when the next one is due. */
  #queueDue(): number {
    const now = this.#options.clock.now();
    const due: Entry[] = [];
    let next = Infinity;
    for (const entry of this.#entries.values()) {
      if (entry.due <= now) due.push(entry);
      else next = Math.min(next, entry.due);
    }
    for (const entry of due.sort((a, b) => a.due - b.due)) {
      entry.due = Infinity;
      this.#waiting.add(entry);
    }
    return next;
  }

  #start(): void {
    for (const entry of this.#waiting) {
      if (this.#closing.signal.aborted || !this.#hasCapacity()) return;
      this.#waiting.delete(entry);
      this.#running.set(entry, this.#options.clock.now());
      void this.#lookUp(entry);
    }
  }

  #hasCapacity(): boolean {
    if (this.#running.size >= MAX_CONCURRENT + MAX_HUNG) return false;
    const hanging = this.#options.clock.now() - HUNG_AFTER;
    const recent = [...this.#running.values()].filter((began) => began > hanging);
    return recent.length < MAX_CONCURRENT;
  }

  async #lookUp(entry: Entry): Promise<void> {
    let found: readonly string[] = [];
    let failure: string | undefined;
    try {
      found = usable(await this.#options.resolve(entry.host));
      if (found.length === 0) failure = "the name resolves to no address";
    } catch (error) {
      failure = errorMessage(error);
    }
    this.#running.delete(entry);
    if (this.#entries.get(entry.host) === entry) this.#settle(entry, found, failure);
    this.#start();
    if (this.#waiting.size + this.#running.size === 0) this.#notify();
  }

  #settle(entry: Entry, found: readonly string[], failure: string | undefined): void {
    const { clock, random } = this.#options;
    this.#markTried(entry);
    if (failure !== undefined) {
      entry.failure = failure;
      entry.due = clock.now() + backoffDelay(++entry.failures, random(), RETRY_BACKOFF);
      if (entry.failures === 1) this.#options.onFailure?.(entry.host);
      return;
    }
    delete entry.failure;
    entry.failures = 0;
    entry.due = clock.now() + REFRESH_INTERVAL * (0.9 + random() / 5);
    if (sameStrings(found, entry.addresses)) return;
    entry.addresses = found;
    this.#version++;
    this.#changed.add(entry.host);
  }

  /** Reports the batched changes, unless the cache is disposed. */
  #notify(): void {
    if (this.#closing.signal.aborted) return;
    const names = [...this.#changed];
    const tried = this.#tried;
    this.#changed.clear();
    this.#tried = false;
    if (names.length > 0) this.#options.onChange(names);
    else if (tried) this.#options.onTried?.();
  }
}

/** Returns the valid addresses, sorted and unique, except zoned ones that others cannot dial. */
function usable(addresses: readonly string[]): readonly string[] {
  const dialable = addresses.filter((one) => isIP(one) !== 0 && !one.includes("%"));
  return [...new Set(dialable)].sort().slice(0, MAX_ADDRESSES);
}

/**
 * In-memory history of publications: the files and sources that caused each one, the resources it
 * changed and the responses of peers. The history is lost on restart.
 */
import type { Cause } from "../../base/model/cause.ts";
import { timestampOf } from "../../base/util/monotonic_time.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import type { Publication } from "../../core/snapshot/cache.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { servicesOf } from "../../core/snapshot/services.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import type { ChangeEvent } from "./event_schema.ts";
import { truncate } from "../../base/util/text.ts";

export type { ChangeEvent } from "./event_schema.ts";

/** Default number of events to keep. */
export const DEFAULT_EVENT_LIMIT = 200;

/** Maximum names in each of the added, changed and removed lists. */
const MAX_NAMES = 50;

/** Longer names are truncated. In UTF-16 code units. */
const MAX_NAME_LENGTH = 512;

export interface EventLogOptions {
  /** Returns milliseconds since the epoch. */
  readonly now: () => number;
  /** Maximum events to keep. Default: {@link DEFAULT_EVENT_LIMIT}. */
  readonly limit?: number;
}

export interface EventQuery {
  /** Selects events with a greater `seq`. Default: 0, which selects all. */
  readonly after?: number;
  /** Selects at most this many of the newest events. Default: all. */
  readonly limit?: number;
}

/** The outcome of a push. `lost` means that the stream closed before the peer responded. */
export type PushOutcome = "ack" | "nack" | "lost";

const COUNTER_BY_OUTCOME = { ack: "acks", nack: "nacks", lost: "lost" } as const;

interface Names {
  count: number;
  readonly names: string[];
}

interface Difference {
  readonly added: Names;
  readonly changed: Names;
  readonly removed: Names;
}

interface Entry {
  readonly event: Omit<ChangeEvent, "answers">;
  readonly changedAt: number;
  readonly isRoutine: boolean;
  /** The kinds that have changed resources. */
  readonly kinds: ReadonlySet<string>;
  readonly answers: { acks: number; nacks: number; lost: number; pending: number };
  slowest: number | undefined;
}

/** Records recent publications and counts the ACKs and NACKs for each. */
export class EventLog {
  readonly #now: () => number;
  readonly #limit: number;
  /** By sequence number, oldest first. */
  readonly #entries = new Map<number, Entry>();
  #newest = 0;
  #published: Snapshot | undefined;
  /** The last result of {@link since}, until the next event. */
  #lastSince: { seq: number; kind: string | undefined; seqs: readonly number[] } | undefined;

  constructor({ now, limit = DEFAULT_EVENT_LIMIT }: EventLogOptions) {
    this.#now = now;
    this.#limit = limit;
  }

  /** Sequence number of the newest event, or 0 if there is none. */
  get newest(): number {
    return this.#newest;
  }

  /**
   * Records a publication and returns its event. Call this before pushing to any peer, or the first
   * responses are attributed to the previous event.
   */
  published({ snapshot, changedAt, causes = [], routine }: Publication): ChangeEvent {
    // Taken first: the diff counts as push time, as the push reuses it.
    const at = timestampOf(this.#now());
    const { kinds, ...changes } = changesBetween(this.#published, snapshot);
    this.#published = snapshot;
    const event = {
      seq: ++this.#newest,
      id: snapshot.id,
      at,
      changedAt: timestampOf(changedAt),
      causes: causes.map(truncateCause),
      ...changes,
    };
    const answers = { acks: 0, nacks: 0, lost: 0, pending: 0 };
    const isRoutine = routine === true;
    const entry: Entry = { event, changedAt, isRoutine, kinds, answers, slowest: undefined };
    this.#entries.set(event.seq, entry);
    this.#lastSince = undefined;
    if (this.#entries.size > this.#limit) this.#evict();
    return toChangeEvent(entry);
  }

  /**
   * Returns the sequence numbers of retained events after `seq` that changed resources of `kind`,
   * or of all such events if `kind` is undefined. These are the events in a push to a peer that was
   * last updated at `seq`.
   */
  since(seq: number, kind?: string): readonly number[] {
    // A push to thousands of peers asks the same question for each.
    const known = this.#lastSince;
    if (known?.seq === seq && known.kind === kind) return known.seqs;
    const later = this.#newest - seq <= this.#limit
      ? Array.from({ length: this.#newest - seq }, (_, index) => seq + 1 + index)
      : [...this.#entries.keys()].filter((one) => one > seq);
    const seqs = later.filter((one) => {
      const kinds = this.#entries.get(one)?.kinds;
      return kinds !== undefined && (kind === undefined || kinds.has(kind));
    });
    this.#lastSince = { seq, kind, seqs };
    return seqs;
  }

  /**
   * Returns the sequence number of the last event that published snapshot `id`. Falls back to the
   * newest event if no retained event matches.
   */
  seqOf(id: string | undefined): number {
    if (id === this.#published?.id) return this.#newest;
    const last = [...this.#entries.values()].findLast(({ event }) => event.id === id);
    return last?.event.seq ?? this.#newest;
  }

  /** Records that a push containing these events was sent. */
  sent(seqs: readonly number[]): void {
    for (const seq of seqs) {
      const entry = this.#entries.get(seq);
      if (entry !== undefined) entry.answers.pending++;
    }
  }

  /** Records the outcome of a push that was reported to {@link EventLog.sent}. */
  answered(seqs: readonly number[], answer: PushOutcome): void {
    const now = this.#now();
    for (const seq of seqs) {
      const entry = this.#entries.get(seq);
      if (entry === undefined) continue; // evicted
      const { answers, changedAt } = entry;
      answers.pending--;
      answers[COUNTER_BY_OUTCOME[answer]]++;
      if (answer === "lost") continue;
      entry.slowest = Math.max(entry.slowest ?? 0, now - changedAt);
    }
  }

  /** Returns the matching events, newest first. */
  list({ after = 0, limit = this.#limit }: EventQuery = {}): readonly ChangeEvent[] {
    const matching = [...this.#entries.values()].filter(({ event }) => event.seq > after);
    return matching.slice(Math.max(0, matching.length - limit)).reverse().map(toChangeEvent);
  }

  /** Drops the oldest event, or the oldest routine one if those fill more than half of the log. */
  #evict(): void {
    const routine = this.#entries.values().filter(({ isRoutine }) => isRoutine).toArray();
    const [oldest] = routine.length > this.#limit / 2 ? routine : this.#entries.values();
    this.#entries.delete(oldest!.event.seq);
  }
}

/** `kinds` are those that have changed resources. */
export function changesBetween(
  before: Snapshot | undefined,
  after: Snapshot,
): Pick<ChangeEvent, "services" | "resources" | "otherResources"> & { kinds: Set<string> } {
  const [services, resources, otherResources] = [
    emptyDifference(),
    emptyDifference(),
    emptyDifference(),
  ];
  const kinds = new Set<string>();
  for (const [kind, collection] of after.collections) {
    const old = before?.collections.get(kind);
    if (addDifferences(resources, old, collection, `${kind}/`)) kinds.add(kind);
  }
  const { entries } = servicesOf(after.collections.get(SERVICE_ENTRY)!);
  if (before === undefined) {
    addDifferences(
      services,
      before,
      entries.size > after.services.size ? entries : after.services,
      "",
    );
  } else addByService(services, otherResources, before, after);
  return { services, resources, otherResources, kinds };
}

/** Counts each service once, however many of its resources have changed. */
function addByService(
  services: Difference,
  others: Difference,
  before: Snapshot,
  after: Snapshot,
): void {
  const [old, now] = [before, after].map((one) => servicesOf(one.collections.get(SERVICE_ENTRY)!));
  const counted = new Set<string>();
  const addService = (verb: keyof Difference, name: string): void => {
    if (!counted.has(name)) addName(services[verb], "", name);
    counted.add(name);
  };
  // The services of sources and manifests have no record, so their ServiceEntries count.
  forEachChange(before.services, after.services, addService);
  forEachChange(old!.entries, now!.entries, addService);
  for (const [kind, collection] of after.collections) {
    forEachChange(before.collections.get(kind)!, collection, (verb, name) => {
      if (kind === SERVICE_ENTRY && counted.has(name)) return;
      const [snapshot, all] = verb === "removed" ? [before, old!] : [after, now!];
      const isManifest = snapshot.manifests?.get(`${kind} ${name}`) !== undefined;
      const service = isManifest ? undefined : all.nameOf({ kind, name });
      if (service === undefined) addName(others[verb], `${kind}/`, name);
      else addService("changed", service);
    });
  }
}

function forEachChange(
  before: Collection,
  after: Collection,
  visit: (verb: keyof Difference, name: string) => void,
): void {
  if (before === after) return;
  const diff = after.diff(before);
  for (const { name } of diff.changed) visit(diff.adds(name) ? "added" : "changed", name);
  for (const name of diff.removed) visit("removed", name);
}

/** Adds the differences between `before` and `after` to `sum`. Returns whether there were any. */
function addDifferences(
  sum: Difference,
  before: Collection | undefined,
  after: Collection,
  prefix: string,
): boolean {
  if (before === undefined || before.size === 0) {
    for (const { name } of Iterator.from(after).take(MAX_NAMES)) addName(sum.added, prefix, name);
    sum.added.count += Math.max(0, after.size - MAX_NAMES);
    return after.size > 0;
  }
  const diff = after.diff(before);
  const { changed, removed } = diff;
  for (const { name } of changed) addName(diff.adds(name) ? sum.added : sum.changed, prefix, name);
  for (const name of removed) addName(sum.removed, prefix, name);
  return changed.length + removed.length > 0;
}

function emptyDifference(): Difference {
  const none = (): Names => ({ count: 0, names: [] });
  return { added: none(), changed: none(), removed: none() };
}

function addName(list: Names, prefix: string, name: string): void {
  if (list.count++ < MAX_NAMES) list.names.push(prefix + truncate(name, MAX_NAME_LENGTH));
}

function toChangeEvent({ event, answers, slowest }: Entry): ChangeEvent {
  const slowestMs = slowest === undefined ? {} : { slowestMs: slowest };
  return { ...event, answers: { ...answers, ...slowestMs } };
}

/** Truncates file and source names. A source can choose a name of any length. */
function truncateCause(cause: Cause): Cause {
  return cause.kind === "source" || cause.kind === "file"
    ? { ...cause, name: truncate(cause.name, MAX_NAME_LENGTH) }
    : cause;
}

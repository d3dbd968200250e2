/**
 * While no istiod or Pilot is connected, a change reaches no proxy. This lists the changes that wait
 * in each wave that is missing one, and saves those waves, so that a restart still expects it.
 */
import { type Alert, ISTIOD } from "../../base/model/alerts.ts";
import {
  type BlockedObject,
  ISTIOD_GONE,
  keyOf,
  type ObjectName,
} from "../../base/model/blocks.ts";
import type { Clock } from "../../base/util/clock.ts";
import { forgetArguments, type Suggest } from "../../base/util/shell.ts";
import { ObjectsBySource } from "../../core/rollout/objects_by_source.ts";
import type { Istiods } from "../../core/rollout/stages/istiods.ts";
import { summarizeNames } from "../../core/rollout/rollout_status.ts";
import {
  isIstiod,
  type SessionInfo,
  type SessionObserver,
} from "../../core/server/session/session_info.ts";
import { changesOf } from "../../core/snapshot/changes_of.ts";
import type { Collection } from "../../core/snapshot/collection.ts";
import { type Snapshot, sourceOf } from "../../core/snapshot/snapshot.ts";
import type { StateFile } from "../../core/store/state_file.ts";
import { ALERT_AFTER } from "./sink_manager.ts";
import { waveSubject } from "../../base/model/wire_phrases.ts";

/** The waiting objects that are remembered for each source. */
const MAX_PER_SOURCE = 50;

/** The changes that one look at a wave reads, so that a long outage does not slow edits down. */
const MAX_READ = 10_000;

interface WaitingObject extends ObjectName {
  /** Absent for the local configuration. */
  readonly source?: string | undefined;
}

/** An item of `istiod.state`. */
export interface StoredIstiod {
  readonly wave: number;
  readonly waiting: readonly WaitingObject[];
}

/** A wave whose last istiod has left. */
interface Absence {
  /** The wave's snapshot at that time, or its first one after a restart. */
  baseline: Snapshot | undefined;
  /** The objects that istiod lacked even of the baseline. */
  readonly earlier: readonly WaitingObject[];
  waiting: readonly WaitingObject[];
  /** Set while a change waits. */
  since: number | undefined;
}

export interface IstiodWatchOptions {
  readonly file: Pick<StateFile<StoredIstiod>, "load" | "save">;
  readonly istiods: Istiods;
  readonly clock: Pick<Clock, "now">;
  readonly suggest: Suggest;
  /** Called with the remote sources whose waiting objects have changed. */
  readonly onReport: (sources: ReadonlySet<string>) => void;
  /** Called when an istiod is no longer expected, so that the stages end too. */
  readonly onForget: () => void;
}

export class IstiodWatch implements Disposable {
  readonly observer: Pick<SessionObserver, "event" | "closed"> = {
    event: (session, { kind }) => {
      if (kind === "opened" && isControlPlane(session)) this.#connected(session);
    },
    closed: (session) => this.#closed(session),
  };
  readonly #options: IstiodWatchOptions;
  readonly #absences = new Map<number, Absence>();
  #snapshots: ReadonlyMap<number, Snapshot> = new Map();
  readonly #bySource = new ObjectsBySource<WaitingObject>();
  /** The JSON of the file's list. */
  #saved = "[]";
  #isDisposed = false;

  constructor(options: IstiodWatchOptions) {
    this.#options = options;
  }

  /** Await it before the first publication. */
  async restore(): Promise<void> {
    const stored = await this.#options.file.load() ?? [];
    for (const { wave, waiting } of stored) {
      this.#options.istiods.remember(wave);
      this.#absences.set(wave, {
        baseline: undefined,
        earlier: waiting,
        waiting,
        since: undefined,
      });
    }
    this.#saved = JSON.stringify(stored);
  }

  /** Takes the snapshot of each wave, with its live endpoints. */
  follow(snapshots: ReadonlyMap<number, Snapshot>): void {
    this.#snapshots = snapshots;
    this.#options.istiods.keepWaves((wave) => snapshots.has(wave));
    this.#update();
  }

  /** Whether a wave has lost its istiods, even if no change waits. */
  get isMissing(): boolean {
    return this.#absences.size > 0;
  }

  /**
   * Returns a condition for each wave in which a change waits, however briefly. With `only`, it must
   * be a change to an object with that `namespace/name`.
   */
  outages(only?: string): Alert[] {
    return [...this.#absences].flatMap(([wave, { waiting, since }]): Alert[] => {
      if (since === undefined) return [];
      if (only !== undefined && !waiting.some(({ name }) => name === only)) return [];
      const place = this.#snapshots.size > 1 ? ` in wave ${wave}` : "";
      const names = summarizeNames([...new Set(waiting.map(({ name }) => name))]);
      const message = `no istiod or Pilot is connected${place}, so the changes to ${names} reach ` +
        "no proxy, and wait for istiod to reconnect; check that it runs and can reach this " +
        "instance; if it is gone for good, " +
        `run: ${this.#options.suggest(...forgetArguments(ISTIOD))}`;
      return [{ kind: "istiodGone", subject: waveSubject(wave), since, message }];
    });
  }

  alerts(): Alert[] {
    const now = this.#options.clock.now();
    return this.outages().filter(({ since }) => now - since >= ALERT_AFTER);
  }

  /** Edges of every release wait for a `staged` object, and keep its old tunnel targets. */
  blocksOf(source: string): BlockedObject[] {
    return this.#bySource.of(source).map(({ kind, name }) => ({ kind, name, ...ISTIOD_GONE }));
  }

  /** Returns the remote sources with a change that an alert is about. */
  alertedSources(): Set<string> {
    const now = this.#options.clock.now();
    const alerted = this.#absences.values().filter(({ since = now }) => now - since >= ALERT_AFTER);
    const waiting = alerted.flatMap((absence) => absence.waiting);
    return new Set(waiting.flatMap(({ source }) => source === undefined ? [] : [source]));
  }

  /** Stops expecting the istiods that have left. Returns whether there were any. */
  async forget(): Promise<boolean> {
    const { istiods, clock, onForget } = this.#options;
    if (!istiods.forget(clock.now())) return false;
    this.#absences.clear();
    onForget();
    this.#report();
    await this.#save();
    return true;
  }

  /** Leaves the file as it is, although the streams then close. */
  [Symbol.dispose](): void {
    this.#isDisposed = true;
  }

  #connected(session: SessionInfo): void {
    // An update visits every stream, and thousands can connect at once.
    if (this.#options.istiods.connect(session)) this.#update();
  }

  #closed(session: SessionInfo): void {
    const { istiods } = this.#options;
    if (!istiods.disconnect(session)) return;
    const { wave } = session;
    const baseline = this.#snapshots.get(wave);
    if (baseline === undefined) return istiods.keepWaves((one) => one !== wave);
    const unconfirmed = unconfirmedBy(session).take(MAX_READ);
    const earlier = limited(unconfirmed.map((one) => withSource(one, baseline)));
    this.#absences.set(wave, { baseline, earlier, waiting: earlier, since: undefined });
    this.#update();
  }

  #update(): void {
    if (this.#isDisposed) return;
    for (const [wave, absence] of this.#absences) {
      if (!this.#options.istiods.isMissing(wave)) {
        this.#absences.delete(wave);
        continue;
      }
      const snapshot = this.#snapshots.get(wave);
      if (snapshot === undefined) continue;
      const baseline = absence.baseline ??= snapshot;
      const changed = differences((kind) => baseline.collections.get(kind), snapshot)
        .take(MAX_READ).map((one) => withSource(one, snapshot, baseline));
      absence.waiting = limited([...absence.earlier, ...changed]);
      if (absence.waiting.length === 0) absence.since = undefined;
      else absence.since ??= this.#options.clock.now();
    }
    this.#report();
    void this.#save();
  }

  #report(): void {
    const waiting = this.#absences.values().flatMap((absence) => absence.waiting);
    const changed = this.#bySource.replace(Map.groupBy(waiting, ({ source }) => source));
    if (changed.size > 0) this.#options.onReport(changed);
  }

  async #save(): Promise<void> {
    const waves = [...this.#options.istiods.waves].sort((a, b) => a - b);
    const stored = waves.map((wave) => ({
      wave,
      waiting: this.#absences.get(wave)?.waiting ?? [],
    }));
    const json = JSON.stringify(stored);
    if (json === this.#saved) return;
    this.#saved = json;
    await this.#options.file.save(stored.length > 0 ? stored : undefined);
  }
}

/**
 * Pilot leaves the ID of its MCP node empty, which probes and pulls never do.
 */
function isControlPlane({ kind, protocol, peer, sink }: SessionInfo): boolean {
  if (sink !== undefined || kind !== "istio") return false;
  return protocol === "ads" || protocol === "ads-delta" ? isIstiod(peer) : !peer?.id;
}

/** Yields the objects that a stream has not acknowledged, or only in a stage. */
function* unconfirmedBy(session: SessionInfo): Generator<ObjectName, void> {
  yield* session.member?.()?.blocks?.listed ?? [];
  const { isAnswered, desired, acknowledged } = session;
  if (isAnswered || desired === undefined) return;
  yield* differences(
    (kind) => session.accepted?.(kind) ?? acknowledged?.view.collections.get(kind),
    desired.view,
  );
}

function* differences(
  before: (kind: string) => Collection | undefined,
  after: Snapshot,
): Generator<ObjectName, void> {
  for (const [kind, collection] of after.collections) {
    for (const { name } of changesOf(before(kind), collection)) yield { kind, name };
  }
}

/** Only an `earlier` snapshot knows the source of a removed object. */
function withSource(
  { kind, name }: ObjectName,
  snapshot: Snapshot,
  earlier = snapshot,
): WaitingObject {
  const source = sourceOf(snapshot.origins, kind, name) ?? sourceOf(earlier.origins, kind, name);
  return { kind, name, source };
}

function limited(objects: Iterable<WaitingObject>): WaitingObject[] {
  const distinct = new Map(Array.from(objects, (one) => [keyOf(one), one]));
  const bySource = Map.groupBy(distinct.values(), ({ source }) => source);
  return [...bySource.values()].flatMap((own) => own.slice(0, MAX_PER_SOURCE));
}

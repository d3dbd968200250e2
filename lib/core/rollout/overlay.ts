/**
 * Lays the live state of endpoints over the snapshots that the rollout gives to the waves. The
 * result keeps the ID and the step of each snapshot, so the rollout and the history never see it.
 * The work of an update is proportional to the services that it concerns.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { Publication, SnapshotCache, Staged } from "../snapshot/cache.ts";
import type { Collection } from "../snapshot/collection.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../snapshot/instances.ts";
import { NO_ORIGINS, type Snapshot } from "../snapshot/snapshot.ts";
import type { Rollout } from "./rollout.ts";

/** Replacements for the ServiceEntry and the record of a service. */
export interface ServiceEdit {
  readonly entry?: Resource | undefined;
  readonly record?: Resource | undefined;
}

/** The snapshots that an overlay works on. */
export interface OverlayInput {
  readonly newest: Snapshot;
  /** The snapshots that the rollout gives to the waves. */
  readonly served: readonly Snapshot[];
}

/** A supplier of live endpoints. */
export interface EndpointEditor {
  /**
   * Sees each input first, and returns whether the waves must keep their publications for now. They
   * still get their edits. The editor must cause a refresh when the wait ends, and bound it.
   */
  mustWait?(input: OverlayInput, names: ReadonlySet<string>): boolean;
  /**
   * Receives each new input before any `edit`. `names` are the services that may have changed. It
   * may return further services whose edits have changed.
   */
  follow(input: OverlayInput, names: ReadonlySet<string>): Iterable<string> | void;
  /** Returns the replacements for a service of one of the served snapshots, if it needs any. */
  edit(name: string, snapshot: Snapshot): ServiceEdit | undefined;
  /** Returns all replacements for a served snapshot's WorkloadEntries, which services may share. */
  editWorkloads?(snapshot: Snapshot): readonly Resource[];
  /** Returns all replacements for a served snapshot's VirtualServices. */
  editRoutes?(snapshot: Snapshot): readonly Resource[];
}

export interface OverlayOptions {
  readonly rollout: Pick<Rollout, "of" | "waves" | "subscribe">;
  readonly cache: Pick<SnapshotCache, "current">;
  /** The first editor that has an edit for a service decides. */
  readonly editors: readonly EndpointEditor[];
  /** Whether the editors must hear of this service record in the first snapshot. It must be fast. */
  readonly isEditable: (record: Resource) => boolean;
  /** Takes the edited snapshot of each wave, and returns the stages that are running. */
  readonly stage?: (snapshots: ReadonlyMap<number, Snapshot>) => ReadonlyMap<number, Staged>;
  /**
   * Whether the editors can follow this input. If not, the waves keep their publications until the
   * next {@link Overlay.refresh}. Default: true.
   */
  readonly isReady?: (input: OverlayInput, names: ReadonlySet<string>) => boolean;
}

/** One publication of the rollout, and its edited form. */
interface Lane {
  readonly given: Publication;
  /** The snapshot before its addresses are mapped. */
  readonly edited: Snapshot;
  readonly served: Publication;
}

/** Provides each wave's publication. Create it before the first publication. */
export class Overlay {
  readonly #options: OverlayOptions;
  readonly #subscribers = new Set<() => void>();
  /** Keyed by wave. The key `-wave` holds its publication's variant. */
  #lanes = new Map<number, Lane>();
  /** The istiods' snapshot of each wave that is in a stage, before its addresses are mapped. */
  #stages: ReadonlyMap<number, Staged> | undefined;
  #newest: Snapshot | undefined;
  /** The services of a refresh for which the editors were not ready. */
  #postponed: Iterable<string> = [];
  #isWaiting = false;
  #filter = (entry: Resource): Resource => entry;
  #mapAddresses = (snapshot: Snapshot): Snapshot => snapshot;

  constructor(options: OverlayOptions) {
    this.#options = options;
    options.rollout.subscribe(() => this.refresh([], options.cache.current!.changedAt));
  }

  /** Whether the waves lack the rollout's publications, because an editor is not ready for them. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Sets the last step for each ServiceEntry, after the editors. It may return its argument. */
  setFilter(filter: (entry: Resource) => Resource): void {
    this.#filter = filter;
  }

  /** Sets the step that follows all edits. It must return the same object while nothing changes. */
  setAddressMap(map: (snapshot: Snapshot) => Snapshot): void {
    this.#mapAddresses = map;
  }

  /** Returns the snapshots that the waves are served, before their addresses are mapped. */
  unmapped(): Snapshot[] {
    const staged = Array.from(this.#stages?.values() ?? [], ({ snapshot }) => snapshot);
    return [...this.#lanes.values().map(({ edited }) => edited), ...staged];
  }

  /** Returns the services of which some wave is served another version than the newest. */
  delayedNames(): Set<string> {
    const names = new Set<string>();
    const newest = this.#options.cache.current!.snapshot;
    for (const { snapshot } of this.#given().values()) addChanges(names, snapshot, newest);
    return names;
  }

  /** Returns the publication for a wave, or undefined if the rollout has none. */
  of(wave: number): Publication | undefined {
    return this.#lanes.get(wave)?.served;
  }

  /** Returns the edited form of the snapshot with this ID, if a wave is served it. */
  find(id: string): Snapshot | undefined {
    return this.#lanes.values().find(({ given }) => given.snapshot.id === id)?.served.snapshot;
  }

  /** Calls `changed`, which must not throw, when {@link of} may have changed, until disposed. */
  subscribe(changed: () => void): Disposable {
    this.#subscribers.add(changed);
    return { [Symbol.dispose]: () => void this.#subscribers.delete(changed) };
  }

  /**
   * Follows the rollout, and asks the editors again about the services in `stale`. `changedAt` is
   * when their endpoints changed, in milliseconds since the epoch.
   */
  refresh(stale: Iterable<string>, changedAt: number): void {
    const { cache, editors } = this.#options;
    const offered = this.#given();
    const newest = cache.current!.snapshot;
    const before = this.#lanes;
    const names = this.#changedNames(offered, newest);
    for (const name of [...stale, ...this.#postponed]) names.add(name);
    const next = inputOf(newest, offered);
    const isReady = this.#options.isReady?.(next, names) ?? true;
    this.#isWaiting = !isReady || editors.some((editor) => editor.mustWait?.(next, names));
    this.#postponed = this.#isWaiting ? names : [];
    if (!isReady || (this.#isWaiting && before.size === 0)) return;
    const given = this.#isWaiting
      ? new Map(before.entries().map(([key, lane]) => [key, lane.given]))
      : offered;
    const input = this.#isWaiting ? inputOf(newest, given) : next;
    for (const editor of editors) {
      for (const name of editor.follow(input, names) ?? []) names.add(name);
    }
    const edited = new Map<Snapshot, Snapshot>();
    const byWave = new Map<number, Snapshot>();
    for (const [key, { snapshot }] of given) {
      const result = edited.get(snapshot) ??
        this.#edit(snapshot, before.get(key) ?? before.get(1), names);
      edited.set(snapshot, result);
      if (key > 0) byWave.set(key, result);
    }
    this.#stages = this.#options.stage?.(byWave);

    const lanes = new Map<number, Lane>();
    for (const [key, publication] of given) {
      const snapshot = edited.get(publication.snapshot)!;
      const staged = this.#stages?.get(key);
      const parts = {
        edited: snapshot,
        snapshot: this.#mapAddresses(snapshot),
        staged: staged && { ...staged, snapshot: this.#mapAddresses(staged.snapshot) },
        variant: key > 0 ? lanes.get(-key) : undefined,
        changedAt,
      };
      lanes.set(key, nextLane(before.get(key), publication, parts));
    }
    this.#newest = newest;
    this.#lanes = lanes;
    const isSame = lanes.size === before.size &&
      lanes.entries().every(([key, lane]) => lane === before.get(key));
    if (!isSame) { for (const changed of [...this.#subscribers]) changed(); }
  }

  /** Returns the rollout's publications, each after its variant. */
  #given(): Map<number, Publication> {
    const { rollout } = this.#options;
    const given = new Map<number, Publication>();
    for (const wave of rollout.waves) {
      const publication = rollout.of(wave)!;
      if (publication.variant) given.set(-wave, publication.variant);
      given.set(wave, publication);
    }
    return given;
  }

  /** A lane that appears or disappears is compared with wave 1, which always exists. */
  #changedNames(given: ReadonlyMap<number, Publication>, newest: Snapshot): Set<string> {
    const names = new Set<string>();
    const before = this.#lanes;
    if (this.#newest !== undefined) addChanges(names, this.#newest, newest);
    else for (const one of newest.services) if (this.#options.isEditable(one)) names.add(one.name);
    for (const key of new Set([...given.keys(), ...before.keys()])) {
      const from = (before.get(key) ?? before.get(1))?.given.snapshot ?? newest;
      const to = (given.get(key) ?? given.get(1))!.snapshot;
      if (from !== this.#newest || to !== newest) addChanges(names, from, to);
    }
    return names;
  }

  /** Returns `given` with all edits, by updating `names` in the lane's previous result. */
  #edit(given: Snapshot, lane: Lane | undefined, names: ReadonlySet<string>): Snapshot {
    const edits = new Map<string, ServiceEdit>();
    for (const name of names) {
      for (const editor of this.#options.editors) {
        const edit = editor.edit(name, given);
        if (edit === undefined) continue;
        edits.set(name, edit);
        break;
      }
      const unfiltered = edits.get(name)?.entry ?? entriesOf(given).get(name);
      const entry = unfiltered && this.#filter(unfiltered);
      if (entry !== unfiltered) edits.set(name, { ...edits.get(name), entry });
    }
    const previous = lane?.edited === lane?.given.snapshot ? undefined : lane;
    const update = (part: (snapshot: Snapshot) => Collection, field: keyof ServiceEdit) => {
      const plain = part(given);
      const replaced = Array.from(edits.values(), (edit) => edit[field] ?? []).flat();
      if (previous === undefined) return replaced.length === 0 ? plain : plain.patch(replaced, []);
      const reset = Array.from(names, (name) => plain.get(name) ?? []).flat();
      const next = part(previous.edited).patch([...reset, ...replaced], names);
      return next.version === plain.version ? plain : next;
    };
    const entries = update(entriesOf, "entry");
    const services = update(({ services }) => services, "record");
    const { editors } = this.#options;
    const replace = (part: (snapshot: Snapshot) => Collection, replaced: readonly Resource[]) =>
      withReplaced(part(given), replaced, previous && part(previous.edited));
    const workloads = replace(
      workloadsOf,
      editors.flatMap((one) => one.editWorkloads?.(given) ?? []),
    );
    const routes = replace(routesOf, editors.flatMap((one) => one.editRoutes?.(given) ?? []));
    const isResult = (snapshot: Snapshot): boolean =>
      entries === entriesOf(snapshot) && services === snapshot.services &&
      workloads === workloadsOf(snapshot) && routes === routesOf(snapshot);
    if (isResult(given)) return given;
    const last = previous?.given.snapshot === given ? previous.edited : undefined;
    if (last && isResult(last)) return last;
    const collections = new Map(given.collections).set(SERVICE_ENTRY, entries);
    collections.set(WORKLOAD_ENTRY, workloads);
    collections.set("VirtualService", routes);
    return { ...given, collections, services };
  }
}

function inputOf(newest: Snapshot, given: ReadonlyMap<number, Publication>): OverlayInput {
  return { newest, served: Array.from(given.values(), ({ snapshot }) => snapshot) };
}

/** Returns `last`, the lane's previous result, if it is equal, so that peers are not woken. */
function withReplaced(
  plain: Collection,
  replaced: readonly Resource[],
  last: Collection | undefined,
): Collection {
  if (replaced.length === 0) return plain;
  const next = plain.patch(replaced, []);
  return last?.version === next.version ? last : next;
}

export function routesOf({ collections }: Snapshot): Collection {
  return collections.get("VirtualService")!;
}

export function workloadsOf({ collections }: Snapshot): Collection {
  return collections.get(WORKLOAD_ENTRY)!;
}

export function entriesOf({ collections }: Snapshot): Collection {
  return collections.get(SERVICE_ENTRY)!;
}

interface LaneParts {
  readonly edited: Snapshot;
  readonly snapshot: Snapshot;
  readonly staged: Staged | undefined;
  readonly variant: Lane | undefined;
  readonly changedAt: number;
}

/** Returns `before` itself if peers have nothing new to get. */
function nextLane(before: Lane | undefined, given: Publication, parts: LaneParts): Lane {
  const { snapshot, staged, variant } = parts;
  const { served: last } = before ?? {};
  const isSameStage = last?.staged?.snapshot === staged?.snapshot &&
    last?.staged?.blocks === staged?.blocks;
  if (before?.given === given && last!.snapshot === snapshot && isSameStage) {
    if (last!.variant === variant?.served) return before;
  }
  // Without a new step, only live endpoints or a stage can have changed, whose latency starts later.
  const isSameStep = last !== undefined && last.step === given.step;
  const isLive = isSameStep &&
    (!isSameStage || EDITED.some((part) => part(last.snapshot) !== part(snapshot)));
  const liveAt = isLive ? parts.changedAt : isSameStep ? last.changedAt : -Infinity;
  const served: Publication = {
    ...given,
    snapshot,
    changedAt: Math.max(given.changedAt, liveAt),
    ...(staged && { staged }),
    ...(variant && { variant: variant.served }),
    ...(variant && !given.retrying && editsParked(given.snapshot, variant) &&
      { hasParkedEndpoints: true }),
  };
  return { given, edited: parts.edited, served };
}

/** Whether an object that differs from its parked version in `whole` has an edit. */
function editsParked(whole: Snapshot, lane: Lane): boolean {
  return EDITED.some((part) => {
    const plain = part(lane.given.snapshot);
    const edited = part(lane.edited);
    return plain !== edited &&
      plain.diff(part(whole)).changed.some(({ name, version }) =>
        edited.get(name)?.version !== version
      );
  });
}

/** Adds the services whose ServiceEntry, record or source differs. */
function addChanges(names: Set<string>, from: Snapshot, to: Snapshot): void {
  if (from === to) return;
  for (const part of PARTS) {
    if (part(from) === part(to)) continue;
    const { changed, removed } = part(to).diff(part(from));
    for (const { name } of changed) names.add(name);
    for (const name of removed) names.add(name);
  }
}

const EDITED: readonly ((snapshot: Snapshot) => Collection)[] = [entriesOf, workloadsOf, routesOf];

const PARTS: readonly ((snapshot: Snapshot) => Collection)[] = [
  entriesOf,
  ({ services }) => services,
  ({ origins }) => origins?.get(SERVICE_ENTRY) ?? NO_ORIGINS,
];

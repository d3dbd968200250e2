/**
 * Caches the views served to Envoy, proxyless gRPC and Dubbo clients. A view is a snapshot that
 * holds xDS resources in addition to the Istio kinds. It is built on first request, shared by all
 * clients with the same selection and scope, and derived from the previous view.
 *
 * A view holds only endpoints until a stream requests another type. The other types are built
 * together, because updates to them are ordered by comparing all four.
 *
 * A first view may come from a {@link ViewCache}. Its builder then has yet to translate anything.
 */
import type { Addresses } from "../../base/model/service.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { CatalogueBuilder } from "./catalogue.ts";
import { type ClientClasses, ClientRestrictions } from "./client_restrictions.ts";
import { type ViewFinding } from "./translator.ts";
import { keyOf, type Select } from "./select.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import type { SlicedTask, Slices } from "../../base/util/slices.ts";
import type { ViewBuilder, XdsView } from "./view_builder.ts";
import {
  addressesKey,
  type CachedView,
  type ViewCache,
  type ViewInputs,
  viewKey,
  type ViewKind,
} from "./view_cache.ts";

export type { ViewKind };

export interface ClientViewsOptions {
  /** Creates a view builder for each client kind. It may omit other types if `endpointsOnly`. */
  readonly builders: Readonly<Record<ViewKind, (endpointsOnly: boolean) => ViewBuilder>>;
  readonly addresses: Addresses;
  /** Called after building a view that differs from the previous one. */
  readonly onMade?: (kind: ViewKind, view: XdsView) => void;
  /** Called when a view needs new DNS names, before checking whether their lookups are pending. */
  readonly onWanted?: () => void;
  /** Called when a deferred view is ready. The caller should request it again. */
  readonly onReady: () => void;
  /** Runs long builds in time slices. */
  readonly slices: Slices;
  readonly cache?: ViewCache | undefined;
}

/** The views and classes of clients that a later run can reuse. */
export interface Cacheable {
  readonly views: readonly (readonly [ViewInputs, CachedView])[];
  readonly classes: readonly (readonly [key: string, ClientClasses])[];
}

/** The result of requesting a view. */
export interface ClientView {
  /** The newest completed view. Absent until the first build completes. */
  readonly view?: Snapshot;
  /** Whether the view matches the requested snapshot. If false, that view is still being built. */
  readonly current: boolean;
}

/** Builds and caches client views. */
export class ClientViews {
  /** The index for the scopes of this sequence of snapshots. The caller updates it. */
  readonly restrictions: ClientRestrictions;
  readonly #options: ClientViewsOptions;
  readonly #bySelect = new Map<string, SelectClientViews>();
  readonly #others: ClientViews[] = [];
  #lookUps: { parts: ReadonlySet<string>[]; names: ReadonlySet<string> } | undefined;
  #indexing: SlicedTask | undefined;

  constructor(options: ClientViewsOptions) {
    this.#options = options;
    this.restrictions = new ClientRestrictions(options.cache);
  }

  /**
   * Returns the view for a kind of client. `snapshot` must already be filtered by `select`, and the
   * snapshots of one selection must be passed in publication order. Without a scope, clients see
   * every service. With `endpointsOnly`, the view may lack the other xDS types.
   *
   * The same snapshot gives the same object unless a resolved address changed. Large views are
   * built in time slices, and the previous view is returned in the meantime.
   */
  of(
    kind: ViewKind,
    select: Select,
    snapshot: Snapshot,
    scope?: SidecarScope,
    endpointsOnly = false,
  ): ClientView {
    const key = cacheKey(select, scope);
    let views = this.#bySelect.get(key);
    if (views === undefined) {
      views = new SelectClientViews(this.#options, scope);
      this.#bySelect.set(key, views);
    }
    return views.of(kind, snapshot, endpointsOnly);
  }

  /**
   * Creates a cache for a separate sequence of snapshots, such as a later wave's. Its DNS lookups
   * and findings are included in those of this cache.
   */
  fork(): ClientViews {
    this.#others.push(new ClientViews(this.#options));
    return this.#others.at(-1)!;
  }

  /** Drops all views except those that peers still use. */
  retain(used: Iterable<readonly [ViewKind, Select, SidecarScope?]>): void {
    const kinds = new Map<string, Set<ViewKind>>();
    for (const [kind, select, scope] of used) {
      const key = cacheKey(select, scope);
      kinds.set(key, (kinds.get(key) ?? new Set()).add(kind));
    }
    for (const [key, views] of this.#bySelect) {
      const wanted = kinds.get(key);
      views.retain(wanted ?? new Set());
      if (wanted === undefined) this.#bySelect.delete(key);
    }
  }

  /** Returns the DNS names that the views need resolved, as the same object until they change. */
  lookUps(): ReadonlySet<string> {
    const parts = this.#all().flatMap((views) => [...views.lookUps()]);
    const last = this.#lookUps?.parts;
    if (last?.length !== parts.length || parts.some((part, at) => part !== last[at])) {
      this.#lookUps = { parts, names: new Set(parts.values().flatMap((part) => part)) };
    }
    return this.#lookUps!.names;
  }

  /** Returns the findings of the cached views, by client kind. */
  findings(): ReadonlyMap<ViewKind, readonly ViewFinding[]> {
    const findings = new Map<ViewKind, ViewFinding[]>();
    for (const views of this.#all()) {
      for (const [kind, view] of views.byKind()) {
        findings.set(kind, (findings.get(kind) ?? []).concat(view.findings));
      }
    }
    return findings;
  }

  /** Lists the newest results of all sequences of snapshots. */
  cacheable(): Cacheable {
    const classes = [this, ...this.#others].map(({ restrictions }) => restrictions.cacheable());
    return {
      views: this.#all().flatMap((views) => [...views.cacheable()]),
      classes: classes.filter((one) => one !== undefined),
    };
  }

  /**
   * Starts the next piece of the work that the cache has spared so far, unless one is running. A
   * change then takes time only for what it changes. Returns false once nothing is left.
   */
  warm(): boolean {
    if (this.#indexing?.over === false) return true;
    const cold = [this, ...this.#others].find(({ restrictions }) => restrictions.isCold);
    if (cold === undefined) return this.#all().some((views) => views.warm());
    this.#indexing = this.#options.slices.run(cold.restrictions.indexSteps(), () => {});
    return true;
  }

  /** Number of cached views. */
  get size(): number {
    let count = 0;
    for (const views of this.#all()) count += views.size;
    return count;
  }

  #all(): SelectClientViews[] {
    return [this, ...this.#others].flatMap((one) => [...one.#bySelect.values()]);
  }
}

/** Returns a cache key that is equal for clients that see the same services. */
function cacheKey(select: Select, scope: SidecarScope | undefined): string {
  return scope === undefined ? keyOf(select) : `${keyOf(select)} ${scope.key}`;
}

/** The state of one client kind's view. */
interface ViewState {
  builder: ViewBuilder;
  endpointsOnly: boolean;
  /** The snapshot that the newest view was built from. */
  of?: Snapshot;
  xds?: XdsView;
  view?: Snapshot;
  /** The {@link addressesKey} of the newest view. Undefined if addresses changed during its build. */
  addresses?: string | undefined;
  /** The last snapshot that the cache was asked about. */
  sought?: Snapshot;
  /** Set while the cache's view stands in for the builder's. */
  cached?: CacheHit;
  /** The build in progress. */
  work?: SlicedTask;
  working?: Snapshot;
  /** Set while the view waits for DNS lookups. */
  deferred?: DeferredView;
}

interface CacheHit {
  /** The {@link viewKey} of its inputs. */
  readonly key: string;
  /** Absent while it is being read. */
  found?: CachedView;
}

/**
 * A view that is withheld until its DNS names have been looked up. Sending it earlier would remove
 * endpoints that clients already have.
 */
interface DeferredView {
  readonly lookUps: ReadonlySet<string>;
  /** One of the names whose lookup is pending. */
  readonly name: string;
}

/** The views for one selection and scope. */
class SelectClientViews {
  readonly #options: ClientViewsOptions;
  readonly #catalogues: CatalogueBuilder;
  readonly #scope: SidecarScope | undefined;
  readonly #states = new Map<ViewKind, ViewState>();
  /** The last snapshot that a view was requested for. */
  #newest: Snapshot | undefined;

  constructor(options: ClientViewsOptions, scope: SidecarScope | undefined) {
    this.#options = options;
    this.#scope = scope;
    this.#catalogues = new CatalogueBuilder(scope);
  }

  get size(): number {
    return this.#states.size;
  }

  of(kind: ViewKind, snapshot: Snapshot, endpointsOnly: boolean): ClientView {
    const state = this.#stateOf(kind, endpointsOnly);
    this.#newest = snapshot;
    this.#seek(kind, state, snapshot);
    const isCached = this.#serveCached(kind, state, snapshot);
    if (!isCached && (state.working !== snapshot || this.#isLookupDone(state))) {
      this.#begin(kind, state, snapshot);
    }
    const current = isCached || state.working === undefined;
    return state.view === undefined ? { current: false } : { view: state.view, current };
  }

  retain(kinds: ReadonlySet<ViewKind>): void {
    for (const [kind, state] of this.#states) {
      if (kinds.has(kind)) continue;
      cancelBuild(state);
      this.#states.delete(kind);
    }
  }

  /** Yields the DNS names that each view needs, including deferred views. */
  *lookUps(): Iterable<ReadonlySet<string>> {
    for (const { xds, deferred } of this.#states.values()) {
      if (xds !== undefined) yield xds.lookUps;
      if (deferred !== undefined) yield deferred.lookUps;
    }
  }

  *byKind(): Iterable<readonly [ViewKind, XdsView]> {
    for (const [kind, { xds }] of this.#states) if (xds !== undefined) yield [kind, xds];
  }

  *cacheable(): Iterable<readonly [ViewInputs, CachedView]> {
    for (const [kind, state] of this.#states) {
      const { of, xds, view, addresses } = state;
      if (view === undefined || addresses === undefined) continue;
      yield [this.#inputsOf(kind, state, of!), { xds: xds!, addresses }];
    }
  }

  /** See {@link ClientViews.warm}. */
  warm(): boolean {
    const states = [...this.#states];
    const cold = states.find(([, { cached, view }]) => cached !== undefined && view !== undefined);
    if (cold === undefined) return false;
    if (states.every(([, { work }]) => work === undefined)) this.#begin(...cold, this.#newest!);
    return true;
  }

  #inputsOf(kind: ViewKind, { endpointsOnly }: ViewState, snapshot: Snapshot): ViewInputs {
    return { kind, endpointsOnly, snapshot, scope: this.#scope };
  }

  /** Starts to read the first view from the cache, if that has it. */
  #seek(kind: ViewKind, state: ViewState, snapshot: Snapshot): void {
    if (state.view !== undefined || state.sought === snapshot) return;
    state.sought = snapshot;
    const inputs = this.#inputsOf(kind, state, snapshot);
    if (state.cached !== undefined && state.cached.key === viewKey(inputs)) return;
    const reading = this.#options.cache?.findView(inputs);
    if (reading === undefined) return;
    cancelBuild(state);
    const hit: CacheHit = state.cached = { key: viewKey(inputs) };
    void reading.then((found) => {
      if (state.cached !== hit) return;
      if (found === undefined) delete state.cached;
      else hit.found = found;
      this.#options.onReady();
    });
  }

  /** Returns whether the cache's view is the right one, or may still turn out to be. */
  #serveCached(kind: ViewKind, state: ViewState, snapshot: Snapshot): boolean {
    if (state.cached === undefined) return false;
    const { addresses, cache } = this.#options;
    const { key, found } = state.cached;
    if (key !== viewKey(this.#inputsOf(kind, state, snapshot))) return dropCached(state);
    if (found === undefined || this.#deferIfPending(state, found.xds)) return true;
    if (found.addresses !== addressesKey(found.xds.lookUps, addresses)) return dropCached(state);
    if (state.view === undefined) {
      state.builder.share(found.xds);
      cache!.served(kind);
    }
    this.#store(kind, state, snapshot, found.xds, found.addresses);
    return true;
  }

  #stateOf(kind: ViewKind, endpointsOnly: boolean): ViewState {
    let state = this.#states.get(kind);
    if (state === undefined) {
      state = { builder: this.#options.builders[kind](endpointsOnly), endpointsOnly };
      this.#states.set(kind, state);
    } else if (state.endpointsOnly && !endpointsOnly) {
      // `xds` stays until the full view replaces it, so that its DNS names remain resolved.
      cancelBuild(state);
      delete state.view;
      delete state.sought;
      delete state.cached;
      state.builder = this.#options.builders[kind](false);
      state.endpointsOnly = false;
    }
    return state;
  }

  /** Starts building the view. A small view completes synchronously. */
  #begin(kind: ViewKind, state: ViewState, snapshot: Snapshot): void {
    const { slices, addresses, onReady } = this.#options;
    // All kinds share one catalogue builder, so cancel builds of outdated snapshots.
    for (const other of this.#states.values()) if (other.working !== snapshot) cancelBuild(other);
    state.working = snapshot;
    const { version } = addresses;
    let synchronous = true;
    const done = (xds: XdsView) => {
      delete state.work;
      delete state.cached;
      const isUniform = xds.lookUps.size === 0 || version === addresses.version;
      if (this.#deferIfPending(state, xds)) return;
      delete state.working;
      const resolved = isUniform ? addressesKey(xds.lookUps, addresses) : undefined;
      this.#store(kind, state, snapshot, xds, resolved);
      if (!synchronous) onReady();
    };
    const work = slices.run(this.#buildSteps(state.builder, snapshot, addresses), done);
    synchronous = false;
    if (!work.over) state.work = work;
  }

  /** Requests lookups for new DNS names. Returns true if the view must wait for a first lookup. */
  #deferIfPending(state: ViewState, xds: XdsView): boolean {
    const { addresses, onWanted } = this.#options;
    const wanted = [state.xds, state.deferred].some((had) =>
      had !== undefined && (xds.lookUps === had.lookUps || xds.lookUps.isSubsetOf(had.lookUps))
    );
    if (!wanted) {
      state.deferred = { lookUps: xds.lookUps, name: "" };
      onWanted?.();
    }
    const name = xds.lookUps === state.xds?.lookUps
      ? undefined
      : xds.lookUps.values().find((name) => addresses.pending?.(name));
    if (name === undefined) delete state.deferred;
    else state.deferred = { lookUps: xds.lookUps, name };
    return name !== undefined;
  }

  /** Whether the lookup that a deferred view waits for has finished. */
  #isLookupDone({ deferred, work }: ViewState): boolean {
    return deferred !== undefined && work === undefined &&
      this.#options.addresses.pending?.(deferred.name) !== true;
  }

  *#buildSteps(
    builder: ViewBuilder,
    snapshot: Snapshot,
    addresses: Addresses,
  ): Generator<void, XdsView> {
    return yield* builder.buildSteps(yield* this.#catalogues.buildSteps(snapshot), addresses);
  }

  #store(
    kind: ViewKind,
    state: ViewState,
    snapshot: Snapshot,
    xds: XdsView,
    addresses: string | undefined,
  ): void {
    const fresh = state.xds !== xds;
    const isSame = !fresh && state.of === snapshot;
    if (!isSame || state.addresses !== addresses) this.#options.cache?.changed();
    state.addresses = addresses;
    if (isSame) return;
    delete state.sought;
    state.of = snapshot;
    state.xds = xds;
    state.view = viewOf(snapshot, xds);
    if (fresh) this.#options.onMade?.(kind, xds);
  }
}

function dropCached(state: ViewState): false {
  delete state.cached;
  return false;
}

function cancelBuild(state: ViewState): void {
  state.work?.stop();
  delete state.work;
  delete state.working;
}

function viewOf(snapshot: Snapshot, { collections }: XdsView): Snapshot {
  const { services, settings, origins } = snapshot;
  let id: string | undefined;
  return {
    collections: new Map([...snapshot.collections, ...collections]),
    services,
    settings,
    ...(origins === undefined ? {} : { origins }),
    get id() {
      return id ??= contentHash([
        snapshot.id,
        ...[...collections].flatMap(([type, { version }]) => [type, version]),
      ]);
    },
  };
}

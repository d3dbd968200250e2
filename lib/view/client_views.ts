/**
 * Caches the views served to Envoy, proxyless gRPC and Dubbo clients. A view is a snapshot that
 * holds xDS resources in addition to the Istio kinds. It is built on first request, shared by all
 * clients with the same selection and scope, and derived from the previous view.
 *
 * A view holds only endpoints until a stream requests another type. The other types are built
 * together, because updates to them are ordered by comparing all four.
 */
import type { Addresses } from "../model/service.ts";
import type { ClientKind } from "../model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { contentHash } from "../wire/hash.ts";
import { CatalogueBuilder } from "./catalogue.ts";
import { type ViewFinding } from "./translator.ts";
import { keyOf, type Select } from "./select.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import type { SlicedTask, Slices } from "../base/slices.ts";
import type { ViewBuilder, XdsView } from "./view_builder.ts";

/** Client kinds that need a translated view. Istio clients get the snapshot unchanged. */
export type ViewKind = Exclude<ClientKind, "istio">;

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
  readonly #options: ClientViewsOptions;
  readonly #bySelect = new Map<string, SelectClientViews>();
  readonly #others: ClientViews[] = [];
  #lookUps: { parts: ReadonlySet<string>[]; names: ReadonlySet<string> } | undefined;

  constructor(options: ClientViewsOptions) {
    this.#options = options;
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
  /** The build in progress. */
  work?: SlicedTask;
  working?: Snapshot;
  /** Set while the view waits for DNS lookups. */
  deferred?: DeferredView;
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
  readonly #states = new Map<ViewKind, ViewState>();

  constructor(options: ClientViewsOptions, scope: SidecarScope | undefined) {
    this.#options = options;
    this.#catalogues = new CatalogueBuilder(scope);
  }

  get size(): number {
    return this.#states.size;
  }

  of(kind: ViewKind, snapshot: Snapshot, endpointsOnly: boolean): ClientView {
    const state = this.#stateOf(kind, endpointsOnly);
    if (state.working !== snapshot || this.#isLookupDone(state)) {
      // All kinds share one catalogue builder, so cancel builds of outdated snapshots.
      for (const other of this.#states.values()) if (other.working !== snapshot) cancelBuild(other);
      this.#begin(kind, state, snapshot);
    }
    const current = state.working === undefined;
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

  #stateOf(kind: ViewKind, endpointsOnly: boolean): ViewState {
    let state = this.#states.get(kind);
    if (state === undefined) {
      state = { builder: this.#options.builders[kind](endpointsOnly), endpointsOnly };
      this.#states.set(kind, state);
    } else if (state.endpointsOnly && !endpointsOnly) {
      // `xds` stays until the full view replaces it, so that its DNS names remain resolved.
      cancelBuild(state);
      delete state.view;
      state.builder = this.#options.builders[kind](false);
      state.endpointsOnly = false;
    }
    return state;
  }

  /** Starts building the view. A small view completes synchronously. */
  #begin(kind: ViewKind, state: ViewState, snapshot: Snapshot): void {
    const { slices, addresses, onReady } = this.#options;
    state.working = snapshot;
    let synchronous = true;
    const done = (xds: XdsView) => {
      delete state.work;
      if (this.#deferIfPending(state, xds)) return;
      delete state.working;
      this.#store(kind, state, snapshot, xds);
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

  #store(kind: ViewKind, state: ViewState, snapshot: Snapshot, xds: XdsView): void {
    const fresh = state.xds !== xds;
    if (!fresh && state.of === snapshot) return;
    state.of = snapshot;
    state.xds = xds;
    state.view = viewOf(snapshot, xds);
    if (fresh) this.#options.onMade?.(kind, xds);
  }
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

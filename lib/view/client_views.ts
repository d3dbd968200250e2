/**
 * Caches the views served to Envoy, proxyless gRPC and Dubbo clients. A view is a snapshot that
 * holds xDS resources in addition to the Istio kinds. It is built on first request, shared by all
 * clients with the same selection and scope, and derived from the previous view.
 *
 * @module
 */
import type { Addresses } from "../model/service.ts";
import type { ClientKind } from "../model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { contentHash } from "../wire/hash.ts";
import { Catalogues } from "./catalogue.ts";
import { type ViewFinding } from "./translator.ts";
import { keyOf, type Select } from "./select.ts";
import type { SidecarScope } from "./rules/sidecars.ts";
import type { Sliced, Slices } from "../base/slices.ts";
import type { Maker, XdsView } from "./view_maker.ts";

/** Client kinds that need a translated view. Istio clients get the snapshot unchanged. */
export type ViewKind = Exclude<ClientKind, "istio">;

export interface ClientViewsOptions {
  /** Creates a view builder for each client kind. */
  readonly makers: Readonly<Record<ViewKind, () => Maker>>;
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

  constructor(options: ClientViewsOptions) {
    this.#options = options;
  }

  /**
   * Returns the view for a kind of client. `snapshot` must already be filtered by `select`, and the
   * snapshots of one selection must be passed in publication order. Without a scope, clients see
   * every service.
   *
   * The same snapshot gives the same object unless a resolved address changed. Large views are
   * built in time slices, and the previous view is returned in the meantime.
   */
  of(kind: ViewKind, select: Select, snapshot: Snapshot, reach?: SidecarScope): ClientView {
    const key = limitOf(select, reach);
    let views = this.#bySelect.get(key);
    if (views === undefined) {
      views = new SelectClientViews(this.#options, reach);
      this.#bySelect.set(key, views);
    }
    return views.of(kind, snapshot);
  }

  /**
   * Creates a cache for a separate sequence of snapshots, such as a later wave's. Its DNS lookups
   * and findings are included in those of this cache.
   */
  another(): ClientViews {
    this.#others.push(new ClientViews(this.#options));
    return this.#others.at(-1)!;
  }

  /** Drops all views except those that peers still use. */
  retain(used: Iterable<readonly [ViewKind, Select, SidecarScope?]>): void {
    const kinds = new Map<string, Set<ViewKind>>();
    for (const [kind, select, reach] of used) {
      const key = limitOf(select, reach);
      kinds.set(key, (kinds.get(key) ?? new Set()).add(kind));
    }
    for (const [key, views] of this.#bySelect) {
      const wanted = kinds.get(key);
      views.retain(wanted ?? new Set());
      if (wanted === undefined) this.#bySelect.delete(key);
    }
  }

  /** Returns the DNS names that the views need resolved. */
  lookUps(): ReadonlySet<string> {
    const names = new Set<string>();
    for (const views of this.#all()) {
      for (const lookUps of views.lookUps()) for (const name of lookUps) names.add(name);
    }
    return names;
  }

  /** Returns the findings of the cached views, by client kind. */
  findings(): ReadonlyMap<ViewKind, readonly ViewFinding[]> {
    const findings = new Map<ViewKind, ViewFinding[]>();
    for (const views of this.#all()) {
      for (const [kind, view] of views.byKind()) {
        findings.set(kind, [...findings.get(kind) ?? [], ...view.findings]);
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
function limitOf(select: Select, reach: SidecarScope | undefined): string {
  return reach === undefined ? keyOf(select) : `${keyOf(select)} ${reach.key}`;
}

/** The state of one client kind's view. */
interface Made {
  readonly maker: Maker;
  /** The snapshot that the newest view was built from. */
  of?: Snapshot;
  xds?: XdsView;
  view?: Snapshot;
  /** The build in progress. */
  work?: Sliced;
  working?: Snapshot;
  /** Set while the view waits for DNS lookups. */
  putOff?: PutOff;
}

/**
 * A view that is withheld until its DNS names have been looked up. Sending it earlier would remove
 * endpoints that clients already have.
 */
interface PutOff {
  readonly lookUps: ReadonlySet<string>;
  /** One of the names whose lookup is pending. */
  readonly name: string;
}

/** The views for one selection and scope. */
class SelectClientViews {
  readonly #options: ClientViewsOptions;
  readonly #catalogues: Catalogues;
  readonly #made = new Map<ViewKind, Made>();

  constructor(options: ClientViewsOptions, reach: SidecarScope | undefined) {
    this.#options = options;
    this.#catalogues = new Catalogues(reach);
  }

  get size(): number {
    return this.#made.size;
  }

  of(kind: ViewKind, snapshot: Snapshot): ClientView {
    let made = this.#made.get(kind);
    if (made === undefined) {
      made = { maker: this.#options.makers[kind]() };
      this.#made.set(kind, made);
    }
    if (made.working !== snapshot || this.#isTried(made)) {
      // All kinds share one catalogue builder, so cancel builds of outdated snapshots.
      for (const other of this.#made.values()) if (other.working !== snapshot) giveUp(other);
      this.#begin(kind, made, snapshot);
    }
    const current = made.working === undefined;
    return made.view === undefined ? { current: false } : { view: made.view, current };
  }

  retain(kinds: ReadonlySet<ViewKind>): void {
    for (const [kind, made] of this.#made) {
      if (kinds.has(kind)) continue;
      giveUp(made);
      this.#made.delete(kind);
    }
  }

  /** Yields the DNS names that each view needs, including deferred views. */
  *lookUps(): Iterable<ReadonlySet<string>> {
    for (const { xds, putOff } of this.#made.values()) {
      if (xds !== undefined) yield xds.lookUps;
      if (putOff !== undefined) yield putOff.lookUps;
    }
  }

  *byKind(): Iterable<readonly [ViewKind, XdsView]> {
    for (const [kind, { xds }] of this.#made) if (xds !== undefined) yield [kind, xds];
  }

  /** Starts building the view. A small view completes synchronously. */
  #begin(kind: ViewKind, made: Made, snapshot: Snapshot): void {
    const { slices, addresses, onReady } = this.#options;
    made.working = snapshot;
    let atOnce = true;
    const done = (xds: XdsView) => {
      delete made.work;
      if (this.#putOff(made, xds)) return;
      delete made.working;
      this.#take(kind, made, snapshot, xds);
      if (!atOnce) onReady();
    };
    const work = slices.run(this.#making(made.maker, snapshot, addresses), done);
    atOnce = false;
    if (!work.over) made.work = work;
  }

  /** Requests lookups for new DNS names. Returns true if the view must wait for a first lookup. */
  #putOff(made: Made, xds: XdsView): boolean {
    const { addresses, onWanted } = this.#options;
    const wanted = [made.xds, made.putOff].some((had) =>
      had !== undefined && xds.lookUps.isSubsetOf(had.lookUps)
    );
    if (!wanted) {
      made.putOff = { lookUps: xds.lookUps, name: "" };
      onWanted?.();
    }
    const name = xds.lookUps.values().find((name) => addresses.pending?.(name));
    if (name === undefined) delete made.putOff;
    else made.putOff = { lookUps: xds.lookUps, name };
    return name !== undefined;
  }

  /** Whether the lookup that a deferred view waits for has finished. */
  #isTried({ putOff, work }: Made): boolean {
    return putOff !== undefined && work === undefined &&
      this.#options.addresses.pending?.(putOff.name) !== true;
  }

  *#making(maker: Maker, snapshot: Snapshot, addresses: Addresses): Generator<void, XdsView> {
    return yield* maker.making(yield* this.#catalogues.making(snapshot), addresses);
  }

  #take(kind: ViewKind, made: Made, snapshot: Snapshot, xds: XdsView): void {
    const fresh = made.xds !== xds;
    if (!fresh && made.of === snapshot) return;
    made.of = snapshot;
    made.xds = xds;
    made.view = viewOf(snapshot, xds);
    if (fresh) this.#options.onMade?.(kind, xds);
  }
}

function giveUp(made: Made): void {
  made.work?.stop();
  delete made.work;
  delete made.working;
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

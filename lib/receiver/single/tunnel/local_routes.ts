/** Keeps the ports of a single receiver in step with what its sources send and its waves are served. */
import { type Clock, waitAtMost } from "../../../base/clock.ts";
import { systemSlices } from "../../../base/slices.ts";
import { plural } from "../../../base/text.ts";
import type { BlockedObject } from "../../../model/blocks.ts";
import type { Finding } from "../../../model/finding.ts";
import type { Snapshot } from "../../../snapshot/snapshot.ts";
import { hasStandIn, TUNNEL_KINDS } from "../../../tunnel/marks.ts";
import { rolesOf, selectedIn, type SelectedLabels } from "../../../tunnel/roles.ts";
import { tunnelFindings } from "./findings.ts";
import { keptFor, type KeptObjects, type SiteObjects } from "./kept_objects.ts";
import type { Demand, PortKeeper, Ports } from "./port_keeper.ts";
import type { SentHosts } from "./sent_hosts.ts";
import { isReachable, ServedEndpoints } from "./served_endpoints.ts";
import { StandInIndex, type TunnelledObject } from "./stand_ins.ts";

export interface LocalRoutesOptions {
  /** This and `address` are undefined if tunnels are off. */
  readonly keeper: PortKeeper | undefined;
  readonly address: string | undefined;
  readonly clock: Clock;
  /** Returns the snapshots of the waves, with their stand-ins. */
  readonly served: () => readonly Snapshot[];
  /** See `Demand.isDelivered`. */
  readonly isDelivered: () => boolean;
  readonly onUpdated: (
    changed: { readonly ports: boolean; readonly blocks: readonly string[] },
  ) => void;
}

interface Offer {
  readonly index: StandInIndex;
  collections: Snapshot["collections"];
  /** As of the last update. */
  site: SiteObjects;
}

/** What follows from the sets and snapshots alone. */
interface Survey extends Pick<Demand, "wanted" | "served" | "roles"> {
  readonly selected: SelectedLabels;
}

/** The interval of retries and releases, in milliseconds. */
const INTERVAL = 5000;
/** The longest that a publication or an ACK waits for the keeper, in milliseconds. */
const MAX_WAIT = 1000;

export class LocalRoutes implements AsyncDisposable {
  readonly endpoints: ServedEndpoints;
  /** The hosts of the open streams. */
  readonly streams = new Set<SentHosts>();
  readonly #options: LocalRoutesOptions;
  readonly #offers = new Map<string, Offer>();
  readonly #end = new AbortController();
  #served: readonly TunnelledObject[] = [];
  #kept: KeptObjects = new Map();
  readonly #slices = systemSlices();
  #survey: Survey | undefined;
  #isSurveyDue = true;
  /** The keeper's last result, and its update in progress. */
  #ports: Ports = { open: new Map(), refused: new Map() };
  #keeping: Promise<void> | undefined;
  #refused: Ports["refused"] = new Map();
  /** The last update, and the same one until it starts. */
  #last = Promise.resolve();
  #queued: Promise<void> | undefined;

  constructor(options: LocalRoutesOptions) {
    this.#options = options;
    this.endpoints = new ServedEndpoints(options.address);
  }

  /** Opens the stored ports. Call it after the stored sets have been offered. */
  async start(isStoreCopied: boolean): Promise<void> {
    const isExpected = this.#offers.values()
      .some(({ index, collections }) => index.objectsIn(collections).length > 0);
    this.#last = Promise.resolve(this.#options.keeper?.load({ isExpected, isCopy: isStoreCopied }));
    this.servedChanged();
    await this.update();
    if (this.#keeping !== undefined) await this.#keeping.then(() => this.update());
    void this.#repeat();
  }

  /** Takes the newest set of a source. Returns whether its tunnelled objects have changed. */
  offer(source: string, collections: Snapshot["collections"] | undefined): boolean {
    const known = this.#offers.get(source);
    const hasChanged = differInStandIns(known?.collections, collections);
    this.#isSurveyDue = true;
    if (collections === undefined) this.#offers.delete(source);
    else if (known !== undefined) known.collections = collections;
    else {
      const site = { objects: [], kept: new Map() };
      this.#offers.set(source, { index: new StandInIndex(), collections, site });
    }
    return hasChanged;
  }

  servedChanged(): void {
    this.#isSurveyDue = true; // a rule may have other subsets
    const served = [...new Set(this.#options.served())]
      .flatMap(({ collections }) => this.endpoints.index.objectsIn(collections));
    if (areSame(served, this.#served)) return;
    this.#served = served;
    void this.update();
  }

  /** Resolves when the ports reflect every change so far, unless the store is slow. */
  update(): Promise<void> {
    this.#queued ??= this.#last.then(() => this.#run());
    this.#last = this.#queued;
    return this.#queued;
  }

  /** Returns the objects of a source that are served without some of their endpoints. */
  blocksOf(source: string): BlockedObject[] {
    const site = this.#offers.get(source)?.site;
    if (site === undefined || this.#refused.size === 0) return [];
    return site.objects.flatMap((object) => {
      const { kind, resource, backends } = object;
      const causes = backends.flatMap((one) => this.#refused.get(one) ?? []);
      const [cause] = causes;
      if (cause === undefined) return [];
      const count = `${causes.length} of ${plural(backends.length, "endpoint")} not served`;
      const old = site.kept.get(object)?.resource;
      if (old === undefined) {
        return { kind, name: resource.name, ...cause, reason: `${count}: ${cause.reason}` };
      }
      const reason = `${count}, so the previous ones stay: ${cause.reason}`;
      // An edge connects to removed endpoints only while their object is blocked.
      const names = new Set([resource.name, old.name]);
      return Array.from(names, (name) => ({ kind, name, ...cause, reason }));
    });
  }

  findings(hasIstioStream: boolean): Finding[] {
    const { keeper } = this.#options;
    const state = keeper === undefined ? "off" : keeper.isRecovering ? "lost" : "on";
    return tunnelFindings(this.#served, state, hasIstioStream);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await waitAtMost(this.#options.clock, MAX_WAIT, Promise.all([this.update(), this.#keeping]));
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      await this.#options.clock.sleep(INTERVAL, signal);
      await this.update();
    }
  }

  async #run(): Promise<void> {
    this.#queued = undefined;
    const { signal } = this.#end;
    if (signal.aborted) return;
    if (this.#isSurveyDue) this.#survey = await this.#slices.finish(this.#takeSurvey());
    const survey = this.#survey!;
    await this.#updatePorts(survey);

    const { open, refused } = this.#ports;
    for (const offer of this.#offers.values()) {
      this.#keep(offer, offer.site.objects, survey.selected);
    }
    const sites = Array.from(this.#offers.values(), ({ site }) => site);
    const objects = new Set([...sites.flatMap(({ objects }) => objects), ...this.#served]);
    await this.#slices.finish(this.endpoints.prepare(objects, open));
    // Ports that a shutdown has closed stay published, because they open again after the restart.
    if (signal.aborted) return;

    const blocks = refused.size !== this.#refused.size ||
      refused.entries().some(([key, { reason }]) => this.#refused.get(key)?.reason !== reason);
    this.#refused = refused;
    this.#kept = this.#allKept();
    const ports = this.endpoints.setPorts(open, this.#kept);
    this.#options.onUpdated({ ports, blocks: blocks ? [...this.#offers.keys()] : [] });
  }

  *#takeSurvey(): Generator<void, Survey> {
    this.#isSurveyDue = false;
    const offers = [...this.#offers.values()];
    const newest = new Map<Offer, readonly TunnelledObject[]>();
    for (const offer of offers) newest.set(offer, yield* offer.index.read(offer.collections));
    const wanted = [...newest.values()].flat();
    const sets = wanted.length === 0 ? [] : [...offers, ...this.#options.served()];
    const selected = yield* selectedIn(new Set(sets.map(({ collections }) => collections)));
    for (const [offer, objects] of newest) this.#keep(offer, objects, selected);
    yield;
    const kept = [...this.#allKept().values()];
    // A kept endpoint keeps its role, although the change that waits may have removed its subset.
    for (const label of kept.flatMap(({ uses }) => uses).flatMap(({ labels }) => labels)) {
      if (this.#survey?.selected.bySubsets.has(label)) selected.bySubsets.add(label);
    }
    const older = [...new Set([...this.#served, ...kept]).difference(new Set(wanted))];
    return {
      selected,
      roles: yield* rolesOf([...wanted, ...older], selected),
      wanted: wanted.flatMap(({ backends }) => backends),
      served: older.flatMap(({ backends }) => backends),
    };
  }

  #keep(offer: Offer, objects: readonly TunnelledObject[], selected: SelectedLabels): void {
    const { open } = this.#ports;
    const kept = keptFor(objects, offer.site, (one) => isReachable(one, open), selected);
    if (kept.size < offer.site.kept.size) this.#isSurveyDue = true; // to release their ports
    offer.site = { objects, kept };
  }

  /** A version without a port needs its substitute until no wave is served that version. */
  #allKept(): KeptObjects {
    const all = new Map(this.#offers.values().flatMap(({ site }) => site.kept));
    if (this.#kept.size === 0) return all;
    const withoutPort = this.#served.filter((one) => !isReachable(one, this.#ports.open));
    const waiting = new Set(withoutPort.flatMap(({ backends }) => backends.flat()));
    const covered = new Set(all.keys().flatMap(({ backends }) => backends.flat()));
    const needed = waiting.difference(covered);
    for (const [sent, substitute] of this.#kept) {
      if (sent.backends.flat().some((id) => needed.has(id))) all.set(sent, substitute);
    }
    return all;
  }

  /** While the store hangs, updates go on with the ports that are open. */
  async #updatePorts(survey: Survey): Promise<void> {
    const { keeper, clock, isDelivered } = this.#options;
    if (keeper === undefined || this.#keeping !== undefined || this.#end.signal.aborted) return;
    const hosts = this.streams.values().flatMap((hosts) => hosts);
    let isLate = false;
    this.#keeping = keeper.update({ ...survey, hosts, isDelivered: isDelivered() }).then(
      (ports) => {
        this.#ports = ports;
        this.#keeping = undefined;
        if (isLate) void this.update();
      },
    );
    await waitAtMost(clock, MAX_WAIT, this.#keeping);
    isLate = true;
  }
}

function differInStandIns(
  before: Snapshot["collections"] | undefined,
  after: Snapshot["collections"] | undefined,
): boolean {
  const adds = (kind: string, from: typeof before, to: typeof after): boolean => {
    const old = from?.get(kind);
    const all = to?.get(kind);
    const changed = old && all ? all.diff(old).changed : all ?? [];
    return Iterator.from(changed).some((one) => hasStandIn(kind, one));
  };
  return TUNNEL_KINDS.some((kind) => adds(kind, before, after) || adds(kind, after, before));
}

function areSame(a: readonly TunnelledObject[], b: readonly TunnelledObject[]): boolean {
  return a.length === b.length && a.every((one, index) => one === b[index]);
}

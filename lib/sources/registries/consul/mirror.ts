/**
 * Remembers the state of each Consul service that one connection follows. It decides which services
 * to read next, and which results are changes to report.
 */
import { backoffDelay } from "../../../base/util/backoff.ts";
import type { RegistryService } from "../common/feed.ts";
import { type Member, toMember } from "./instances.ts";
import type { Registration } from "./queries.ts";
import type { ServiceReading, Unreadable, Wanted } from "./reader.ts";
import { selectNames, type Selector, selectsInstance } from "./selection.ts";
import { CatalogVersions } from "./versions.ts";

/** The delays before an unreadable service is read again, in milliseconds. */
const RETRY = { initial: 1000, max: 30_000 };

/** The number of services that are remembered as recently changed. */
const RECENT = 4;

/** A service that has been reported. */
export interface ReportedService {
  readonly names: RegistryService["names"];
  /** Empty for a stored service that has not been read yet. */
  readonly members: readonly Member[];
}

export interface CatalogChanges {
  readonly changed: RegistryService[];
  readonly removed: string[];
  readonly unreadable: [service: Omit<RegistryService, "instances">, reading: Unreadable][];
}

interface Tracked {
  name: string;
  /** The index of the last good read. */
  index?: number;
  /** Set while the service is unreadable. */
  problem?:
    | { readonly reason: string; readonly attempts: number; readonly since: number }
    | undefined;
  /** When to read the service again without any sign of a change. */
  dueAt?: number | undefined;
}

/** Services are identified by their folded names. */
export class CatalogMirror {
  readonly versions = new CatalogVersions();
  readonly #selector: Selector;
  readonly #served: Map<string, ReportedService>;
  readonly #tracked = new Map<string, Tracked>();
  #listed: ReadonlyMap<string, string> = new Map();
  #recent: string[] = [];

  /** `served` outlives the connection, and is kept up to date. */
  constructor(selector: Selector, served: Map<string, ReportedService>) {
    this.#selector = selector;
    this.#served = served;
    for (const [id, { names }] of served) this.#tracked.set(id, { name: names.service! });
  }

  /** All services that are followed, including those without a selected instance. */
  get ids(): string[] {
    return [...this.#tracked.keys()];
  }

  get size(): number {
    return this.#tracked.size;
  }

  /** The services that changed last. A deployment changes one service many times. */
  get recent(): readonly string[] {
    return this.#recent;
  }

  /** Takes the catalog's list. Returns the services that have joined or left it. */
  list(names: ReadonlyMap<string, readonly string[]>): string[] {
    const [before, listed] = [this.#listed, selectNames(this.#selector, names)];
    this.#listed = listed;
    const differing: string[] = [];
    for (const [id, name] of listed) {
      const tracked = this.#tracked.get(id);
      if (tracked === undefined || before.get(id) !== name) differing.push(id);
      if (tracked === undefined) this.#tracked.set(id, { name });
      else tracked.name = name;
    }
    for (const [id, { problem }] of this.#tracked) {
      if (!listed.has(id) && (problem === undefined || before.has(id))) differing.push(id);
    }
    return differing;
  }

  /** Returns the services whose retry, or wait for a first check, is over. */
  due(now: number): string[] {
    const due: string[] = [];
    this.#tracked.forEach(({ dueAt = Infinity }, id) => dueAt <= now && due.push(id));
    return due;
  }

  isUnreadable(id: string): boolean {
    return this.#tracked.get(id)?.problem !== undefined;
  }

  /** Returns how to read each service, unless it is no longer followed. */
  wanted(ids: Iterable<string>, now: number): Wanted[] {
    return [...new Set(ids)].flatMap((id) => {
      const tracked = this.#tracked.get(id);
      if (tracked === undefined) return [];
      const { name, index, problem } = tracked;
      const unreadableFor = now - (problem?.since ?? now);
      return { id, name, index, unreadableFor, served: this.#served.get(id)?.members };
    });
  }

  /** Records the readings of {@link wanted} services, and returns their differences. */
  apply(readings: ReadonlyMap<string, ServiceReading>, now: number): CatalogChanges {
    const changes: CatalogChanges = { changed: [], removed: [], unreadable: [] };
    for (const [id, reading] of readings) {
      const tracked = this.#tracked.get(id)!;
      const { problem } = tracked;
      if (reading.kind === "unreadable") {
        const [{ reason }, attempts] = [reading, (problem?.attempts ?? 0) + 1];
        tracked.problem = { reason, attempts, since: problem?.since ?? now };
        tracked.dueAt = now + backoffDelay(attempts, 0, RETRY);
        // Its old checks would disagree with every answer of a watch.
        this.versions.set(id, []);
        const names = this.#namesOf(id, []);
        if (reason !== problem?.reason) changes.unreadable.push([{ id, names }, reading]);
        continue;
      }
      const found = reading.kind === "found" ? reading.answer.value : [];
      const selected = found.filter((one) => selectsInstance(this.#selector, one));
      const isReported = tracked.index !== undefined && problem === undefined;
      tracked.problem = tracked.dueAt = undefined;
      if (reading.kind === "found") tracked.index = reading.answer.index;
      this.versions.set(id, found);
      if (reading.kind === "found" && (selected.length > 0 || found.length === 0)) {
        const service = this.#serve(id, selected, now, isReported);
        if (service !== undefined) changes.changed.push(service);
        continue;
      }
      if (this.#served.delete(id) || problem !== undefined) changes.removed.push(id);
      if (reading.kind === "found" && this.#listed.has(id)) continue;
      this.#tracked.delete(id);
      this.versions.delete(id);
    }
    const changed = changes.changed.slice(0, RECENT).map(({ id }) => id);
    this.#recent = [...new Set([...changed, ...this.#recent])].slice(0, RECENT);
    return changes;
  }

  /** Returns the service, unless it `isReported` in this state already. */
  #serve(
    id: string,
    selected: readonly Registration[],
    now: number,
    isReported: boolean,
  ): RegistryService | undefined {
    const before = this.#served.get(id);
    const previous = new Map(before?.members.map((one) => [`${one.node}\n${one.id}`, one]));
    const members = selected.map((one) =>
      toMember(one, now, previous.get(`${one.node}\n${one.id}`))
    );
    const served = { names: this.#namesOf(id, selected), members };
    this.#served.set(id, served);
    const awaited = members.find(({ firstResultDeadline = 0 }) => firstResultDeadline > now);
    this.#tracked.get(id)!.dueAt = awaited?.firstResultDeadline;
    const service = toService(id, served);
    const isSame = isReported && before !== undefined &&
      JSON.stringify(service) === JSON.stringify(toService(id, before));
    return isSame ? undefined : service;
  }

  #namesOf(id: string, [first]: readonly Registration[]): RegistryService["names"] {
    const datacenter = this.#selector.datacenter || first?.datacenter ||
      this.#served.get(id)?.names.datacenter;
    return { service: this.#tracked.get(id)!.name, datacenter: datacenter ?? "" };
  }
}

function toService(id: string, { names, members }: ReportedService): RegistryService {
  return { id, names, instances: members.flatMap(({ instance }) => instance ?? []) };
}

/**
 * Gives each service of a registry its host, and writes its ServiceEntries to the source's store.
 * It enforces the limits on the number of services and endpoints, and has no I/O or clock.
 */
import { quote } from "../../../core/convert/rules/names.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { SourceService } from "../../plugin/source_service.ts";
import { portsOf, toEntries } from "./entries.ts";
import type { RegistryService } from "./feed.ts";
import {
  describeExposed,
  describeInstances,
  describeMissingChoice,
  describeSeparate,
  RegistryFindings,
} from "./findings.ts";
import { compare } from "./instances.ts";
import { hostOf } from "./naming.ts";
import { readOrigin } from "./origin.ts";
import { withoutPlaintext } from "./plaintext.ts";
import type { Port } from "./ports.ts";
import { type EntryOptions, keysFor } from "./options.ts";

/** The entries of a source, by `namespace/name`. A write is visible to `get` at once. */
export interface EntryStore {
  names(): Iterable<string>;
  get(name: string): SourceService | undefined;
  set(name: string, entry: SourceService): void;
  delete(name: string): void;
}

export interface Limits {
  readonly services: number;
  readonly endpointsPerService: number;
  readonly endpoints: number;
  /** The length of a service's ID, and of each of its names. */
  readonly nameLength: number;
}

export const LIMITS: Limits = {
  services: 50_000,
  endpointsPerService: 5000,
  endpoints: 250_000,
  nameLength: 2048,
};

/** A host and the service that has it. The endpoints are only in the store, to save memory. */
export interface Slot {
  /** `namespace/host`. */
  readonly key: string;
  readonly id: string;
  /** The `namespace/name` of each entry. */
  names: readonly string[];
  ports: readonly Port[];
  endpoints: number;
  /** The hash of the entries, if they were converted in this run. */
  digest: string | undefined;
  /** Whether the entries were written under another `RegistrySelection.filter`. */
  hasOldFilter: boolean;
}

export class Catalogue {
  readonly findings = new RegistryFindings();
  readonly #store: EntryStore;
  readonly #options: EntryOptions;
  readonly #limits: Limits;
  readonly #slots = new Map<string, Slot>();
  /** The slots by the names of their further entries, some of which are hosts too. */
  readonly #further = new Map<string, Slot>();
  readonly #byId = new Map<string, Slot>();
  /** The slots that services had under an earlier `host` or `namespace`, by ID. */
  readonly #former = new Map<string, Slot[]>();
  /** The services whose host is taken, by slot key and ID. */
  readonly #waiting = new Map<string, Map<string, RegistryService>>();
  readonly #waitingFor = new Map<string, string>();
  #endpoints = 0;

  constructor(store: EntryStore, options: EntryOptions, limits: Limits = LIMITS) {
    this.#store = store;
    this.#options = options;
    this.#limits = limits;
  }

  get size(): number {
    return this.#slots.size;
  }

  get endpoints(): number {
    return this.#endpoints;
  }

  slots(): IteratorObject<Slot> {
    return this.#slots.values();
  }

  slotOf(id: string): Slot | undefined {
    return this.#byId.get(id);
  }

  /** Returns the slot whose host a service waits for. */
  awaitedBy(id: string): Slot | undefined {
    const key = this.#waitingFor.get(id);
    return key === undefined ? undefined : this.#slots.get(key);
  }

  isAwaited({ key }: Slot): boolean {
    return this.#waiting.has(key);
  }

  formerSlotsOf(id: string): readonly Slot[] {
    return this.#former.get(id) ?? [];
  }

  /** Takes over the stored entries. Returns the slots of the services that are not selected. */
  *load(selects: (names: RegistryService["names"]) => boolean): Generator<void, Slot[]> {
    const { filter } = this.#options;
    const deselected: Slot[] = [];
    for (const name of this.#store.names()) {
      const stored = this.#store.get(name)!;
      const origin = readOrigin(stored.annotations);
      // The rule that encrypted may be gone, and the registry may not answer for a long time.
      const keys = keysFor(this.#options, origin?.names ?? {});
      const entry = withoutPlaintext(stored, this.#options, keys);
      if (entry !== stored) this.#store.set(name, entry);
      const isOurs = origin !== undefined && entry.ports.length > 0;
      const key = isOurs ? `${entry.namespace}/${origin.of ?? entry.hosts[0]}` : name;
      let slot = this.#slots.get(key);
      if (slot === undefined) {
        slot = newSlot(key, origin?.id ?? name);
        slot.hasOldFilter = origin?.filter !== filter;
        this.#slots.set(key, slot);
        if (!isOurs || !selects(origin.names)) deselected.push(slot);
        else if (this.#keyOf(origin.names) === key) this.#byId.set(slot.id, slot);
        else this.#former.set(slot.id, [...this.formerSlotsOf(slot.id), slot]);
      }
      slot.names = [...slot.names, name];
      if (name !== key) this.#further.set(name, slot);
      const isUnset = origin?.port !== undefined && keys.port === undefined;
      for (const port of portsOf([entry])) {
        if (slot.ports.some(({ number }) => number === port.number)) continue;
        slot.ports = [...slot.ports, port.isMain && isUnset ? { ...port, isUnset } : port];
      }
      this.#count(slot, slot.endpoints + (entry.endpoints?.length ?? 0));
      yield;
    }
    return deselected;
  }

  /** Serves a service that has instances, unless its host is taken or a limit is reached. */
  write(service: RegistryService): void {
    const { id, names } = service;
    const existing = this.#byId.get(id);
    const refusal = existing ? undefined : this.#refusal(service);
    if (refusal !== undefined) return this.findings.limits.set(id, refusal);
    const key = existing?.key ?? this.#keyOf(names);
    const holder = this.#slots.get(key) ?? this.#further.get(key);
    if (holder !== undefined && holder.id !== id) return this.#wait(key, holder.id, service);
    this.#stopWaiting(id);
    const slot = holder ?? newSlot(key, id);
    const { ports } = holder ?? this.formerSlotsOf(id)[0] ?? slot;
    const { endpoints, endpointsPerService } = this.#limits;
    const free = Math.max(0, endpoints - this.#endpoints);
    const room = Math.min(endpointsPerService, slot.endpoints + free);
    const { entries, problems, excess, exposed, separate, doubt, missingChoice } = toEntries(
      service,
      hostIn(key),
      ports,
      this.#options,
      room,
      (host) => !this.#slots.has(`${this.#options.namespace}/${host}`),
      () => this.entriesOf(slot).find(({ hosts }) => hosts[0] === hostIn(key))?.addresses,
    );
    this.findings.addresses.set(id, describeMissingChoice(hostIn(key), missingChoice));
    const isEmpty = entries.every(({ endpoints = [] }) => endpoints.length === 0);
    this.findings.plaintext.set(id, isEmpty ? undefined : describeExposed(exposed));
    this.findings.emptied.set(id, isEmpty ? describeExposed(exposed, true) : undefined);
    this.findings.doubts.set(id, doubt);
    this.findings.ports.set(id, describeSeparate(hostIn(key), separate));
    this.findings.instances.set(id, describeInstances(problems));
    this.findings.limits.set(id, excess === 0 ? undefined : this.#describeExcess(room));
    if (entries.length === 0) return;
    slot.hasOldFilter = false;
    const digest = contentHash([JSON.stringify(entries)]);
    if (digest !== slot.digest) this.#put(slot, entries, digest);
  }

  /** Forgets the instances that a service had. Its entries stay. */
  withdraw(id: string): void {
    this.#stopWaiting(id);
    for (const list of this.findings.ofInstances) list.set(id);
  }

  withdrawAll(): void {
    this.#waiting.clear();
    this.#waitingFor.clear();
    for (const list of this.findings.ofInstances) list.clear();
  }

  entriesOf(slot: Slot): SourceService[] {
    return slot.names.flatMap((name) => this.#store.get(name) ?? []);
  }

  /** Removes the endpoints of a service, and keeps its host and ports. */
  empty(slot: Slot): void {
    if (slot.endpoints === 0) return;
    const entries = this.entriesOf(slot)
      .map((entry): SourceService => ({ ...entry, resolution: "STATIC", endpoints: [] }));
    this.#put(slot, entries);
  }

  /** Removes a service. Its host goes to a service that waits for it. */
  remove(slot: Slot): void {
    const { key, id, names } = slot;
    slot.names = [];
    this.#count(slot, 0);
    slot.ports = [];
    this.#slots.delete(key);
    if (this.#byId.get(id) === slot) this.#byId.delete(id);
    const former = this.formerSlotsOf(id).filter((one) => one !== slot);
    if (former.length === 0) this.#former.delete(id);
    else this.#former.set(id, former);
    this.#delete(names);
    this.#handOver(key);
  }

  #delete(names: readonly string[]): void {
    for (const name of names) this.#store.delete(name);
    for (const name of names.filter((one) => this.#further.delete(one))) this.#handOver(name);
  }

  #handOver(key: string): void {
    const waiting = [...this.#waiting.get(key)?.values() ?? []];
    for (const service of waiting.sort(byClaim)) this.write(service);
  }

  /** Serves the earlier entries of a slot again. Returns false if its host has a new owner. */
  restore(slot: Slot, entries: readonly SourceService[]): boolean {
    if ((this.#slots.get(slot.key) ?? slot) !== slot) return false;
    this.#put(slot, entries);
    return true;
  }

  #put(slot: Slot, entries: readonly SourceService[], digest?: string): void {
    const { key, id, names: before } = slot;
    slot.ports = portsOf(entries);
    slot.digest = digest;
    slot.names = entries.map((entry) => {
      const name = `${entry.namespace}/${entry.name}`;
      this.#store.set(name, entry);
      if (name === key) return key;
      this.#further.set(name, slot);
      return name;
    });
    this.#delete(before.filter((name) => !slot.names.includes(name)));
    this.#count(slot, entries.reduce((sum, { endpoints = [] }) => sum + endpoints.length, 0));
    if (this.#slots.has(key)) return;
    this.#slots.set(key, slot);
    if (!this.#byId.has(id)) this.#byId.set(id, slot);
  }

  #count(slot: Slot, endpoints: number): void {
    this.#endpoints += endpoints - slot.endpoints;
    slot.endpoints = endpoints;
  }

  #keyOf(names: RegistryService["names"]): string {
    return `${this.#options.namespace}/${hostOf(this.#options.host, names)}`;
  }

  /** Returns the reason that a service without a slot cannot get one. */
  #refusal({ id, names }: RegistryService): string | undefined {
    const { services, nameLength } = this.#limits;
    if ([id, ...Object.values(names)].some(({ length }) => length > nameLength)) {
      return `is not served: its name has more than ${nameLength} characters`;
    }
    const isFull = this.#slots.size + this.#waitingFor.size >= services;
    if (!isFull || this.#waitingFor.has(id) || this.#former.has(id)) return undefined;
    return `is not served: a source has at most ${services} services`;
  }

  #describeExcess(room: number): string {
    const { endpoints, endpointsPerService } = this.#limits;
    return room === endpointsPerService
      ? `is served in part: a service has at most ${endpointsPerService} endpoints`
      : `is served in part: a source has at most ${endpoints} endpoints`;
  }

  #wait(key: string, owner: string, service: RegistryService): void {
    const { id } = service;
    this.#waiting.set(key, (this.#waiting.get(key) ?? new Map()).set(id, service));
    this.#waitingFor.set(id, key);
    this.findings.limits.set(id);
    const message = `is not served: its host ${hostIn(key)} belongs to ${quote(owner)}`;
    this.findings.collisions.set(id, message);
  }

  #stopWaiting(id: string): void {
    const key = this.#waitingFor.get(id);
    if (key === undefined) return;
    this.#waitingFor.delete(id);
    const others = this.#waiting.get(key)!;
    others.delete(id);
    if (others.size === 0) this.#waiting.delete(key);
    this.findings.collisions.set(id);
  }
}

/** Orders services that arrive together. A name that needs no change has the first claim. */
export function byClaim(a: RegistryService, b: RegistryService): number {
  return Number(isRenamed(a)) - Number(isRenamed(b)) || compare(a.id, b.id);
}

function isRenamed({ names: { service = "" } }: RegistryService): boolean {
  return !/^[a-z0-9]+(?:[-.][a-z0-9]+)*$/.test(service);
}

export function hostIn(key: string): string {
  return key.slice(key.indexOf("/") + 1);
}

function newSlot(key: string, id: string): Slot {
  return { key, id, names: [], ports: [], endpoints: 0, digest: undefined, hasOldFilter: false };
}

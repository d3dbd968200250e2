/** Replaces stand-ins by the receiver's address and ports, as the last step before delivery. */
import type { Resource } from "../../../model/resource.ts";
import type { Snapshot } from "../../../snapshot/snapshot.ts";
import { isStandIn } from "../../../tunnel/marks.ts";
import { atEntrance, servedMarks, withEndpoints } from "../../../tunnel/rewrite.ts";
import { type KeptObjects, keyOfObject } from "./kept_objects.ts";
import { type BackendId, StandInIndex, type TunnelledObject } from "./stand_ins.ts";

type OpenPorts = ReadonlyMap<BackendId, number>;

interface Mapped {
  readonly ports: string;
  readonly resource: Resource | undefined;
}

export class ServedEndpoints {
  readonly index = new StandInIndex();
  readonly #address: string | undefined;
  readonly #objects = new WeakMap<TunnelledObject, Mapped>();
  #snapshots = new WeakMap<Snapshot, Snapshot>();
  #ports: OpenPorts = new Map();
  #kept: KeptObjects = new Map();

  /** Without an address, all tunnelled endpoints are left out. */
  constructor(address: string | undefined) {
    this.#address = address;
  }

  /** Maps objects ahead of {@link setPorts} and of their publication, which cannot pause. */
  *prepare(objects: Iterable<TunnelledObject>, ports: OpenPorts): Generator<void, void> {
    for (const object of objects) {
      this.#map(object, ports);
      yield;
    }
  }

  /** Sets the ports that may be published. Returns whether anything has changed. */
  setPorts(ports: OpenPorts, kept: KeptObjects): boolean {
    if (areEqual(ports, this.#ports) && areEqual(kept, this.#kept)) return false;
    this.#ports = ports;
    this.#kept = kept;
    this.#snapshots = new WeakMap();
    return true;
  }

  /** Leaves out each endpoint without a port. The result keeps its identity until ports change. */
  of(snapshot: Snapshot): Snapshot {
    const served = this.#snapshots.get(snapshot) ?? this.#mapAll(snapshot);
    this.#snapshots.set(snapshot, served);
    return served;
  }

  #mapAll(snapshot: Snapshot): Snapshot {
    const objects = this.index.objectsIn(snapshot.collections);
    if (objects.length === 0) return snapshot;
    const collections = new Map(snapshot.collections);
    const waiting = Map.groupBy(this.#kept.keys(), keyOfObject);
    const choose = (object: TunnelledObject): TunnelledObject => {
      // Several sites may have an object of this name, and a merge may have changed it.
      const sent = waiting.get(keyOfObject(object))?.find((one) => shareBackend(one, object));
      if (sent === undefined || isReachable(object, this.#ports)) return object;
      const old = this.#kept.get(sent)!;
      const { name } = old.resource;
      const isNameTaken = name !== object.resource.name &&
        snapshot.collections.get(old.kind)!.get(name) !== undefined;
      return isNameTaken ? object : old;
    };
    for (const [kind, own] of Map.groupBy(objects, ({ kind }) => kind)) {
      const mapped = own.flatMap((object) => this.#map(choose(object), this.#ports) ?? []);
      const names = own.map(({ resource }) => resource.name);
      collections.set(kind, collections.get(kind)!.patch(mapped, names));
    }
    return { ...snapshot, collections };
  }

  #map(object: TunnelledObject, open: OpenPorts): Resource | undefined {
    const address = this.#address;
    const portOf = (id: BackendId): number | undefined => open.get(id);
    const ports = object.backends.flat().map(portOf).join();
    const known = this.#objects.get(object);
    if (known?.ports === ports) return known.resource;
    const endpoints = object.endpoints.flatMap((one) => {
      if (!isStandIn(one.address)) return one;
      return address === undefined ? [] : atEntrance(one, object.ports, { address, portOf }) ?? [];
    });
    const marks = servedMarks(object.endpoints, endpoints);
    // Without endpoints, an entry that is merged as DNS would resolve its own hosts.
    const keepsResolution = endpoints.length > 0;
    const resource = withEndpoints(object.kind, object.resource, endpoints, marks, keepsResolution);
    this.#objects.set(object, { ports, resource });
    return resource;
  }
}

/** Whether any endpoint of the object has all its ports, or needs none. */
export function isReachable({ endpoints, backends }: TunnelledObject, ports: OpenPorts): boolean {
  return backends.length < endpoints.length ||
    backends.some((ids) => ids.length > 0 && ids.every((id) => ports.has(id)));
}

function shareBackend(a: TunnelledObject, b: TunnelledObject): boolean {
  return !new Set(a.backends.flat()).isDisjointFrom(new Set(b.backends.flat()));
}

function areEqual<Key, Value>(a: ReadonlyMap<Key, Value>, b: ReadonlyMap<Key, Value>): boolean {
  return a.size === b.size && a.entries().every(([key, value]) => b.get(key) === value);
}

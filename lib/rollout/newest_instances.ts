/** Gives the newest instances of a registry's services to the waves that lag or are pinned. */
import { encodeResource } from "../convert/encode_resource.ts";
import type { Resource } from "../model/resource.ts";
import { outlineOf, registryOf } from "../snapshot/instances.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { decodeEntry } from "../wire/decode_entry.ts";
import { serviceEntryCodec, type ServiceEntryPort, type WorkloadEntry } from "../wire/messages.ts";
import { type EndpointEditor, entriesOf, type OverlayInput, type ServiceEdit } from "./overlay.ts";

export class NewestInstances implements EndpointEditor {
  #newest: Snapshot | undefined;
  /** The last published form of the removed services that some wave still has. */
  readonly #removed = new Map<string, Resource>();

  follow({ newest, served }: OverlayInput, names: ReadonlySet<string>): void {
    const before = this.#newest;
    this.#newest = newest;
    if (before?.origins === undefined && this.#removed.size === 0) return;
    for (const name of names) {
      const isLeftOver = registryOf(newest, name) === undefined &&
        served.some((snapshot) => hasRemote(snapshot, name));
      if (!isLeftOver) this.#removed.delete(name);
      else if (registryOf(before!, name) !== undefined) {
        this.#removed.set(name, entriesOf(before!).get(name)!);
      }
    }
  }

  edit(name: string, snapshot: Snapshot): ServiceEdit | undefined {
    const newest = this.#newest!;
    if (snapshot === newest || !hasRemote(snapshot, name)) return undefined;
    const registry = registryOf(newest, name);
    // A service that moves to another source is a change of configuration.
    if (registry !== undefined && registry !== registryOf(snapshot, name)) return undefined;
    const live = registry === undefined ? this.#removed.get(name) : entriesOf(newest).get(name);
    const own = entriesOf(snapshot).get(name);
    if (live === undefined || own === undefined || live.version === own.version) return undefined;
    return { entry: outlineOf(live) === outlineOf(own) ? live : withInstancesOf(live, own) };
  }
}

function hasRemote({ origins }: Snapshot, name: string): boolean {
  return origins?.get("ServiceEntry")?.get(name) !== undefined;
}

/** Returns `own` with the endpoints of `live`, whose hosts, ports or labels are different. */
function withInstancesOf(live: Resource, own: Resource): Resource {
  const [from, to] = [decodeEntry(live)?.entry, decodeEntry(own)];
  if (from === undefined || to === undefined) return own;
  const endpoints = from.endpoints.flatMap((one) => onPorts(one, from.ports, to.entry.ports) ?? []);
  const [namespace, name] = own.name.split("/") as [string, string];
  const body = serviceEntryCodec.pack({ ...to.entry, resolution: from.resolution, endpoints });
  const { labels, annotations, createTime } = to;
  return encodeResource({ namespace, name, labels, annotations }, body, createTime);
}

/**
 * Expresses an endpoint's ports in the port names of another version of its service. A port without
 * a namesake or an equal number corresponds to the port at its position.
 */
function onPorts(
  endpoint: WorkloadEntry,
  from: readonly ServiceEntryPort[],
  to: readonly ServiceEntryPort[],
): WorkloadEntry | undefined {
  const servesAll = Object.keys(endpoint.ports).length === 0;
  const ports = to.flatMap(({ name, number }, index) => {
    const port = from.find((one) => one.name === name) ??
      from.find((one) => one.number === number) ??
      (from.length === to.length ? from[index] : undefined);
    if (port === undefined) return [];
    if (Object.hasOwn(endpoint.ports, port.name)) return [[name, endpoint.ports[port.name]!]];
    return servesAll ? [[name, port.targetPort || port.number]] : [];
  });
  return ports.length === 0 ? undefined : { ...endpoint, ports: Object.fromEntries(ports) };
}

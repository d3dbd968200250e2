/**
 * An endpoint on Envoy's own machine may have the address and port of one of Envoy's listeners, for
 * the same service or another. Envoy would then forward each call to itself until it has no
 * connection left. This follows a catalogue's services, and finds the ports on which that happens.
 */
import ipaddr from "ipaddr.js";
import type { Catalogue, HostGroup, ServedService, ViewContext } from "./served_service.ts";
import { endpointPort } from "./shared/group_endpoints.ts";
import { protocolClass } from "./shared/names.ts";
import { isDottedQuad } from "./shared/resolve_endpoints.ts";
import { destinations, isHidden } from "./shared/served_parts.ts";

/** Whether a connection to `address` arrives at a listener on `bind`. Envoy prefers IPv4 for names. */
export function reachesBind(address: string, bind: string): boolean {
  const dialled = address === "0.0.0.0" || /^localhost\.?$/i.test(address) ? "127.0.0.1" : address;
  if (bind === "0.0.0.0") return dialled.startsWith("127.") && isDottedQuad(dialled);
  if (!bind.includes(":") || !dialled.includes(":")) return dialled === bind;
  if (!ipaddr.IPv6.isValid(dialled)) return false;
  const [one, other] = [dialled, bind].map((text) => ipaddr.IPv6.parse(text).toString())
    .map((text) => text === "::" ? "::1" : text);
  return one === other;
}

export class OwnListeners {
  /** By port, the number of listeners' users, and of endpoints at the listeners' address. */
  readonly #listening = new Map<number, number>();
  readonly #dialled = new Map<number, number>();
  #base: ViewContext | undefined;
  #context: ViewContext | undefined;

  /**
   * Takes the services of the last call and their changes, where undefined is a removal. Returns
   * `base` with its `loopingPorts`, as the same object while neither changes.
   */
  update(
    base: ViewContext,
    before: Catalogue["services"],
    changes: ReadonlyMap<string, ServedService | undefined>,
  ): ViewContext {
    if (base !== this.#base) {
      this.#base = this.#context = base;
      this.#listening.clear();
      this.#dialled.clear();
      for (const served of before.values()) this.#count(served, 1);
    }
    for (const [key, served] of changes) {
      this.#count(before.get(key), -1);
      this.#count(served, 1);
    }
    const loopingPorts = this.#dialled.keys().filter((port) => this.#listening.has(port)).toArray()
      .sort((a, b) => a - b);
    const isSame = loopingPorts.join() === (this.#context!.loopingPorts ?? []).join();
    return isSame ? this.#context! : this.#context = { ...base, loopingPorts };
  }

  #count(served: ServedService | undefined, change: number): void {
    if (served === undefined) return;
    for (const group of [served, ...served.otherGroups ?? []]) this.#countGroup(group, change);
  }

  #countGroup({ service, clustersOnly }: HostGroup, change: number): void {
    if (isHidden(service)) return;
    const { bind, portOffset } = this.#base!.envoy;
    const local = destinations(service).flatMap(({ endpoints }) =>
      endpoints.filter(({ address }) => reachesBind(address, bind))
    );
    for (const port of service.ports.filter((one) => protocolClass(one) !== "udp")) {
      if (!clustersOnly) add(this.#listening, port.number + portOffset, change);
      for (const endpoint of local) add(this.#dialled, endpointPort(endpoint, port) ?? 0, change);
    }
  }
}

function add(counts: Map<number, number>, port: number, change: number): void {
  const count = (counts.get(port) ?? 0) + change;
  if (count === 0) counts.delete(port);
  else counts.set(port, count);
}

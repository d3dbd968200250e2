/** Recognizes an endpoint in another version of its service, whose name, ports or check may differ. */
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";

interface Served {
  readonly endpoint: Endpoint;
  readonly ports: Service["ports"];
}

export class ServedEndpoints {
  readonly #byAddress = new Multimap<Served>();

  get isEmpty(): boolean {
    return this.#byAddress.size === 0;
  }

  add(endpoint: Endpoint, { ports }: Service): void {
    this.#byAddress.add(endpoint.address, { endpoint, ports });
  }

  /** Instances at one address are told apart by their own numbers for the ports that both have. */
  has(endpoint: Endpoint, { ports }: Service): boolean {
    return this.#byAddress.get(endpoint.address).values().some((served) =>
      ports.every(({ name, number, targetPort = number }) => {
        const numberAt = ({ ports }: Endpoint): number =>
          Object.hasOwn(ports, name) ? ports[name]! : targetPort;
        const isShared = served.ports.some((port) => port.name === name);
        return !isShared || numberAt(served.endpoint) === numberAt(endpoint);
      })
    );
  }
}

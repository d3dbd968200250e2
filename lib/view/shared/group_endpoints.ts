/** Groups a port's endpoints by locality and priority, and computes xDS weights and draining. */
import ipaddr from "ipaddr.js";
import type { Endpoint, Service, ServicePort } from "../../model/service.ts";
import { formatHostPort } from "../../base/host_port.ts";
import type { Locality } from "../../wire/messages.ts";

/** The network address of an endpoint. */
export type EndpointAddress =
  | { readonly kind: "socket"; readonly address: string; readonly port: number }
  /** A Unix domain socket. A leading `@` marks an abstract socket. */
  | { readonly kind: "pipe"; readonly path: string };

export interface WeightedEndpoint {
  readonly place: EndpointAddress;
  /** At least 1. */
  readonly weight: number;
  /** Whether the endpoint should receive no new traffic. */
  readonly draining: boolean;
}

/** A non-empty group of endpoints with the same locality and priority. */
export interface EndpointGroup {
  readonly locality: Locality;
  /** 0 is the highest priority. Priorities are contiguous. */
  readonly priority: number;
  /** Sum of the endpoints' weights. The total over all groups is below 2^32. */
  readonly weight: number;
  readonly endpoints: readonly WeightedEndpoint[];
}

export interface GroupedEndpoints {
  /** Sorted by priority, then by locality. */
  readonly groups: readonly EndpointGroup[];
  /** Addresses (`host:port`) listed more than once. The first occurrence is used. */
  readonly repeated: readonly string[];
  /**
   * Whether draining was ignored because it would leave no endpoints, or a fraction below the
   * service's `minHealthy`.
   */
  readonly drainIgnored: boolean;
}

/** The largest sum of weights. The sums within a locality and across localities are 32-bit. */
const MAX_WEIGHT = 2 ** 32 - 1;

/** Groups the endpoints that serve a port. */
export function groupEndpoints(
  service: Service,
  port: ServicePort,
  endpoints: readonly Endpoint[] = service.endpoints,
): GroupedEndpoints {
  const repeated: string[] = [];
  const seen = new Set<string>();
  const listed: { readonly endpoint: Endpoint; readonly place: EndpointAddress }[] = [];
  for (const endpoint of endpoints) {
    const place = addressOf(endpoint, port);
    if (place === undefined) continue;
    const text = addressKey(place);
    if (seen.has(text)) repeated.push(text);
    else listed.push({ endpoint, place });
    seen.add(text);
  }
  const draining = listed.filter(({ endpoint }) => endpoint.drain === true).length;
  const healthy = listed.length === 0 ? 1 : (listed.length - draining) / listed.length;
  // As for Istio sinks, draining never removes the last endpoint.
  const drainIgnored = draining > 0 && (healthy === 0 || healthy < (service.minHealthy ?? 0));
  const weigh = weightScaler(listed.map(({ endpoint }) => endpoint.weight ?? 1));
  const groups = new LocalityGroups(service.failover ?? []);
  for (const { endpoint, place } of listed) {
    groups.add(endpoint.locality, {
      place,
      weight: weigh(endpoint.weight ?? 1),
      draining: endpoint.drain === true && !drainIgnored,
    });
  }
  return { groups: groups.sorted(), repeated: [...new Set(repeated)], drainIgnored };
}

/** Returns undefined if the endpoint lists its ports and this one is not among them. */
function addressOf(endpoint: Endpoint, port: ServicePort): EndpointAddress | undefined {
  const { address } = endpoint;
  if (address.startsWith("unix://")) return { kind: "pipe", path: address.slice(7) };
  const number = endpointPort(endpoint, port);
  return number === undefined ? undefined : { kind: "socket", address, port: number };
}

/** Returns undefined if the endpoint lists its ports and this one is not among them. */
export function endpointPort({ ports }: Endpoint, port: ServicePort): number | undefined {
  if (Object.hasOwn(ports, port.name)) return ports[port.name];
  return Object.keys(ports).length > 0 ? undefined : port.targetPort ?? port.number;
}

/** Returns the canonical form of an address. */
function addressKey(place: EndpointAddress): string {
  if (place.kind === "pipe") return `unix://${place.path}`;
  const { address, port } = place;
  const host = ipaddr.IPv6.isValid(address) ? ipaddr.IPv6.parse(address).toString() : address;
  return formatHostPort(host.toLowerCase(), port);
}

/** Returns a function that scales weights down if their sum would overflow. */
function weightScaler(weights: readonly number[]): (weight: number) => number {
  const sum = weights.reduce((total, weight) => total + weight, 0);
  if (sum <= MAX_WEIGHT) return (weight) => weight;
  const factor = (MAX_WEIGHT - weights.length) / sum;
  return (weight) => Math.max(1, Math.floor(weight * factor));
}

/** Groups endpoints by locality. */
class LocalityGroups {
  readonly #failover: readonly string[];
  readonly #byLocality = new Map<string, WeightedEndpoint[]>();

  constructor(failover: readonly string[]) {
    this.#failover = failover;
  }

  add(locality: string, endpoint: WeightedEndpoint): void {
    const text = localityText(localityOf(locality));
    const group = this.#byLocality.get(text);
    if (group === undefined) this.#byLocality.set(text, [endpoint]);
    else group.push(endpoint);
  }

  sorted(): EndpointGroup[] {
    const ranked = [...this.#byLocality]
      .map(([text, endpoints]) => ({ text, endpoints, rank: rankOf(text, this.#failover) }))
      .sort((a, b) => a.rank - b.rank || (a.text < b.text ? -1 : 1));
    const ranks = [...new Set(ranked.map(({ rank }) => rank))];
    return ranked.map(({ text, endpoints, rank }) => ({
      locality: localityOf(text),
      priority: ranks.indexOf(rank),
      weight: endpoints.reduce((sum, { weight }) => sum + weight, 0),
      endpoints,
    }));
  }
}

/** Returns the index of the first failover entry with the locality. Unlisted ones rank last. */
function rankOf(locality: string, failover: readonly string[]): number {
  const index = failover.findIndex((entry) => `${locality}/`.startsWith(`${entry}/`));
  return index < 0 ? failover.length : index;
}

/** Parses `region/zone/subzone`. Trailing segments are optional. */
function localityOf(text: string): Locality {
  const [region = "", zone = "", ...rest] = text.split("/");
  return { region, zone, subZone: rest.join("/") };
}

function localityText({ region, zone, subZone }: Locality): string {
  return [region, zone, subZone].join("/").replace(/\/+$/, "");
}

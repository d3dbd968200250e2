/**
 * How traffic to each host is directed, read from the VirtualServices and DestinationRules of a
 * snapshot, our own and those of other sources.
 *
 * Of several VirtualServices for a service the first counts: one that names a host of it goes before one
 * with a wildcard, then one for the client's namespace alone before one that is exported there by name
 * and before what is for all, then the oldest. Of DestinationRules those of the client's namespace go
 * first, then those of the service's, of the root namespace, of others; of each the most exact, then the
 * oldest. All that is as Istio has it, save that there what is of others does not count. The
 * subsets of several DestinationRules are put together, of two with one name the first counts. What is
 * said of connections to a host is that of the first DestinationRule for it, as Istio has it: of several
 * for one host that of the first that says anything.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { isSeenBy } from "../../model/audience.ts";
import type { Service } from "../../model/service.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { TrafficPolicy } from "../../wire/messages.ts";
import type { ClientPlace } from "../client_place.ts";
import { type Destination, destinationRuling, routesRuling } from "./rule_objects.ts";
import { HostRuleIndex, namespaceOf, type Ruling, type Standpoint } from "./host_rule_index.ts";
import { ROOT_NAMESPACE } from "./sidecars.ts";
import type { Traffic, ViewContext } from "../served_service.ts";
import type { HostPolicies } from "./traffic_policies.ts";
import { covers, type VirtualRoutes } from "./virtual_routes.ts";

/** Traffic that is not directed in any way. */
export const PLAIN_TRAFFIC: Traffic = { subsets: new Map(), http: [], streams: [], unserved: [] };

/**
 * How an object stands to a service: its routes or subsets are followed, or those of another go before
 * it, be it for the same host (`overruled`) or because it is for a wildcard that is wider (`wider`).
 */
export interface RuleStanding {
  readonly kind: "VirtualService" | "DestinationRule";
  /** `namespace/name`. */
  readonly name: string;
  readonly standing: "followed" | "overruled" | "wider";
}

/** Knows the rules of the snapshot taken last. */
export class TrafficRules {
  readonly #routes: HostRuleIndex<VirtualRoutes>;
  readonly #destinations: HostRuleIndex<Destination>;

  /** `client`: for clients at this place alone; absent: for those that say nothing of where they are. */
  constructor(client?: ClientPlace) {
    this.#routes = new HostRuleIndex<VirtualRoutes>({
      parse: (resource, context) => routesRuling(resource, context, client),
      distance: audienceDistance,
      nearerFirst: false,
    }, client?.namespace);
    this.#destinations = new HostRuleIndex<Destination>({
      parse: (resource, context) => destinationRuling(resource, context, client),
      distance: homeDistance,
      nearerFirst: true,
    }, client?.namespace);
  }

  /** Takes the rules of these collections; gives the hosts of which the rules changed. */
  take(collections: ReadonlyMap<string, Collection>, context: ViewContext): string[] {
    return [
      ...this.#routes.take(collections.get("VirtualService"), context),
      ...this.#destinations.take(collections.get("DestinationRule"), context),
    ];
  }

  /** The hosts that VirtualServices are for, perhaps wildcards. */
  ruledHosts(): Iterable<string> {
    return this.#routes.hosts();
  }

  /** The objects that say something of this service's hosts, in the order in which they count. */
  standings(service: Service): readonly RuleStanding[] {
    const [first, ...others] = this.#routes.of(service);
    const routes = first === undefined ? [] : [first, ...others].map((one): RuleStanding => ({
      kind: "VirtualService",
      name: one.name,
      standing: one === first
        ? "followed"
        : one.hosts.some((host) => rivals(host, first, service))
        ? "overruled"
        : "wider",
    }));
    const destinations = this.#destinations.of(service).map(({ name }): RuleStanding => ({
      kind: "DestinationRule",
      name,
      standing: "followed",
    }));
    return [...routes, ...destinations];
  }

  /** How traffic to this service is directed. */
  of(service: Pick<Service, "hosts" | "namespace">): Traffic {
    const [routes, ...others] = this.#routes.of(service);
    const destinations = this.#destinations.of(service);
    if (routes === undefined && destinations.length === 0) return PLAIN_TRAFFIC;
    const { subsets, policies: ofSubsets, lost } = subsetsOf(destinations);
    const { policies, lost: lostPolicies } = policiesOf(service, destinations, ofSubsets);
    const { http, streams, unserved } = routes?.content ?? PLAIN_TRAFFIC;
    const losers = others.filter(({ hosts }) =>
      hosts.some((host) => rivals(host, routes!, service))
    );
    const overruled = [
      ...losers.map(({ name }) =>
        `VirtualService ${name} is not, since ${routes!.name} goes before it`
      ),
      ...lost,
      ...lostPolicies,
    ];
    return {
      subsets,
      http,
      streams,
      ...(routes === undefined ? {} : { virtualService: routes.name, ruled: routes.hosts }),
      ...(policies === undefined ? {} : { policies }),
      unserved: [
        ...unserved.map((what) => `${what} (VirtualService ${routes?.name})`),
        ...destinations.flatMap(({ name, content }) =>
          content.unserved.map((what) => `${what} (DestinationRule ${name})`)
        ),
      ],
      ...(overruled.length === 0 ? {} : { overruled }),
    };
  }
}

/** What is for the client's own namespace alone, then what is exported to it by name, then what is for all. */
function audienceDistance(
  { name, exportTo }: Ruling<unknown>,
  { client, service }: Standpoint,
): number {
  if (exportTo.length === 0 || exportTo.includes("*")) return 2;
  const namespace = namespaceOf(name);
  const viewer = client ?? service;
  if (!isSeenBy({ namespace, exportTo }, viewer)) return 3;
  return namespace === viewer ? 0 : 1;
}

/** What is for the very client, then what is of its namespace, then of the service's, then of the root's. */
function homeDistance(
  { name, content }: Ruling<Destination>,
  { client, service }: Standpoint,
): number {
  if (content.selective && client !== undefined) return -1;
  const at = [client ?? service, service, ROOT_NAMESPACE].indexOf(namespaceOf(name));
  return at < 0 ? 3 : at;
}

/** Whether an object for this host is for what that one rules. A wildcard that is wider than it is meant for others. */
function rivals(
  host: string,
  { hosts }: Ruling<unknown>,
  service: Pick<Service, "hosts">,
): boolean {
  return service.hosts.includes(host) || hosts.includes(host);
}

/** The subsets of these objects, in the order of names, and which were there already with other labels. */
function subsetsOf(destinations: readonly Ruling<Destination>[]) {
  const found = new Map<string, { labels: Readonly<Record<string, string>>; of: string }>();
  const policies = new Map<string, TrafficPolicy>();
  const lost: string[] = [];
  for (const { name: of, content } of destinations) {
    for (const { name, labels, trafficPolicy } of content.subsets) {
      const first = found.get(name);
      if (first === undefined) {
        found.set(name, { labels, of });
        if (trafficPolicy !== undefined) policies.set(name, trafficPolicy);
      } else if (!isDeepStrictEqual(first.labels, labels)) {
        lost.push(
          `subset ${name} of DestinationRule ${of} is not, since ${first.of} goes before it`,
        );
      }
    }
  }
  const sorted = [...found].sort(([a], [b]) => (a < b ? -1 : 1));
  return { subsets: new Map(sorted.map(([name, { labels }]) => [name, labels])), policies, lost };
}

/** What is said of connections to each host of the service, and whose word is not followed for any. */
function policiesOf(
  { hosts }: Pick<Service, "hosts">,
  destinations: readonly Ruling<Destination>[],
  subsets: ReadonlyMap<string, TrafficPolicy>,
): { readonly policies?: ReadonlyMap<string, HostPolicies>; readonly lost: readonly string[] } {
  const saying = destinations.filter(({ content }) => content.trafficPolicy !== undefined);
  if (saying.length === 0 && subsets.size === 0) return { lost: [] };
  const policies = new Map<string, HostPolicies>();
  const followed = new Set<string>();
  const before = new Map<string, string>();
  for (const host of hosts) {
    const mine = destinations.filter((one) => covers(one.hosts[0]!, host));
    const first = mine[0];
    const voice = saying.find((one) => first !== undefined && isBeside(one, first));
    for (const one of saying) if (mine.includes(one)) before.set(one.name, (voice ?? first)!.name);
    if (voice !== undefined) followed.add(voice.name);
    const whole = voice?.content.trafficPolicy;
    policies.set(host, {
      of: voice?.name ?? "",
      subsets,
      ...(whole === undefined ? {} : { whole }),
    });
  }
  const lost = [...before].filter(([name]) => !followed.has(name)).map(([name, first]) =>
    `the trafficPolicy of DestinationRule ${name} is not, since ${first} goes before it`
  );
  return { policies, lost };
}

/** Whether Istio would make one of these two: they are for the same host, of the same namespace. */
function isBeside(one: Ruling<Destination>, other: Ruling<Destination>): boolean {
  return one.hosts[0] === other.hosts[0] && namespaceOf(one.name) === namespaceOf(other.name);
}

/**
 * Derives the traffic rules of each host from a snapshot's local and remote VirtualServices and
 * DestinationRules.
 *
 * Among the VirtualServices of a host, an exact host ranks before a wildcard. Next,
 * one that is private to the client's namespace ranks before one exported to it by name, and then
 * one exported to all. The oldest wins ties.
 *
 * DestinationRules rank by namespace: the client's, the service's, the root namespace, then any
 * other. Next comes the most specific host, then the oldest. Istio ignores rules from other
 * namespaces. Here they add subsets, and policies too if the client's namespace is unknown.
 *
 * Subsets from several DestinationRules are merged, and the first of each name wins. As in Istio, a
 * host's traffic policy comes from its first DestinationRule. If that namespace has several for the
 * same host, the first that sets a policy wins.
 */
import { isDeepStrictEqual } from "node:util";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { Relation } from "../../../base/util/indexes/relation.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { isVisibleTo } from "../../../base/model/audience.ts";
import type { Service } from "../../../base/model/service.ts";
import { searchedNamespaces } from "../../convert/analysis/applied_rules.ts";
import type { Collection } from "../../snapshot/collection.ts";
import type { TrafficPolicy } from "../../../base/wire/messages.ts";
import { mayCarryHttp } from "../shared/names.ts";
import { type CombinedRoutes, combineRoutes } from "./combined_routes.ts";
import { routeHosts } from "./route_hosts.ts";
import {
  type DestinationRuleContent,
  parseDestinationRule,
  parseVirtualService,
} from "./rule_objects.ts";
import { type HostRule, HostRuleIndex, type RuleContext } from "./host_rule_index.ts";
import type { SidecarScope } from "./sidecars.ts";
import type { Traffic, ViewContext } from "../served_service.ts";
import type { HostPolicies } from "./traffic_policies.ts";
import { type VirtualRoutes } from "./virtual_routes.ts";
import { streamTargets } from "../shared/streams.ts";
import type { FieldOmission, Omission, RuleOrigin } from "./omission.ts";
import { covers } from "../../../base/model/wildcard.ts";

/** The traffic of a service that has no rules. */
export const PLAIN_TRAFFIC: Traffic = { subsets: new Map(), http: [], streams: [], unserved: [] };

/**
 * Whether an object takes effect for a service. It is either `followed`, `overruled` by another
 * object for the same host, or skipped because its wildcard is `wider` than the winner's host.
 */
export interface RuleStatus {
  readonly kind: "VirtualService" | "DestinationRule";
  /** `namespace/name`. */
  readonly name: string;
  readonly standing: "followed" | "overruled" | "wider";
  /** Set if the object has only HTTP routes, and no port of the service carries HTTP. */
  readonly noHttpPort?: true;
}

/** The hosts to find rules for. Without `ports`, HTTP is served on port 80. */
type Subject = Pick<Service, "hosts" | "namespace"> & Partial<Pick<Service, "ports">>;

/** The hosts affected by an update of the rules. */
export interface RuleChanges {
  /** The hosts whose rules changed, including wildcards. */
  readonly hosts: readonly string[];
  /** The hosts for which {@link TrafficRules.isDestination} may have changed. */
  readonly destinations: readonly string[];
}

/** Indexes the traffic rules of the latest snapshot. */
export class TrafficRules {
  readonly #routes: HostRuleIndex<VirtualRoutes>;
  readonly #destinations: HostRuleIndex<DestinationRuleContent>;
  readonly #client: string | undefined;
  /** The hosts that each VirtualService leads to. Tracked only with a scope, which they extend. */
  readonly #routeTargets = new Relation();
  readonly #changedTargets: string[] = [];

  /** Without a scope, evaluates rules for clients that report no namespace or labels. */
  constructor(scope?: SidecarScope) {
    const client = scope?.client;
    this.#client = client?.namespace;
    const imports = scope?.importsRoutes ?? scope?.sees ?? (() => true);
    this.#routes = new HostRuleIndex<VirtualRoutes>({
      parse: (resource, context, find) =>
        parseVirtualService(resource, context, client, find, imports),
      distance: exportDistance,
      distanceFirst: false,
      onChange: (name, rule) => {
        const hosts = scope && rule ? routeHosts(rule.content) : [];
        for (const host of this.#routeTargets.set(name, hosts)) this.#changedTargets.push(host);
      },
    }, client?.namespace);
    this.#destinations = new HostRuleIndex<DestinationRuleContent>({
      parse: (resource, context) => parseDestinationRule(resource, context, client),
      distance: namespaceDistance,
      distanceFirst: true,
    }, client?.namespace);
  }

  /** Applies the current collections. */
  update(collections: ReadonlyMap<string, Collection>, context: ViewContext): RuleChanges {
    const hosts = [
      ...this.#routes.update(collections.get("VirtualService"), context),
      ...this.#destinations.update(collections.get("DestinationRule"), context),
    ];
    return { hosts, destinations: this.#changedTargets.splice(0) };
  }

  /** The VirtualServices, by name and by host. */
  get virtualServices(): Pick<HostRuleIndex<unknown>, "names" | "naming" | "hostsOf"> {
    return this.#routes;
  }

  /** Whether a VirtualService of the clients routes or mirrors to the host. Needs a scope. */
  isDestination(host: string): boolean {
    return this.#routeTargets.has(host);
  }

  /** Returns the objects that match a service's hosts. One that any host follows is `followed`. */
  statuses(service: Service): readonly RuleStatus[] {
    const all = service.hosts.flatMap((host) => this.#statuses({ ...service, hosts: [host] }));
    const byObject = Map.groupBy(all, ({ kind, name }) => `${kind} ${name}`);
    const best = Array.from(
      byObject.values(),
      (same) => same.find(({ standing }) => standing === "followed") ?? same[0]!,
    );
    return ["VirtualService", "DestinationRule"].flatMap((kind) =>
      best.filter((one) => one.kind === kind)
    );
  }

  #statuses(service: Service): readonly RuleStatus[] {
    const all = this.#routes.of(service);
    const followed = all.length === 0 ? undefined : this.#combine(all, service).followed;
    const hasHttpPort = service.ports.some(mayCarryHttp);
    const routes = all.map((one): RuleStatus => ({
      kind: "VirtualService",
      name: one.name,
      standing: followed!.has(one)
        ? "followed"
        : conflictsWith(one, all[0]!, service)
        ? "overruled"
        : "wider",
      ...(!hasHttpPort && one.content.http.length > 0 && one.content.streams.length === 0 &&
        { noHttpPort: true }),
    }));
    const destinations = this.#destinations.of(service).map(({ name }): RuleStatus => ({
      kind: "DestinationRule",
      name,
      standing: "followed",
    }));
    return [...routes, ...destinations];
  }

  /**
   * Returns a key that is equal for hosts whose rules have the same effect. The names of
   * DestinationRules are left out, because a service with `subsets` has one for each host.
   */
  effectOn(host: string, { namespace, ports }: Service): string {
    const traffic = this.of({ hosts: [host], namespace, ports });
    const { virtualService, http, streams, subsets, policies } = traffic;
    const policy = policies?.get(host);
    const destinations = [[...subsets], policy?.whole ?? null, [...policy?.subsets ?? []]];
    // Hosts with the same TLS routes can still match different ones by their SNI names.
    const matched = ports.map((port) => streamTargets({ hosts: [host] }, traffic, port) ?? null);
    return canonicalJson([virtualService ?? null, http, streams, matched, destinations]);
  }

  /** Returns the traffic rules for hosts that have the same {@link effectOn}. */
  of(service: Subject): Traffic {
    const routes = this.#routes.of(service);
    const destinations = this.#destinations.of(service);
    if (routes.length === 0 && destinations.length === 0) return PLAIN_TRAFFIC;
    const { subsets, policies: ofSubsets, lost } = subsetsOf(destinations);
    const near = destinations.filter((rule) => !this.#isForOtherClients(rule, service));
    const { policies, lost: lostPolicies } = policiesOf(service, near, ofSubsets);
    const { unserved, overruled: lostRoutes = [], ...routing } = this.#routing(routes, service);
    const overruled = [...lostRoutes, ...lost, ...lostPolicies];
    return {
      ...routing,
      subsets,
      ...(policies === undefined ? {} : { policies }),
      unserved: [
        ...unserved,
        ...destinations.flatMap((rule) => omissionsOf("DestinationRule", rule)),
      ],
      ...(overruled.length === 0 ? {} : { overruled }),
    };
  }

  /** Returns the traffic that the VirtualServices define. `all` is in order of precedence. */
  #routing(all: readonly HostRule<VirtualRoutes>[], service: Subject): Traffic {
    const [first] = all;
    if (first === undefined) return PLAIN_TRAFFIC;
    const { http, streams, followed, overridden } = this.#combine(all, service);
    const overruled = all.flatMap((one): Omission[] => {
      const by = overridden.get(one) ?? (followed.has(one) ? undefined : first);
      if (by === undefined || !conflictsWith(one, first, service)) return [];
      return [{
        text: `VirtualService ${one.name} is overridden by ${by.name}`,
        origin: { kind: "VirtualService", name: one.name, path: ["hosts"] },
      }];
    });
    const unserved = [...followed].flatMap((rule) => omissionsOf("VirtualService", rule));
    const named = { virtualService: first.name, ruleKey: first.hosts };
    return { ...PLAIN_TRAFFIC, http, streams, ...named, unserved, overruled };
  }

  #combine(all: readonly HostRule<VirtualRoutes>[], service: Subject): CombinedRoutes {
    // Of the VirtualServices that match by wildcard, only the first can give HTTP routes.
    const http = all.filter(({ hosts }, index) =>
      index === 0 || hosts.some((host) => !host.startsWith("*") && service.hosts.includes(host))
    );
    const streams = all.length === 1 ? all : this.#routes.of(service, true);
    const ports = service.ports?.filter(mayCarryHttp).map(({ number }) => number) ?? [80];
    return combineRoutes({ http, streams }, ports);
  }

  /** Whether the rule is in a namespace that Istio does not search for these clients. */
  #isForOtherClients(rule: HostRule<DestinationRuleContent>, { namespace }: Subject): boolean {
    const client = this.#client;
    return client !== undefined &&
      namespaceDistance(rule, { client, service: namespace }) === OTHER_NAMESPACE;
  }
}

/** Returns the parts of a rule that no client gets, and names the rule in each. */
function omissionsOf(
  kind: RuleOrigin["kind"],
  { name, content }: HostRule<{ readonly unserved: readonly FieldOmission[] }>,
): Omission[] {
  return content.unserved.map(({ text, path }) => ({
    text: `${text} (${kind} ${name})`,
    origin: { kind, name, path },
  }));
}

/** The distance of a DestinationRule outside the client's, service's and root namespaces. */
const OTHER_NAMESPACE = 3;

/** Ranks objects: private to the client's namespace, exported to it by name, exported to all. */
function exportDistance(
  { name, exportTo }: HostRule<unknown>,
  { client, service }: RuleContext,
): number {
  if (exportTo.length === 0 || exportTo.includes("*")) return 2;
  const namespace = namespaceOf(name);
  const viewer = client ?? service;
  if (!isVisibleTo({ namespace, exportTo }, viewer)) return 3;
  return namespace === viewer ? 0 : 1;
}

/**
 * Ranks rules that select the client first, then those in the client's namespace, the service's
 * namespace and the root namespace.
 */
function namespaceDistance(
  { name, content }: HostRule<DestinationRuleContent>,
  { client, service }: RuleContext,
): number {
  if (content.selective && client !== undefined) return -1;
  const at = searchedNamespaces({ caller: client ?? service, service }).indexOf(namespaceOf(name));
  return at < 0 ? OTHER_NAMESPACE : at;
}

/**
 * Whether a rule conflicts with the winning rule. A wider wildcard does not, because it is meant
 * for other services.
 */
function conflictsWith(
  { hosts }: HostRule<unknown>,
  winner: HostRule<unknown>,
  service: Pick<Service, "hosts">,
): boolean {
  return hosts.some((host) => service.hosts.includes(host) || winner.hosts.includes(host));
}

/** Merges and sorts subsets by name. `lost` describes duplicate names with different labels. */
function subsetsOf(destinations: readonly HostRule<DestinationRuleContent>[]) {
  const found = new Map<string, { labels: Readonly<Record<string, string>>; of: string }>();
  const policies = new Map<string, TrafficPolicy>();
  const lost: Omission[] = [];
  for (const { name: of, content } of destinations) {
    for (const { name, labels, trafficPolicy } of content.subsets) {
      const first = found.get(name);
      if (first === undefined) {
        found.set(name, { labels, of });
        if (trafficPolicy !== undefined) policies.set(name, trafficPolicy);
      } else if (!isDeepStrictEqual(first.labels, labels)) {
        lost.push({
          text: `subset ${name} of DestinationRule ${of} is overridden by ${first.of}`,
          origin: { kind: "DestinationRule", name: of, subset: name, path: [] },
        });
      }
    }
  }
  const sorted = [...found].sort(([a], [b]) => (a < b ? -1 : 1));
  return { subsets: new Map(sorted.map(([name, { labels }]) => [name, labels])), policies, lost };
}

/** Returns the traffic policies of each host. `lost` describes policies that apply to no host. */
function policiesOf(
  { hosts }: Pick<Service, "hosts">,
  destinations: readonly HostRule<DestinationRuleContent>[],
  subsets: ReadonlyMap<string, TrafficPolicy>,
): { readonly policies?: ReadonlyMap<string, HostPolicies>; readonly lost: readonly Omission[] } {
  const withPolicy = destinations.filter(({ content }) => content.trafficPolicy !== undefined);
  if (withPolicy.length === 0 && subsets.size === 0) return { lost: [] };
  const policies = new Map<string, HostPolicies>();
  const followed = new Set<string>();
  const before = new Map<string, string>();
  for (const host of hosts) {
    const applicable = destinations.filter((one) => covers(one.hosts[0]!, host));
    const first = applicable[0];
    const winner = withPolicy.find((one) => first !== undefined && isMergedWith(one, first));
    for (const one of withPolicy) {
      if (applicable.includes(one)) before.set(one.name, (winner ?? first)!.name);
    }
    if (winner !== undefined) followed.add(winner.name);
    const whole = winner?.content.trafficPolicy;
    policies.set(host, {
      of: winner?.name ?? "",
      subsets,
      ...(whole === undefined ? {} : { whole }),
    });
  }
  const ignored = [...before].filter(([name]) => !followed.has(name));
  const lost = ignored.map(([name, first]): Omission => ({
    text: `the trafficPolicy of DestinationRule ${name} is overridden by ${first}`,
    origin: { kind: "DestinationRule", name, path: ["trafficPolicy"] },
  }));
  return { policies, lost };
}

/** Whether Istio would merge the two rules, which it does for the same host and namespace. */
function isMergedWith(
  one: HostRule<DestinationRuleContent>,
  other: HostRule<DestinationRuleContent>,
): boolean {
  return one.hosts[0] === other.hosts[0] && namespaceOf(one.name) === namespaceOf(other.name);
}

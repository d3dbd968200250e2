/** Indexes where VirtualServices send traffic, and for which callers. */
import { Multimap } from "../../../base/util/indexes/multimap.ts";
import { type AnalysedObject, type DestinationFact, type Facts, fullName } from "./facts.ts";
import { ROOT_NAMESPACE } from "./policy_index.ts";

export const MESH = "mesh";

/** Bounds the gateways per VirtualService and the subsets per host, to keep the rules linear. */
const MAX_CONSIDERED = 16;

/** A destination and the callers that are sent to it. */
export interface Flow {
  /** The VirtualService that has the route. */
  readonly member: AnalysedObject;
  readonly target: DestinationFact;
  /** `namespace/name`, or {@link MESH} for sidecars. */
  readonly gateway: string;
  /** Whether the callers stay on the host and port that they asked for. */
  readonly isDirect: boolean;
}

export class RouteIndex {
  readonly flows: Flow[] = [];
  /** The hosts that have HTTP routes in sidecars. */
  readonly #routed = new Set<string>();
  /** `HOST PORT` of every destination. PORT is `*` if the route names none. */
  readonly #destinations = new Set<string>();
  /** The same for routes that lead to a port with plaintext, whatever its protocol. */
  readonly #plaintext = new Set<string>();
  readonly #subsets = new Multimap();

  constructor(members: readonly AnalysedObject[]) {
    const roots = rootsOfDelegates(members);
    for (const member of members) {
      if (member.facts.route === undefined) continue;
      const isDelegate = member.facts.route.hosts.length === 0;
      const root = isDelegate ? roots.get(fullName(member.facts)) : member.facts;
      if (root !== undefined) this.#add(member, root);
    }
  }

  #add(member: AnalysedObject, root: Facts): void {
    const hosts = new Set(root.route!.hosts.map(({ text }) => text));
    const bound = root.route!.gateways.slice(0, MAX_CONSIDERED).map(({ text }) => text);
    let routesHttp = false;
    for (const target of member.facts.route!.targets) {
      const { host, port, subset, path: [type], gateways } = target;
      if (subset !== "") this.#subsets.add(host, subset);
      for (const gateway of bound.filter((one) => gateways?.includes(one) ?? true)) {
        const isDirect = gateway === MESH && port === undefined && hosts.has(host);
        this.flows.push({ member, target, gateway, isDirect });
        this.#destinations.add(`${host} ${port ?? "*"}`);
        if (type !== "tls" && !isDirect) this.#plaintext.add(`${host} ${port ?? "*"}`);
        routesHttp ||= type === "http" && gateway === MESH;
      }
    }
    if (routesHttp) hosts.forEach((host) => this.#routed.add(host));
  }

  /** Whether the requests for an HTTP port are routed elsewhere, so that nothing dials it. */
  isBypassed(host: string, port: number): boolean {
    return this.#routed.has(host) && !hasPort(this.#destinations, host, port);
  }

  /** Whether a route sends plaintext from another port, host or a gateway to this port. */
  getsPlaintext(host: string, port: number): boolean {
    return hasPort(this.#plaintext, host, port);
  }

  /** Returns the subsets of a host that routes lead to, after "" for the whole service. */
  subsetsOf(host: string): string[] {
    return ["", ...this.#subsets.get(host).values().take(MAX_CONSIDERED)];
  }
}

function hasPort(destinations: ReadonlySet<string>, host: string, port: number): boolean {
  return destinations.has(`${host} ${port}`) || destinations.has(`${host} *`);
}

/** Returns one VirtualService that delegates to each `namespace/name`. */
function rootsOfDelegates(members: readonly AnalysedObject[]): Map<string, Facts> {
  const roots = new Map<string, Facts>();
  for (const { facts } of members) {
    for (const { text } of facts.route?.delegates ?? []) roots.set(text, facts);
  }
  return roots;
}

/**
 * Returns the namespaces in which a gateway's pods may run, the most likely first. That is the
 * Gateway's own, but a selector reaches across namespaces, and often names a default gateway.
 */
export function namespacesOfGateway(name: string, byName: ReadonlyMap<string, Facts>): string[] {
  const namespace = name.slice(0, name.indexOf("/"));
  const label = byName.get(`Gateway ${name}`)?.gateway?.selector["istio"];
  const isDefault = label === "ingressgateway" || label === "egressgateway";
  return isDefault && namespace !== ROOT_NAMESPACE ? [ROOT_NAMESPACE, namespace] : [namespace];
}

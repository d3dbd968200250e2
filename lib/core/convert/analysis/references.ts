/** Rules for unknown Gateways, hosts a Gateway does not serve, and selectors that match nothing. */
import { coveringHosts } from "./visibility_index.ts";
import { quote } from "../rules/names.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import type { AnalysedObject, Facts, GatewayFacts, SpecString } from "./facts.ts";
import { formatLabels } from "./label_index.ts";
import type { AnalysisIndex } from "./analysis_index.ts";

const unknownGateway: AnalysisRule = {
  id: "pinnace/unknown-gateway",
  severity: "warning",
  reads: ["route", "gateway"],
  check: (objects, report) => {
    for (const [member, { text, path }, gateway] of gatewaysOf(objects)) {
      if (gateway !== undefined) continue;
      const hint = text.startsWith(`${member.facts.namespace}/`)
        ? "use namespace/name for a Gateway in another namespace"
        : "correct the name unless the Gateway is defined in the cluster";
      report(member, () => ({ path, message: `unknown Gateway ${text}`, hint }));
    }
  },
};

const hostNotInGateway: AnalysisRule = {
  id: "pinnace/host-not-in-gateway",
  severity: "warning",
  reads: ["route", "gateway"],
  check: (objects, report) => {
    const served = new Map<Facts, ServedHosts>();
    for (const [member, { text }, facts] of gatewaysOf(objects)) {
      if (facts?.gateway === undefined) continue;
      const hosts = served.get(facts) ?? new ServedHosts(facts.gateway);
      served.set(facts, hosts);
      const { namespace, route } = member.facts;
      for (const { path, text: host } of route!.hosts) {
        if (hosts.has(host, namespace)) continue;
        report(member, () => ({ path, ...notServed(host, text, namespace, hosts) }));
      }
    }
  },
};

/** The hosts of a Gateway, by the namespace whose VirtualServices may use them. */
class ServedHosts {
  readonly #byNamespace = new Map<string, HostSet>();
  readonly #all = new HostSet();

  constructor({ servers }: GatewayFacts) {
    for (const { host, namespace } of servers.flatMap(({ hosts }) => hosts)) {
      this.#all.add(host);
      const set = this.#byNamespace.get(namespace) ?? new HostSet();
      this.#byNamespace.set(namespace, set);
      set.add(host);
    }
  }

  /** Whether VirtualServices in this namespace may use the host. */
  has(host: string, namespace: string): boolean {
    return [namespace, "*"].some((one) => this.#byNamespace.get(one)?.overlaps(host) === true);
  }

  /** Whether VirtualServices in at least one namespace may use the host. */
  hasForAnyNamespace(host: string): boolean {
    return this.#all.overlaps(host);
  }
}

/** Holds lower-case hosts and wildcards. A lookup takes one step per DNS label of the query. */
class HostSet {
  readonly #hosts = new Set<string>();
  /** Every host in the set, and every wildcard that covers one. */
  readonly #covering = new Set<string>();

  add(host: string): void {
    this.#hosts.add(host);
    for (const wildcard of coveringHosts(host)) this.#covering.add(wildcard);
  }

  /** Whether some name matches both `host` and a member of the set. */
  overlaps(host: string): boolean {
    if (this.#covering.has(host)) return true;
    for (const wildcard of coveringHosts(host)) if (this.#hosts.has(wildcard)) return true;
    return false;
  }
}

function notServed(host: string, gateway: string, namespace: string, hosts: ServedHosts) {
  if (!hosts.hasForAnyNamespace(host)) {
    const message = `Gateway ${gateway} serves no host that matches ${quote(host)}`;
    return { message, hint: "add the host to one of the Gateway's servers" };
  }
  const message = `Gateway ${gateway} serves ${quote(host)}, but not for VirtualServices in ` +
    `namespace ${namespace}`;
  return { message, hint: `add ${namespace}/${host} to the hosts of one of its servers` };
}

/** Yields every Gateway reference in a VirtualService, with the Gateway's facts if it exists. */
function* gatewaysOf(
  { members, byName }: AnalysisIndex,
): Iterable<
  readonly [AnalysedObject, SpecString, Facts | undefined]
> {
  for (const member of members) {
    for (const gateway of member.facts.route?.gateways ?? []) {
      if (gateway.text === "mesh") continue;
      yield [member, gateway, byName.get(`Gateway ${gateway.text}`)];
    }
  }
}

const emptySelector: AnalysisRule = {
  id: "pinnace/selector-matches-nothing",
  severity: "warning",
  reads: ["selector", "labels"],
  check: (objects, report) => {
    const { unmatched } = objects;
    // If the namespace has no WorkloadEntry, the selector is meant for pods in the cluster.
    const isReported = (facts: Facts) =>
      unmatched.services.has(facts) && unmatched.entriesIn(facts.namespace) > 0;
    if (!unmatched.services.values().some(isReported)) return;
    for (const member of objects.members) {
      if (!isReported(member.facts)) continue;
      const { selector, namespace } = member.facts;
      report(member, () => ({
        path: ["workloadSelector", "labels"],
        message: `no WorkloadEntry in ${namespace} has ${quote(formatLabels(selector!))} ` +
          `(${unmatched.entriesIn(namespace)} checked)`,
        hint: "correct the labels unless they are meant to select pods",
      }));
    }
  },
};

/** Rules for Gateway references and workload selectors. */
export const REFERENCE_RULES: readonly AnalysisRule[] = [
  unknownGateway,
  hostNotInGateway,
  emptySelector,
];

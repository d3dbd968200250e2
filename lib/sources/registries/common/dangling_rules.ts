/**
 * Warns of a local VirtualService or DestinationRule that names a host, port or subset that a
 * registry does not supply. The configuration's loader cannot, because it knows only the pattern of
 * the registry's hosts.
 */
import { editDistance } from "../../../base/util/nearest.ts";
import { listFirst } from "../../../base/util/text.ts";
import type { DestinationFact, Facts } from "../../../core/convert/analysis/facts.ts";
import { formatLabels } from "../../../core/convert/analysis/label_index.ts";
import { factsOf } from "../../../core/convert/analysis/read_facts.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { quote } from "../../../core/convert/rules/names.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { shortHostDomain } from "../../../base/model/full_host.ts";
import { hasLabels } from "../../../base/model/in_service.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { type SuppliedHosts, supplierOf } from "../../../base/model/supplied_hosts.ts";
import { type Snapshot, sourceOf } from "../../../core/snapshot/snapshot.ts";
import { readEntryHead } from "../../../base/wire/entry_head.ts";

const MAX_FINDINGS = 20;
const MAX_LISTED = 10;

type Problem = Pick<Finding, "rule" | "message" | "hint">;
type Reference = Pick<DestinationFact, "host" | "port" | "subset">;

/** Caches what it reads of each resource, so that a run decodes only the changed ones. */
export class DanglingRules {
  readonly #hosts = new WeakMap<Resource, readonly string[]>();
  #facts = new WeakMap<Resource, Facts>();
  #domain = "";

  findings(snapshot: Snapshot, supplied: readonly SuppliedHosts[]): Finding[] {
    const domain = shortHostDomain(snapshot.settings.defaults);
    if (domain !== this.#domain) [this.#domain, this.#facts] = [domain, new WeakMap()];
    const rules = (["VirtualService", "DestinationRule"] as const).flatMap((kind) =>
      Array.from(snapshot.collections.get(kind)!, (resource) => ({
        facts: this.#factsOf(kind, resource),
        isLocal: snapshot.origins?.get(kind)?.get(resource.name) === undefined,
        subject: resource.name,
      }))
    );
    const policies = Map.groupBy(
      rules.flatMap(({ facts }) => facts.policy ?? []),
      (one) => one.host.text,
    );
    let served: ServedHosts | undefined;
    const found = new Map<string, Finding>();
    for (const { facts: { kind, route, policy }, subject } of rules.filter((one) => one.isLocal)) {
      const references: readonly Reference[] = route?.targets ??
        [{ host: policy!.host.text, subset: "" }];
      for (const reference of references) {
        const { host, subset } = reference;
        if (supplierOf(host, supplied) === undefined) continue;
        served ??= this.#servedHosts(snapshot);
        const entries = served.entries.get(host)?.map((one) => this.#factsOf("ServiceEntry", one));
        const labels = policies.get(host)?.flatMap(({ subsets }) => subsets)
          .find(({ name }) => name === subset)?.labels;
        const problem = entries === undefined
          ? this.#missingHost(host, served, supplied)
          : served.remote.has(host)
          ? missingPart(reference, labels, entries)
          : undefined;
        if (problem === undefined) continue;
        const message = `${kind} ${problem.message}`;
        found.set(`${subject} ${message}`, { severity: "warning", subject, ...problem, message });
        if (found.size >= MAX_FINDINGS) return [...found.values()];
      }
    }
    return [...found.values()];
  }

  /** A registry without any service may not have answered yet, and has a finding of its own. */
  #missingHost(
    host: string,
    served: ServedHosts,
    supplied: readonly SuppliedHosts[],
  ): Problem | undefined {
    const suppliers = supplied.filter((one) => supplierOf(host, [one])).map(({ source }) => source);
    if (host.endsWith(`.${this.#domain}`)) return undefined; // It may be a Service of the cluster.
    if (!suppliers.every((source) => served.sources.has(source))) return undefined;
    for (const wildcard of coveringHosts(host)) if (served.entries.has(wildcard)) return undefined;
    const similar = served.remote.values().find((other) => isTypo(host, other));
    return {
      rule: "pinnace/unknown-host",
      message: `names ${quote(host)}, but ${suppliers[0]} has no such service`,
      hint: similar === undefined
        ? "correct the host, or register the service"
        : `did you mean ${similar}?`,
    };
  }

  #servedHosts({ collections, origins }: Snapshot): ServedHosts {
    const served: ServedHosts = { entries: new Map(), remote: new Set(), sources: new Set() };
    for (const resource of collections.get("ServiceEntry")!) {
      const hosts = this.#hosts.get(resource) ??
        readEntryHead(resource.bytes).hosts.map((one) => one.toLowerCase());
      this.#hosts.set(resource, hosts);
      const source = sourceOf(origins, "ServiceEntry", resource.name);
      if (source !== undefined) served.sources.add(source);
      for (const host of hosts) {
        served.entries.set(host, [...served.entries.get(host) ?? [], resource]);
        if (source !== undefined) served.remote.add(host);
      }
    }
    return served;
  }

  #factsOf(kind: Facts["kind"], resource: Resource): Facts {
    const facts = this.#facts.get(resource) ?? factsOf(kind, resource, { domain: this.#domain });
    this.#facts.set(resource, facts);
    return facts;
  }
}

interface ServedHosts {
  /** The ServiceEntries of each host. */
  readonly entries: Map<string, readonly Resource[]>;
  /** The hosts of remote entries. The loader checks the rules for local ones. */
  readonly remote: Set<string>;
  /** The sources that supply any entry. */
  readonly sources: Set<string>;
}

/** `labels` are those of the subset, if a DestinationRule defines it. */
function missingPart(
  { host, port, subset }: Reference,
  labels: Readonly<Record<string, string>> | undefined,
  entries: readonly Facts[],
): Problem | undefined {
  const ports = entries.flatMap(({ entry }) => entry!.ports.map(({ number }) => number));
  if (port !== undefined && !ports.includes(port)) {
    return {
      rule: "pinnace/unknown-port",
      message: `routes to port ${port} of ${quote(host)}, which has no such port`,
      hint: `its ports are ${listFirst(ports.map(String), MAX_LISTED)}`,
    };
  }
  const endpoints = entries.flatMap((facts) => facts.endpoints ?? []);
  if (labels === undefined || endpoints.length === 0) return undefined;
  if (endpoints.some((one) => hasLabels({ labels: one }, labels))) return undefined;
  return {
    rule: "pinnace/subset-matches-nothing",
    message:
      `routes to subset ${quote(subset)} of ${quote(host)}, but no instance in service has ` +
      quote(formatLabels(labels)),
    hint: "correct the subset's labels, or the metadata of the instances",
  };
}

/** Whether two hosts differ by one edit. Their common ends are skipped, as they are long. */
function isTypo(host: string, other: string): boolean {
  if (Math.abs(host.length - other.length) > 1) return false;
  let [start, end] = [0, 0];
  const shortest = Math.min(host.length, other.length);
  while (start < shortest && host[start] === other[start]) start++;
  while (start + end < shortest && host.at(-1 - end) === other.at(-1 - end)) end++;
  const [a, b] = [host, other].map((one) => one.slice(start, one.length - end)) as [string, string];
  return a.length <= 2 && editDistance(a, b, 2) === 1;
}

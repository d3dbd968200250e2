/** Rules for traffic rules that probably miss the service that they were written for. */
import { editDistance } from "../../../base/util/nearest.ts";
import { supplierOf } from "../../../base/model/supplied_hosts.ts";
import { quote } from "../rules/names.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import { type AnalysisRule, isClusterHost } from "./analysis_rule.ts";
import type { Facts, SpecString } from "./facts.ts";

/** Bounds the names compared in one run, because each unknown host is compared with every entry. */
const MAX_COMPARISONS = 20_000;

/** An unknown host in the cluster domain may be a Service, so only a near miss is reported. */
const similarHost: AnalysisRule = {
  id: "pinnace/similar-host",
  severity: "warning",
  reads: ["route", "policy", "entry"],
  check: (objects, report) => {
    let known: SimilarHosts | undefined;
    for (const member of objects.members) {
      const seen = new Set<string>();
      for (const { path, text } of hostsOf(member.facts)) {
        if (seen.has(text) || text.startsWith("*") || !isClusterHost(text, objects)) continue;
        seen.add(text);
        if ((objects.entries.any(text) ?? supplierOf(text, objects.supplied)) !== undefined) {
          continue;
        }
        const similar = (known ??= new SimilarHosts(objects)).find(text);
        if (similar === undefined) continue;
        report(member, () => ({
          path,
          message: `no service here has the host ${quote(text)}`,
          hint: `did you mean ${similar}? A short host gets the namespace of its object`,
        }));
      }
    }
  },
};

function hostsOf({ route, policy }: Facts): readonly SpecString[] {
  if (policy !== undefined) return [policy.host];
  if (route === undefined) return [];
  const targets = route.targets.map(({ path, host }) => ({ path: [...path, "host"], text: host }));
  return [...route.hosts, ...targets];
}

/** Indexes the hosts of the form `name.namespace.…` by name and by namespace. */
class SimilarHosts {
  readonly #byName = new Map<string, string>();
  readonly #byNamespace = new Map<string, Map<string, string>>();
  #comparisons = MAX_COMPARISONS;

  constructor(objects: AnalysisIndex) {
    for (const { facts } of objects.members) {
      for (const host of facts.entry?.hosts ?? []) {
        const [name = "", namespace = ""] = host.split(".", 2);
        if (namespace !== facts.namespace && !isClusterHost(host, objects)) continue;
        this.#byName.set(name, host);
        const names = this.#byNamespace.get(namespace) ?? new Map<string, string>();
        this.#byNamespace.set(namespace, names.set(name, host));
      }
    }
  }

  /** Returns a host with the same name, or one in the same namespace whose name is one typo away. */
  find(host: string): string | undefined {
    const [name = "", namespace = ""] = host.split(".", 2);
    const neighbours = this.#byNamespace.get(namespace);
    const same = neighbours?.get(name) ?? this.#byName.get(name);
    if (same !== undefined) return same;
    for (const [other, otherHost] of neighbours ?? []) {
      if (this.#comparisons-- <= 0) break;
      if (isTypo(name, other)) return otherHost;
    }
    return undefined;
  }
}

/** Short names, and names that differ in their last character such as `db-1`, are usually distinct. */
function isTypo(name: string, other: string): boolean {
  if (name.length < 4 || /(?:\d|-.)$/.test(name) || /(?:\d|-.)$/.test(other)) return false;
  return editDistance(name, other, 2) === 1;
}

const unusedHttpRoutes: AnalysisRule = {
  id: "pinnace/unused-http-routes",
  severity: "warning",
  reads: ["route", "entry"],
  check: (objects, report) => {
    for (const member of objects.members) {
      const { route, namespace } = member.facts;
      // A gateway speaks HTTP on its own ports.
      if (!route?.isHttpOnly || route.gateways.some(({ text }) => text !== "mesh")) continue;
      for (const { path, text } of route.hosts) {
        const groups = objects.entries.visibleFrom(text, namespace);
        if (groups.length === 0 || groups.some(({ mayServeHttp }) => mayServeHttp)) continue;
        report(member, () => ({
          path,
          message: `${
            quote(text)
          } has no HTTP port, so the \`http\` routes do not apply to its ports`,
          hint: "give a port the protocol HTTP, HTTP2 or GRPC, or use `tcp` or `tls` routes",
        }));
      }
    }
  },
};

export const UNUSED_RULES: readonly AnalysisRule[] = [similarHost, unusedHttpRoutes];

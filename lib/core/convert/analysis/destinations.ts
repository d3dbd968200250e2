/** Rules for destinations that refer to an unknown host, port, subset or delegate. */
import { nearest } from "../../../base/util/nearest.ts";
import { type SuppliedHosts, supplierOf } from "../../../base/model/supplied_hosts.ts";
import { formatNames, quote } from "../rules/names.ts";
import { type AnalysisRule, isClusterHost, type ReportProblem } from "./analysis_rule.ts";
import { isVisibleTo } from "../../../base/model/audience.ts";
import { type AnalysedObject, type DestinationFact, type Facts, fullName } from "./facts.ts";
import { formatLabels } from "./label_index.ts";
import type { AnalysisIndex } from "./analysis_index.ts";

const unknownHost: AnalysisRule = {
  id: "pinnace/unknown-host",
  severity: "warning",
  reads: ["route", "policy", "entry"],
  check: (objects, report) => {
    for (const member of objects.members) {
      const { route, policy } = member.facts;
      for (const { path, host, written } of route?.targets ?? []) {
        checkHost(host, written, [...path, "host"], member, objects, report);
      }
      if (policy !== undefined) {
        const { path, text } = policy.host;
        if (!text.startsWith("*")) checkHost(text, policy.written, path, member, objects, report);
      }
    }
  },
};

/** Returns a namespace whose proxies use the rule: its own, unless `exportTo` leaves that out. */
function viewerOf(rule: Facts): string {
  if (isVisibleTo(rule, rule.namespace)) return rule.namespace;
  return rule.exportTo.find((namespace) => namespace !== "~") ?? rule.namespace;
}

function checkHost(
  host: string,
  written: string,
  path: DestinationFact["path"],
  member: AnalysedObject,
  objects: AnalysisIndex,
  report: ReportProblem,
): void {
  const namespace = viewerOf(member.facts);
  if (objects.entries.visibleFrom(host, namespace).length > 0) return;
  const hidden = objects.entries.any(host);
  if (hidden !== undefined) {
    report(member, () => ({
      path,
      message: `${quote(written)} belongs to ${fullName(hidden)}, which is not exported to ` +
        `namespace ${namespace}`,
      hint: `add ${namespace} to its \`exportTo\``,
    }));
    return;
  }
  // Istio compares these hosts exactly, so a capital letter misses a registry's lower-case host.
  const isSupplied = supplierOf(host, objects.supplied) !== undefined;
  if (isSupplied ? written === written.toLowerCase() : isClusterHost(host, objects)) return;
  report(member, () => ({
    path,
    message: `unknown host ${quote(written)}`,
    hint: suppliedHint(host, objects.supplied) ??
      "correct the host, or add a service or ServiceEntry for it unless it is defined elsewhere",
  }));
}

/** Returns a hint if the host was probably meant to be one of a registry's. */
function suppliedHint(host: string, supplied: readonly SuppliedHosts[]): string | undefined {
  const cleaned = host.replace(/[^a-z0-9.-]+/g, "-");
  const supplier = supplierOf(cleaned, supplied);
  if (supplier !== undefined) {
    return `did you mean ${cleaned}? The hosts from ${supplier.source} are lower-case DNS names`;
  }
  const lastLabel = (name: string) => name.slice(name.lastIndexOf(".") + 1);
  const ending = nearest(lastLabel(host), supplied.map(({ pattern }) => lastLabel(pattern)));
  const similar = supplied.filter(({ pattern }) => lastLabel(pattern) === ending);
  if (similar.length === 0) return undefined;
  const patterns = formatNames(similar.map(({ pattern }) => pattern));
  return `correct the host; the registries in \`include\` supply only ${patterns}`;
}

const unknownPort: AnalysisRule = {
  id: "pinnace/unknown-port",
  severity: "warning",
  reads: ["route", "entry"],
  check: (objects, report) => {
    for (const [member, { host, port, path, written }] of targetsOf(objects)) {
      if (port === undefined) continue;
      const groups = objects.entries.visibleFrom(host, viewerOf(member.facts));
      if (groups.length === 0 || groups.some(({ ports }) => ports.has(port))) continue;
      report(member, () => {
        const known = [...new Set(groups.flatMap(({ ports }) => [...ports]))];
        return {
          path: [...path, "port", "number"],
          message: `${quote(written)} has no port ${port}`,
          hint: known.length === 0
            ? "it has no ports"
            : `its ports are ${formatNames(known.map(String))}`,
        };
      });
    }
  },
};

const unknownSubset: AnalysisRule = {
  id: "pinnace/unknown-subset",
  severity: "warning",
  reads: ["route", "policy", "entry"],
  check: (objects, report) => {
    for (const [member, { host, subset, path, written }] of targetsOf(objects)) {
      if (subset === "") continue;
      const groups = objects.policies.visibleFrom(host, viewerOf(member.facts));
      if (groups.some(({ subsets }) => subsets.has(subset))) continue;
      // If the host is unknown and has no DestinationRule, both may be defined in the cluster.
      const isKnown = objects.entries.any(host) !== undefined ||
        (supplierOf(host, objects.supplied) !== undefined && !isClusterHost(host, objects));
      if (groups.length === 0 && !isKnown) continue;
      report(member, () => {
        const known = [...new Set(groups.flatMap(({ subsets }) => [...subsets]))];
        return {
          path: [...path, "subset"],
          message: `${quote(written)} has no subset ${quote(subset)}, so requests to it fail`,
          hint: known.length === 0
            ? "define the subset in a DestinationRule"
            : `its subsets are ${formatNames(known)}`,
        };
      });
    }
  },
};

function* targetsOf(
  { members }: AnalysisIndex,
): Iterable<readonly [AnalysedObject, DestinationFact]> {
  for (const member of members) {
    for (const target of member.facts.route?.targets ?? []) yield [member, target];
  }
}

const emptySubset: AnalysisRule = {
  id: "pinnace/subset-matches-nothing",
  severity: "warning",
  reads: ["policy", "entry", "endpoints"],
  check: (objects, report) => {
    for (const member of objects.members) {
      const { policy } = member.facts;
      if (policy === undefined || isClusterHost(policy.host.text, objects)) continue;
      const groups = objects.entries.visibleFrom(policy.host.text, viewerOf(member.facts));
      if (groups.length === 0 || groups.some(({ isListed }) => !isListed)) continue;
      policy.subsets.forEach(({ labels }, index) => {
        if (groups.some(({ endpoints }) => endpoints.has(labels))) return;
        report(member, () => ({
          path: ["subsets", index, "labels"],
          message:
            `no endpoint of ${quote(policy.host.text)} has ${quote(formatLabels(labels))}, ` +
            "so requests to the subset fail",
          hint: "correct the labels, or add them to endpoints of the ServiceEntry",
        }));
      });
    }
  },
};

const unknownDelegate: AnalysisRule = {
  id: "pinnace/unknown-delegate",
  severity: "warning",
  reads: ["route"],
  check: (objects, report) => {
    for (const member of objects.members) {
      for (const { path, text } of member.facts.route?.delegates ?? []) {
        const delegate = objects.byName.get(`VirtualService ${text}`);
        const problem = delegateProblem(delegate, text, member.facts.namespace);
        if (problem !== undefined) report(member, () => ({ path, ...problem }));
      }
    }
  },
};

/** Returns the reason why a delegate cannot be used, or undefined if it can. */
function delegateProblem(delegate: Facts | undefined, text: string, root: string) {
  if (delegate === undefined) {
    const message = `delegate VirtualService ${text} not found`;
    return { message, hint: "the route is ignored until the delegate exists" };
  }
  if (delegate.route!.hosts.length > 0) {
    const message = `VirtualService ${text} cannot be a delegate because it has hosts`;
    return { message, hint: "remove its `hosts` and `gateways`; until then the route is ignored" };
  }
  if (isVisibleTo(delegate, root)) return undefined;
  const message = `VirtualService ${text} is not exported to namespace ${root}`;
  return { message, hint: `add ${root} to its \`exportTo\`; until then the route is ignored` };
}

/** Rules for the destinations that VirtualServices and DestinationRules refer to. */
export const DESTINATION_RULES: readonly AnalysisRule[] = [
  unknownHost,
  unknownPort,
  unknownSubset,
  emptySubset,
  unknownDelegate,
];

/** Reports what does not work in ambient mode even with a waypoint. */
import { isVisibleTo } from "../../../../base/model/audience.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import { shortHostDomain } from "../../../../base/model/full_host.ts";
import { hasLabels, prioritiesOf } from "../../../../base/model/in_service.ts";
import { makesCallersEncrypt, type TlsRule } from "../../../../base/model/rule_tls.ts";
import type { Resource } from "../../../../base/model/resource.ts";
import type { Service } from "../../../../base/model/service.ts";
import { trafficKeysOf } from "../../../../base/model/traffic_keys.ts";
import { Multimap } from "../../../../base/util/indexes/multimap.ts";
import { type Problem, warning } from "../../../../core/config/problem.ts";
import type { Facts } from "../../../../core/convert/analysis/facts.ts";
import { factsOf } from "../../../../core/convert/analysis/read_facts.ts";
import { endpointsInService } from "../../../../core/convert/drain.ts";
import { formatNames } from "../../../../core/convert/rules/names.ts";
import { decodeObject } from "../../../../core/snapshot/decode_object.ts";
import type { ReadConfig } from "../../read_config.ts";
import { WAYPOINT_LABEL } from "./ambient.ts";
import { isManifest, isTunnelled, place, type ValidatedEntry } from "./entries.ts";

const NAMES_RULE = "ambient/dns-endpoints";
const EXPORT_RULE = "ambient/waypoint-namespace";
const NAMESPACE_LABEL = `${WAYPOINT_LABEL}-namespace`;
const USE_ADDRESSES =
  "list the endpoints by IP address, without `resolution: DNS`, or use a tunnel";

export function waypointLimits(read: ReadConfig, all: readonly ValidatedEntry[]): Finding[] {
  const entries = all.filter(({ labels }) => labels[WAYPOINT_LABEL] !== "none");
  const own = entries.flatMap((entry) =>
    [...checkNames(read, entry), ...checkWildcards(entry), ...checkExport(entry)]
      .map((one) => place(read, entry.owner, one))
  );
  return [...own, ...checkRules(read, entries)];
}

/**
 * istiod gives a waypoint all endpoints of such an entry in every subset, and at one priority:
 * https://github.com/istio/istio/blob/master/pilot/pkg/networking/core/cluster_waypoint.go
 */
function usesAllEndpoints(read: ReadConfig, { resolution, owner }: ValidatedEntry): boolean {
  return resolution === "DNS" && !isTunnelled(read, owner);
}

function* checkNames(read: ReadConfig, entry: ValidatedEntry): Iterable<Problem> {
  if (isManifest(entry.owner) || !usesAllEndpoints(read, entry)) return;
  for (const key of separatingKeys(entry.owner.service)) {
    const message =
      `a waypoint ignores \`${key}\` and uses all endpoints, because DNS resolves them`;
    yield warning(NAMES_RULE, [key], message, USE_ADDRESSES);
  }
}

/** Yields the keys that keep requests away from some of the endpoints in service. */
function* separatingKeys(service: Service): Iterable<string> {
  const { subsets = {}, split, failover } = service;
  const { endpoints } = endpointsInService(service);
  const routed = Object.keys(subsets).filter((name) => split === undefined || split[name]);
  if (routed.some((name) => endpoints.some((one) => !hasLabels(one, subsets[name])))) {
    yield split === undefined ? "subsets" : "split";
  }
  if (prioritiesOf(endpoints, failover).some((priority) => priority > 0)) yield "failover";
}

function* checkWildcards({ hosts, addresses, resolution }: ValidatedEntry): Iterable<Problem> {
  const index = hosts.findIndex((host) => host.startsWith("*"));
  if (index < 0 || addresses.length > 0 || resolution === "DYNAMIC_DNS") return;
  const message = `ambient mode gives ${
    hosts[index]
  } no address, so its requests reach no waypoint`;
  const hint = "list each host, or write `resolution: DYNAMIC_DNS`, which takes only wildcard " +
    "hosts, HTTP or TLS ports, and no `endpoints`";
  yield warning("ambient/wildcard", ["hosts", index], message, hint);
}

function* checkExport(entry: ValidatedEntry): Iterable<Problem> {
  const { owner, labels } = entry;
  const namespace = labels[NAMESPACE_LABEL];
  if (!namespace || isVisibleTo(entry, namespace)) return;
  const keys = trafficKeysOf(entry).map((key) => `\`${key}\``);
  const generated = isManifest(owner) ? [] : owner.resources;
  const lost = keys.length === 0 ? "this service's rules" : formatNames(keys);
  yield omittedNamespace(entry.exportTo, namespace, lost, generated.some(encrypts));
}

function encrypts({ kind, resource }: { kind: string; resource: Resource }): boolean {
  return kind === "DestinationRule" &&
    makesCallersEncrypt(decodeObject(kind, resource).spec as TlsRule);
}

function omittedNamespace(
  exportTo: readonly string[],
  namespace: string,
  lost: string,
  hasTls: boolean,
): Problem {
  const message =
    `\`exportTo\` omits the waypoint's namespace ${namespace}, so the waypoint does ` +
    `not get ${lost}${hasTls ? ", and requests are not encrypted" : ""}`;
  const extended = [...exportTo.filter((one) => one !== "~"), namespace];
  const hint = `write \`exportTo: [${extended.map((one) => JSON.stringify(one)).join(", ")}]\``;
  return warning(EXPORT_RULE, ["exportTo"], message, hint);
}

/** Checks the VirtualServices and DestinationRules that are written for the entries' hosts. */
function* checkRules(read: ReadConfig, entries: readonly ValidatedEntry[]): Iterable<Finding> {
  const context = { domain: shortHostDomain(read.result.settings!.defaults) };
  const byHost = new Multimap<ValidatedEntry>();
  for (const entry of entries) {
    for (const host of entry.hosts) byHost.add(host.toLowerCase(), entry);
  }
  for (const manifest of read.manifests) {
    const rule = factsOf(manifest.kind, manifest.resource, context);
    const targets = meshHostsOf(rule).flatMap((host) => [...byHost.get(host)]);
    const omitted = targets.map(({ labels }) => labels[NAMESPACE_LABEL])
      .find((namespace) => namespace && !isVisibleTo(rule, namespace));
    if (omitted !== undefined) {
      const lost = `this ${rule.kind}`;
      yield place(
        read,
        manifest,
        omittedNamespace(rule.exportTo, omitted, lost, encrypts(manifest)),
      );
    }
    if (targets.some((entry) => usesAllEndpoints(read, entry) && separates(rule, entry))) {
      const message = "a waypoint uses all endpoints in every subset, because DNS resolves them";
      yield place(read, manifest, warning(NAMES_RULE, ["subsets"], message, USE_ADDRESSES));
    }
  }
}

/** A rule for gateways or selected workloads is not meant for a waypoint. */
function meshHostsOf({ route, policy }: Facts): string[] {
  if (policy !== undefined) return policy.isSelective ? [] : [policy.host.text];
  const isForMesh = route?.gateways.some(({ text }) => text === "mesh");
  return isForMesh ? route!.hosts.map(({ text }) => text) : [];
}

function separates({ policy }: Facts, { endpoints }: ValidatedEntry): boolean {
  const subsets = policy?.subsets ?? [];
  return subsets.some(({ labels }) => endpoints.some((one) => !hasLabels(one, labels)));
}

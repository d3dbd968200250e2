/** Reports what clients in ambient mode lose. */
import { Multimap } from "../../../../base/util/indexes/multimap.ts";
import { LabelledItems } from "../../../../base/util/indexes/label_indexes.ts";
import { namespaceOf } from "../../../../base/model/resource.ts";
import { readWorkloadLabels } from "../../../../base/wire/entry_head.ts";
import { matchesPattern } from "../../../../base/util/pattern.ts";
import { type Problem, warning } from "../../../../core/config/problem.ts";
import { suppliedHosts } from "../../../../core/config/supplied_hosts.ts";
import { factsOf } from "../../../../core/convert/analysis/read_facts.ts";
import { audienceOf } from "../../../../base/model/audience.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import { shortHostDomain } from "../../../../base/model/full_host.ts";
import { isOriginated } from "../../../../base/model/origination.ts";
import { supplierOf } from "../../../../base/model/supplied_hosts.ts";
import type { TrafficSettings } from "../../../../base/model/service.ts";
import {
  pathOfKey,
  TRAFFIC_KEYS,
  type TrafficKey,
  trafficKeysOf,
} from "../../../../base/model/traffic_keys.ts";
import type { ReadConfig } from "../../read_config.ts";
import { checkRegistries, isManifest, place, type ValidatedEntry } from "./entries.ts";

const WAYPOINT_RULE = "ambient/waypoint";
export const WAYPOINT_LABEL = "istio.io/use-waypoint";
const ADD_WAYPOINT = `deploy a waypoint, and put the label ${WAYPOINT_LABEL} on the namespace; ` +
  `to label the service instead, an invited site needs the grant --metadata ${WAYPOINT_LABEL}; ` +
  "`validate` cannot see the cluster, so if that is done, confirm it with `pinnace ping`";

export const UNSEEN_CLUSTER = "`validate` cannot see the cluster; `pinnace ping SERVICE` shows " +
  "whether a service has a waypoint";

export function ambientFindings(read: ReadConfig, entries: readonly ValidatedEntry[]): Finding[] {
  const { defaults } = read.result.settings!;
  const local = entries.flatMap((entry) =>
    [...checkTraffic(entry), ...checkExport(entry.exportTo), ...checkEndpoints(entry)]
      .map((one) => place(read, entry.owner, one))
  );
  const supplied = checkRegistries(
    read,
    (source) =>
      checkExport(
        "exportTo" in source && Array.isArray(source.exportTo)
          ? source.exportTo
          : defaults.exportTo ?? [],
      ),
  );
  return [...local, ...supplied, ...checkRules(read, entries), ...checkSelectors(read, entries)];
}

function hasWaypoint({ labels }: ValidatedEntry): boolean {
  return (labels[WAYPOINT_LABEL] || "none") !== "none";
}

function* checkTraffic(entry: ValidatedEntry): Iterable<Problem> {
  if (isManifest(entry.owner) || hasWaypoint(entry)) return;
  const { service } = entry.owner;
  for (const key of trafficKeysOf(service)) {
    // A split implies subsets, which need no finding of their own.
    if (key === "subsets" && service.split !== undefined) continue;
    const message = key === "primary"
      ? "without a waypoint, ambient mode keeps the connections to a former primary open"
      : `without a waypoint, ambient mode ignores \`${key}\`${outcomeOf(key, service)}`;
    yield warning(WAYPOINT_RULE, pathOfKey(key), message, ADD_WAYPOINT);
  }
}

function outcomeOf(key: TrafficKey, { tls }: TrafficSettings): string {
  if (key === "toCluster") return " and uses only the pods as soon as their Service exists";
  if (TRAFFIC_KEYS[key].choosesEndpoints) return " and uses all endpoints";
  return key === "tls" && isOriginated(tls) ? " and sends plaintext" : "";
}

function* checkExport(exportTo: readonly string[]): Iterable<Problem> {
  if (audienceOf({ namespace: "", exportTo }) === "*") return;
  const message = "in ambient mode, `exportTo` keeps no namespace from calling these hosts";
  const hint = "restrict access with a waypoint and an AuthorizationPolicy";
  yield warning("ambient/export-to", ["exportTo"], message, hint);
}

/** The Kubernetes sink avoids both problems for `services`, but never reshapes a manifest. */
function* checkEndpoints({ owner, endpoints }: ValidatedEntry): Iterable<Problem> {
  if (!isManifest(owner)) return;
  const seen = new Set<string>();
  let lastNetwork = "";
  for (const [index, { address, network }] of endpoints.entries()) {
    const path = ["endpoints", index];
    if (address !== "" && seen.has(address)) {
      const message = `ambient mode keeps only one of the endpoints at ${address}`;
      const hint = "write each as a WorkloadEntry, and select them with `workloadSelector`";
      yield warning("ambient/same-address", path, message, hint);
    }
    if (network === "" && lastNetwork !== "") {
      const message =
        `ambient mode gives this endpoint the network ${lastNetwork} of an earlier one`;
      yield warning("ambient/network", path, message, "list endpoints without `network` first");
    }
    seen.add(address);
    lastNetwork = network || lastNetwork;
  }
}

/** The selector may be meant for pods, but those can all be gone too. */
function* checkSelectors(read: ReadConfig, entries: readonly ValidatedEntry[]): Iterable<Finding> {
  const workloads = new LabelledItems();
  for (const { kind, name, resource: { bytes } } of read.manifests) {
    if (kind !== "WorkloadEntry") continue;
    workloads.add(name, namespaceOf(name), Object.fromEntries(readWorkloadLabels(bytes)));
  }
  for (const { owner, namespace, resolution, workloadSelector } of entries) {
    if (resolution !== "DNS" && resolution !== "DNS_ROUND_ROBIN") continue;
    if (!workloadSelector || workloads.hasAny(namespace, workloadSelector)) continue;
    const message =
      `the selector matches no WorkloadEntry in these files, and an empty ${resolution} ` +
      "entry crashes an istiod that has a waypoint, before 1.30.9, 1.31.5 and 1.32.1";
    const hint = "add the WorkloadEntries, or write `resolution: STATIC` if it selects pods or IPs";
    yield place(
      read,
      owner,
      warning("ambient/empty-dns-entry", ["workloadSelector"], message, hint),
    );
  }
}

/** A rule for an unknown host gets a note: it may be for a Kubernetes Service with a waypoint. */
function* checkRules(read: ReadConfig, entries: readonly ValidatedEntry[]): Iterable<Finding> {
  const settings = read.result.settings!;
  const supplied = suppliedHosts(settings);
  const context = { domain: shortHostDomain(settings.defaults) };
  const byHost = new Multimap<ValidatedEntry>();
  for (const entry of entries) {
    for (const host of entry.hosts) byHost.add(host.toLowerCase(), entry);
  }
  for (const manifest of read.manifests) {
    const { route, policy } = factsOf(manifest.kind, manifest.resource, context);
    if (route?.gateways.length && route.gateways.every(({ text }) => text !== "mesh")) continue;
    for (const { text, path } of route?.hosts ?? (policy ? [policy.host] : [])) {
      const services = text.startsWith("*")
        ? entries.filter(({ hosts }) => hosts.some((host) => matchesPattern(text, host)))
        : [...byHost.get(text)];
      if (services.length > 0 && services.every(hasWaypoint)) continue;
      const isOurs = services.length > 0 || supplierOf(text, supplied) !== undefined;
      yield place(read, manifest, {
        severity: isOurs ? "warning" : "note",
        rule: WAYPOINT_RULE,
        path,
        message: `without a waypoint for ${text}, ambient mode ignores this ${manifest.kind}`,
        hint: ADD_WAYPOINT,
      });
    }
  }
}

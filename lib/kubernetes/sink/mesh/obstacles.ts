/** Finds the mesh-wide settings that keep clients from calling services. Does no I/O. */
import { matchesPattern } from "../../../base/util/pattern.ts";
import { listFirst } from "../../../base/util/text.ts";
import { isVisibleTo } from "../../../base/model/audience.ts";
import { type Mesh, type Revision, type Rule, selects } from "./settings.ts";

/** A host that Pinnace writes, or a pattern for those that a source may send. */
export interface PlannedHost {
  readonly host: string;
  /** Empty if it can be any. */
  readonly namespace: string;
  readonly hasAddress: boolean;
  /** Whether it comes with a DestinationRule, or has backends that are in the mesh. */
  readonly decidesTls: boolean;
  readonly isExportedToAll: boolean;
}

export interface MeshUse {
  readonly hosts: readonly PlannedHost[];
  readonly hasTunnels: boolean;
}

export interface Obstacle {
  /** Which requests fail: all, or those for a host that DNS lacks. Absent if most clients are spared. */
  readonly stops?: "all" | "unresolved";
  readonly detail: string;
  readonly remedy: string;
}

const MAX_LISTED = 3;

/** The spellings of Go's `strconv.ParseBool`. */
const TRUE = /^(?:1|t|true)$/i;
const FALSE = /^(?:0|f|false)$/i;

export function findObstacles(mesh: Mesh, use: MeshUse): Obstacle[] {
  return [
    checkDiscovery,
    checkMutualTls,
    checkDnsCapture,
    checkAllocation,
    checkExport,
    checkNetworks,
  ]
    .flatMap((check) => [...check(mesh, use)]);
}

function* checkDiscovery(
  { revisions, namespaceLabels }: Mesh,
  { hosts }: MeshUse,
): Iterable<Obstacle> {
  const ignores = ({ config: { discoverySelectors } }: Revision, namespace: string): boolean => {
    const labels = namespaceLabels.get(namespace);
    if (labels === undefined || !discoverySelectors?.length) return false;
    return !discoverySelectors.some((one) => selects(one, labels));
  };
  const ignored = hosts.map(({ namespace }) => namespace)
    .filter((namespace) => revisions.every((one) => ignores(one, namespace)));
  if (revisions.length === 0 || ignored.length === 0) return;
  const { name, config } = revisions[0]!;
  yield {
    stops: "all",
    detail: `the discoverySelectors in ${name} omit the namespace ${listed(ignored)}, ` +
      "so istiod ignores its services",
    remedy: `label the namespace to match one of ${JSON.stringify(config.discoverySelectors)}`,
  };
}

function* checkMutualTls(mesh: Mesh, { hosts }: MeshUse): Iterable<Obstacle> {
  const plain = hosts.filter(({ decidesTls }) => !decidesTls);
  for (const [rule, matched] of Map.groupBy(plain, (one) => ruleFor(one, mesh))) {
    if (!rule?.host.startsWith("*")) continue;
    const policies = [rule.trafficPolicy, ...rule.trafficPolicy?.portLevelSettings ?? []];
    if (!policies.some((one) => one?.tls?.mode === "ISTIO_MUTUAL")) continue;
    yield {
      stops: "all",
      detail: `the DestinationRule ${rule.namespace}/${rule.name} sets ISTIO_MUTUAL for ` +
        `${rule.host}, so sidecars fail to call backends outside the mesh at ${hostsOf(matched)}`,
      remedy: "remove that mode, which automatic mutual TLS replaces, or give these hosts a " +
        "DestinationRule without `tls` in their own namespace",
    };
  }
}

/**
 * Istio takes the most specific rule of the service's namespace, and otherwise of the root namespace:
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#cross-namespace-configuration
 */
function ruleFor(
  { host, namespace }: PlannedHost,
  { rules, rootNamespaces }: Mesh,
): Rule | undefined {
  const matching = rules
    .filter((one) => matchesPattern(one.host, host))
    .filter((one) => !one.workloadSelector && isVisibleTo(one, namespace))
    .sort((a, b) => b.host.replace("*", "").length - a.host.replace("*", "").length);
  return matching.find((one) => one.namespace === namespace) ??
    matching.find((one) => rootNamespaces.includes(one.namespace));
}

function* checkDnsCapture(
  { revisions, namespaceLabels }: Mesh,
  { hosts }: MeshUse,
): Iterable<Obstacle> {
  const lacking = revisions.filter((one) =>
    !TRUE.test(one.proxyMetadata.ISTIO_META_DNS_CAPTURE ?? "")
  );
  const affected = hosts.filter(({ namespace }) =>
    namespaceLabels.get(namespace)?.["istio.io/dataplane-mode"] !== "ambient"
  );
  if (lacking.length === 0 || affected.length === 0) return;
  yield {
    stops: "unresolved",
    detail: `DNS capture is off in ${listed(lacking.map(({ name }) => name))}, so sidecars ` +
      `resolve ${hostsOf(affected)} only if the cluster's DNS does`,
    remedy: 'set ISTIO_META_DNS_CAPTURE: "true" in meshConfig.defaultConfig.proxyMetadata and ' +
      "restart the clients, unless they have that setting or use ambient mode",
  };
}

function* checkAllocation(
  { environments, revisions }: Mesh,
  { hosts }: MeshUse,
): Iterable<Obstacle> {
  const affected = hosts.filter(({ hasAddress }) => !hasAddress);
  const hasOlderMethod = revisions.some(({ proxyMetadata }) =>
    TRUE.test(proxyMetadata.ISTIO_META_DNS_AUTO_ALLOCATE ?? "")
  );
  if (affected.length === 0 || hasOlderMethod) return;
  for (const [name, { PILOT_ENABLE_IP_AUTOALLOCATE = "" }] of environments) {
    if (!FALSE.test(PILOT_ENABLE_IP_AUTOALLOCATE)) continue;
    yield {
      stops: "unresolved",
      detail: `IP allocation is off in ${name}, so the mesh does not resolve ` +
        `${hostsOf(affected)} without \`addresses\``,
      remedy: "set PILOT_ENABLE_IP_AUTOALLOCATE=true for istiod, or give each service `addresses`",
    };
  }
}

function* checkExport({ revisions }: Mesh, { hosts }: MeshUse): Iterable<Obstacle> {
  const exported = hosts.filter(({ isExportedToAll }) => isExportedToAll);
  for (const { name, config: { defaultServiceExportTo: audience } } of revisions) {
    if (exported.length === 0 || !audience?.length || audience.includes("*")) continue;
    yield {
      detail: `defaultServiceExportTo in ${name} is ${JSON.stringify(audience)}, but ` +
        `exportTo: ["*"] shows ${hostsOf(exported)} to every namespace`,
      remedy: "to follow the mesh, set `defaults: { exportTo: [] }`",
    };
  }
}

function* checkNetworks(
  { revisions, namespaceLabels }: Mesh,
  { hasTunnels }: MeshUse,
): Iterable<Obstacle> {
  const hasNetworks = revisions.some((one) => one.hasNetworks) ||
    namespaceLabels.values().some((labels) => labels["topology.istio.io/network"]);
  if (!hasTunnels || !hasNetworks) return;
  yield {
    detail: "the mesh names networks, and a client in another network gets the receiver's own " +
      "address for a tunnelled service, not that of a gateway",
    remedy: "run a receiver in each network that has clients, or route them through an ingress " +
      "gateway of this one",
  };
}

function hostsOf(hosts: readonly PlannedHost[]): string {
  return listed(hosts.map(({ host }) => host));
}

function listed(names: readonly string[]): string {
  return listFirst([...new Set(names)], MAX_LISTED);
}

/** Finds the mesh-wide settings that keep clients from calling services. Does no I/O. */
import { matchesPattern } from "../../../base/util/pattern.ts";
import { listFirst } from "../../../base/util/text.ts";
import { audienceOf, isVisibleTo } from "../../../base/model/audience.ts";
import { TURN_ON_DNS_CAPTURE } from "../../../base/model/caller.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { isFalse, isTrue, type Mesh, type MeshRule, type Revision, selects } from "./settings.ts";

/** A host that Pinnace writes, or a pattern for those that a source may send. */
export interface PlannedHost {
  readonly host: string;
  /** Empty if it can be any. */
  readonly namespace: string;
  readonly hasAddress: boolean;
  /** Whether it comes with a DestinationRule, or has backends that are in the mesh. */
  readonly decidesTls: boolean;
  /** Set if a pod without DNS capture bypasses its TLS. */
  readonly leaksWithoutCapture?: boolean;
  /** The kinds of its objects that leave `exportTo` to the mesh. */
  readonly kindsWithoutExport?: readonly string[];
}

export interface MeshUse {
  readonly hosts: readonly PlannedHost[];
  readonly hasTunnels: boolean;
  /** Set if an istiod also gets the services without the cluster's API. */
  readonly isAlsoServed?: boolean;
}

export interface MeshObstacle {
  /** Set if every request is known to fail or to leak. Otherwise that depends on the caller. */
  readonly stopsAll?: boolean;
  /** Set if a caller's own proxy shows whether it holds for that caller. */
  readonly predicts?: "settings" | "visibility";
  readonly detail: string;
  readonly remedy: string;
}

const MAX_LISTED = 3;

const DEFAULT_EXPORTS = [
  ["ServiceEntry", "defaultServiceExportTo"],
  ["DestinationRule", "defaultDestinationRuleExportTo"],
  ["VirtualService", "defaultVirtualServiceExportTo"],
] as const;

export function findObstacles(mesh: Mesh, use: MeshUse): MeshObstacle[] {
  return [
    checkSources,
    checkDiscovery,
    checkMutualTls,
    checkDnsCapture,
    checkAllocation,
    checkDefaultExport,
    checkVisibility,
    checkNetworks,
  ]
    .flatMap((check) => [...check(mesh, use)]);
}

/** With any `configSources`, istiod reads the cluster's objects only if `k8s://` is among them. */
function* checkSources({ revisions }: Mesh, { isAlsoServed }: MeshUse): Iterable<MeshObstacle> {
  const ignoring = revisions.filter(({ config: { configSources } }) =>
    configSources?.length && !configSources.some(({ address }) => /^k8s:/.test(address ?? ""))
  );
  if (ignoring.length === 0 || isAlsoServed) return;
  yield {
    stopsAll: ignoring.length === revisions.length,
    detail: `the configSources in ${listed(ignoring.map(({ name }) => name))} lack k8s://, so ` +
      "istiod ignores the objects in the cluster",
    remedy: "add `address: k8s://` to meshConfig.configSources, and restart istiod",
  };
}

function* checkDiscovery(
  { revisions, namespaceLabels }: Mesh,
  { hosts }: MeshUse,
): Iterable<MeshObstacle> {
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
    stopsAll: true,
    detail: `the discoverySelectors in ${name} omit the namespace ${listed(ignored)}, ` +
      "so istiod ignores its services",
    remedy: `label the namespace to match one of ${JSON.stringify(config.discoverySelectors)}`,
  };
}

function* checkMutualTls(mesh: Mesh, { hosts }: MeshUse): Iterable<MeshObstacle> {
  const plain = hosts.filter(({ decidesTls }) => !decidesTls);
  for (const [rule, matched] of Map.groupBy(plain, (one) => ruleFor(one, mesh))) {
    if (!rule?.host.startsWith("*")) continue;
    const policies = [rule.trafficPolicy, ...rule.trafficPolicy?.portLevelSettings ?? []];
    if (!policies.some((one) => one?.tls?.mode === "ISTIO_MUTUAL")) continue;
    yield {
      stopsAll: true,
      predicts: "settings",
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
): MeshRule | undefined {
  const matching = rules
    .filter((one) => matchesPattern(one.host, host))
    .filter((one) => !one.workloadSelector && isVisibleTo(one, namespace))
    .sort((a, b) => b.host.replace("*", "").length - a.host.replace("*", "").length);
  return matching.find((one) => one.namespace === namespace) ??
    matching.find((one) => rootNamespaces.includes(one.namespace));
}

/** Capture is a setting of the caller, which may have its own, another revision, or ambient mode. */
function* checkDnsCapture(
  { revisions, namespaceLabels }: Mesh,
  { hosts }: MeshUse,
): Iterable<MeshObstacle> {
  const lacking = revisions.filter((one) => !isTrue(one.proxyMetadata.ISTIO_META_DNS_CAPTURE));
  if (lacking.length === 0 || hosts.length === 0) return;
  const leaking = hosts.filter(({ leaksWithoutCapture }) => leaksWithoutCapture);
  const effect = leaking.length > 0
    ? `bypass the TLS of ${hostsOf(leaking)}, and send plaintext to the address that DNS has`
    : `resolve ${hostsOf(hosts)} only if the cluster's DNS does`;
  yield {
    stopsAll: leaking.some(({ namespace }) =>
      namespaceLabels.get(namespace)?.["istio.io/dataplane-mode"] !== "ambient"
    ),
    predicts: "settings",
    detail: `DNS capture is off in ${listed(lacking.map(({ name }) => name))}, so sidecars ` +
      `${effect}; this concerns only sidecars`,
    remedy: `${TURN_ON_DNS_CAPTURE} and restart the clients, unless they have that setting or ` +
      "use ambient mode",
  };
}

function* checkAllocation(
  { environments, revisions }: Mesh,
  { hosts }: MeshUse,
): Iterable<MeshObstacle> {
  const affected = hosts.filter(({ hasAddress }) => !hasAddress);
  const hasOlderMethod = revisions.some(({ proxyMetadata }) =>
    isTrue(proxyMetadata.ISTIO_META_DNS_AUTO_ALLOCATE)
  );
  if (affected.length === 0 || hasOlderMethod) return;
  for (const [name, { PILOT_ENABLE_IP_AUTOALLOCATE }] of environments) {
    if (!isFalse(PILOT_ENABLE_IP_AUTOALLOCATE)) continue;
    yield {
      detail: `IP allocation is off in ${name}, so the mesh does not resolve ` +
        `${hostsOf(affected)} without \`addresses\``,
      remedy: "set PILOT_ENABLE_IP_AUTOALLOCATE=true for istiod, or give each service `addresses`",
    };
  }
}

/** ztunnel ignores `exportTo`, so even `~` may spare the caller. */
function* checkDefaultExport({ revisions }: Mesh, { hosts }: MeshUse): Iterable<MeshObstacle> {
  for (const [kind, key] of DEFAULT_EXPORTS) {
    const following = hosts.filter(({ kindsWithoutExport }) => kindsWithoutExport?.includes(kind));
    for (const { name, config: { [key]: written } } of revisions) {
      if (following.length === 0 || !written?.length || written.includes("*")) continue;
      // YAML reads an unquoted `~` as null.
      const exportTo = written.map((one) => one ?? "~");
      const audience = following.flatMap(({ namespace }) => audienceOf({ namespace, exportTo }));
      const where = audience.length > 0 ? `only in ${listed(audience)}` : "in no namespace";
      yield {
        predicts: "settings",
        detail: `${key} in ${name} is ${JSON.stringify(exportTo)}, so sidecars get the ${kind} ` +
          `of ${hostsOf(following)} ${where}`,
        remedy: "list the callers' namespaces in the service's `exportTo`",
      };
    }
  }
}

function* checkVisibility(
  { revisions, namespaceLabels }: Mesh,
  { hosts }: MeshUse,
): Iterable<MeshObstacle> {
  for (const [namespace, own] of Map.groupBy(hosts, ({ namespace }) => namespace)) {
    const labels = namespaceLabels.get(namespace);
    const stopsAll = revisions.every((one) =>
      visibilityIn(one, labels) === "NONE" && one.config.serviceEntryVisibility?.applyToSidecars
    );
    for (const revision of revisions) {
      const visibility = visibilityIn(revision, labels);
      if (visibility !== "NONE" && visibility !== "NAMESPACE") continue;
      const { applyToSidecars } = revision.config.serviceEntryVisibility!;
      yield {
        stopsAll,
        predicts: "visibility",
        detail: `serviceEntryVisibility in ${revision.name} hides ${hostsOf(own)} from ` +
          (applyToSidecars ? "all callers" : "callers in ambient mode") +
          (visibility === "NONE" ? "" : ` outside ${namespace || "its namespace"}`),
        remedy: "label the namespace to match a policy with the visibility PUBLIC, or add one",
      };
    }
  }
}

/** The first policy whose rules all match decides. Returns nothing if that needs unknown labels. */
function visibilityIn(
  { config }: Revision,
  labels: StringMap | undefined,
): string | null | undefined {
  const { policies, defaultVisibility } = config.serviceEntryVisibility ?? {};
  if (!policies?.length) return defaultVisibility;
  if (labels === undefined) return undefined;
  const policy = policies.find(({ matchingRules }) =>
    (matchingRules ?? []).every(({ namespaceSelector: one }) => one && selects(one, labels))
  );
  return policy === undefined ? defaultVisibility : policy.visibility;
}

function* checkNetworks(
  { revisions, namespaceLabels }: Mesh,
  { hasTunnels }: MeshUse,
): Iterable<MeshObstacle> {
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

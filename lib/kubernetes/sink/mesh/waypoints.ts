/**
 * In ambient mode, a service's traffic keys apply only at a waypoint. This warns of the services
 * whose keys reach none. They are only warnings, because sidecars in the same mesh still work. No I/O.
 * https://istio.io/latest/docs/ambient/usage/waypoint/
 */
import { listFirst } from "../../../base/util/text.ts";
import { isVisibleTo } from "../../../base/model/audience.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { type CheckStep, unverified, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { KeyedEntry, KeyedRule } from "../keys/entry_keys.ts";
import { formatKeys } from "../keys/findings.ts";
import type { LiveObject } from "../live/objects.ts";
import { AWAITS_WAYPOINT_KEY, USE_WAYPOINT } from "../live/waypoint_binding.ts";
import { isFalse, isTrue, type Mesh } from "./settings.ts";

export interface WaypointUse extends KeyedEntry {
  /** The entry in the cluster, or else the reason why its waypoint is unknown. */
  readonly live:
    | (Pick<LiveObject, "labels" | "waypoint"> & Partial<Pick<LiveObject, "annotations">>)
    | string;
}

/** A step without the names of its services, so that services with equal gaps can share it. */
interface Gap {
  readonly status: "warning" | "unverified";
  /** Follows the names. */
  readonly text: string;
  readonly remedy: string;
}

/** Joins a cause and its effect on the rules of a service. */
type Describe = (cause: string, rules: readonly KeyedRule[]) => string;

const MAX_LISTED = 5;
const MAX_STEPS = 20;

export function waypointSteps(mesh: Mesh, entries: readonly WaypointUse[]): CheckStep[] {
  if (!hasAmbientMode(mesh, entries)) return [];
  const gaps = entries.flatMap((entry) => {
    const gap = gapOf(entry, mesh);
    return gap === undefined ? [] : [{ name: entry.name, gap }];
  });
  const groups = [...Map.groupBy(gaps, ({ gap }) => JSON.stringify(gap)).values()];
  const namesOf = (group: typeof gaps): string =>
    listFirst(group.map(({ name }) => name), MAX_LISTED);
  const steps = groups.slice(0, MAX_STEPS).map((group) => {
    const { status, text, remedy } = group[0]!.gap;
    return (status === "warning" ? warning : unverified)(
      "mesh",
      `${namesOf(group)}: ${text}`,
      remedy,
    );
  });
  const rest = groups.slice(MAX_STEPS).flat();
  if (rest.length === 0) return steps;
  const detail = `${namesOf(rest)}: their keys may not reach a waypoint either`;
  return [...steps, warning("mesh", detail, "run `pinnace ping` for each of them")];
}

/** istiod's Deployment decides. Many accounts cannot read it, and then any other sign counts. */
function hasAmbientMode(
  { environments, revisions, namespaceLabels }: Mesh,
  entries: readonly WaypointUse[],
): boolean {
  if (environments.size > 0) {
    return environments.values().some(({ PILOT_ENABLE_AMBIENT }) => isTrue(PILOT_ENABLE_AMBIENT));
  }
  return revisions.some(({ proxyMetadata }) => isTrue(proxyMetadata.ISTIO_META_ENABLE_HBONE)) ||
    namespaceLabels.values().some((labels) => labels["istio.io/dataplane-mode"] === "ambient") ||
    entries.some(({ live }) => typeof live !== "string" && live.waypoint !== undefined);
}

function gapOf(entry: WaypointUse, { environments }: Mesh): Gap | undefined {
  const { name, live, rules } = entry;
  if (typeof live === "string") {
    const text = `whether a waypoint applies its keys in ambient mode is unknown, because ${live}`;
    return { status: "unverified", text, remedy: "run `pinnace ping` once it is served" };
  }
  const { waypoint, labels, annotations = {} } = live;
  const describe: Describe = Object.hasOwn(annotations, AWAITS_WAYPOINT_KEY)
    ? (cause) => `${cause}, so it gets no endpoints`
    : describeLoss;
  if (waypoint?.isBound) {
    return waypoint.name ? exportGap(entry, waypoint.name, describe) : undefined;
  }
  const remedy = waypointRemedy(namespaceOf(name), labels, waypoint !== undefined);
  if (waypoint !== undefined) {
    const cause = `istiod refuses the waypoint (${waypoint.reason}: ${waypoint.message})`;
    return { status: "warning", text: describe(cause, rules), remedy };
  }
  if (environments.values().some(({ AMBIENT_ENABLE_STATUS }) => isFalse(AMBIENT_ENABLE_STATUS))) {
    const text = "istiod does not report its waypoint, because AMBIENT_ENABLE_STATUS is off";
    return { status: "unverified", text, remedy: "run: istioctl ztunnel-config service" };
  }
  return { status: "warning", text: describe("there is no waypoint", rules), remedy };
}

/** Takes the namespace and labels of an entry that is not bound to a waypoint. */
export function waypointRemedy(
  namespace: string,
  labels: Readonly<Record<string, string>>,
  isRefused: boolean,
): string {
  const add = `add a waypoint: istioctl waypoint apply --namespace ${namespace} --enroll-namespace`;
  if (isRefused) {
    // istioctl keeps a namespace's label unless it gets --overwrite.
    return `repair that waypoint, correct the label ${USE_WAYPOINT} of the service or its ` +
      `namespace, or ${add} --overwrite`;
  }
  return labels[USE_WAYPOINT] === "none" ? `remove its label ${USE_WAYPOINT}, and ${add}` : add;
}

/** A waypoint gets only the rules that its namespace sees, and only for an entry that it sees. */
function exportGap(
  { name, exportTo, rules }: KeyedEntry,
  waypoint: string,
  describe: Describe,
): Gap | undefined {
  const viewer = namespaceOf(waypoint);
  const isSeen = (exportTo: readonly string[]): boolean =>
    isVisibleTo({ namespace: namespaceOf(name), exportTo }, viewer);
  const unseen = rules.filter((rule) => !isSeen(exportTo) || !isSeen(rule.exportTo));
  if (unseen.length === 0) return undefined;
  return {
    status: "warning",
    text: describe(`\`exportTo\` omits the namespace of the waypoint ${waypoint}`, unseen),
    remedy: `add ${viewer} to the service's \`exportTo\``,
  };
}

function describeLoss(cause: string, rules: readonly KeyedRule[]): string {
  const keys = new Set(rules.flatMap(({ keys }) => keys));
  // A split implies subsets.
  if (keys.has("split")) keys.delete("subsets");
  const plaintext = keys.has("tls") ? ", and their requests are not encrypted" : "";
  return `${cause}, so callers in ambient mode lose ${formatKeys([...keys])}${plaintext}`;
}

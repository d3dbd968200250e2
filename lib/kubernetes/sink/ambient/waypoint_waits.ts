/** Tells why an entry with TLS cannot have endpoints in ambient mode. No I/O. */
import { isVisibleTo } from "../../../base/model/audience.ts";
import type { BlockCause } from "../../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { searchedNamespaces } from "../../../core/convert/analysis/applied_rules.ts";
import { outlineOfEntry } from "../keys/outlines.ts";
import { type LiveObject, summarizeDesired } from "../live/objects.ts";
import { USE_WAYPOINT } from "../live/waypoint_binding.ts";
import { waypointRemedy } from "../mesh/waypoints.ts";
import type { PlanInput } from "../plan/plan.ts";
import { editsWaypoint } from "./holders.ts";
import { tlsRulesFor } from "./tls_rules.ts";

/** `holder` is the entry in the cluster, in which istiod reports the waypoint. */
export function waitOf(
  entry: Resource,
  holder: LiveObject | undefined,
  input: PlanInput,
): BlockCause | undefined {
  const { labels, problem } = summarizeDesired(entry);
  if (problem !== undefined || labels[USE_WAYPOINT] === "none") return undefined;
  const rules = tlsRulesFor(entry, holder, input);
  if (rules.length === 0) return undefined;
  const namespace = namespaceOf((holder ?? entry).name);
  const waypoint = holder?.waypoint;
  if (!waypoint?.isBound) {
    const cause = waypoint
      ? `istiod refuses its waypoint (${waypoint.reason})`
      : "it has no waypoint";
    const remedy = `if only sidecars call it, give it the label \`${USE_WAYPOINT}: none\`; ` +
      `otherwise ${waypointRemedy(namespace, labels, waypoint !== undefined)}`;
    return awaitsWaypoint(cause, remedy);
  }
  if (editsWaypoint(entry, holder!, input)) {
    return awaitsWaypoint("istiod has not reported its new waypoint", "check that istiod runs");
  }
  if (waypoint.name === undefined) return undefined;
  const viewer = namespaceOf(waypoint.name);
  const searched = searchedNamespaces({ caller: viewer, service: namespace });
  // The rules in the cluster may be about to change.
  const sent = tlsRulesFor(entry, undefined, input);
  const found = (sent.length > 0 ? sent : rules).filter((one) => searched.includes(one.namespace));
  if (found.length === 0) {
    return awaitsWaypoint(
      `its waypoint ${waypoint.name} gets no DestinationRule from ${rules[0]!.namespace}`,
      `put the rule in ${namespace} too`,
    );
  }
  const exported = { namespace, exportTo: outlineOfEntry(entry).exportTo };
  if (isVisibleTo(exported, viewer) && found.some((one) => isVisibleTo(one, viewer))) {
    return undefined;
  }
  return awaitsWaypoint(
    `\`exportTo\` omits the namespace of its waypoint ${waypoint.name}`,
    isVisibleTo(exported, viewer) && found[0]!.namespace !== namespace
      ? `add ${viewer} to the \`exportTo\` of its DestinationRule in ${found[0]!.namespace}`
      : `add ${viewer} to the service's \`exportTo\``,
  );
}

/** The code parks no rollout, because istiod usually reports a waypoint within a second. */
function awaitsWaypoint(cause: string, remedy: string): BlockCause {
  const reason =
    `it has no endpoints yet, because ambient mode would send them plaintext: ${cause}`;
  return { code: "deferred", reason, remedy, awaitsTls: true };
}

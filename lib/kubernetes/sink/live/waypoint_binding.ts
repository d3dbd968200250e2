/**
 * Reads whether a ServiceEntry has a waypoint from the condition that istiod writes into its
 * status in ambient mode. It trusts no field's type.
 * https://istio.io/latest/docs/ambient/usage/troubleshoot-waypoint/
 */
import { intern } from "../../../base/util/intern.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { truncate } from "../../../base/util/text.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { mappings } from "./spec_summary.ts";

export const WAYPOINT_BOUND = "istio.io/WaypointBound";

export const USE_WAYPOINT = "istio.io/use-waypoint";

const USE_WAYPOINT_NAMESPACE = "istio.io/use-waypoint-namespace";

/** The labels by which an entry chooses its waypoint. */
export const WAYPOINT_LABELS: readonly string[] = [USE_WAYPOINT, USE_WAYPOINT_NAMESPACE];

/** The annotation of an entry that gets no endpoints until it has a waypoint. */
export const AWAITS_WAYPOINT_KEY = "pinnace/awaits-waypoint";

/** The condition names the waypoint only in its message, which further sentences may follow. */
const ATTACHED_TO = /\battached to waypoint ([a-z0-9-]{1,63}\/[a-z0-9.-]{0,252}[a-z0-9])/;

const MAX_TEXT = 300;

export type WaypointBinding = BoundWaypoint | RefusedWaypoint;

export interface BoundWaypoint {
  readonly isBound: true;
  /** The `namespace/name` of the waypoint's Gateway. Undefined if the message does not give it. */
  readonly name: string | undefined;
}

export interface RefusedWaypoint {
  readonly isBound: false;
  /** istiod's code for the cause, such as `WaypointIsNotReady`. */
  readonly reason: string;
  /** istiod's sentence, which names the waypoint that was asked for. */
  readonly message: string;
}

/** Returns undefined if no label asks for a waypoint, or if istiod has not seen the entry yet. */
export function waypointBindingOf(status: unknown): WaypointBinding | undefined {
  if (!isMapping(status)) return undefined;
  const condition = mappings(status.conditions).find(({ type }) => type === WAYPOINT_BOUND);
  if (condition === undefined) return undefined;
  const message = textOf(condition.message);
  if (condition.status !== "True") {
    return { isBound: false, reason: textOf(condition.reason), message };
  }
  const name = ATTACHED_TO.exec(message)?.[1];
  return { isBound: true, name: name && intern(name) };
}

/** Returns the `namespace/name` that an entry's labels ask for, or undefined if its namespace decides. */
export function waypointNamedBy(labels: StringMap, namespace: string): string | undefined {
  const name = labels[USE_WAYPOINT];
  return name && `${labels[USE_WAYPOINT_NAMESPACE] ?? namespace}/${name}`;
}

function textOf(value: unknown): string {
  return typeof value === "string" ? truncate(value, MAX_TEXT) : "";
}

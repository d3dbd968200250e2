/** Warns of the loopback endpoints that a sink takes to another machine without a tunnel. */
import { listFirst } from "../../base/text.ts";
import type { LeavingObject } from "../../daemon/loopback_routes.ts";
import { LOOPBACK_EFFECT, LOOPBACK_REMEDY } from "../../model/loopback_endpoint.ts";
import { type Step, warning } from "../../plugin/diagnosis/step.ts";

const MAX_LISTED = 3;

/** `earlier` are the sink's other steps. A refusal among them may have said the same. */
export function loopbackSteps(
  leaving: readonly LeavingObject[],
  sink: string,
  earlier: readonly Step[],
): Step[] {
  const objects = leaving.filter(({ sinks }) => sinks.includes(sink));
  if (objects.length === 0 || earlier.some(({ remedy }) => remedy === LOOPBACK_REMEDY)) return [];
  const listed = listFirst(objects.map(({ name, address }) => `${name} (${address})`), MAX_LISTED);
  return [
    warning("endpoints", `a loopback endpoint ${LOOPBACK_EFFECT}: ${listed}`, LOOPBACK_REMEDY),
  ];
}

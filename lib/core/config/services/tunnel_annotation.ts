/**
 * Checks the annotation `pinnace-tunnel` in a file, which may only opt out. Only a sink sets
 * `true`.
 */
import { TUNNEL_ANNOTATION } from "../../../base/model/tunnel.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";

/** `path` leads to the mapping that has `annotations`. */
export function checkTunnelAnnotation(annotations: unknown, path: Path): Problem[] {
  const value = isMapping(annotations) ? annotations[TUNNEL_ANNOTATION] : undefined;
  if (value === undefined || value === "false") return [];
  const message = `the annotation ${TUNNEL_ANNOTATION} can only be "false"`;
  const hint = "to use a tunnel, remove the annotation and set `tunnel: true` on the sink";
  return [problem("config/value", [...path, "annotations", TUNNEL_ANNOTATION], message, hint)];
}

/** Also matches `pinnace/tunnel`, `pinnace.io/tunnel` and `pinnaceTunnel`. */
const SIMILAR_KEY = /^pinnace(?:[-_./]|\.\w+\/)?tunnels?$/i;

/**
 * Warns of keys that look like the opt-out, but leave the endpoints tunnelled. `part` is a service,
 * an endpoint, or a manifest's metadata or spec.
 */
export function checkTunnelLookalikes(part: unknown, path: Path): Problem[] {
  if (!isMapping(part)) return [];
  const problems: Problem[] = [];
  for (const field of ["labels", "annotations"] as const) {
    const values = part[field];
    if (!isMapping(values)) continue;
    for (const key of Object.keys(values)) {
      const isCorrect = field === "annotations" && key === TUNNEL_ANNOTATION;
      if (isCorrect || !SIMILAR_KEY.test(key)) continue;
      const message = `${key} in \`${field}\` has no effect on the tunnel`;
      const hint =
        `to opt out, write \`${TUNNEL_ANNOTATION}: "false"\` in the object's \`annotations\``;
      problems.push(warning("config/value", [...path, field, key], message, hint));
    }
  }
  const endpoints = Array.isArray(part["endpoints"]) ? part["endpoints"] : [];
  endpoints.forEach((one, at) => {
    if (isMapping(one)) problems.push(...checkTunnelLookalikes(one, [...path, "endpoints", at]));
  });
  return problems;
}

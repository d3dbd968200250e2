/** The ServiceEntry by which `probe.ts` asks istiod whether it has ambient mode. No I/O. */
import { MANAGED_BY } from "../live/objects.ts";
import { USE_WAYPOINT } from "../live/waypoint_binding.ts";

export const PROBE_NAME = "pinnace-ambient-probe";

/**
 * Milliseconds for which an unanswered probe stays. Only the istiod that leads can answer, and a
 * new leader takes 30 s or more. A later answer means that the mesh has gained ambient mode since.
 */
export const PROBE_LIFETIME = 600_000;

export const PROBE = {
  labels: { ...MANAGED_BY, [USE_WAYPOINT]: PROBE_NAME },
  spec: {
    hosts: [`${PROBE_NAME}.invalid`],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
    resolution: "STATIC",
    exportTo: ["~"],
  },
};

/** Returns the `namespace/name` of a namespace's probe. */
export function probeIn(namespace: string): string {
  return `${namespace}/${PROBE_NAME}`;
}

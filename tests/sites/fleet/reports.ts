/** Reports for tests. */
import type { SiteReport } from "../../../lib/base/model/fleet.ts";

export function reportWith(fields: Partial<SiteReport> = {}): SiteReport {
  const counts = {
    configErrors: 0,
    blockedObjects: 0,
    unhealthyEndpoints: 0,
    registryOutages: 0,
    alerts: 0,
  };
  return { version: "1.0.0", services: 1, counts, problems: [], omitted: 0, ...fields };
}

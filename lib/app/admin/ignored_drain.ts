/** A `drain` that the files allow is still ignored while too few other endpoints pass their check. */
import type { Finding } from "../../base/model/finding.ts";
import { DRAIN_IGNORED } from "../../base/model/ineffective_edit.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Endpoint } from "../../base/model/service.ts";
import { parseRecord } from "../../base/model/service_record.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { drainedEndpoints, endpointsInService } from "../../core/convert/drain.ts";
import { hasDrain } from "./drained.ts";

/** Compares a service's record in the files with the one that its health checks have left. */
export function drainIgnoredForHealth(
  configured: Resource | undefined,
  served: Resource | undefined,
): Finding | undefined {
  if (configured === undefined || served === undefined || !hasDrain(configured)) return undefined;
  const drained = new Set(Array.from(drainedEndpoints(parseRecord(configured).service), keyOf));
  const { endpoints } = endpointsInService(parseRecord(served).service);
  if (!endpoints.some((one) => drained.has(keyOf(one)))) return undefined;
  return {
    severity: "warning",
    rule: DRAIN_IGNORED,
    subject: configured.name,
    message: "too few other endpoints are healthy, so the draining ones stay in service",
    hint: "repair the others before you stop a draining one",
  };
}

function keyOf({ drain: _, ...endpoint }: Endpoint): string {
  return canonicalJson(endpoint);
}

/**
 * Finds weights of 0 in a manifest. It inspects the raw spec, because the protobuf message cannot
 * distinguish 0 from unset.
 */
import { isMapping } from "../../base/is_mapping.ts";
import { hasZeroWeight } from "../../model/weight_zero.ts";
import type { KindName } from "../../wire/istio.ts";
import type { Path, Problem } from "../rules/rule.ts";

/** Returns a problem for each weight of 0. Paths are relative to the spec. */
export function zeroWeights(kind: KindName, spec: unknown): Problem[] {
  if (!isMapping(spec)) return [];
  if (kind === "WorkloadEntry") {
    return hasZeroWeight(spec) ? [problemAt(["weight"], "remove the entry")] : [];
  }
  const endpoints: unknown = spec["endpoints"];
  if (kind !== "ServiceEntry" || !Array.isArray(endpoints)) return [];
  const problems = endpoints.flatMap((endpoint, index) =>
    hasZeroWeight(endpoint)
      ? [problemAt(["endpoints", index, "weight"], "remove the endpoint")]
      : []
  );
  if (problems.length === 0 || problems.length < endpoints.length) return problems;
  const none = "all endpoints have weight 0, so Pinnace's xDS clients get no endpoints";
  return [...problems, { path: ["endpoints"], message: none }];
}

function problemAt(path: Path, hint: string): Problem {
  const message = "Istio treats weight 0 as unset and sends a full share of traffic; Pinnace's " +
    "Envoy, gRPC and Dubbo clients do not get this endpoint";
  return { path, message, hint };
}

/**
 * Weights of 0 in a manifest. They are looked for in what was written, since the message has no such thing.
 *
 * @module
 */
import { isMapping } from "../../base/is_mapping.ts";
import { saysWeightZero } from "../../model/weight_zero.ts";
import type { KindName } from "../../wire/istio.ts";
import type { Path, Problem } from "../rules/rule.ts";

/** A problem for each weight of 0; paths start at the spec. */
export function zeroWeights(kind: KindName, spec: unknown): Problem[] {
  if (!isMapping(spec)) return [];
  if (kind === "WorkloadEntry") {
    return saysWeightZero(spec) ? [problemAt(["weight"], "remove the entry")] : [];
  }
  const endpoints: unknown = spec["endpoints"];
  if (kind !== "ServiceEntry" || !Array.isArray(endpoints)) return [];
  const problems = endpoints.flatMap((endpoint, index) =>
    saysWeightZero(endpoint)
      ? [problemAt(["endpoints", index, "weight"], "remove the endpoint")]
      : []
  );
  if (problems.length === 0 || problems.length < endpoints.length) return problems;
  const none = "every endpoint has weight 0, so that clients of ours get none";
  return [...problems, { path: ["endpoints"], message: none }];
}

function problemAt(path: Path, hint: string): Problem {
  const message = "weight 0 is no weight for Istio, and so a full share; Envoy, gRPC and Dubbo " +
    "clients of ours do not get it";
  return { path, message, hint };
}

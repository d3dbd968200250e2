/** Detects clusters that forward connections to their original destination. */
import type { ServicePort } from "../../model/service.ts";
import { type ClusterPolicy, policyFor } from "../rules/traffic_policies.ts";
import type { RoutedService } from "../shared/targets.ts";

/** Whether a DestinationRule sets `PASSTHROUGH` for any cluster of the port. */
export function hasPassthroughCluster(
  { service, traffic }: RoutedService,
  port: ServicePort,
): boolean {
  const policies = traffic.policies?.get(service.hosts[0]!);
  if (policies === undefined) return false;
  return ["", ...traffic.subsets.keys()].some((subset) =>
    isPassthrough(policyFor(policies, port.number, subset))
  );
}

export function isPassthrough(policy: ClusterPolicy | undefined): boolean {
  return policy?.loadBalancer?.simple === "PASSTHROUGH";
}

/**
 * Services whose connections go on to where they were meant to go.
 *
 * @module
 */
import type { ServicePort } from "../../model/service.ts";
import { type ClusterPolicy, policyFor } from "../rules/traffic_policies.ts";
import type { Directed } from "../shared/targets.ts";

/** Whether some cluster of the port leads to wherever a connection was meant to go, for its DestinationRule says so. */
export function passesThrough({ service, traffic }: Directed, port: ServicePort): boolean {
  const policies = traffic.policies?.get(service.hosts[0]!);
  if (policies === undefined) return false;
  return ["", ...traffic.subsets.keys()].some((subset) =>
    isPassthrough(policyFor(policies, port.number, subset))
  );
}

/** Whether it is `PASSTHROUGH`. */
export function isPassthrough(policy: ClusterPolicy | undefined): boolean {
  return policy?.loadBalancer?.simple === "PASSTHROUGH";
}

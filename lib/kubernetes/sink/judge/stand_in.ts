/**
 * Decides whether the machines of a service with `toCluster` get the pods' share too. A plan asks
 * for a connected site, and `write/move_follower.ts` for an absent one. No I/O.
 */
import { namespaceOf } from "../../../base/model/resource.ts";
import {
  type ClusterService,
  hasPodsFor,
  missingService,
  type MoveAdvice,
  withoutReadyPod,
} from "../../../base/model/service_clash.ts";
import { type Scope, SERVICE } from "../../api/resources.ts";
import type { ReadyPods } from "../live/ready_pods.ts";
import { unreadPods } from "./move_findings.ts";

export interface MovingService {
  /** The `namespace/name` of the Kubernetes Service that has, or would have, its host. */
  readonly service: string;
  readonly found: ClusterService | undefined;
  readonly ports: readonly number[];
}

export interface PodsView {
  readonly pods: Pick<ReadyPods, "get"> | undefined;
  readonly isWatched: (scope: Scope) => boolean;
}

export interface StandIn {
  /** Whether the machines get all traffic. Undefined if the Service or its pods cannot be read. */
  readonly isOnMachines: boolean | undefined;
  readonly notice?: MoveAdvice | undefined;
}

export function judgeStandIn(
  { service, found, ports }: MovingService,
  share: number,
  { pods, isWatched }: PodsView,
): StandIn {
  if (!isWatched({ kind: SERVICE, namespace: namespaceOf(service) })) {
    const notice = unreadPods(service, "Services cannot be read there");
    return { isOnMachines: undefined, notice };
  }
  if (share === 0) return { isOnMachines: true };
  if (found === undefined) {
    return { isOnMachines: true, notice: missingService({ service, share }) };
  }
  const { servingPorts, failure } = pods?.get(service) ?? {};
  const isOnMachines = servingPorts && !hasPodsFor(ports, found, servingPorts);
  if (failure !== undefined) return { isOnMachines, notice: unreadPods(service, failure) };
  return { isOnMachines, notice: isOnMachines ? withoutReadyPod({ service, share }) : undefined };
}

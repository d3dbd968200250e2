/** What all of a replica's tunnel tasks share: the cluster, its Leases and some lookups. */
import type { BlockCause } from "../../../base/model/blocks.ts";
import type { LiveObject } from "../../sink/live/objects.ts";
import { tunnelledKey, tunnelSourceKey } from "../../sink/live/index_keys.ts";
import type { Cluster } from "../../sink/live/cluster.ts";
import type { Leases } from "../lease.ts";
import type { LeaseDirectory } from "../directory.ts";
import type { Logger } from "../../../base/log/log.ts";

export interface TunnelContext {
  readonly cluster: Cluster;
  readonly leases: Leases;
  readonly directory: LeaseDirectory;
  readonly log: Logger;
  /** Called when the findings may have changed. */
  readonly onProblems: () => void;
}

/** Returns why a replica that cannot follow the Leases of the others has no tunnels. */
export function cannotWatch(namespace: string): BlockCause {
  return {
    code: "unwritable",
    reason: "tunnels are off, because the receiver's account may not list and watch Leases",
    remedy:
      `grant list, watch and delete on leases.coordination.k8s.io in the namespace ${namespace}`,
  };
}

export function tunnelledObjects({ cluster, leases }: TunnelContext): ReadonlySet<LiveObject> {
  return cluster.objects.find(tunnelledKey(leases.namespace));
}

export function tunnelledObjectsOf(
  { cluster, leases }: TunnelContext,
  source: string,
): ReadonlySet<LiveObject> {
  return cluster.objects.find(tunnelSourceKey(leases.namespace, source));
}

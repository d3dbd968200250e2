/**
 * The site behind the fixtures in `tests/testdata/clusters/`: an edge that writes to the cluster
 * itself, and one that dials a replica.
 *
 * @module
 */
import type { Launcher } from "../../daemon/running.ts";
import { type KubeObject, LEASES, type Resource, SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { type Release, RELEASES } from "../lib/releases.ts";
import type { Config, Instance } from "./instance.ts";
import { startReplica } from "./replicas.ts";
import type { Scenario } from "./scenario.ts";

/** What a release wrote to a cluster, and the configurations that made it do so. */
export interface ClusterFixture {
  readonly namespace: string;
  readonly direct: Config;
  readonly dialling: Config;
  readonly objects: readonly KubeObject[];
}

/** The resource of each recorded kind. */
export const RECORDED: Readonly<Record<string, Resource>> = {
  ServiceEntry: SERVICE_ENTRIES,
  DestinationRule: { ...SERVICE_ENTRIES, plural: "destinationrules" },
  VirtualService: { ...SERVICE_ENTRIES, plural: "virtualservices" },
  Lease: LEASES,
};

export function clusterFixtureUrl(release: Release): URL {
  return new URL(`../../testdata/clusters/${RELEASES[release].slice(0, 8)}.json`, import.meta.url);
}

/** Starts the replica and both edges with empty stores. Returns the edges once they are in sync. */
export async function startSite(
  s: Scenario,
  { namespace, direct, dialling }: Omit<ClusterFixture, "objects">,
  launcher?: Launcher,
): Promise<Readonly<Record<"direct" | "dialling", Instance>>> {
  const sinks = [await s.sink({}, { leaseNamespace: namespace })];
  const replica = await startReplica(s, "replica", { sinks }, launcher);
  const edges = {
    direct: await s.start(direct, launcher),
    dialling: await s.start({ ...dialling, sinks: [replica.sink] }, launcher),
  };
  for (const edge of Object.values(edges)) await edge.synced();
  return edges;
}

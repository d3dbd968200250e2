/**
 * The site behind the fixtures in `tests/testdata/clusters/`: an edge that writes to the cluster
 * itself, and one that dials a replica.
 *
 * @module
 */
import { PROBE_NAME } from "../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import type { Launcher } from "../../app/daemon/running.ts";
import type { Sites } from "../fixtures/sites.ts";
import { tlsStateOf } from "../fixtures/tls_stages.ts";
import {
  AUTHORIZATION_POLICIES,
  type KubeObject,
  LEASES,
  type Resource,
  SERVICE_ENTRIES,
  WORKLOAD_ENTRIES,
} from "../lib/kube_resources.ts";
import { type Release, RELEASES } from "../lib/releases.ts";
import type { Config, Instance } from "./instance.ts";
import { startReplica } from "./replicas.ts";
import { ISTIO_RULE, LEASE_RULE, type Scenario } from "./scenario.ts";

const SERVICE_RULE = { apiGroups: [""], resources: ["services"], verbs: ["list", "watch"] };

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
  WorkloadEntry: WORKLOAD_ENTRIES,
  AuthorizationPolicy: AUTHORIZATION_POLICIES,
  Lease: LEASES,
  Secret: { group: "", version: "v1", plural: "secrets" },
};

/**
 * The fixture with the suffix `-sites` has the objects of {@link startEnrollingReplica}. In that with
 * `-copy`, two edges have the same service, and the second one's Lease offers its copy. That with
 * `-machines` has the sites of `../fixtures/machines.ts`, and that with `-tls` the running
 * stages of `../fixtures/tls_stages.ts`. In that with `-policy`, a Lease has a policy whose name
 * another edge has.
 */
export function clusterFixtureUrl(
  release: Release,
  suffix: "" | "-sites" | "-copy" | "-machines" | "-tls" | "-policy" = "",
): URL {
  const commit = RELEASES[release].slice(0, 8);
  return new URL(`../../testdata/clusters/${commit}${suffix}.json`, import.meta.url);
}

/** Returns {@link tlsStateOf} the objects in a namespace. */
export async function tlsStateIn({ kube }: Scenario, namespace: string): Promise<string> {
  const specsOf = async (kind: string) =>
    (await kube.list(RECORDED[kind]!, namespace))
      .filter(({ metadata }) => metadata.name !== PROBE_NAME).map(({ spec }) => spec);
  return tlsStateOf(await specsOf("ServiceEntry"), await specsOf("DestinationRule"));
}

/** Starts a replica for these sites, with its Leases in their namespace. */
export async function startEnrollingReplica(
  s: Scenario,
  sites: Sites,
  launcher?: Launcher,
  server?: string,
): Promise<Instance> {
  const { namespace, receive } = sites;
  const secrets = { apiGroups: [""], resources: ["secrets"], verbs: ["get", "create"] };
  await s.kube.grant(s.limitedUser, [ISTIO_RULE, LEASE_RULE, SERVICE_RULE, secrets]);
  const user = { token: s.kube.credentials.token(s.limitedUser) };
  const kubeconfig = await s.kubeconfig({ user });
  sites.receiverFlags = ["--kubeconfig", kubeconfig, "--receiver-namespace", namespace];
  const sinks = [
    await s.sink({ user, ...(server && { cluster: { server } }) }, { leaseNamespace: namespace }),
  ];
  return await startReplica(s, "replica", { sinks, receive }, launcher);
}

/**
 * Starts the replica and both edges with empty stores. Returns the edges once they are in sync.
 *
 * The recorded objects show the results of health checks, which an upgraded edge has in its store.
 * So the dialling edge connects only once it has them. Nothing listens on the checked endpoints.
 */
export async function startSite(
  s: Scenario,
  { namespace, direct, dialling }: Omit<ClusterFixture, "objects">,
  launcher?: Launcher,
): Promise<Readonly<Record<"direct" | "dialling", Instance>>> {
  const sinks = [await s.sink({}, { leaseNamespace: namespace })];
  const replica = await startReplica(s, "replica", { sinks }, launcher);
  const edges = {
    direct: await s.start(direct, launcher),
    dialling: await s.start({ ...dialling, sinks: [] }, launcher),
  };
  const checked = (dialling.services as Config[]).filter(({ healthCheck }) => healthCheck);
  const failing = async () =>
    (await edges.dialling.metrics()).sum("pinnace_health_failing_open_services");
  await edges.dialling.eventually("each check has failed", failing, checked.length);
  await edges.dialling.edit({ sinks: [replica.sink] });
  for (const edge of Object.values(edges)) await edge.synced();
  return edges;
}

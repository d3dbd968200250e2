/**
 * Starts receiver replicas and their edges within a scenario.
 *
 * @module
 */
import type { Launcher } from "../../app/daemon/running.ts";
import { type KubeObject, LEASES } from "../lib/kube_resources.ts";
import type { Config, Instance } from "./instance.ts";
import type { Entries, Receiver, Scenario } from "./scenario.ts";

/** Starts a replica and waits until it is ready. */
export async function startReplica(
  s: Scenario,
  name: string,
  config: Config = {},
  launcher?: Launcher,
): Promise<Receiver> {
  const replica = await s.receiver(name, config, launcher);
  await ready(replica);
  return replica;
}

/** Starts the replicas `one` and `two`. */
export function startPair(s: Scenario, config: Config = {}): Promise<[Receiver, Receiver]> {
  return Promise.all([startReplica(s, "one", config), startReplica(s, "two", config)]);
}

export async function ready(replica: Instance): Promise<void> {
  await replica.eventually(
    "/readyz",
    async () => (await replica.running.get("/readyz")).status,
    200,
  );
}

/** Starts an edge named `SCENARIO-SUFFIX` that dials a replica. */
export function startEdge(
  s: Scenario,
  suffix: string,
  { sink }: Pick<Receiver, "sink">,
  services: readonly Config[],
  config: Config = {},
): Promise<Instance> {
  return s.start({ instance: `${s.name}-${suffix}`, sinks: [sink], services, ...config });
}

/** Starts the scenario's only edge, without a guard, and waits until the cluster has its entries. */
export function startOnlyEdge(s: Scenario, sinks: readonly Config[], entries: Entries) {
  return s.edge(entries, { sinks, push: { guard: 1 } });
}

/** Returns the Lease of the scenario's only owner. */
export async function leaseOf(s: Scenario): Promise<KubeObject> {
  const all = await s.kube.list(LEASES, s.name);
  const leases = all.filter(({ metadata }) => metadata.labels?.["pinnace/owner"]);
  if (leases.length !== 1) throw new Error(`${leases.length} Leases`);
  return leases[0]!;
}

/** Returns the name of the replica that holds the scenario's only Lease. */
export async function holderOf(s: Scenario): Promise<string | undefined> {
  return ((await leaseOf(s)).spec.holderIdentity as string | undefined)?.split("/")[0];
}

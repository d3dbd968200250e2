/** Runs the sink of a receiver replica: one delivery for each connected source. */
import { errorMessage } from "../../../base/error_message.ts";
import { whenAborted } from "../../../base/until_aborted.ts";
import { policyOf, siteSourceName } from "../../../ingest/source_rules.ts";
import { Throttle } from "../../../log/log.ts";
import type { KubernetesSinkSettings } from "../../../model/settings.ts";
import type { EndStatus } from "../../../net/grpc/push_stream.ts";
import type { Claimant, Delivery, Destination } from "../../../plugin/destination.ts";
import type { SinkContext } from "../../../plugin/sink.ts";
import { ruleFor, sinkFacts } from "../../../model/peer_rules.ts";
import type { Cluster } from "../cluster.ts";
import type { ReplicaContext, RunningDelivery } from "./delivery.ts";
import { Leases } from "./lease.ts";
import { type Claim, denialOf } from "./lease_rules.ts";
import { SourceDelivery } from "./source_delivery.ts";
import { StandbyDelivery } from "./standby_delivery.ts";

/** Runs until the cluster's signal is aborted, and rejects with its reason. */
export async function runReplica(
  { name, kubernetes }: KubernetesSinkSettings,
  context: SinkContext,
  cluster: Cluster,
): Promise<void> {
  const { client } = cluster.resources;
  const leases = new Leases(client, kubernetes.leaseNamespace ?? client.access.namespace);
  await leases.checkAccess(cluster.signal);
  await cluster.monitor(async () => void await leases.read(context.instance, cluster.signal));
  const select = ruleFor(context.settings().peers, sinkFacts(name));
  const log = context.log.with({ sink: name });
  await using replica = new Replica(context, { cluster, leases, select, log });
  using _ = context.inbound.offer(replica);
  context.connected(client.access.server);
  await whenAborted(cluster.signal);
  const { reason } = cluster.signal;
  // The Leases are released first, which takes a while during an outage.
  if (!(reason instanceof DOMException)) context.inbound.failed(errorMessage(reason));
  throw reason;
}

function leaseFailure(error: unknown): EndStatus {
  const message = `the receiver cannot take the source's Lease: ${errorMessage(error)}`;
  return { code: "UNAVAILABLE", message };
}

class Replica implements Destination, AsyncDisposable {
  readonly #sink: SinkContext;
  readonly #context: ReplicaContext;
  readonly #identity: string;
  readonly #deliveries = new Set<RunningDelivery>();
  readonly #declines = new Throttle({ period: 60_000 });
  #claims = 0;

  constructor(sink: SinkContext, parts: Omit<ReplicaContext, "settings" | "onProblems">) {
    this.#sink = sink;
    this.#context = { ...parts, settings: sink.settings, onProblems: () => this.#report() };
    this.#identity = `${sink.instance}/${crypto.randomUUID().slice(0, 8)}`;
    this.#report();
  }

  async claim(claimant: Claimant, signal: AbortSignal): Promise<Delivery | EndStatus> {
    const result = await this.#claim(claimant, signal);
    if ("code" in result && result.code === "UNAVAILABLE" && !signal.aborted) {
      const fields = { source: claimant.name, reason: result.message };
      this.#declines.run(
        claimant.name,
        () => this.#context.log.warn("cannot accept a source", fields),
      );
    }
    return result;
  }

  async refusal(claimant: Claimant, signal: AbortSignal): Promise<EndStatus | undefined> {
    const { cluster, leases } = this.#context;
    const claim = this.#claimOf(claimant);
    try {
      const lease = await leases.read(claim.owner, AbortSignal.any([signal, cluster.signal]));
      return denialOf(lease, claim);
    } catch (error) {
      return leaseFailure(error);
    }
  }

  #claimOf(claimant: Claimant): Claim {
    const { site } = policyOf(claimant, this.#context.settings()) ?? {};
    return {
      ...claimant,
      owner: site === undefined ? claimant.name : siteSourceName(site),
      replica: this.#identity,
      holder: `${this.#identity}/${++this.#claims}`,
    };
  }

  async #claim(claimant: Claimant, signal: AbortSignal): Promise<Delivery | EndStatus> {
    const { cluster, leases } = this.#context;
    const claim = this.#claimOf(claimant);
    try {
      const result = await leases.take(claim, AbortSignal.any([signal, cluster.signal]));
      if (result === "standby") return this.#add(new StandbyDelivery(this.#context, claim));
      return "code" in result
        ? result
        : this.#add(new SourceDelivery(this.#context, claim, result));
    } catch (error) {
      return leaseFailure(error);
    }
  }

  /** Waits for the deliveries, which end with the cluster's signal, to release their Leases. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Array.from(this.#deliveries, ({ done }) => done));
  }

  #add(delivery: RunningDelivery): Delivery {
    this.#deliveries.add(delivery);
    void delivery.done.then(() => {
      this.#deliveries.delete(delivery);
      this.#report();
    });
    return delivery;
  }

  #report(): void {
    if (this.#context.cluster.signal.aborted) return; // an outage has fixed nothing
    const all = Array.from(this.#deliveries, ({ problems }) => problems);
    this.#sink.problems({
      findings: all.flatMap(({ findings }) => findings),
      holds: all.flatMap(({ holds }) => holds),
    });
  }
}

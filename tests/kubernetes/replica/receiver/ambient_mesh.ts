/** A cluster in memory with a model of istiod, and a replica in it. */
import { PROBE_NAME } from "../../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import { type Json, jsonResponse } from "../../../comparison/memory_api.ts";
import { memoryCluster } from "../../../comparison/replica.ts";
import { World } from "../../../comparison/world.ts";

export const ENTRIES = "/apis/networking.istio.io/v1/namespaces/shop/serviceentries";

/** Writes the condition that istiod gives an entry in ambient mode, after each write. */
export class Istiod {
  isAmbient = true;
  probes = 0;
  /** Whether the account may read Leases outside its own namespace. */
  showsLease = true;
  /** Whether an istiod allocates an address to the probe. */
  allocates = false;
  readonly #cluster = memoryCluster(["bank", "web", "egress", "istio-system"]);
  /** By namespace, the waypoint that its label names. */
  readonly #enrolled = new Map<string, string>();
  readonly #waypoints = new Set<string>();

  readonly cluster = {
    ...this.#cluster,
    send: async (request: Json, forward: Json) => {
      if (!this.showsLease && request.path.includes("istio-status-leader")) {
        return jsonResponse(403, { kind: "Status", reason: "Forbidden", code: 403 });
      }
      const response = await this.#cluster.send(request, forward);
      if (request.method !== "PATCH") return response;
      if (request.path.includes(PROBE_NAME)) this.probes++;
      setTimeout(() => void this.#report(), 100);
      return response;
    },
  };

  /** An istiod with ambient mode begins to lead. */
  lead(): Promise<void> {
    this.isAmbient = true;
    return this.#report();
  }

  /** Adds a waypoint, and makes it the default of the `enrolled` namespaces. */
  addWaypoint(name = "shop/waypoint", enrolled = ["shop"]): Promise<void> {
    this.#waypoints.add(name);
    for (const namespace of enrolled) this.#enrolled.set(namespace, name);
    return this.#report();
  }

  /** Returns the waypoint that an entry asks for, and whether it exists. */
  waypointOf({ namespace, labels = {} }: Json): { name?: string; exists: boolean } {
    const label = labels["istio.io/use-waypoint"];
    if (label === "none") return { exists: false };
    const name = label === undefined
      ? this.#enrolled.get(namespace)
      : `${labels["istio.io/use-waypoint-namespace"] ?? namespace}/${label}`;
    return { name, exists: this.#waypoints.has(name) };
  }

  /** An istiod of any mode begins to allocate addresses. */
  allocate(): Promise<void> {
    this.allocates = true;
    return this.#report();
  }

  async #setStatus({ namespace, name }: Json, status: object): Promise<void> {
    await this.#cluster.send({
      method: "PATCH",
      path: `${ENTRIES.replace("shop", namespace)}/${name}`,
      headers: { "content-type": "application/merge-patch+json" },
      json: JSON.stringify({ status }),
    });
  }

  async #report(): Promise<void> {
    for (const one of this.allocates ? await this.#cluster.list("serviceentries") : []) {
      if (one.metadata.name !== PROBE_NAME) continue;
      const addresses = [{ host: one.spec.hosts[0], value: "240.240.0.1" }];
      await this.#setStatus(one.metadata, { addresses });
    }
    const entries = this.isAmbient ? await this.#cluster.list("serviceentries") : [];
    for (const { metadata, status } of entries) {
      const { name, exists } = this.waypointOf(metadata);
      if (name === undefined && status?.conditions === undefined) continue;
      const condition = exists
        ? { status: "True", message: `Successfully attached to waypoint ${name}` }
        : { status: "False", reason: "WaypointIsNotReady" };
      const conditions = name ? [{ type: "istio.io/WaypointBound", ...condition }] : null;
      await this.#setStatus(metadata, { conditions });
    }
  }
}

export async function start(mode: "separate" | "merge", isAmbient = true) {
  const istiod = new Istiod();
  istiod.isAmbient = isAmbient;
  const world = new World("replica", mode, {}, istiod.cluster);
  await world.receiver.start();
  const entries = async (): Promise<Json[]> => [...await world.cluster.list("serviceentries")];
  return { world, istiod, entries, [Symbol.asyncDispose]: () => world.disposeAsync() };
}

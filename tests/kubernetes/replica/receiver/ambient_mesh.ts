/** A cluster in memory with a model of istiod, and a replica in it. */
import { PROBE_NAME } from "../../../../lib/kubernetes/sink/ambient/probe_entry.ts";
import type { Json } from "../../../comparison/memory_api.ts";
import { memoryCluster } from "../../../comparison/replica.ts";
import { World } from "../../../comparison/world.ts";

export const ENTRIES = "/apis/networking.istio.io/v1/namespaces/shop/serviceentries";

/** Writes the condition that istiod gives an entry in ambient mode, after each write. */
export class Istiod {
  isAmbient = true;
  probes = 0;
  readonly #cluster = memoryCluster();
  #waypoint: string | undefined;

  readonly cluster = {
    ...this.#cluster,
    send: async (request: Json, forward: Json) => {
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

  addWaypoint(name = "shop/waypoint"): Promise<void> {
    this.#waypoint = name;
    return this.#report();
  }

  async #report(): Promise<void> {
    for (const { metadata } of this.isAmbient ? await this.#cluster.list("serviceentries") : []) {
      const label = metadata.labels?.["istio.io/use-waypoint"];
      if (label === "none" || (label ?? this.#waypoint) === undefined) continue;
      const condition = label === undefined
        ? { status: "True", message: `Successfully attached to waypoint ${this.#waypoint}` }
        : { status: "False", reason: "WaypointIsNotReady" };
      const conditions = [{ type: "istio.io/WaypointBound", ...condition }];
      await this.#cluster.send({
        method: "PATCH",
        path: `${ENTRIES}/${metadata.name}`,
        headers: { "content-type": "application/merge-patch+json" },
        json: JSON.stringify({ status: { conditions } }),
      });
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

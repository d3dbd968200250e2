/**
 * A single receiver that writes to a cluster, as with `replicated: false`.
 *
 * @module
 */
import { keyOf } from "../../lib/base/model/blocks.ts";
import { SOURCE_LABEL } from "../../lib/base/model/shared_hosts.ts";
import { renderResource } from "../../lib/core/convert/render.ts";
import { type BackEnd, kindsOf, singleSettings } from "./back_end.ts";
import { type Cluster, ClusterWriter } from "./cluster_writer.ts";
import type { Case } from "./events.ts";
import type { Json } from "./memory_api.ts";
import type { Time } from "./simulation.ts";
import type { ServedObject } from "./streams.ts";

/**
 * The cluster has one owner for all objects, so only the receiver knows their sites. An object that
 * the receiver no longer wants belongs to the last site that it has named.
 */
export class Unreplicated extends ClusterWriter implements BackEnd {
  /** By the key of an object, or by an entry's name and an endpoint's address. */
  readonly #sites = new Map<string, string>();

  constructor(time: Time, mode: Case["mode"], cluster: Cluster, settings: object = {}) {
    const config = { instance: "unreplicated", receive: singleSettings(mode, settings) };
    super(time, cluster, kindsOf(settings), config, { replicated: false });
  }

  override async objects(): Promise<ServedObject[]> {
    await this.#learnSites();
    const objects = await super.objects();
    return objects.map((one) => ({ ...one, owner: this.#siteOf(one, objects) }));
  }

  async forget(source: string): Promise<boolean> {
    await this.process.admin("POST", `/api/v1/sources/${source}/forget`);
    return true;
  }

  async #learnSites(): Promise<void> {
    const listing = await this.process.admin("GET", "/api/v1/resources");
    const lines = listing.trim().split("\n").map((line) => JSON.parse(line));
    for (const { kind, name, version, source, bytes } of lines.filter((one) => one.source)) {
      this.#sites.set(keyOf({ kind, name }), source);
      if (kind !== "ServiceEntry") continue;
      const { spec }: Json = renderResource({ name, version, bytes: Uint8Array.fromBase64(bytes) });
      for (const { address, labels } of spec.endpoints ?? []) {
        this.#sites.set(`${name} ${address}`, labels?.[SOURCE_LABEL] ?? source);
      }
    }
  }

  /** The sink generates the WorkloadEntries, so each belongs to the site that has its address. */
  #siteOf(object: ServedObject, all: readonly ServedObject[]): string | undefined {
    if (object.kind !== "WorkloadEntry") return this.#sites.get(keyOf(object));
    const { address, labels } = object.spec;
    const entry = all.find(({ spec }) =>
      spec.workloadSelector?.labels["pinnace-entry"] === labels["pinnace-entry"]
    );
    return entry && this.#sites.get(`${entry.name} ${address}`);
  }
}

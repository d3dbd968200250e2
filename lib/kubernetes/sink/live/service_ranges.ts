/**
 * Reads the ranges of a cluster's Service IPs. Kubernetes serves them by default from 1.33:
 * https://kubernetes.io/docs/tasks/network/extend-service-ip-ranges/
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import type { Cluster } from "./cluster.ts";
import type { ApiClient } from "../../api/client.ts";
import { hasStatus } from "../../api/errors.ts";
import { OBJECT, pageOf } from "../../api/reply_shapes.ts";
import type { ApiObject } from "../../api/resources.ts";
import { list } from "./spec_summary.ts";

const REQUEST = { path: "/apis/networking.k8s.io/v1/servicecidrs", shape: pageOf(OBJECT) };

/** In milliseconds. Ranges change too rarely to be worth the connection of a watch. */
const READ_INTERVAL = 30_000;

/** Rejects with the status 404 if the cluster does not serve them. */
export async function readServiceRanges(client: ApiClient, signal: AbortSignal): Promise<string[]> {
  const { items } = await client.call<{ items?: ApiObject[] | null }>(REQUEST, signal);
  return (items ?? []).flatMap(({ spec }) => list(spec?.cidrs).map(String));
}

export const serviceRangesOf = cachedByIdentity((cluster: Cluster) => new ServiceRanges(cluster));

class ServiceRanges {
  /** Called after the first read, and after each change. */
  onChange: ((ranges: readonly string[]) => void) | undefined;
  readonly #cluster: Cluster;
  #known: readonly string[] | undefined;
  #following: Promise<void> | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Empty if the account may not read them, or the cluster does not serve them. */
  get known(): readonly string[] {
    return this.#known ?? [];
  }

  /** Resolves once the cluster has answered, and keeps asking. */
  follow(): Promise<void> {
    return this.#following ??= this.#cluster.monitor(() => this.#update(), READ_INTERVAL)
      .catch((error) => {
        this.#following = undefined;
        throw error;
      });
  }

  async #update(): Promise<void> {
    const ranges = await this.#read();
    if (ranges.join() === this.#known?.join()) return;
    this.#known = ranges;
    this.onChange?.(ranges);
  }

  /** A failure keeps what is known. An outage before the first answer delays the first write. */
  async #read(): Promise<readonly string[]> {
    const { resources: { client }, signal } = this.#cluster;
    try {
      return await readServiceRanges(client, signal);
    } catch (error) {
      if (this.#known !== undefined || hasStatus(error, 403, 404)) return this.known;
      throw error;
    }
  }
}

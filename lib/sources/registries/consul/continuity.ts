/**
 * Notices that Consul has lost or replaced its state. A broken connection is no reliable sign,
 * because a proxy or a client agent outlives the servers and repeats requests.
 */
import type { ConsulApi } from "./api.ts";
import { PULSE, SERVERS } from "./queries.ts";

/** Throws if an index is lower than one that the same query had before it was sent. */
export function assertNotLower(index: number, before: number): void {
  if (index >= before) return;
  throw new Error(`Consul's index fell from ${before} to ${index}: it was restarted or restored`);
}

export class Continuity {
  readonly #api: ConsulApi;
  #index = 0;
  #servers: readonly string[] = [];

  constructor(api: ConsulApi) {
    this.#api = api;
  }

  /** Records an index of the list of services. */
  saw(index: number): void {
    this.#index = Math.max(this.#index, index);
  }

  /**
   * Rejects if Consul does not answer, or is not the cluster that answered before. The servers are
   * compared too, because a new cluster may already have passed the old index.
   */
  async verify(): Promise<void> {
    const [index, servers] = [this.#index, this.#servers];
    const [pulse, { value }] = await Promise.all([this.#api.read(PULSE), this.#api.read(SERVERS)]);
    assertNotLower(pulse.index, index);
    if (!servers.every((server) => value.includes(server))) {
      throw new Error("a Consul server has left, has restarted without data, or is hidden by ACLs");
    }
    this.saw(pulse.index);
    this.#servers = value;
  }
}

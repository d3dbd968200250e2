/**
 * The replica of the comparison.
 *
 * @module
 */
import { type BackEnd, kindsOf, receiveSettings } from "./back_end.ts";
import { type Cluster, ClusterWriter, OWNER_LABEL, REFUSAL } from "./cluster_writer.ts";
import type { Case } from "./events.ts";
import { runCommand } from "./process.ts";
import type { Time } from "./simulation.ts";

export { type Cluster, memoryCluster } from "./cluster_writer.ts";

export class Replica extends ClusterWriter implements BackEnd {
  readonly #time: Time;
  readonly #cluster: Cluster;

  constructor(time: Time, mode: Case["mode"], cluster: Cluster, settings: object = {}) {
    const receive = { ...receiveSettings(mode), ...settings };
    super(time, cluster, kindsOf(settings), { instance: "replica", receive });
    this.#time = time;
    this.#cluster = cluster;
  }

  async forget(source: string): Promise<boolean> {
    await this.#time.until(
      `${source} has released its Lease`,
      async () => !await this.#isHeld(source),
    );
    const { namespace, others = [] } = this.#cluster;
    const namespaces = [namespace, ...others].flatMap((one) => ["--namespace", one]);
    const flags = ["--kubeconfig", this.kubeconfig, ...namespaces];
    const command = await runCommand(this.#time, ["cluster", "remove", source, "--yes", ...flags]);
    const { success } = command.ended!;
    if (success || command.stderr.includes(REFUSAL)) return success;
    throw new Error(`cannot remove ${source}:\n${command.stdout}${command.stderr}`);
  }

  async #isHeld(source: string): Promise<boolean> {
    return (await this.#cluster.list("leases"))
      .some(({ metadata, spec }) =>
        metadata.labels?.[OWNER_LABEL] === source && spec.holderIdentity
      );
  }
}

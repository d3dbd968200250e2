/** Gives a receiver the mesh's address ranges, from its settings and from the clusters of its sinks. */
import { FindingLog } from "../../base/log/finding_log.ts";
import type { Log } from "../../base/log/log.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Settings } from "../../base/model/settings.ts";
import { type MeshNetwork, meshNetworkOf } from "../../sources/grants/mesh_network.ts";

const UNKNOWN: Finding = {
  rule: "receive/service-range",
  severity: "warning",
  message: "the cluster's Service range is unknown, so a confined source can list a cluster IP " +
    "as an endpoint",
  hint: "set `receive.serviceRanges` (in the chart, under `config`) to the ranges of " +
    "`kubectl get servicecidrs`, or let the Kubernetes sink list that resource",
};

/** The same for a receiver that cannot ask a cluster, and that no chart has installed. */
const UNKNOWN_WITHOUT_CLUSTER: Finding = {
  ...UNKNOWN,
  hint:
    "under `receive`, add `serviceRanges` with the ranges of `kubectl get servicecidrs`, as in " +
    "`serviceRanges: [10.96.0.0/12]`",
};

/** `hasAnswered` tells whether the cluster of a Kubernetes sink has been asked for its ranges. */
export function rangeFindings(
  { receive, sinks = [] }: Partial<Settings>,
  network: MeshNetwork,
  hasAnswered: (sink: string) => boolean,
): Finding[] {
  if (!receive?.from.some(({ confined }) => confined) || network.hasServiceRanges) return [];
  const clusters = sinks.filter(({ kind }) => kind === "kubernetes");
  if (clusters.length === 0) return [UNKNOWN_WITHOUT_CLUSTER];
  return clusters.every(({ name }) => hasAnswered(name)) ? [UNKNOWN] : [];
}

export class MeshRanges {
  readonly #settings: () => Settings | undefined;
  readonly #log: FindingLog;
  readonly #bySink = new Map<string, readonly string[]>();
  #current: { readonly settings: Settings | undefined; readonly network: MeshNetwork } | undefined;

  /** `settings` include the rules of invited sites. */
  constructor(settings: () => Settings | undefined, log: Pick<Log, "logger">) {
    this.#settings = settings;
    this.#log = new FindingLog(log, { category: "source" });
  }

  /** The mesh's ranges. The object keeps its identity while they stay the same. */
  get network(): MeshNetwork {
    const current = this.#current;
    return current && current.settings === this.#settings() ? current.network : this.#update();
  }

  /** An empty list does not replace what the sink has reported before. */
  learn(sink: string, ranges: readonly string[]): void {
    if (ranges.length > 0 || !this.#bySink.has(sink)) this.#bySink.set(sink, ranges);
    this.#update();
  }

  findings(): Finding[] {
    return rangeFindings(this.#settings() ?? {}, this.network, (sink) => this.#bySink.has(sink));
  }

  #update(): MeshNetwork {
    const settings = this.#settings();
    const learned = settings?.sinks.flatMap(({ name }) => this.#bySink.get(name) ?? []);
    const latest = meshNetworkOf(settings ?? {}, learned);
    const network = latest.id === this.#current?.network.id ? this.#current.network : latest;
    this.#current = { settings, network };
    this.#log.logNow(this.findings());
    return network;
  }
}

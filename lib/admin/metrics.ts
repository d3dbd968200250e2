/**
 * The metrics that Pinnace exports. docs/metrics.md describes each one, and a test keeps the two in
 * sync.
 *
 * @module
 */
import { BOUND_NAMES, type LimitName } from "../model/bounds.ts";
import { addGauges, type MeteredSource, type MetricSources, PROTOCOL_NAMES } from "./gauges.ts";
import { Meters, type Read } from "./meters.ts";
import { addRolloutGauges } from "./rollout_gauges.ts";
import { Tally, TypeTallies } from "./tallies.ts";

export type {
  MeteredReload,
  MeteredSink,
  MeteredSource,
  MeteredStream,
  MetricSources,
} from "./gauges.ts";

/** Maximum distinct `node` labels for NACKs. Further nodes are counted as `other`. */
const NODES = 200;

/** Maximum distinct `sink` labels. Names accumulate as the configuration changes. */
const SINKS = 10_000;

/** Maximum distinct `source` labels. Only names that accumulate over time can exceed it. */
const SOURCES = 2000;

/** Values of the `cause` label. */
const CAUSES = ["file", "source", "settings", "confirmed", "start"];

/** Maximum distinct values of a label that only Pinnace sets. */
const FEW = 50;

/** Upper bounds of the latency buckets, in seconds. */
const LATENCIES = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

const RESULTS = { known: ["ok", "error"], max: FEW };

/**
 * Records events and renders them with the gauges. Recording is cheap; only rendering allocates.
 */
export class Metrics implements AsyncDisposable {
  readonly #meters = new Meters();
  readonly #sources: MetricSources;
  readonly #types = new TypeTallies();
  readonly #nodes = new Tally("node", { max: NODES });
  readonly #opened = new Tally("protocol", { known: PROTOCOL_NAMES, max: FEW });
  readonly #refused = new Tally("reason", { max: FEW });
  readonly #violations = new Tally("reason", { max: FEW });
  readonly #limits = new Tally("limit", { known: [...BOUND_NAMES, "message"], max: FEW });
  readonly #dials = new Tally("sink", { max: SINKS });
  readonly #pushes = new Tally("source", { max: SOURCES });
  readonly #refusals = new Tally("source", { max: SOURCES });
  readonly #unsaved = new Tally("source", { max: SOURCES });
  readonly #received = new Tally("source", { max: SOURCES });
  readonly #pulls = new Tally("source", { max: SOURCES });
  readonly #causes = new Tally("cause", { known: CAUSES, max: FEW });
  readonly #reloads = new Tally("result", RESULTS);
  readonly #writes = new Tally("result", RESULTS);
  readonly #latency = this.#meters.histogram(
    "pinnace_ack_latency_seconds",
    "Time from a file change to the peer's ACK.",
    LATENCIES,
  );
  readonly #writeTime = this.#meters.histogram(
    "pinnace_store_write_seconds",
    "Time taken to write a snapshot durably to disk.",
    LATENCIES,
  );
  #cut = 0;
  #paced = 0;
  #overdue = 0;
  #denied = 0;
  #published = 0;
  #held = 0;
  /** Caches the source list during a scrape. Several metrics read it, and each read rebuilds it. */
  #scraped: readonly MeteredSource[] | undefined;

  constructor(given: MetricSources) {
    const sources = { ...given, sources: () => this.#scraped ?? given.sources() };
    this.#sources = sources;
    this.#addStreams();
    this.#addConnections();
    this.#addSources();
    this.#addSnapshots();
    addGauges(this.#meters, sources);
    addRolloutGauges(this.#meters, sources);
  }

  /** Records a response that was written. */
  pushed(protocol: string, type: string, bytes: number): void {
    const counts = this.#types.of(protocol, type);
    counts.pushes++;
    counts.bytes += bytes;
  }

  /** Records an ACK. `latency` is in milliseconds and is set if the response contained a change. */
  acked(protocol: string, type: string, latency: number | undefined): void {
    const counts = this.#types.of(protocol, type);
    counts.acks++;
    if (latency !== undefined) this.#latency.record(Math.max(0, latency) / 1000, counts.labels);
  }

  /** Records a NACK. `node` is the node ID that the peer sent, or empty if it sent none. */
  nacked(protocol: string, type: string, node: string): void {
    this.#types.of(protocol, type).nacks++;
    this.#nodes.add(node === "" ? "unknown" : node);
  }

  /** Records a new stream. */
  opened(protocol: string): void {
    this.#opened.add(protocol);
  }

  /** Records a stream that was closed because its peer stopped reading. */
  cut(): void {
    this.#cut++;
  }

  /** Records that responses were delayed because a peer sends requests in a tight loop. */
  paced(): void {
    this.#paced++;
  }

  /** Records a client that did not switch to a new set of clusters in time. */
  overdue(): void {
    this.#overdue++;
  }

  /** Records a refused connection. */
  refused(reason: string): void {
    this.#refused.add(reason);
  }

  /** Records a connection that was closed for an HTTP/2 protocol violation. */
  violated(reason: string): void {
    this.#violations.add(reason);
  }

  /** Records that a peer reached a limit. `limit` is a key of the `limits` setting. */
  limited(limit: LimitName): void {
    this.#limits.add(limit);
  }

  /** Records a sink connection that failed or closed. */
  dialFailed(sink: string): void {
    this.#dials.add(sink);
  }

  /** Records a push from a source that changed resources or was rejected. */
  sourcePushed(source: string): void {
    this.#pushes.add(source);
  }

  /** Records the size of a push on an inbound source stream. */
  sourceReceived(source: string, bytes: number): void {
    this.#received.add(source, bytes);
  }

  /** Records a rejected push from a source. */
  sourceRefused(source: string): void {
    this.#refusals.add(source);
  }

  /** Records a failure to save a source's resources. */
  sourceSaveFailed(source: string): void {
    this.#unsaved.add(source);
  }

  /** Records an inbound source stream that was denied access. */
  sourceDenied(): void {
    this.#denied++;
  }

  /** Records an xDS pull that failed to connect or whose stream closed. */
  pullFailed(source: string): void {
    this.#pulls.add(source);
  }

  /** Records a configuration load. */
  reloaded(ok: boolean): void {
    this.#reloads.add(ok ? "ok" : "error");
  }

  /** Records a published snapshot. Each distinct kind of cause is counted once. */
  published(causes: Iterable<string> = []): void {
    this.#published++;
    for (const cause of new Set(causes)) this.#causes.add(cause);
  }

  /** Records a snapshot that the guard held. */
  held(): void {
    this.#held++;
  }

  /** Records a durable snapshot write that took `ms` milliseconds. */
  saved(ms: number): void {
    this.#writes.add("ok");
    this.#writeTime.record(ms / 1000);
  }

  /** Records a failed snapshot write. */
  saveFailed(): void {
    this.#writes.add("error");
  }

  /**
   * Renders all metrics in the Prometheus text format. Rejects with an AggregateError that names
   * the metrics that could not be read.
   */
  async render(): Promise<string> {
    this.#scraped = undefined; // an overlapping scrape may have set it
    this.#scraped = this.#sources.sources();
    try {
      this.#know();
      return await this.#meters.render();
    } finally {
      this.#scraped = undefined;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#meters[Symbol.asyncDispose]();
  }

  /** Initializes the counters of known kinds, sinks and sources to 0. */
  #know(): void {
    // An alert on increase() detects the first NACK only if the series was already 0.
    for (const [kind, { size }] of this.#sources.snapshot()?.collections ?? []) {
      if (size > 0) this.#types.know({ kind });
    }
    for (const { name } of this.#sources.sinks()) this.#dials.add(name, 0);
    for (const { name } of this.#sources.sources()) {
      for (const tally of [this.#pushes, this.#refusals, this.#unsaved, this.#received]) {
        tally.add(name, 0);
      }
    }
  }

  #addStreams(): void {
    const types = this.#types;
    const count = (name: string, description: string, read: Read) =>
      this.#meters.counter(name, description, read);
    count("pinnace_pushes_total", "Responses sent.", () => types.readings("pushes"));
    count("pinnace_sent_bytes_total", "Bytes of responses sent.", () => types.readings("bytes"));
    count("pinnace_acks_total", "Responses that peers accepted.", () => types.readings("acks"));
    count("pinnace_nacks_total", "Responses that peers rejected.", () => types.readings("nacks"));
    count(
      "pinnace_node_nacks_total",
      "Rejected responses, by node ID.",
      () => this.#nodes.readings(),
    );
    count("pinnace_streams_opened_total", "Streams opened.", () => this.#opened.readings());
    count(
      "pinnace_streams_cut_total",
      "Streams closed because the peer stopped reading.",
      () => [{ value: this.#cut }],
    );
    count(
      "pinnace_streams_paced_total",
      "Times that responses were delayed because a peer sent requests in a tight loop.",
      () => [{ value: this.#paced }],
    );
    count(
      "pinnace_transitions_overdue_total",
      "Times that a client did not switch to a new set of clusters in time.",
      () => [{ value: this.#overdue }],
    );
  }

  #addConnections(): void {
    const count = (name: string, description: string, tally: Tally) =>
      this.#meters.counter(name, description, () => tally.readings());
    count("pinnace_connections_refused_total", "Connections refused, by reason.", this.#refused);
    count(
      "pinnace_violations_total",
      "Connections closed for HTTP/2 protocol violations.",
      this.#violations,
    );
    count("pinnace_limits_reached_total", "Times that a peer reached a limit.", this.#limits);
    count("pinnace_sink_failures_total", "Sink connections that failed or closed.", this.#dials);
  }

  #addSources(): void {
    const count = (name: string, description: string, tally: Tally) =>
      this.#meters.counter(name, description, () => tally.readings());
    const changes = "Pushes from sources that changed resources or were rejected.";
    count("pinnace_source_pushes_total", changes, this.#pushes);
    count(
      "pinnace_source_save_failures_total",
      "Failures to save a source's resources.",
      this.#unsaved,
    );
    count(
      "pinnace_source_bytes_total",
      "Bytes of pushes received on inbound source streams.",
      this.#received,
    );
    count("pinnace_source_refusals_total", "Rejected pushes from sources.", this.#refusals);
    count("pinnace_source_failures_total", "xDS pulls that failed or closed.", this.#pulls);
    this.#meters.counter(
      "pinnace_sources_denied_total",
      "Source streams that were denied access.",
      () => [{ value: this.#denied }],
    );
  }

  #addSnapshots(): void {
    const count = (name: string, description: string, read: Read) =>
      this.#meters.counter(name, description, read);
    count(
      "pinnace_config_reloads_total",
      "Configuration loads, by result.",
      () => this.#reloads.readings(),
    );
    count(
      "pinnace_snapshots_published_total",
      "Snapshots published.",
      () => [{ value: this.#published }],
    );
    count(
      "pinnace_publish_causes_total",
      "Snapshots published, by cause.",
      () => this.#causes.readings(),
    );
    count(
      "pinnace_snapshots_held_total",
      "Snapshots that the guard held for confirmation.",
      () => [{ value: this.#held }],
    );
    count(
      "pinnace_store_writes_total",
      "Snapshots written to the store, by result.",
      () => this.#writes.readings(),
    );
  }
}

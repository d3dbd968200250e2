/** The exported metrics. docs/reference/metrics.md describes each one, and a test keeps the two in sync. */
import { BOUND_NAMES, type LimitName } from "../../base/model/bounds.ts";
import { addGauges, type MeteredSource, type MetricSources } from "./gauges.ts";
import { Meters, type ReadSamples } from "./meters.ts";
import { LabeledCounter, PROTOCOL_NAMES, TypeCounters } from "./counters.ts";

export type { MetricSources } from "./gauges.ts";

/** Maximum distinct `node` labels for NACKs. Further nodes are counted as `other`. */
const MAX_NODE_LABELS = 200;

/** Maximum distinct `sink` labels. Names accumulate as the configuration changes. */
const MAX_SINK_LABELS = 10_000;

/** Maximum distinct `source` labels. Only names that accumulate over time can exceed it. */
const MAX_SOURCE_LABELS = 2000;

/** Values of the `cause` label. */
const CAUSES = ["file", "source", "settings", "confirmed", "start"];

/** Maximum distinct values of a label that only Pinnace sets. */
const MAX_INTERNAL_LABELS = 50;

/** Upper bounds of the latency buckets, in seconds. */
const LATENCY_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

const RESULTS = { known: ["ok", "error"], max: MAX_INTERNAL_LABELS };

/**
 * Records events and renders them with the gauges. Recording is cheap; only rendering allocates.
 */
export class Metrics implements AsyncDisposable {
  readonly #meters = new Meters();
  readonly #sources: MetricSources;
  readonly #types = new TypeCounters();
  readonly #nodes = new LabeledCounter("node", { max: MAX_NODE_LABELS });
  readonly #opened = new LabeledCounter("protocol", {
    known: PROTOCOL_NAMES,
    max: MAX_INTERNAL_LABELS,
  });
  readonly #refused = new LabeledCounter("reason", { max: MAX_INTERNAL_LABELS });
  readonly #violations = new LabeledCounter("reason", { max: MAX_INTERNAL_LABELS });
  readonly #limits = new LabeledCounter("limit", {
    known: [...BOUND_NAMES, "message"],
    max: MAX_INTERNAL_LABELS,
  });
  readonly #sinkFailures = new LabeledCounter("sink", { max: MAX_SINK_LABELS });
  readonly #sourcePushes = new LabeledCounter("source", { max: MAX_SOURCE_LABELS });
  readonly #sourceRejections = new LabeledCounter("source", { max: MAX_SOURCE_LABELS });
  readonly #sourceSaveFailures = new LabeledCounter("source", { max: MAX_SOURCE_LABELS });
  readonly #sourceBytes = new LabeledCounter("source", { max: MAX_SOURCE_LABELS });
  readonly #pullFailures = new LabeledCounter("source", { max: MAX_SOURCE_LABELS });
  readonly #causes = new LabeledCounter("cause", { known: CAUSES, max: MAX_INTERNAL_LABELS });
  readonly #reloads = new LabeledCounter("result", RESULTS);
  readonly #writes = new LabeledCounter("result", RESULTS);
  readonly #latency = this.#meters.histogram(
    "pinnace_ack_latency_seconds",
    "Time from a file change to the peer's ACK.",
    LATENCY_BUCKETS,
  );
  readonly #writeTime = this.#meters.histogram(
    "pinnace_store_write_seconds",
    "Time taken to write a snapshot durably to disk.",
    LATENCY_BUCKETS,
  );
  #stalled = 0;
  #throttled = 0;
  #overdue = 0;
  #denied = 0;
  #published = 0;
  #held = 0;
  #droppedLines = 0;
  /** Caches the source list during a scrape. Several metrics read it, and each read rebuilds it. */
  #cachedSources: readonly MeteredSource[] | undefined;

  constructor(accessors: MetricSources) {
    const sources = { ...accessors, sources: () => this.#cachedSources ?? accessors.sources() };
    this.#sources = sources;
    this.#addStreams();
    this.#addConnections();
    this.#addSources();
    this.#addSnapshots();
    addGauges(this.#meters, sources);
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

  opened(protocol: string): void {
    this.#opened.add(protocol);
  }

  /** Records a stream that was closed because its peer stopped reading. */
  streamStalled(): void {
    this.#stalled++;
  }

  /** Records that responses were delayed because a peer sends requests in a tight loop. */
  throttled(): void {
    this.#throttled++;
  }

  /** Records a client that did not switch to a new set of clusters in time. */
  transitionOverdue(): void {
    this.#overdue++;
  }

  refused(reason: string): void {
    this.#refused.add(reason);
  }

  /** Records a connection that was closed for an HTTP/2 protocol violation. */
  protocolViolation(reason: string): void {
    this.#violations.add(reason);
  }

  /** Records that a peer reached a limit. `limit` is a key of the `limits` setting. */
  limitReached(limit: LimitName): void {
    this.#limits.add(limit);
  }

  /** Records a tunnelled connection that the log's rate limit left out. */
  connectionLineDropped(): void {
    this.#droppedLines++;
  }

  /** Records a sink connection that failed or closed. */
  dialFailed(sink: string): void {
    this.#sinkFailures.add(sink);
  }

  /** Records a push from a source that changed resources or was rejected. */
  sourcePushed(source: string): void {
    this.#sourcePushes.add(source);
  }

  /** Records the size of a push on an inbound source stream. */
  sourceReceived(source: string, bytes: number): void {
    this.#sourceBytes.add(source, bytes);
  }

  sourceRejected(source: string): void {
    this.#sourceRejections.add(source);
  }

  sourceSaveFailed(source: string): void {
    this.#sourceSaveFailures.add(source);
  }

  /** Records an inbound source stream that was denied access. */
  sourceDenied(): void {
    this.#denied++;
  }

  /** Records an xDS pull that failed to connect or whose stream closed. */
  pullFailed(source: string): void {
    this.#pullFailures.add(source);
  }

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
    this.#cachedSources = undefined; // an overlapping scrape may have set it
    this.#cachedSources = this.#sources.sources();
    try {
      this.#initializeSeries();
      return await this.#meters.render();
    } finally {
      this.#cachedSources = undefined;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#meters[Symbol.asyncDispose]();
  }

  /** Initializes the counters of known kinds, sinks and sources to 0. */
  #initializeSeries(): void {
    // An alert on increase() detects the first NACK only if the series was already 0.
    for (const [kind, { size }] of this.#sources.snapshot()?.collections ?? []) {
      if (size > 0) this.#types.initialize({ kind });
    }
    for (const { name } of this.#sources.sinks()) this.#sinkFailures.add(name, 0);
    for (const { name } of this.#sources.sources()) {
      this.#sourcePushes.add(name, 0);
      this.#sourceRejections.add(name, 0);
      this.#sourceSaveFailures.add(name, 0);
      this.#sourceBytes.add(name, 0);
    }
  }

  #addStreams(): void {
    const types = this.#types;
    const count = (name: string, description: string, read: ReadSamples) =>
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
      () => [{ value: this.#stalled }],
    );
    count(
      "pinnace_streams_paced_total",
      "Times that responses were delayed because a peer sent requests in a tight loop.",
      () => [{ value: this.#throttled }],
    );
    count(
      "pinnace_transitions_overdue_total",
      "Times that a client did not switch to a new set of clusters in time.",
      () => [{ value: this.#overdue }],
    );
  }

  #addConnections(): void {
    const count = (name: string, description: string, tally: LabeledCounter) =>
      this.#meters.counter(name, description, () => tally.readings());
    count("pinnace_connections_refused_total", "Connections refused, by reason.", this.#refused);
    count(
      "pinnace_violations_total",
      "Connections closed for HTTP/2 protocol violations.",
      this.#violations,
    );
    count("pinnace_limits_reached_total", "Times that a peer reached a limit.", this.#limits);
    count(
      "pinnace_sink_failures_total",
      "Sink connections that failed or closed.",
      this.#sinkFailures,
    );
    this.#meters.counter(
      "pinnace_connection_log_dropped_total",
      "Tunnelled connections that the log left out because of its rate limit.",
      () => [{ value: this.#droppedLines }],
    );
  }

  #addSources(): void {
    const count = (name: string, description: string, tally: LabeledCounter) =>
      this.#meters.counter(name, description, () => tally.readings());
    const changes = "Pushes from sources that changed resources or were rejected.";
    count("pinnace_source_pushes_total", changes, this.#sourcePushes);
    count(
      "pinnace_source_save_failures_total",
      "Failures to save a source's resources.",
      this.#sourceSaveFailures,
    );
    count(
      "pinnace_source_bytes_total",
      "Bytes of pushes received on inbound source streams.",
      this.#sourceBytes,
    );
    count("pinnace_source_refusals_total", "Rejected pushes from sources.", this.#sourceRejections);
    count("pinnace_source_failures_total", "xDS pulls that failed or closed.", this.#pullFailures);
    this.#meters.counter(
      "pinnace_sources_denied_total",
      "Source streams that were denied access.",
      () => [{ value: this.#denied }],
    );
  }

  #addSnapshots(): void {
    const count = (name: string, description: string, read: ReadSamples) =>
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

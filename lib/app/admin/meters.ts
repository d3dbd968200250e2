/**
 * Counters, gauges and histograms in the Prometheus text format. Uses the OpenTelemetry SDK and the
 * serializer of its Prometheus exporter, but not the exporter's HTTP server.
 */
import { errorMessage } from "../../base/util/error_message.ts";
import type { Attributes, Histogram, Meter, Observable } from "@opentelemetry/api";
import { PrometheusSerializer } from "@opentelemetry/exporter-prometheus";
import { type CollectionResult, MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";

export type MetricLabels = Readonly<Record<string, string>>;

/** One sample of a counter or gauge. */
export interface MetricReading {
  readonly value: number;
  readonly labels?: MetricLabels;
}

/** Returns all samples of one metric. */
export type ReadSamples = () => readonly MetricReading[];

/** Registers and renders metrics. */
export class Meters implements AsyncDisposable {
  readonly #reader = new OnDemandReader();
  readonly #provider = new MeterProvider({ readers: [this.#reader] });
  readonly #meter: Meter = this.#provider.getMeter("pinnace");
  readonly #serializer = new PrometheusSerializer("", false, undefined, true, true);
  /** The metrics whose series may go away. */
  readonly #transient: ((meter: Meter) => void)[] = [];

  /**
   * Registers a counter that is read on each scrape, so that hot paths only increment a number. The
   * name must end in `_total`.
   */
  counter(name: string, description: string, read: ReadSamples): void {
    observe(name, this.#meter.createObservableCounter(name, { description }), read);
  }

  /** Like {@link counter}, but a series goes away when `read` no longer returns it. */
  transientCounter(name: string, description: string, read: ReadSamples): void {
    this.#transient.push((meter) =>
      observe(name, meter.createObservableCounter(name, { description }), read)
    );
  }

  /** Registers a gauge that is read on each scrape. */
  gauge(name: string, description: string, read: ReadSamples): void {
    this.#transient.push((meter) =>
      observe(name, meter.createObservableGauge(name, { description }), read)
    );
  }

  /** Registers a histogram with the given upper bucket bounds. The name must end in its unit. */
  histogram(name: string, description: string, bounds: readonly number[]): Histogram<Attributes> {
    const advice = { explicitBucketBoundaries: [...bounds] };
    return this.#meter.createHistogram(name, { description, advice });
  }

  /**
   * Renders all metrics in the Prometheus text format. Rejects with an AggregateError if a metric
   * cannot be read, because an omitted metric would look like one that has no samples.
   */
  async render(): Promise<string> {
    const results = await Promise.all([this.#reader.collect(), this.#collectTransient()]);
    const errors = results.flatMap(({ errors }) => errors);
    if (errors.length > 0) {
      throw new AggregateError(errors, errors.map(errorMessage).join("; "));
    }
    const scopeMetrics = results.flatMap(({ resourceMetrics }) => resourceMetrics.scopeMetrics);
    return escapeControls(
      this.#serializer.serialize({ ...results[0].resourceMetrics, scopeMetrics }),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#provider.shutdown();
  }

  /**
   * Collects the gauges and transient counters with a new provider. A long-lived provider keeps
   * stale label sets. It also keeps the value with the later wall-clock time, so gauges would freeze
   * if the clock were set back.
   */
  async #collectTransient(): Promise<CollectionResult> {
    const reader = new OnDemandReader();
    const provider = new MeterProvider({ readers: [reader] });
    try {
      for (const add of this.#transient) add(provider.getMeter("pinnace"));
      return await reader.collect();
    } finally {
      await provider.shutdown();
    }
  }
}

/**
 * Peers choose some label values, and the serializer escapes only quotes, backslashes and line feeds.
 * The format has no escape for other control characters, so they become the literal text `\u{1b}`.
 * A backslash that already starts such a text is replaced too, which keeps distinct labels distinct.
 */
function escapeControls(text: string): string {
  return text.replace(
    /[^\P{Cc}\n]|[\p{Cf}\p{Cs}\p{Zl}\p{Zp}]|\\\\(?=u\{)/gu,
    (match) => `\\\\u{${match.codePointAt(0)!.toString(16)}}`,
  );
}

function observe(name: string, instrument: Observable, read: ReadSamples): void {
  instrument.addCallback((result) => {
    try {
      for (const { value, labels } of read()) result.observe(value, labels);
    } catch (cause) {
      throw new Error(`cannot read ${name}: ${errorMessage(cause)}`, { cause });
    }
  });
}

/** A reader that collects only on demand. */
class OnDemandReader extends MetricReader {
  constructor() {
    // Callers bound their own labels, and the configuration can name any number of sinks. Above the
    // SDK's default limit of 2,000, series would be merged under one overflow label.
    super({ cardinalitySelector: () => 100_000 });
  }

  protected override onForceFlush(): Promise<void> {
    return Promise.resolve();
  }

  protected override onShutdown(): Promise<void> {
    return Promise.resolve();
  }
}

/**
 * Runs one entry of `include`, such as a registry. This file calls the source's `run`, retries it
 * with backoff, stores the services that it reports, and tracks its status and findings.
 */
import type { Suggest } from "../../base/util/shell.ts";
import type { ManagedConnection, PullConnector } from "../ingest/source_connection.ts";
import type { Finding } from "../../base/model/finding.ts";
import { kindByName } from "../../base/model/kind.ts";
import type { SourceSettings } from "../../base/model/settings.ts";
import { type PluginContext, PluginTask } from "../../core/plugin/plugin.ts";
import type { StoredServices } from "./service_set.ts";
import { ProblemReport, type Problems } from "../../core/plugin/problem_report.ts";
import type { PullStatus, Source, SourceContext, SourceDefaults, SourceStreams } from "./source.ts";
import type { Hold } from "../../core/publish/types.ts";
import type { Alert } from "../../base/model/alerts.ts";

/** How long a source may be down before it raises an alert. Milliseconds. */
const ALERT_AFTER = 60_000;

export interface SourceHost extends PluginContext {
  readonly streams: Omit<SourceStreams, "connector"> & { readonly connector: PullConnector };
  readonly defaults: SourceDefaults;
  readonly guardLimit: () => number;
}

/** The state of one call of `run`. */
interface Attempt {
  readonly signal: AbortSignal;
  /** Ends the attempt with an error. */
  readonly end: (reason: string) => void;
  readonly guardListeners: (() => void)[];
  connection?: ManagedConnection;
  services?: StoredServices;
  reported?: () => PullStatus;
  problems?: Problems;
  /** The errors of the services that `patch` has rejected. */
  rejections?: readonly Finding[];
}

/** Runs one configured source. */
export class RunningSource implements AsyncDisposable {
  readonly #config: SourceSettings;
  readonly #task: PluginTask;
  readonly #host: SourceHost;
  readonly #problems: ProblemReport;
  #attempt: Attempt | undefined;

  constructor(source: Source, config: SourceSettings, host: SourceHost) {
    this.#config = config;
    this.#host = host;
    this.#problems = new ProblemReport(host.log);
    this.#task = new PluginTask(config.url, config.address, host, host.streams.observer);
    this.#task.start(async (outer) => {
      const evicted = new AbortController();
      const signal = AbortSignal.any([outer, evicted.signal]);
      const end = (reason: string) => evicted.abort(new Error(reason));
      const attempt: Attempt = this.#attempt = { signal, end, guardListeners: [] };
      try {
        await source.run(config, this.#contextOf(attempt), signal);
        signal.throwIfAborted();
      } finally {
        attempt.connection?.[Symbol.dispose]();
        this.#attempt = undefined;
        // At a stop, the log must not say that the findings are cleared.
        if (!this.#task.isStopped) this.#problems.set({ findings: [], holds: [] });
      }
    });
  }

  get findings(): readonly Finding[] {
    return this.#problems.findings;
  }

  get holds(): readonly Hold[] {
    return this.#problems.holds;
  }

  /** Returns an alert for a lasting outage. An `xds` source tracks its link itself, and has none. */
  alerts(offline: Suggest): Alert[] {
    const { name, loop: { downSince: since, lastError = "no answer" } } = this.#task;
    if (this.#config.kind === undefined || since === undefined) return [];
    if (this.#host.clock.now() - since < ALERT_AFTER) return [];
    const message = `source ${name} is unreachable, so its services may be out of date: ` +
      `${lastError}; to find the cause, run: ${offline("check", "--source", name)}`;
    return [{ kind: "sourceDown", subject: name, since, message }];
  }

  status(): PullStatus {
    const { name: url, address, loop } = this.#task;
    const answers = this.#attempt?.services?.answers ?? { acks: 0, nacks: 0 };
    return this.#attempt?.reported?.() ?? { url, ...loop.status(address), types: [answers] };
  }

  guardLimitChanged(): void {
    for (const listener of this.#attempt?.guardListeners ?? []) listener();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#task[Symbol.asyncDispose]();
  }

  #contextOf(attempt: Attempt): SourceContext {
    const task = this.#task;
    return {
      ...this.#host,
      name: task.name,
      replace: async (services) => {
        const set = await this.#open(attempt);
        task.up();
        return await set.replace(services);
      },
      services: () => this.#open(attempt),
      up: (address) => {
        if (attempt.signal.aborted) return;
        task.address = address;
        task.up();
        this.#connect(attempt).setConnected(true);
      },
      down: (address, reason, retryInMs) => {
        if (attempt.signal.aborted) return;
        task.address = address;
        task.down(reason, retryInMs);
        attempt.connection?.setConnected(false);
      },
      problems: (problems) => this.#report(attempt, { problems }),
      onGuardLimit: (listener) => void attempt.guardListeners.push(listener),
      report: (status) => attempt.reported = status,
    };
  }

  async #open(attempt: Attempt): Promise<StoredServices> {
    // Imported late, so that this thread loads zod only if such a source is configured.
    const { StoredServices } = await import("./service_set.ts");
    attempt.signal.throwIfAborted();
    // A source without stored services is not registered before it answers, so it shows as waiting.
    if (this.#host.streams.connector.has(this.#task.name)) this.#connect(attempt);
    return attempt.services ??= new StoredServices({
      current: () => attempt.connection,
      connect: () => this.#connect(attempt),
      onFindings: (rejections) => this.#report(attempt, { rejections }),
      signal: attempt.signal,
    });
  }

  #report(attempt: Attempt, change: Pick<Attempt, "problems" | "rejections">): void {
    if (attempt.signal.aborted) return;
    const { problems, rejections = [] } = Object.assign(attempt, change);
    this.#problems.set({
      findings: [...rejections, ...problems?.findings ?? []].map((one) => ({
        ...one,
        subject: this.#task.name,
        message: one.subject === undefined ? one.message : `${one.subject}: ${one.message}`,
      })),
      holds: (problems?.holds ?? []).map((hold) => (
        { ...hold, part: this.#task.name, confirm: () => hold.confirm() }
      )),
    });
  }

  #connect(attempt: Attempt): ManagedConnection {
    // A stopped attempt must not take the connection from the one that has replaced it.
    attempt.signal.throwIfAborted();
    if (attempt.connection !== undefined) return attempt.connection;
    const task = this.#task;
    const connection = this.#host.streams.connector.connect({
      name: task.name,
      get address() {
        return task.address;
      },
      tentative: true,
      end: attempt.end,
    });
    if (!("take" in connection)) throw new Error(connection.refused);
    connection.requested?.([kindByName("ServiceEntry")!.collection]);
    return attempt.connection = connection;
  }
}

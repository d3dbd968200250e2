/** The Source interface, and code that gives each source its status, backoff and persistence. */
import type { PushValidator } from "../ingest/received.ts";
import type { SourceConnection, SourceRegistry, TakeResult } from "../ingest/registry.ts";
import { kindByName } from "../model/kind.ts";
import type { SourceSettings } from "../model/settings.ts";
import type { Dial, Resolve } from "../net/dial/dial_target.ts";
import type { Sender } from "../net/grpc/sender.ts";
import { type LinkObserver, type Plugin, type PluginContext, PluginTask } from "./plugin.ts";
import type { LinkStatus } from "./reconnect_loop.ts";
import type { SourceService } from "./source_service.ts";

/** A supplier of services besides the local files: an entry of `include`. */
export type Source<Config = object> = Plugin<Config, SourceSettings, SourceContext>;

export interface SourceContext extends PluginContext {
  /**
   * Replaces all services of this source, and resolves when they are saved. They are validated,
   * limited to the entry's `namespaces` and subject to the guard. If one is invalid, none is taken.
   * The last set stays during an outage and after a restart. Await each call before the next.
   */
  replace(services: readonly SourceService[]): Promise<TakeResult>;
  /** Replaces the default status. */
  report(status: () => PullStatus): void;
  readonly streams: SourceStreams;
}

/** The services for sources that speak MCP or xDS. */
export interface SourceStreams {
  readonly registry: SourceRegistry;
  readonly validate: PushValidator;
  readonly sender: Sender;
  readonly dial: Dial;
  readonly resolve: Resolve;
  readonly observer: PullObserver;
  /** Whether an xDS client with this node id is connected from this IP address. Detects loops. */
  readonly hasClient?: (nodeId: string, address: string) => boolean;
}

export interface PullObserver extends LinkObserver {
  /** Called if a stream ended over an unsupported request and is reopened at once without it. */
  learned?(url: string, address: string, reason: string): void;
}

export interface PullStatus extends Omit<LinkStatus, "address"> {
  readonly url: string;
  /** The address dialled last; absent until the name is resolved. */
  readonly address?: string;
  /** The answers on the latest connection, by resource type. */
  readonly types: readonly { readonly acks: number; readonly nacks: number }[];
}

export interface SourceHost extends PluginContext {
  readonly streams: SourceStreams;
}

/** Runs one configured source. */
export class RunningSource implements AsyncDisposable {
  readonly #task: PluginTask;
  readonly #streams: SourceStreams;
  #reported: (() => PullStatus) | undefined;
  /** Opened by the first `replace` of a run. */
  #connection: SourceConnection | undefined;
  #answers = { acks: 0, nacks: 0 };

  constructor(source: Source, config: SourceSettings, host: SourceHost) {
    this.#streams = host.streams;
    this.#task = new PluginTask(config.url, config.address, host, host.streams.observer);
    this.#task.start(async (outer) => {
      const evicted = new AbortController();
      const signal = AbortSignal.any([outer, evicted.signal]);
      const end = (reason: string) => evicted.abort(new Error(reason));
      const context: SourceContext = {
        ...host,
        replace: (services) => this.#replace(services, end, signal),
        report: (status) => this.#reported = status,
      };
      try {
        await source.run(config, context, signal);
        signal.throwIfAborted();
      } finally {
        this.#connection?.[Symbol.dispose]();
        this.#connection = this.#reported = undefined;
        this.#answers = { acks: 0, nacks: 0 };
      }
    });
  }

  status(): PullStatus {
    const { name: url, address, loop } = this.#task;
    return this.#reported?.() ?? { url, ...loop.status(address), types: [this.#answers] };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#task[Symbol.asyncDispose]();
  }

  async #replace(
    services: readonly SourceService[],
    end: (reason: string) => void,
    signal: AbortSignal,
  ): Promise<TakeResult> {
    // Imported late, so that this thread loads zod only if such a source is configured.
    const { normaliseServices } = await import("./source_service.ts");
    signal.throwIfAborted();
    const bytes = new TextEncoder().encode(JSON.stringify(normaliseServices(services)));
    const connection = this.#connection ??= this.#connect(end);
    const { name: queue, namespaces } = connection;
    const options = { protocol: "services", namespaces, queue } as const;
    const result = await this.#streams.validate(bytes, options, signal);
    if (result.kind === "unreadable") throw new TypeError(result.message);
    this.#task.up();
    if (result.kind === "refused") connection.refused(result);
    const taken = result.kind === "refused"
      ? { ok: false, message: result.message }
      : await connection.take(result, signal);
    this.#answers[taken.ok ? "acks" : "nacks"]++;
    return taken;
  }

  #connect(end: (reason: string) => void): SourceConnection {
    const { name, address } = this.#task;
    const connection = this.#streams.registry.connect({ name, address, end });
    if (!("take" in connection)) throw new Error(connection.refused);
    connection.requested?.([kindByName("ServiceEntry")!.collection]);
    return connection;
  }
}

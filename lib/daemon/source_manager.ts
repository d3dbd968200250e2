/**
 * Everything that other sources give us: who dials our ResourceSink, whom we pull from, and the
 * registry of what they gave.
 *
 * @module
 */
import type { StatusSource } from "../admin/status.ts";
import type { Settings, SourceSettings } from "../model/settings.ts";
import { ValidationWorker } from "../ingest/validate/push_validator.ts";
import type { SourceStore } from "../ingest/received.ts";
import type { SourceEvent } from "../ingest/source_events.ts";
import type { SourceRules } from "../ingest/source_rules.ts";
import { Sources, type SourcesOptions } from "../ingest/sources.ts";
import { staleSourceAlerts } from "../ingest/stale_sources.ts";
import type { Overlap } from "../publish/merge/union.ts";
import { Warmup, type WarmupOptions } from "../ingest/warmup.ts";
import { monotonicClock } from "../base/clock.ts";
import type { Alert, HeldCandidate } from "../publish/publishing.ts";
import type { Collections } from "../publish/source_states.ts";
import { resourceCount, type Snapshot } from "../snapshot/snapshot.ts";
import type { OpenPort } from "../net/listen/listeners.ts";
import { Supervisor } from "../base/supervisor.ts";
import type { Logger } from "../log/log.ts";
import { pluginOf } from "../plugin/plugin.ts";
import { RunningSource, type Source, type SourceStreams } from "../plugin/source.ts";
import * as kinds from "../sources/mod.ts";
import { sourceStatuses } from "./source_status.ts";
import { ReceiverListener, type ReceiverListenerOptions } from "../sources/mcp/listener.ts";

/** What the intake works with. */
export interface SourceManagerOptions extends Omit<ReceiverListenerOptions, "registry" | "judge"> {
  readonly store: SourceStore;
  readonly warmup: Omit<WarmupOptions, "clock" | "sources">;
  /** Puts what a source gives into effect; `Publisher.offer` does. */
  readonly offer: SourcesOptions["offer"];
  readonly pause: SourcesOptions["pause"];
  /** Told which namespaces a source may fill. */
  readonly allowed: SourcesOptions["allowed"];
  readonly onEvent: (event: SourceEvent) => void;
  readonly workerUrl: string;
  readonly pullLog: Logger;
  readonly streams: Omit<SourceStreams, "registry" | "judge" | "sender">;
}

/** Takes what other sources give. Disposing it ends all streams. */
export class SourceManager implements AsyncDisposable {
  readonly sources: Sources;
  readonly #warmup: Warmup;
  readonly #judge: ValidationWorker;
  readonly #listener: ReceiverListener;
  readonly #pulls: Supervisor<{ config: SourceSettings; instance: string }, RunningSource>;

  constructor(options: SourceManagerOptions) {
    this.sources = new Sources({
      store: options.store,
      clock: monotonicClock,
      offer: options.offer,
      pause: options.pause,
      allowed: options.allowed,
      onEvent: (event) => {
        options.onEvent(event);
        if (event.kind === "synced") this.#warmup.synced(event.name);
        if (event.kind === "forgotten") this.#warmup.forgotten(event.name);
      },
    });
    this.#warmup = new Warmup({ ...options.warmup, clock: monotonicClock, sources: this.sources });
    const { workerUrl } = options;
    this.#judge = new ValidationWorker({
      createWorker: () => new Worker(workerUrl, { type: "module", name: "judge" }),
    });
    const { judge } = this.#judge;
    this.#listener = new ReceiverListener({ ...options, registry: this.sources, judge });
    const { folder, sender, pullLog: log } = options;
    const streams = { ...options.streams, registry: this.sources, judge, sender };
    const host = { folder, log, streams, clock: monotonicClock, random: Math.random };
    this.#pulls = new Supervisor(({ config, instance }) => {
      const source = pluginOf<Source>(kinds, config.kind ?? "xds");
      return new RunningSource(source, config, { ...host, instance });
    });
  }

  /** Ports that sources can dial. */
  get ports(): readonly OpenPort[] {
    return this.#listener.ports;
  }

  /** Where each source stands; `held`: sets of sources that wait for a person. */
  statuses(held: readonly HeldCandidate[]): readonly StatusSource[] {
    return sourceStatuses({
      known: this.sources.status(),
      streams: this.#listener.streams,
      pulls: this.#pulls.tasks.map((source) => source.status()),
      held,
    });
  }

  /** Returns the alerts about sources. `overlaps` counts their conflicts. */
  alerts(overlaps: () => readonly Overlap[]): Alert[] {
    const stale = staleSourceAlerts(this.sources.status(), overlaps, monotonicClock.now());
    return [...this.#warmup.alerts(), ...stale];
  }

  /** Puts into effect what is stored of sources. `restored` is what is served meanwhile. */
  async load(restored: Snapshot | undefined): Promise<void> {
    if (restored !== undefined) this.sources.configure(rulesOf(restored.settings));
    const { collections = NOTHING, origins = NOTHING } = restored ?? {};
    await this.sources.load({ served: collections, origins });
    await this.#warmup.load(restored === undefined ? 0 : resourceCount(restored));
  }

  /** Puts settings into effect that may change at any time: whom to pull from, and who may fill what. */
  configure(settings: Settings): void {
    const { pull, instance } = settings;
    this.sources.configure(rulesOf(settings));
    this.#warmup.configure(rulesOf(settings));
    // A change of `warmup` alone must not reconnect.
    this.#pulls.configure(pull.map(({ warmup: _, ...config }) => ({ config, instance })));
  }

  /** Who may come in at the open port from now on; open streams are held to it too. */
  allow({ receive }: Settings): void {
    this.#listener.allow(receive);
  }

  /** Opens the port that sources dial, if there is to be one, and no other. Rejects with a ListenError that names the setting to change. */
  async open(settings: Settings): Promise<void> {
    await this.#listener.open(settings);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.sources.stop();
    this.#warmup[Symbol.dispose]();
    await Promise.all([
      this.#pulls[Symbol.asyncDispose](),
      this.#listener[Symbol.asyncDispose](),
    ]);
    await this.#judge[Symbol.asyncDispose]();
    await this.sources[Symbol.asyncDispose]();
  }
}

function rulesOf({ receive, pull }: Settings): SourceRules {
  return { ...(receive === undefined ? {} : { receive }), pull, kinds: Object.keys(kinds) };
}

const NOTHING: Collections = new Map();

/** `pinnace run`: serves a configuration until it receives a stop signal. */
import { resolve } from "node:path";
import { trimOnRequest } from "../../daemon/garbage.ts";
import { viewFolder } from "../../daemon/views/stored_views.ts";
import { AdminListenError } from "../../admin/http.ts";
import { TokenKeeper } from "../../admin/token.ts";
import { logsToJournal } from "../../../base/log/journal.ts";
import { Log, StreamSink } from "../../../base/log/log.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { openSourceStore } from "../../../sources/ingest/store/open_source_store.ts";
import type { SourceStore } from "../../../sources/ingest/received.ts";
import { monotonicClock } from "../../../base/util/clock.ts";
import type { StoredIstiod } from "../../daemon/istiod_watch.ts";
import type { StoredStages } from "../../../core/rollout/stages/stored.ts";
import { RolloutStore } from "../../../core/rollout/rollout_store.ts";
import { ConfigRecordStore, type StoredConfigRecord } from "../../../core/store/config_record.ts";
import type { FileEndings } from "../../../core/config/files/endings.ts";
import type { CacheFolder } from "../../../core/store/cache_folder.ts";
import { freeingWhenFull } from "../../../core/store/freeing_file_system.ts";
import { disk } from "../../../core/store/file_system.ts";
import { resourceCount } from "../../../core/snapshot/snapshot.ts";
import { type OpenedStore, openStore } from "../../../core/store/open_store.ts";
import { type SnapshotStore, StoreError } from "../../../core/store/store.ts";
import { lockStore } from "../../../core/store/store_lock.ts";
import { StoreWatch, type WatchedStore } from "../../../core/store/store_watch.ts";
import { TimeoutFileSystem } from "../../../core/store/timeout_file_system.ts";
import type { StoredTargets } from "../../../sites/tunnel/retained_targets.ts";
import { ListenError } from "../../../core/net/listen/listener.ts";
import { Daemon, NothingToServeError } from "../../daemon/daemon.ts";
import type { DaemonOptions } from "../../daemon/parts.ts";
import { onDebugSignal } from "../debug_signal.ts";
import { EXIT } from "../exit.ts";
import { onReload, onStop } from "../interrupt.ts";
import { startReclaiming } from "./reclaim.ts";
import { chooseStore, type StoreFlags } from "./store_choice.ts";
import {
  EDITIONS_STATE,
  FILES_STATE,
  FLEET_STATE,
  HEALTH_STATE,
  type HealthFile,
  ISTIOD_STATE,
  RETAINED_STATE,
  STAGES_STATE,
  StateFile,
  TUNNEL_STATE,
  VIEWS_STATE,
  WARMUP_STATE,
  type WarmupMarker,
} from "../../../core/store/state_file.ts";
import type { PortLease } from "../../../sites/tunnel/port_table.ts";
import type { UsedView } from "../../../core/server/session/wave_assignments.ts";

export type RunOptions =
  & StoreFlags
  & Pick<DaemonOptions, "workerUrl" | "earlyWorker">
  & { readonly ownsProcess?: boolean };

/** Log settings that apply until the configuration is loaded. */
const INITIAL_LOG = { level: "info", format: "text" } as const;

/** Runs until SIGTERM or SIGINT and returns the exit code. SIGHUP reloads the configuration. */
export async function run(options: RunOptions): Promise<number> {
  await using sink = new StreamSink(Deno.stderr);
  const colours = Deno.stderr.isTerminal() && !Deno.noColor;
  const log = new Log({ ...INITIAL_LOG, sink: sink.write, colours, priorities: logsToJournal() });
  try {
    await runUntilStopped({ ...options, config: resolve(options.config) }, log);
    return EXIT.ok;
  } catch (error) {
    if (!isExpected(error)) throw error;
    log.logger("pinnace").error(error.message);
    return EXIT.failure;
  }
}

async function runUntilStopped(options: RunOptions, log: Log): Promise<void> {
  // Register signals first: Deno panics if it has no file descriptors left for the first listener.
  const running: { daemon?: Daemon } = {};
  const stop = Promise.withResolvers<string>();
  using _stop = onStop(stop.resolve, () => running.daemon?.hurry());
  using _reload = onReload(() => void running.daemon?.reload());
  using _debug = onDebugSignal(() =>
    log.logger("pinnace").warn("ignored SIGUSR1, and closed any debugger that it has opened", {
      hint: "to reload, send SIGHUP",
    })
  );
  using _trims = options.ownsProcess ? trimOnRequest(options.workerUrl) : undefined;
  await using stores = await openStores(options, log);
  const store = stores.snapshots;
  await using daemon = new Daemon({ ...options, ...stores, store, log });
  running.daemon = daemon;
  const started = daemon.start();
  const signal = await Promise.race([stop.promise, started]);
  if (signal === undefined) logStartup(daemon, store, log);
  else started.catch(() => {}); // Shutdown interrupts the startup.
  using _reclaim = options.ownsProcess ? startReclaiming(options.workerUrl) : undefined;
  log.logger("pinnace").info("stopping", { signal: await stop.promise });
}

/** The daemon's persistent stores, and the configuration record from the previous run. */
interface Stores extends AsyncDisposable {
  readonly storeFolder: string;
  readonly snapshots: SnapshotStore;
  readonly sources: SourceStore;
  readonly rollouts: RolloutStore;
  readonly health: HealthFile;
  readonly fleet: StateFile<unknown>;
  readonly stages: StateFile<StoredStages>;
  readonly istiods: StateFile<StoredIstiod>;
  readonly retained: StateFile<StoredTargets>;
  readonly editions: StateFile<unknown>;
  readonly views: StateFile<UsedView>;
  readonly viewFiles: CacheFolder;
  readonly tunnelPorts: StateFile<PortLease>;
  readonly record: StoredConfigRecord | undefined;
  readonly records: ConfigRecordStore;
  readonly endings: StateFile<FileEndings>;
  readonly warmup: WarmupMarker;
}

async function openStores(flags: StoreFlags, log: Log): Promise<Stores> {
  const logger = log.logger("pinnace");
  const onFinding = ({ message, hint }: Finding) =>
    logger.warn(message, hint === undefined ? {} : { hint });
  await using opening = new AsyncDisposableStack();
  const timed = new TimeoutFileSystem(disk, monotonicClock);
  const { place, record } = await chooseStore(flags, timed, (message) => logger.warn(message));
  const mayWrite = (): Promise<void> => snapshots.ownership.verify();
  const viewFiles = viewFolder(place, { files: timed, mayWrite });
  const files = freeingWhenFull(timed, () => viewFiles.clear());
  const snapshots = opening.use(
    await openStore(place, {
      files,
      lock: lockWithTimeout(timed),
      owner: {
        pid: Deno.pid,
        host: Deno.hostname(),
        started: new Date().toISOString(),
      },
      now: Date.now,
      onFinding,
    }),
  );
  opening.use(timed); // closes before the lock is released
  if (snapshots.abandonedBy !== undefined) {
    const { pid, started } = snapshots.abandonedBy;
    logger.warn("the previous run did not shut down cleanly (killed or crashed)", { pid, started });
  }
  const { durable } = snapshots.store;
  const sources = opening.use(
    await openSourceStore(place, { files, durable, onFinding, mayWrite }),
  );
  const rollouts = new RolloutStore(place, { files, now: Date.now, onFinding, mayWrite });
  const health = new StateFile(HEALTH_STATE, place, { files, onFinding, mayWrite });
  const fleet = new StateFile(FLEET_STATE, place, { files, onFinding, mayWrite });
  const tunnelPorts = new StateFile<PortLease>(TUNNEL_STATE, place, { files, onFinding, mayWrite });
  const stages = new StateFile<StoredStages>(STAGES_STATE, place, { files, onFinding, mayWrite });
  const istiods = new StateFile<StoredIstiod>(ISTIOD_STATE, place, { files, onFinding, mayWrite });
  const retained = new StateFile<StoredTargets>(RETAINED_STATE, place, {
    files,
    onFinding,
    mayWrite,
  });
  const editions = new StateFile(EDITIONS_STATE, place, { files, onFinding, mayWrite });
  const views = new StateFile<UsedView>(VIEWS_STATE, place, { files, onFinding, mayWrite });
  const records = new ConfigRecordStore(place, files, mayWrite);
  const endings = new StateFile<FileEndings>(FILES_STATE, place, { files, onFinding, mayWrite });
  const warmup = new StateFile<string>(WARMUP_STATE, place, { files, onFinding, mayWrite });
  if (record?.copied) await warmup.save([]); // peers may have newer data than a backup
  const others = {
    sources,
    records,
    endings,
    rollouts,
    health,
    fleet,
    views,
    stages,
    istiods,
    retained,
    editions,
    tunnelPorts,
    warmup,
  };
  opening.use(watchStore(place, { snapshots, others: Object.values(others), log }));
  const opened = opening.move();
  return {
    storeFolder: place,
    snapshots: snapshots.store,
    record,
    viewFiles,
    ...others,
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

/** Wraps `lockStore` with the file system timeout, so that a hung disk cannot block it. */
function lockWithTimeout(files: TimeoutFileSystem): typeof lockStore {
  return async (folder, owner) => {
    const lock = await files.withTimeout(
      folder,
      () => lockStore(folder, owner),
      (late) => late[Symbol.asyncDispose](),
    );
    return { ...lock, isInPlace: () => files.withTimeout(folder, () => lock.isInPlace()) };
  };
}

/** Starts monitoring the store and logs its problems. */
function watchStore(
  place: string,
  { snapshots: { ownership, store }, others, log }: {
    readonly snapshots: OpenedStore;
    readonly others: readonly WatchedStore[];
    readonly log: Log;
  },
): StoreWatch {
  const logger = log.logger("store");
  return new StoreWatch({
    place,
    ownership,
    parts: [store, ...others, new TokenKeeper(place)],
    ...monotonicClock,
    onTrouble: (trouble) => {
      store.trouble = trouble;
      if (trouble === undefined) logger.info("the store is writable again");
      else logger.error(trouble.message, { hint: trouble.hint });
    },
    onRestored: (message) => logger.warn(message),
  });
}

/** Whether the operator can fix the error by following its message. */
function isExpected(error: unknown): error is Error {
  return [NothingToServeError, ListenError, AdminListenError, StoreError].some((type) =>
    error instanceof type
  );
}

function logStartup(daemon: Daemon, store: SnapshotStore, log: Log): void {
  const logger = log.logger("pinnace");
  const { snapshot } = daemon.publication!;
  const fields = { services: snapshot.services.size, resources: resourceCount(snapshot) };
  if (daemon.addresses.length === 0) {
    const why = snapshot.settings.listen.length === 0 ? ": `listen` is empty" : " yet";
    logger.info(`not accepting discovery connections${why}`, fields);
  } else logger.info("serving MCP and ADS", { listen: daemon.addresses.join(" "), ...fields });
  if (daemon.receiverAddresses.length > 0) {
    logger.info("accepting connections from sources", {
      receive: daemon.receiverAddresses.join(" "),
    });
  }
  if (daemon.admin !== undefined) {
    logger.info("status and metrics", { url: daemon.admin });
    logger.info("status page", { url: `${daemon.admin}ui/` });
  }
  // A store that is not durable already logged a warning when it was opened.
  if (store.durable) {
    logger.info("snapshots are kept on disk", { store: store.place, newest: snapshot.id });
  }
  for (const { name, address } of daemon.sinks) {
    logger.info("connecting to sink", { sink: name, ...(address !== name && { address }) });
  }
  const { receive, pull } = snapshot.settings;
  if (daemon.sinks.length > 0 && fields.resources === 0 && !receive && pull.length === 0) {
    logger.info("nothing to publish yet; add your services under `services`, and save the file");
  }
}

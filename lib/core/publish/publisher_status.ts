/** Reports the status of the publisher: the published snapshot and the alerts about the store. */
import type { Publication } from "../snapshot/cache.ts";
import { resourceCount } from "../snapshot/snapshot.ts";
import type { SnapshotStore } from "../store/store.ts";
import type { PublisherStatus } from "./types.ts";
import type { SaverStatus } from "../store/saver.ts";
import type { Alert } from "../../base/model/alerts.ts";

/** Maximum milliseconds that a publication waits for its save. */
export const SAVE_TIMEOUT = 250;

/** The inputs to the status. Times are in milliseconds since the epoch. */
export interface PublisherStatusInput {
  readonly current: Publication | undefined;
  readonly publishedAt: number;
  readonly save: SaverStatus;
  /** The ID of the snapshot whose save is deferred. */
  readonly deferred: string | undefined;
  readonly store: SnapshotStore;
  /** When the publisher was created. */
  readonly created: number;
  readonly restoreFailed: Alert | undefined;
  readonly now: number;
}

export function describePublishing(input: PublisherStatusInput): PublisherStatus {
  const { current, publishedAt, save, store } = input;
  return {
    ...(current && {
      published: {
        id: current.snapshot.id,
        changedAt: current.changedAt,
        publishedAt,
        resources: resourceCount(current.snapshot),
        saved: store.durable && (save.saved?.id === current.snapshot.id ||
          (input.deferred === current.snapshot.id && save.failing === undefined)),
      },
    }),
    save,
    store: {
      place: store.place,
      durable: store.durable,
      writable: store.durable && store.trouble === undefined,
      findings: store.findings(),
    },
    alerts: alertsOf(input),
  };
}

function alertsOf(input: PublisherStatusInput): Alert[] {
  const { save: { failing, running }, store, now } = input;
  const alerts: Alert[] = [];
  if (!store.durable) {
    const message = "snapshots are kept in memory only and will be lost on restart; " +
      "use --store with a writable directory";
    alerts.push({ kind: "notDurable", since: input.created, message });
  }
  if (store.trouble !== undefined) {
    const { since, message, hint } = store.trouble;
    alerts.push({ kind: "storeUnwritable", since, message: `${message}; ${hint}` });
  }
  if (input.restoreFailed !== undefined) alerts.push(input.restoreFailed);
  if (failing !== undefined) {
    const message = `${failing.message} (tried ${failing.failures} times; a restart would ` +
      "serve the last saved snapshot)";
    alerts.push({ kind: "saveFailed", since: failing.since, message });
  }
  if (running !== undefined && now - running.since >= SAVE_TIMEOUT) {
    const message = `saving snapshot ${running.id} is slow; peers may already have it`;
    alerts.push({ kind: "saveSlow", since: running.since, message });
  }
  return alerts;
}

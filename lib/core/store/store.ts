/**
 * The snapshot store interface. Storing snapshots lets Pinnace serve the last published one at
 * startup, before it has read any configuration.
 */
import { errorMessage } from "../../base/util/error_message.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** A verified snapshot read from a store. */
export interface StoredSnapshot {
  readonly snapshot: Snapshot;
  /** Milliseconds since the epoch. */
  readonly savedAt: number;
  /** Increases with each save. The highest is the newest, regardless of `savedAt`. */
  readonly sequence: number;
  /** Set if it differs from the snapshot before it only by a routine change. */
  readonly routine?: true | undefined;
  /** Set by `load` if a newer snapshot was saved but is unusable. */
  readonly superseded?: true;
}

/** Metadata of a stored snapshot. */
export interface StoreEntry {
  readonly id: string;
  /** Milliseconds since the epoch. */
  readonly savedAt: number;
  readonly sequence: number;
  /** Number of resources in all collections. */
  readonly resources: number;
}

export interface SaveReport {
  /** Whether a file was written. False if this snapshot was already the newest in the store. */
  readonly written: boolean;
  /** Bytes written. */
  readonly bytes: number;
}

export interface SaveOptions {
  /** Cancels the save, leaving the store unchanged, unless the file is already in place. */
  readonly signal: AbortSignal;
}

/** Stores snapshots for a single owner. Calls to `save` must not overlap. */
export interface SnapshotStore extends AsyncDisposable {
  /** Whether saves survive a restart. */
  readonly durable: boolean;
  /** The folder, or a note that there is none. For display. */
  readonly place: string;
  /** Returns the newest valid snapshot. Throws {@link StoreError} if the store is unreadable. */
  load(): Promise<StoredSnapshot | undefined>;
  /** Resolves once the snapshot is durable. Throws {@link StoreError} or the signal's reason. */
  save(snapshot: Snapshot, options: SaveOptions): Promise<SaveReport>;
  /** Lists the stored snapshots, newest first. */
  list(): Promise<readonly StoreEntry[]>;
  /** Returns the newest snapshot with this id. Throws {@link StoreError} if it is unreadable. */
  read(id: string): Promise<StoredSnapshot | undefined>;
  /** The problem that currently prevents saving, if one was detected between saves. */
  readonly trouble?: StoreTrouble | undefined;
  /**
   * Returns a bounded list of findings, such as damaged files, files from a newer release or a full
   * disk.
   */
  findings(): readonly Finding[];
}

/** An ongoing problem that prevents saving. */
export interface StoreTrouble {
  /** Time of detection, in milliseconds since the epoch. */
  readonly since: number;
  readonly message: string;
  /** The suggested remedy. */
  readonly hint: string;
}

/** A store operation failed. The message is meant for the operator. */
export class StoreError extends Error {
  override readonly name: string = "StoreError";
}

/** Returns a {@link StoreError} whose message describes the failure and its cause. */
export function storeError(message: string, cause: unknown): StoreError {
  return new StoreError(`${message}: ${errorMessage(cause)}`, { cause });
}

/** Messages to and from the configuration worker: only plain data and transferable buffers. */
import type { WorkerFailure } from "../../../base/util/worker_client.ts";
import type { Cause } from "../../../base/model/cause.ts";
import type { CollectionChange } from "../../../base/model/change.ts";
import type { Finding } from "../../../base/model/finding.ts";
import type { FileSummary } from "../../../base/model/fleet.ts";
import type { Settings } from "../../../base/model/settings.ts";
import type { KnownFiles } from "../files/capture.ts";
import type { ConfigDigest } from "../files/digest.ts";
import type { FileEndings } from "../files/endings.ts";
import type { UsedVariables } from "../settings/used_variables.ts";
import type { Events } from "../watch/watch_messages.ts";

export type WorkerRequest =
  | CaptureRequest
  | LoadRequest
  | PrepareRequest
  | SettleRequest
  | ProbeRequest
  | DigestRequest;

/** Asks a new worker to read the files now, and to use that copy for its first load. */
export interface CaptureRequest {
  readonly kind: "capture";
  readonly id: number;
  readonly config: string;
  readonly known: KnownFiles;
}

/** The reply to a {@link CaptureRequest}. */
export interface CaptureResult {
  readonly kind: "captured";
  readonly id: number;
  /** The paths to watch. Undefined if the files are not the known ones, so no copy is kept. */
  readonly watch: readonly string[] | undefined;
}

/** Asks the worker to load the configuration. */
export interface LoadRequest {
  readonly kind: "load";
  readonly id: number;
  /** Absolute path of the `--config` file or folder. */
  readonly config: string;
  /** Requests the whole configuration, regardless of what was sent before. */
  readonly full: boolean;
  /** The last published configuration, the fallback for broken files. Used on first load only. */
  readonly seed?: Seed;
  /** The fallback for `instance`. Used only in a worker's first load. Default: the host name. */
  readonly hostName?: string | undefined;
  readonly events?: Events | undefined;
}

/** Asks for a load that does not wait for `push.quiet`, to be completed separately. */
export interface PrepareRequest {
  readonly kind: "prepare";
  readonly id: number;
  readonly events: Events;
}

/** Completes or drops a prepared load. The reply to `accept` is a {@link LoadResult}. */
export interface SettleRequest {
  readonly kind: "accept" | "discard";
  readonly id: number;
}

/** The reply to `prepare` and `discard`. */
export interface PrepareResult {
  readonly kind: "prepared";
  readonly id: number;
  /** Whether a prepared load now waits for a {@link SettleRequest}. */
  readonly isReady: boolean;
}

/** Asks for the hashes of the files as they were last loaded. */
export interface DigestRequest {
  readonly kind: "digest";
  readonly id: number;
}

/** The reply to a {@link DigestRequest}. */
export interface DigestResult {
  readonly kind: "digest";
  readonly id: number;
  /** Id of the load that read the files. */
  readonly load: number;
  readonly digest: ConfigDigest;
  /** The digest that an edge reports. See `textDigestOf`. */
  readonly text: string;
  readonly summaries: readonly FileSummary[];
  readonly variables: UsedVariables | undefined;
}

/** Asks whether anything has changed since the last load. */
export interface ProbeRequest {
  readonly kind: "probe";
  readonly id: number;
  /** Set for a periodic probe, which compares only a part of a large configuration. */
  readonly isPoll?: boolean;
}

/** The last good configuration, taken from a snapshot by `makeSeed`. */
export interface Seed {
  readonly settings: Settings;
  /** One ServiceRecord per service. */
  readonly services: PackedRecords;
  /** One ManifestRecord per manifest object. */
  readonly manifests: PackedRecords;
  readonly endings?: FileEndings | undefined;
}

/** JSON records, concatenated into one transferable buffer. */
export interface PackedRecords {
  readonly records: Uint8Array;
  /** Length of each record, in bytes. */
  readonly lengths: readonly number[];
}

export type WorkerReply =
  | CaptureResult
  | LoadResult
  | PrepareResult
  | PositionsResult
  | WorkerFailure
  | ProbeResult
  | DigestResult;

/** The reply to a {@link LoadRequest}. */
export interface LoadResult {
  readonly kind: "loaded";
  readonly id: number;
  /** Whether every file was read and is free of errors. */
  readonly ok: boolean;
  /** Whether the load produced a configuration. If false, the published one must be kept. */
  readonly usable: boolean;
  /** Whether `changes` replaces the whole configuration instead of applying to the last result. */
  readonly full: boolean;
  /**
   * All findings for the current configuration. Line and column numbers may be missing, so as not
   * to delay publishing; they follow in a {@link PositionsResult}.
   */
  readonly findings: readonly Finding[];
  /** Names of the files whose last good content is in effect instead of their current content. */
  readonly kept: readonly string[];
  /** Files that may still be being written, and the delay in milliseconds before loading again. */
  readonly unfinished?: { readonly files: readonly string[]; readonly wait: number };
  /** Inputs that failed to load and have no last good content. Absent if there are none. */
  readonly lacking?: readonly string[];
  /** Whether the load at startup found nothing although the store had services. */
  readonly vanished?: boolean;
  /** Absent if `usable` is false. */
  readonly settings?: Settings;
  /** For the seed of the next start. Absent if `usable` is false. */
  readonly endings?: FileEndings;
  /**
   * Changes since the last result, by kind, such as `ServiceEntry`. The kinds `Service` and
   * `Manifest` have a JSON ServiceRecord or ManifestRecord as each body.
   */
  readonly changes: readonly CollectionChange[];
  /** The files that caused the changes. Empty in a first load. */
  readonly causes: readonly Cause[];
  /** Absolute paths to watch: every file and folder that the configuration depends on. */
  readonly watch: readonly string[];
  readonly stats: LoadStats;
}

/** The findings of load `id`, with line and column numbers. Sent only if some were missing. */
export interface PositionsResult {
  readonly kind: "positions";
  readonly id: number;
  readonly findings: readonly Finding[];
}

/** The reply to a {@link ProbeRequest}. */
export interface ProbeResult {
  readonly kind: "probed";
  readonly id: number;
  readonly changed: boolean;
}

/** Statistics for one load. Times are in milliseconds. */
export interface LoadStats {
  readonly files: number;
  readonly filesParsed: number;
  readonly services: number;
  readonly manifests: number;
  readonly parseMs: number;
  readonly totalMs: number;
}

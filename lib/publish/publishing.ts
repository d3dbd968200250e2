/**
 * What goes into a publisher and what it has to say, as data.
 *
 * @module
 */
import type { Cause } from "../model/cause.ts";
import type { CollectionChange } from "../model/change.ts";
import type { Finding } from "../model/finding.ts";
import type { Settings } from "../model/settings.ts";
import type { Publication } from "../snapshot/cache.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { SaveReport, StoredSnapshot } from "../store/store.ts";
import type { Verdict } from "./guard.ts";
import type { SaveOutcome, SaverStatus } from "../store/saver.ts";

/** What the publisher reads of a load; `LoadResult` is one. */
export interface Load {
  /** False: nothing could be made of the configuration, what is published stays. */
  readonly usable: boolean;
  readonly settings?: Settings;
  readonly changes: readonly CollectionChange[];
  /** A start found nothing where the store had services: the loss is held at any size. */
  readonly vanished?: boolean;
}

/** Options of `Publisher.take`. */
export interface TakeOptions {
  /** When the change was noticed. Milliseconds since the epoch. */
  readonly changedAt: number;
  /** The load holds everything, nothing sent before counts; the first load always does. */
  readonly full?: boolean;
  readonly causes?: readonly Cause[];
}

/** Options of `Publisher.offer`. */
export interface OfferOptions {
  /** When the change was noticed. Milliseconds since the epoch. */
  readonly changedAt: number;
  /** Whether the guard is not asked. Default: false. */
  readonly trusted?: boolean;
  /** Restores a stored hold: any loss is held, unless `push.guard` is 1. Default: false. */
  readonly held?: boolean;
  /** Default: the source. */
  readonly causes?: readonly Cause[];
}

/** Something that happened, for logs and metrics. */
export type PublisherEvent =
  | { readonly kind: "restored"; readonly stored: StoredSnapshot }
  | { readonly kind: "restoreFailed"; readonly error: unknown }
  | {
    readonly kind: "published";
    readonly publication: Publication;
    /** What was published before it, if anything. */
    readonly before?: Snapshot;
    /** Whether it was in the store by then; `memory`: the store is not on a disk. */
    readonly save: SaveOutcome | "memory";
  }
  | {
    readonly kind: "held";
    readonly id: string;
    readonly part?: string;
    readonly verdict: Verdict;
  }
  | {
    readonly kind: "released";
    readonly id: string;
    readonly part?: string;
    readonly why: "confirmed" | "replaced";
  }
  | {
    readonly kind: "saved";
    readonly id: string;
    readonly report: SaveReport;
    /** Milliseconds. */
    readonly ms: number;
  }
  | {
    readonly kind: "saveFailed";
    readonly id: string;
    readonly error: unknown;
    readonly failing: NonNullable<SaverStatus["failing"]>;
  };

/** A candidate that waits for a person. */
export interface HeldCandidate {
  readonly id: string;
  /** Name of the source whose set it is; absent: our own configuration. */
  readonly part?: string;
  readonly verdict: Verdict;
  /** Milliseconds since the epoch. */
  readonly since: number;
  /** Why it waits and what to do, for people. */
  readonly message: string;
}

/** Alerts that are logged when they begin and end. The others are logged where they arise. */
export const LOGGED_ALERTS = [
  ...["pinned", "refused", "rolloutLost", "rolloutUnsaved", "verifyFailed"],
  ...["waveStalled", "waveStopped", "waveWaiting"],
  ...["configIncomplete", "sinkBehind", "staleSource", "warmupExpired"],
] as const;

/** Every kind of alert; docs/rollout.md explains each. */
export const ALERT_KINDS = [
  ...["held", "notDurable", "restoreFailed", "saveFailed", "saveSlow", "storeUnwritable"],
  ...LOGGED_ALERTS,
] as const;

/** Something that a person should see to. */
export interface Alert {
  readonly kind: typeof ALERT_KINDS[number];
  /** Tells it from others of its kind: a wave, a source, a snapshot. */
  readonly subject?: string;
  /** Milliseconds since the epoch. */
  readonly since: number;
  readonly message: string;
}

/** How publishing stands. Times in milliseconds since the epoch. */
export interface PublisherStatus {
  readonly published?: {
    readonly id: string;
    readonly changedAt: number;
    readonly publishedAt: number;
    readonly resources: number;
    /** Whether it is the newest in the store, and the store is on a disk. */
    readonly saved: boolean;
  };
  readonly held?: HeldCandidate;
  /** Sets of other sources that wait for a person. */
  readonly heldParts?: readonly HeldCandidate[];
  readonly save: SaverStatus;
  readonly store: {
    readonly place: string;
    readonly durable: boolean;
    /** Whether more can be saved, as far as is known. */
    readonly writable: boolean;
    readonly findings: readonly Finding[];
  };
  readonly alerts: readonly Alert[];
}

/** What `Publisher.confirm` came to. */
export type Confirmation =
  | { readonly ok: true }
  | { readonly ok: false; readonly message: string };

/** What came of a person's action, in words for that person. */
export interface Outcome {
  readonly ok: boolean;
  readonly message: string;
}

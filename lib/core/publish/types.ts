/** Input, event and status types of the publisher. */
import type { Cause } from "../../base/model/cause.ts";
import type { CollectionChange } from "../../base/model/change.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Settings } from "../../base/model/settings.ts";
import type { Publication } from "../snapshot/cache.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { SaveReport, StoredSnapshot } from "../store/store.ts";
import type { GuardVerdict } from "../safety/guard.ts";
import type { SaveOutcome, SaverStatus } from "../store/saver.ts";
import type { Alert } from "../../base/model/alerts.ts";

/** The fields of `LoadResult` that the publisher reads. */
export interface Load {
  /** False if the configuration could not be loaded. The published snapshot then stays in place. */
  readonly usable: boolean;
  readonly settings?: Settings;
  readonly changes: readonly CollectionChange[];
  /** Whether startup found no services though the store had some. The loss is held at any size. */
  readonly vanished?: boolean;
}

export interface TakeOptions {
  /** When the change was detected, in milliseconds since the epoch. */
  readonly changedAt: number;
  /** Whether the load replaces all earlier loads. The first load always does. */
  readonly full?: boolean;
  readonly causes?: readonly Cause[];
}

export interface OfferOptions {
  /** When the change was detected, in milliseconds since the epoch. */
  readonly changedAt: number;
  /** Default: the source. */
  readonly causes?: readonly Cause[];
}

/** `part` is the name of the source, and absent for the local configuration. */
export type HoldEvent =
  | {
    readonly kind: "held";
    readonly id: string;
    readonly part?: string;
    readonly verdict: GuardVerdict;
  }
  | {
    readonly kind: "released";
    readonly id: string;
    readonly part?: string;
    readonly why: "confirmed" | "replaced";
  };

/** An event for logs and metrics. */
export type PublisherEvent =
  | { readonly kind: "restored"; readonly stored: StoredSnapshot }
  | { readonly kind: "restoreFailed"; readonly error: unknown }
  | {
    readonly kind: "published";
    readonly publication: Publication;
    /** The previously published snapshot, if any. */
    readonly before?: Snapshot;
    /** The state of the save at publication, or `memory` if the store is not durable. */
    readonly save: SaveOutcome | "deferred" | "memory";
  }
  | HoldEvent
  | {
    readonly kind: "saved";
    readonly id: string;
    readonly report: SaveReport;
    /** Duration of the save, in milliseconds. */
    readonly ms: number;
  }
  | {
    readonly kind: "saveFailed";
    readonly id: string;
    readonly error: unknown;
    readonly failing: NonNullable<SaverStatus["failing"]>;
  };

/** A change that is held for confirmation. */
export interface HeldCandidate {
  readonly id: string;
  /** The name of the source. Absent for the local configuration. */
  readonly part?: string;
  readonly verdict: GuardVerdict;
  /** In milliseconds since the epoch. */
  readonly since: number;
  /** Explains why the change is held. */
  readonly message: string;
}

/** A held change of the publisher, a source or a sink. */
export interface Hold extends HeldCandidate {
  /** Another command that confirms it, from any machine. */
  readonly alternative?: string | undefined;
  confirm(): void;
}

/** Times are in milliseconds since the epoch. */
export interface PublisherStatus {
  readonly published?: {
    readonly id: string;
    readonly changedAt: number;
    readonly publishedAt: number;
    readonly resources: number;
    /** Whether a durable store has this snapshot, or the sources' sets that make it. */
    readonly saved: boolean;
  };
  readonly save: SaverStatus;
  readonly store: {
    readonly place: string;
    readonly durable: boolean;
    /** Whether the store was writable when last checked. */
    readonly writable: boolean;
    readonly findings: readonly Finding[];
  };
  readonly alerts: readonly Alert[];
}

/** The result of confirming a hold. */
export type Confirmation =
  | { readonly ok: true }
  | { readonly ok: false; readonly message: string };

/** The result of an operator action, with a message to display. */
export interface ActionOutcome {
  readonly ok: boolean;
  readonly message: string;
}

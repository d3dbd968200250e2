/** Source events and status, as reported in logs, metrics and the admin API. */
import { Blocks } from "../../base/model/blocks.ts";

export type SourceEvent =
  | {
    readonly kind: "connected";
    readonly name: string;
    readonly address: string;
    readonly instance?: string;
    readonly namedBy?: string;
  }
  | { readonly kind: "disconnected"; readonly name: string }
  /** The current stream has delivered every requested collection. */
  | { readonly kind: "synced"; readonly name: string }
  | {
    readonly kind: "pushed";
    readonly name: string;
    readonly type: string;
    readonly version: string;
    readonly resources: number;
    readonly removed: number;
    /** Whether the guard holds the resulting set. */
    readonly held: boolean;
  }
  | {
    readonly kind: "refused";
    readonly name: string;
    readonly type: string;
    readonly message: string;
  }
  /** An object is newly blocked. */
  | { readonly kind: "blocked"; readonly name: string; readonly message: string }
  /** The stored set was lost and has been rebuilt from the snapshot. */
  | { readonly kind: "recovered"; readonly name: string; readonly resources: number }
  | { readonly kind: "saveFailed"; readonly name: string; readonly error: unknown }
  | { readonly kind: "forgotten"; readonly name: string; readonly why: ForgetReason };

/**
 * The reason for removing a source: no rule allows it, another `include` entry has taken over its
 * resources, it was disconnected too long, or a command.
 */
export type ForgetReason = "unconfigured" | "replaced" | "expired" | "requested";

/** The status of a source. Times are in milliseconds since the epoch. */
export interface SourceStatus {
  readonly name: string;
  /** Set for an entry of `include`. */
  readonly pulled?: true;
  /** A `stale` source is disconnected, and its last set is still served. */
  readonly state: "connected" | "stale";
  /** When the source entered this state. */
  readonly since: number;
  readonly address?: string;
  readonly instance?: string;
  /** The HA pair that the source belongs to. */
  readonly site?: string;
  /** For an HA pair, the edge whose objects are served. */
  readonly activeMember?: string;
  /** The number of resources by kind. */
  readonly resources: Readonly<Record<string, number>>;
  readonly streams: number;
  readonly lastPushAt?: number;
  /** The last rejected push, until an accepted push supersedes it. */
  readonly refused?: { readonly at: number; readonly message: string };
  readonly blocks?: Blocks;
  /** The served objects that would be refused if they were new. */
  readonly tolerated?: Blocks;
  /** The objects that are served with something left out. */
  readonly altered?: Blocks["altered"];
  /** Whether the latest set is waiting for confirmation. */
  readonly held: boolean;
  /** The error of the last save, until a save succeeds. */
  readonly saveError?: string;
}

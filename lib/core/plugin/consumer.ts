/** The receiving side of a stream or sink, as the status page reads it. */
import type { ClientKind } from "../../base/model/settings.ts";
import type { Member } from "../rollout/member.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { Blocks } from "../../base/model/blocks.ts";

/** A consumer's view of its wave's snapshot, and the ID and step of that snapshot. */
export interface ConsumerState {
  readonly id: string;
  readonly step: number;
  readonly view: Snapshot;
}

/** A discovery stream, or a sink that has no stream. */
export interface Consumer {
  /** The key of the stream in the status. Absent for a sink without a stream. */
  readonly key?: number;
  readonly sink?: string | undefined;
  readonly kind: ClientKind;
  readonly desired?: ConsumerState | undefined;
  /** The last state that the consumer accepted in full. Calling `member` updates it. */
  readonly acknowledged?: ConsumerState | undefined;
  /** The objects that it has acknowledged, but does not serve. */
  readonly blocks?: Blocks | undefined;
  member?(): Member | undefined;
  /** Returns the acknowledged resources of an Istio kind or an xDS type, such as `Cluster`. */
  accepted?(kind: string): Collection | undefined;
  /** Whether a stream has asked for a kind. Absent for a sink that takes all. */
  requests?(kind: string): boolean;
}

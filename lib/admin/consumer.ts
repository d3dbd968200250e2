/** The receiving side of a stream or sink, as the status page reads it. */
import type { Finding } from "../model/finding.ts";
import type { ClientKind } from "../model/settings.ts";
import type { Member } from "../rollout/member.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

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
  /** The problems of a sink, which may acknowledge a state although it skipped some objects. */
  readonly findings?: readonly Finding[];
  member?(): Member | undefined;
  /** Returns the acknowledged resources of an Istio kind or an xDS type, such as `Cluster`. */
  accepted?(kind: string): Collection | undefined;
}

/** The state of a peer as seen by a rollout. */

/** Records that a peer rejected or did not apply a push. */
export interface Nack {
  /** The wave step that the NACK applies to. */
  readonly step: number;
  /** Increases with each rejection of new content. 0 means that the initial push was rejected. */
  readonly count: number;
  /**
   * Whether the peer has accepted nothing of some type. Its responses then say nothing about later
   * changes.
   */
  readonly total: boolean;
  /** Whether the peer is served without the parked changes, so that they cannot be the cause. */
  readonly withoutParked?: boolean;
  /** The peer's error message, or the difference that read-back found. */
  readonly message: string;
}

/** A point-in-time view of one stream. */
export interface Member {
  /** Unique among the streams of this process. */
  readonly key: number;
  /** Display name: the sink name, node ID or address. */
  readonly name: string;
  readonly wave: number;
  /** The latest wave step for which the peer has ACKed or NACKed every push, or 0 if none. */
  readonly answered: number;
  readonly refusal?: Nack | undefined;
}

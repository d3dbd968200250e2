/**
 * What a rollout knows of a peer.
 *
 * @module
 */

/** That a peer does not hold what it was sent. */
export interface Nack {
  /** The step of its wave of which this is known. */
  readonly step: number;
  /** Grows with each refusal of something new; 0: of what the peer was given when it came. */
  readonly count: number;
  /** Whether it has accepted nothing of a type, so that its answers say nothing of later changes. */
  readonly total: boolean;
  /** Whether it is served nothing that is parked, so that this is about something else. */
  readonly spared?: boolean;
  /** What the peer said, or what reading back found. */
  readonly message: string;
}

/** One stream, at one moment. */
export interface Member {
  /** No other stream of the process has it. */
  readonly key: number;
  /** For people: the sink's name, the node id or the address. */
  readonly name: string;
  readonly wave: number;
  /** The newest step of its wave of which it has answered everything; 0: none. */
  readonly answered: number;
  readonly refusal?: Nack | undefined;
}

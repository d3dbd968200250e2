/** Counts the ACKs and NACKs of one subscription. */

/** A peer's NACK message is truncated to this many characters. */
const MAX_MESSAGE_LENGTH = 2000;

export class ReplyTally {
  acks = 0;
  nacks = 0;
  nacksSinceFirstAck = 0;
  lastNack: string | undefined;
  /** The message of the last answer, if that was a NACK of a push that the peer retains. */
  retainedNack: string | undefined;

  /** Whether the peer has taken no push at all. */
  get hasTakenNothing(): boolean {
    return this.acks === 0 && this.retainedNack === undefined;
  }

  ack(): void {
    this.retainedNack = undefined;
    this.acks++;
  }

  /** Returns the truncated message. */
  nack(text: string): string {
    this.nacks++;
    if (this.acks > 0) this.nacksSinceFirstAck++;
    return this.lastNack = text.slice(0, MAX_MESSAGE_LENGTH);
  }

  /** Counts a change that is not sent because the peer rejected it before. A wave must stop for it. */
  nackImplied(): void {
    if (this.acks > 0) this.nacksSinceFirstAck++;
  }

  /** Like {@link nack}. The same message means the same rejection, which this push did not cause. */
  nackRetained(text: string): string {
    const message = text.slice(0, MAX_MESSAGE_LENGTH);
    if (!this.hasTakenNothing && message !== this.retainedNack) this.nacksSinceFirstAck++;
    this.nacks++;
    return this.lastNack = this.retainedNack = message;
  }
}

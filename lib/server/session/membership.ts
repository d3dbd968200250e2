/**
 * Tracks a stream as a member of its rollout wave: the last step that it answered, and any NACK.
 *
 * @module
 */
import type { Answers } from "../../protocol/stream.ts";
import type { Member } from "../../rollout/member.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";

/** The state that a stream is to deliver to its peer. */
export interface DesiredState {
  readonly wave: number;
  readonly step: number;
  /** The id of the wave's snapshot. */
  readonly id: string;
  /** This peer's view of that snapshot. */
  readonly view: Snapshot;
}

/** The last step that a stream fully answered, and its NACK, if any. */
export type AckState = Pick<Member, "answered" | "refusal">;

const NO_WORD: AckState = { answered: 0 };

/** Holds the {@link AckState} of one stream. It is computed only on demand or on a NACK. */
export class Membership {
  readonly #answers: () => Answers;
  #goal: DesiredState | undefined;
  #word = NO_WORD;
  #spared = false;

  constructor(answers: () => Answers) {
    this.#answers = answers;
  }

  /** Undefined until a view exists for the peer. */
  get goal(): DesiredState | undefined {
    return this.#goal;
  }

  /**
   * Updates and returns whether the peer gets the `sound` variant of its wave's publication, which
   * omits parked changes. A peer that connects while a change is parked, and rejects the whole push
   * because of it, would otherwise have no resources and could not test later changes.
   */
  spares({ sound }: Pick<Publication, "sound"> = {}): boolean {
    const spared = sound !== undefined && (this.#spared || this.#answers().refusal?.total === true);
    if (spared !== this.#spared) this.#goal = undefined; // earlier ACKs were for the other variant
    return this.#spared = spared;
  }

  /** Records the state that was passed to the stream's state machine. */
  aim(goal: DesiredState): void {
    if (goal.wave !== this.#goal?.wave) this.#word = NO_WORD;
    this.#goal = goal;
  }

  /** Records a NACK of a push from `step`. It takes effect before the other pushes are answered. */
  refused(step: number | undefined): void {
    const { refusal } = this.#answers();
    if (step === undefined || refusal === undefined) return;
    this.#word = { ...this.#word, refusal: { ...refusal, step, spared: this.#spared } };
  }

  /** Returns the stream's ACK state for the steps of `wave`. */
  wordOn(wave: number): AckState {
    if (this.#goal?.wave !== wave) return NO_WORD;
    const { step } = this.#goal;
    const { complete, refusal } = this.#answers();
    if (complete) {
      this.#word = {
        answered: step,
        refusal: refusal && { ...refusal, step, spared: this.#spared },
      };
    }
    return this.#word;
  }
}

/**
 * A stream as a member of its wave: up to which step it has answered, and what it refuses.
 *
 * @module
 */
import type { Answers } from "../../protocol/stream.ts";
import type { Member } from "../../rollout/member.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";

/** What a stream is to bring its peer to. */
export interface DesiredState {
  readonly wave: number;
  readonly step: number;
  /** Id of the wave's snapshot. */
  readonly id: string;
  /** What this peer gets of that. */
  readonly view: Snapshot;
}

/** The last word of a stream. */
export type AckState = Pick<Member, "answered" | "refusal">;

const NO_WORD: AckState = { answered: 0 };

/** Keeps the last word of one stream. Costs nothing until it is asked, or a NACK comes. */
export class Membership {
  readonly #answers: () => Answers;
  #goal: DesiredState | undefined;
  #word = NO_WORD;
  #spared = false;

  constructor(answers: () => Answers) {
    this.#answers = answers;
  }

  /** Absent until there is a view for the peer. */
  get goal(): DesiredState | undefined {
    return this.#goal;
  }

  /**
   * Whether the peer is to get the `sound` form of its wave's publication. One that came while something is
   * parked, and refuses all for it, would else have nothing, and could judge no further change.
   */
  spares({ sound }: Pick<Publication, "sound"> = {}): boolean {
    const spared = sound !== undefined && (this.#spared || this.#answers().refusal?.total === true);
    if (spared !== this.#spared) this.#goal = undefined; // its word was on something else
    return this.#spared = spared;
  }

  /** The stream's machine has been given this. */
  aim(goal: DesiredState): void {
    if (goal.wave !== this.#goal?.wave) this.#word = NO_WORD;
    this.#goal = goal;
  }

  /** A push that was made at this step was refused: that counts before all else is answered. */
  refused(step: number | undefined): void {
    const { refusal } = this.#answers();
    if (step === undefined || refusal === undefined) return;
    this.#word = { ...this.#word, refusal: { ...refusal, step, spared: this.#spared } };
  }

  /** The last word on the steps of a wave. */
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

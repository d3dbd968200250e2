/** Tracks a stream as a member of its rollout wave: the last step it answered, and any NACK. */
import type { ReplySummary } from "../../protocol/stream.ts";
import type { Member } from "../../rollout/member.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import type { Blocks } from "../../../base/model/blocks.ts";

/** The state that a stream is to deliver to its peer. */
export interface DesiredState {
  readonly wave: number;
  readonly step: number;
  /** The id of the wave's snapshot. It stays the same when only live endpoints change. */
  readonly id: string;
  /** This peer's view of that snapshot. */
  readonly view: Snapshot;
}

/** The last step that a stream fully answered, and its NACK, if any. */
export type AckState = Pick<Member, "answered" | "refusal" | "blocks">;

/** The facts about a peer that decide which variant of a publication it gets. */
export interface VariantUser {
  readonly name: string;
  readonly givesVerdicts: boolean;
  readonly hasVariant: boolean;
  readonly refusal: { readonly total: boolean } | undefined;
}

/**
 * Without a rollback, the variant is for a peer that would miss more than the parked changes if it
 * were sent them: it has accepted nothing, or endpoints of a parked service have changed.
 */
export function needsVariant(publication: Publication, peer: VariantUser): boolean {
  const { retrying, hasParkedEndpoints = false } = publication;
  if (retrying !== undefined) return peer.givesVerdicts && retrying.includes(peer.name);
  return peer.hasVariant ||
    (peer.refusal !== undefined && (peer.refusal.total || hasParkedEndpoints));
}

const NO_ACKS: AckState = { answered: 0 };

/** Holds the {@link AckState} of one stream. It is computed only on demand or on a NACK. */
export class Membership {
  readonly #answers: () => ReplySummary;
  #desired: DesiredState | undefined;
  #acknowledged: DesiredState | undefined;
  #ackState = NO_ACKS;
  /** The latest report, with the step that the peer was being sent when it came. */
  #report: AckState | undefined;
  #hasVariant = false;
  #withoutParked = false;

  constructor(answers: () => ReplySummary) {
    this.#answers = answers;
  }

  /** Undefined until a view exists for the peer. */
  get desired(): DesiredState | undefined {
    return this.#desired;
  }

  /** The last state that the peer accepted in full, as of the last call of {@link ackStateFor}. */
  get acknowledged(): DesiredState | undefined {
    return this.#acknowledged;
  }

  /** Updates and returns whether the peer gets the variant of its wave's publication. */
  chooseVariant(publication: Publication | undefined, name: () => string): boolean {
    let hasVariant = false;
    if (publication?.variant !== undefined) {
      const { refusal, blocks } = this.#answers();
      const peer = {
        name: name(),
        givesVerdicts: blocks !== undefined,
        hasVariant: this.#withoutParked,
        refusal,
      };
      hasVariant = needsVariant(publication, peer);
    }
    // Earlier ACKs were for the other variant.
    if (hasVariant !== this.#hasVariant) this.#desired = undefined;
    this.#withoutParked = hasVariant && publication?.retrying === undefined;
    return this.#hasVariant = hasVariant;
  }

  /** Records the state that was passed to the stream's state machine. */
  setDesired(desired: DesiredState): void {
    if (desired.wave !== this.#desired?.wave) {
      this.#ackState = NO_ACKS;
      this.#report = undefined;
    }
    this.#desired = desired;
  }

  /** Records a NACK of a push from `step`. It takes effect before the other pushes are answered. */
  recordNack(step: number | undefined): void {
    const { refusal } = this.#answers();
    if (step === undefined || refusal === undefined) return;
    this.#ackState = {
      ...this.#ackState,
      refusal: { ...refusal, step, withoutParked: this.#withoutParked },
    };
  }

  recordReport(blocks: Blocks): void {
    this.#report = { answered: this.#desired?.step ?? 0, blocks };
  }

  /** Returns the state of a stream that has ended. Its last report counts without the ACKs. */
  finalStateFor(wave: number): AckState {
    const state = this.ackStateFor(wave);
    if (this.#desired?.wave !== wave || this.#report?.blocks === state.blocks) return state;
    return { ...state, ...this.#report };
  }

  /** Returns the stream's ACK state for the steps of `wave`. */
  ackStateFor(wave: number): AckState {
    if (this.#desired?.wave !== wave) return NO_ACKS;
    const { step } = this.#desired;
    const { complete, refusal, blocks } = this.#answers();
    if (complete) {
      if (refusal === undefined) this.#acknowledged = this.#desired;
      this.#ackState = {
        answered: step,
        ...(blocks && { blocks }),
        refusal: refusal && { ...refusal, step, withoutParked: this.#withoutParked },
      };
    }
    return this.#ackState;
  }
}

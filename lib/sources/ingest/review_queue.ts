/**
 * A change of one source can block or unblock the objects of others, as when it gives up a host
 * that they want. Those sources then need a _review_, which checks their objects for conflicts and
 * against their grants again. This file finds the sources by what their last check (judgement) has
 * read, and reviews them together after a short delay.
 */
import type { Clock } from "../../base/util/clock.ts";
import { Readers } from "../../base/util/indexes/readers.ts";
import type { JudgementInputs } from "./judgement_inputs.ts";
import type { SourceMerge } from "./source_context.ts";

/** The delay of a review, in milliseconds, so that many changes share one. */
const REVIEW_DELAY = 200;

/** A review can make another placeholder win. This bounds the delay of a publication. */
const MAX_ROUNDS = 8;

export interface Reviewed {
  /** Whether the source has objects that are blocked or only tolerated. */
  readonly hasVerdicts: boolean;
  /** See `placeholders.ts`. */
  readonly hasPlaceholders: boolean;
  readonly hasWinningPlaceholder: boolean;
  /** See `lost_entries.ts`. */
  readonly hasLostEntries: boolean;
  review(): void;
  holdBackTakeovers(): boolean;
}

export interface ReviewQueueOptions<Source> {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly merge: Pick<SourceMerge, "takeChanges">;
  /** Returns the source of that name and, for an HA pair, its edges. */
  readonly servedAs: (name: string) => readonly Source[];
}

export class ReviewQueue<Source extends Reviewed> {
  readonly #options: ReviewQueueOptions<Source>;
  readonly #readers = new Readers<Source>();
  /** The sources whose last judgement has left a change blocked. */
  readonly #waiting = new Map<Source, JudgementInputs>();
  /** The names under which a set has changed. */
  readonly #changed = new Set<string>();
  readonly #due = new Set<Source>();
  /** The sources with an entry that may take over a host. */
  readonly #losers = new Set<Source>();
  /** The due sources with a blocked change, for which a host or an address may have become free. */
  readonly #rivals = new Set<Source>();
  #isScheduled = false;

  constructor(options: ReviewQueueOptions<Source>) {
    this.#options = options;
  }

  /** Records the questions that the last judgement of a source has asked about the others. */
  judged(source: Source, inputs: JudgementInputs | undefined): void {
    this.#readers.set(source, inputs?.keys ?? new Set());
    if (inputs?.hasPredictions) this.#waiting.set(source, inputs);
    else this.#waiting.delete(source);
  }

  addLoser(source: Source): void {
    this.#losers.add(source);
  }

  delete(source: Source): void {
    this.#losers.delete(source);
    this.judged(source, undefined);
    this.#due.delete(source);
    this.#rivals.delete(source);
  }

  /** Schedules a review of these sources, and of the others that the changes so far concern. */
  schedule(sources: Iterable<Source> = []): void {
    for (const source of sources) this.#due.add(source);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const { clock, signal } = this.#options;
    void clock.sleep(REVIEW_DELAY, signal).then(() => {
      this.#isScheduled = false;
      if (!signal.aborted) this.#reviewDue();
    });
  }

  /**
   * Schedules a review of this source, if it has blocked objects. Any other source was judged with
   * its push, and its own changes cannot block it.
   */
  changed(name: string): void {
    this.#changed.add(name);
    this.schedule();
  }

  /** Reviews a source ahead of the others, if it is due. */
  catchUp(source: Source): void {
    this.#collect();
    if (this.#due.delete(source) || this.#waiting.get(source)?.hasOtherConflicts()) {
      source.review();
    }
    if (this.#due.size > 0) this.schedule();
  }

  /**
   * Reviews at once the sources with an object that the union would serve, but must not: a rule for
   * the host of a refused entry, an entry that would take over without TLS, or a placeholder. So that
   * a host has an entry at every moment, it also reviews those whose grants waited for a free host.
   */
  reviewWinners(): void {
    this.#reviewRivals();
    this.#reviewTakeovers();
    for (const [source, inputs] of [...this.#waiting]) {
      if (inputs.hasDisplacedRule()) source.review();
    }
    if (!this.#waiting.keys().some(({ hasPlaceholders }) => hasPlaceholders)) return;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      this.#collect();
      const winners = [...this.#due].filter((source) => source.hasWinningPlaceholder);
      if (winners.length === 0) break;
      for (const source of winners) {
        this.#due.delete(source);
        source.review();
      }
    }
    if (this.#due.size > 0) this.schedule();
  }

  #reviewRivals(): void {
    this.#collect();
    const rivals = [...this.#rivals];
    this.#rivals.clear();
    for (const source of rivals) if (this.#due.delete(source)) source.review();
    if (this.#due.size > 0) this.schedule();
  }

  /** An entry that is held back leaves its host to the next loser, which must be reviewed too. */
  #reviewTakeovers(): void {
    let hasHeldBack = true;
    while (hasHeldBack) {
      hasHeldBack = [...this.#losers].filter((source) => source.holdBackTakeovers()).length > 0;
    }
    for (const source of this.#losers) if (!source.hasLostEntries) this.#losers.delete(source);
  }

  #reviewDue(): void {
    this.#collect();
    for (const [source, inputs] of this.#waiting) {
      if (inputs.hasOtherConflicts()) this.#due.add(source);
    }
    for (const source of [...this.#due]) {
      if (this.#due.delete(source)) source.review();
    }
  }

  #collect(): void {
    const { merge, servedAs } = this.#options;
    const { keys, sources } = merge.takeChanges();
    for (const [owner, changed] of keys) {
      // A source is no rival of its own.
      const rivals = this.#readers.of(changed).difference(new Set(servedAs(owner)));
      for (const source of rivals) {
        this.#due.add(source);
        if (source.hasVerdicts) this.#rivals.add(source);
      }
    }
    for (const source of [...sources].flatMap(servedAs)) this.#due.add(source);
    for (const source of [...this.#changed].flatMap(servedAs)) {
      if (source.hasVerdicts) this.#due.add(source);
    }
    this.#changed.clear();
  }
}

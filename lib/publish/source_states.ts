/**
 * Tracks the accepted and held resources of each remote source. Each source has its own guard, so a
 * faulty source does not block the others.
 */
import type { Collection } from "../snapshot/collection.ts";
import { isLargeLoss, isRoutineChange } from "../snapshot/routine_change.ts";
import { collectionsId } from "../snapshot/snapshot.ts";
import { describeHold, Guard, type GuardOptions, heldCause } from "./guard.ts";
import type { HeldCandidate } from "./types.ts";
import type { BlockedObject } from "../model/blocks.ts";
import { holdLosses, listLosses } from "../snapshot/loss.ts";

/** Collections by Kubernetes kind. */
export type Collections = ReadonlyMap<string, Collection>;

/** The part name that stands for the local configuration. */
export const LOCAL_PART = "";

/** Merges the collections of several parts. A part is a source or the local configuration. */
export interface Merger {
  /** Replaces the collections of a part, or removes the part if `collections` is undefined. */
  set(part: string, collections: Collections | undefined): void;
  /** The merged collections. The objects keep their identity until something changes. */
  readonly collections: Collections;
  /** The source of each remote resource, by kind. An entry's `version` holds the source name. */
  readonly origins?: Collections;
}

/** The accepted resources of one source, and its held update if there is one. */
interface SourceState {
  readonly accepted: Collections;
  readonly guard: Guard;
  readonly held?: HeldUpdate;
}

interface HeldUpdate extends HeldCandidate {
  readonly collections: Collections;
  /** The number of losses when the hold got its ID. */
  readonly firstRemoved: number;
  readonly blocks: readonly BlockedObject[];
}

/** The result of an offer. `same` means that nothing changed. */
export type OfferResult = "accepted" | "held" | "same";

/** Called when an update is held or released. Must not throw. */
export interface SourceHooks {
  held(candidate: HeldCandidate): void;
  released(candidate: HeldCandidate, why: "confirmed" | "replaced"): void;
}

const NONE: Collections = new Map();

export class SourceStates {
  readonly #hooks: SourceHooks;
  readonly #states = new Map<string, SourceState>();

  constructor(hooks: SourceHooks) {
    this.#hooks = hooks;
  }

  /** The updates that are held for confirmation, in source order. */
  get held(): readonly HeldCandidate[] {
    return [...this.#states.values()].flatMap(({ held }) => held === undefined ? [] : [held]);
  }

  /** Returns the objects of a source that wait for a confirmation. */
  heldObjects(name: string): readonly BlockedObject[] {
    return this.#states.get(name)?.held?.blocks ?? [];
  }

  /**
   * Accepts an update from a source unless its guard holds it. Only the changes that cause a loss
   * wait, with what depends on them, and `onPassed` gets the accepted resources that result.
   */
  offer(
    name: string,
    collections: Collections | undefined,
    options: GuardOptions,
    onPassed: (accepted: Collections) => void = () => {},
  ): OfferResult {
    const part = this.#states.get(name);
    const { accepted: before = NONE, held: earlier, guard = new Guard() } = part ?? {};
    const after = collections ?? NONE;
    const contentId = collectionsId(name, after);
    if (earlier && collectionsId(name, earlier.collections) === contentId) return "held";
    const verdict = guard.check(before, after, options);
    if (verdict.pass) {
      this.#release(name, "replaced");
      const isPresenceUnchanged = (part !== undefined) === (collections !== undefined);
      if (isPresenceUnchanged && collectionsId(name, before) === contentId) return "same";
      this.#accept(name, collections, guard);
      return "accepted";
    }
    // The ID outlasts routine losses, or a busy source could never be confirmed.
    const isSameHold = earlier !== undefined &&
      (listLosses(earlier.collections, after).size === 0 ||
        isRoutineChange(earlier.collections, after)) &&
      !isLargeLoss(verdict.removed - earlier.firstRemoved, verdict.of);
    if (!isSameHold) this.#release(name, "replaced");
    const { id, since, firstRemoved } = isSameHold
      ? earlier
      : { id: contentId, since: options.now, firstRemoved: verdict.removed };
    const subject = collections ? `source ${name}` : `${name} is no longer configured, which`;
    const message = `${subject} ${describeHold(verdict)}`;
    const cause = heldCause({ id, message });
    const { served: accepted, blocks } = holdLosses(before, after, cause);
    const held = {
      id,
      part: name,
      verdict,
      since,
      message,
      collections: after,
      firstRemoved,
      blocks,
    };
    this.#states.set(name, { accepted, guard, held });
    if (!isSameHold) this.#hooks.held(held);
    if (accepted !== before) onPassed(accepted);
    return "held";
  }

  /** Confirms the held update with this ID. Returns the source's name and new collections. */
  confirm(
    id: string,
  ): { readonly name: string; readonly collections: Collections | undefined } | undefined {
    for (const [name, { held }] of this.#states) {
      if (held?.id !== id) continue;
      const collections = held.collections === NONE ? undefined : held.collections;
      this.#release(name, "confirmed");
      this.#accept(name, collections, new Guard());
      return { name, collections };
    }
    return undefined;
  }

  #accept(name: string, collections: Collections | undefined, guard: Guard): void {
    if (collections === undefined) this.#states.delete(name);
    else this.#states.set(name, { accepted: collections, guard });
  }

  #release(name: string, why: "confirmed" | "replaced"): void {
    const part = this.#states.get(name);
    if (part?.held === undefined) return;
    this.#states.set(name, { accepted: part.accepted, guard: part.guard });
    this.#hooks.released(part.held, why);
  }
}

/** Returns a merger that supports only the local configuration. */
export function localOnlyMerger(): Merger {
  let local: Collections = NONE;
  return {
    set(part, collections) {
      if (part !== LOCAL_PART) {
        throw new TypeError(`cannot merge source ${part}: no merger is configured`);
      }
      local = collections ?? NONE;
    },
    get collections() {
      return local;
    },
  };
}

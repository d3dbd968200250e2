/**
 * Keeps a replacement box that starts empty from deleting what its source had. Does no I/O.
 *
 * Such a box has the name, and often the `instance`, of the one that it replaces. Only the process
 * tells it from a running edge that has emptied its file, which follows the guard's limit.
 */
import type { Collections } from "../snapshot/collection.ts";

/** Stands in for the sender while an empty start is held. No process has this ID. */
const HELD = "started-empty";

/**
 * - `unproven`: the guard has passed no resources of this process or stream.
 * - `startedEmpty`: the same, and the hold of an earlier stream goes on.
 * - `known`: the guard has passed some, so a loss follows its usual limit.
 */
type State = "unproven" | "startedEmpty" | "known";

/** Follows one stream of a source. */
export class EmptyStart {
  readonly #process: string | undefined;
  readonly #heardKinds = new Set<string>();
  #sender: string | undefined;
  #state: State = "unproven";
  #areFirstPushesEmpty = true;
  #isEmpty = true;

  /**
   * `process` is undefined for a source that is not a Pinnace, whose every stream may be that of
   * another box. `sender` is the stored value of {@link sender}.
   */
  constructor(process: string | undefined, sender: string | undefined) {
    this.#process = process;
    this.#sender = sender;
    if (process !== undefined && process === sender) this.#state = "known";
    else if (sender === HELD) this.#state = "startedEmpty";
  }

  /** The process whose resources have last passed the guard. Store it with the resources. */
  get sender(): string | undefined {
    return this.#sender;
  }

  /** The value of `startedEmpty` for the guard's next check. */
  get holdsAnyLoss(): boolean {
    if (this.#state !== "unproven") return this.#state === "startedEmpty";
    return this.#heardKinds.size > 0 && this.#areFirstPushesEmpty;
  }

  /**
   * Takes the current resources of each kind that the stream has delivered. Kinds may arrive one by
   * one, so the first push of a kind can still show that the start was not empty. A later one
   * cannot: the services of a new box may be copied a few at a time.
   */
  received(delivered: Collections): void {
    for (const [kind, { size }] of delivered) {
      if (size > 0 && !this.#heardKinds.has(kind)) this.#areFirstPushesEmpty = false;
      this.#heardKinds.add(kind);
    }
    this.#isEmpty = delivered.values().every(({ size }) => size === 0);
  }

  /** Takes the result of the guard's check. A confirmed loss counts as passed. */
  checked(result: "passed" | "held"): void {
    if (result === "passed" && this.#state !== "known") {
      this.#state = this.#isEmpty ? "unproven" : "known";
    }
    if (this.#state === "known") this.#sender = this.#process;
    else if (result === "held" && this.holdsAnyLoss) this.#sender = HELD;
    else if (this.#sender === HELD) this.#sender = undefined;
  }
}

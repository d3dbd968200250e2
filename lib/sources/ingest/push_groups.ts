/**
 * Each push has objects of one kind, but a route can only be judged together with its services and
 * subsets. This file collects the pushes that belong to one change, and hands them on together, or
 * after a timeout.
 */
import type { Clock } from "../../base/util/clock.ts";
import type { AcceptedPush, RejectedPush } from "./received.ts";
import { MORE_FOLLOWS } from "../../core/protocol/verdicts.ts";

/** How long a push waits for the others, in milliseconds. */
const GROUP_TIMEOUT = 3000;

/** The pushes of one type that may wait for the first pushes of the others. */
const MAX_EARLY_PUSHES = 4;

export interface PushGroupsOptions {
  /** The types whose first pushes form the first group. */
  readonly types: readonly string[];
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  /** Handles a group. Calls do not overlap, and must not reject. */
  readonly take: (pushes: readonly AcceptedPush[]) => Promise<void>;
}

export class PushGroups {
  readonly #options: PushGroupsOptions;
  readonly #unheard: Set<string>;
  #group: AcceptedPush[] = [];
  #taking = Promise.resolve();

  constructor(options: PushGroupsOptions) {
    this.#options = options;
    this.#unheard = new Set(options.types);
  }

  /** Adds a push. If that completes a group, resolves when the group is handled. */
  async add(push: AcceptedPush | RejectedPush): Promise<void> {
    const { type, nonce } = push.head;
    const group = this.#group;
    this.#unheard.delete(type);
    // An edit during the first sync is whole only with the types that are still to come.
    const limit = this.#unheard.size > 0 ? MAX_EARLY_PUSHES : 1;
    const isFull = group.filter(({ head }) => head.type === type).length >= limit;
    if (push.kind === "accepted") group.push(push);
    const isComplete = this.#unheard.size === 0 && !nonce.endsWith(MORE_FOLLOWS);
    if (isComplete || isFull) return await this.#flush();
    if (group[0] !== push) return;
    const { clock, signal } = this.#options;
    void clock.sleep(GROUP_TIMEOUT, signal).then(() => {
      if (group === this.#group && !signal.aborted) void this.#flush();
    });
  }

  #flush(): Promise<void> {
    const pushes = this.#group.splice(0);
    this.#group = [];
    this.#unheard.clear();
    if (pushes.length > 0) this.#taking = this.#taking.then(() => this.#options.take(pushes));
    return this.#taking;
  }
}

/**
 * Collects the pushes that belong to one change, each of which has one kind. A route can only be
 * judged together with its services and subsets.
 */
import type { Clock } from "../base/clock.ts";
import type { AcceptedPush, RejectedPush } from "./received.ts";
import { MORE_FOLLOWS } from "../protocol/verdicts.ts";

/** How long a push waits for the others, in milliseconds. */
const GROUP_TIMEOUT = 3000;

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
    const isRepeat = group.some(({ head }) => head.type === type);
    this.#unheard.delete(type);
    if (push.kind === "accepted") group.push(push);
    const isComplete = this.#unheard.size === 0 && !nonce.endsWith(MORE_FOLLOWS);
    if (isComplete || isRepeat) return await this.#flush();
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

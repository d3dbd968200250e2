/** The objects of one source that its destination does not serve as sent, or only tolerates. */
import { type BlockedObject, Blocks } from "../model/blocks.ts";
import type { SourceSet } from "./received.ts";
import type { Clock } from "../base/clock.ts";
import type { SourceStatus } from "./source_events.ts";

export class DeliveryRecord {
  blocks: Blocks = Blocks.NONE;
  tolerated: Blocks = Blocks.NONE;
  /** On a replica, the set on which the cluster has last reported. */
  confirmed: SourceSet["collections"] = new Map();
  readonly #clock: Clock;
  readonly #onRefusal: (message: string) => void;

  constructor(clock: Clock, onRefusal: (message: string) => void) {
    this.#clock = clock;
    this.#onRefusal = onRefusal;
  }

  get delivered(): SourceSet["collections"] {
    if (this.blocks.size === 0) return this.confirmed;
    return new Map(Array.from(this.confirmed, ([kind, all]) => {
      const blocked = this.blocks.ofKind(kind).listed.map(({ name }) => name);
      return [kind, all.patch([], blocked)];
    }));
  }

  get isEmpty(): boolean {
    return this.blocks.size + this.tolerated.size === 0;
  }

  setBlocked(objects: readonly BlockedObject[]): void {
    const before = this.blocks;
    this.blocks = before.next(objects, this.#clock.now());
    if (this.blocks.refusesMoreThan(before)) this.#onRefusal(this.blocks.describe());
  }

  setTolerated(objects: readonly BlockedObject[]): void {
    this.tolerated = this.tolerated.next(objects, this.#clock.now());
  }

  status(): Pick<SourceStatus, "refused" | "blocks" | "tolerated"> {
    const { blocks, tolerated } = this;
    const [first] = blocks.listed;
    const isRejected = first?.code === "rejected" || first?.code === "unwritable";
    return {
      ...(isRejected && { refused: { at: first.since, message: blocks.describe() } }),
      ...(blocks.size > 0 && { blocks }),
      ...(tolerated.size > 0 && { tolerated }),
    };
  }
}

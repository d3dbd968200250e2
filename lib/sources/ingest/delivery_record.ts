/**
 * A receiver cannot always serve an object as its source sent it. This file records which objects
 * of one source are blocked, served with something left out (altered), or served although they
 * exceed its grants (tolerated), and since when. The status and the answers to that source show the
 * record.
 */
import { type BlockedObject, Blocks } from "../../base/model/blocks.ts";
import type { SourceSet } from "./received.ts";
import type { Clock } from "../../base/util/clock.ts";
import type { SourceStatus } from "./source_events.ts";

export class DeliveryRecord {
  blocks: Blocks = Blocks.NONE;
  tolerated: Blocks = Blocks.NONE;
  /** On a replica, the set on which the cluster has last reported. */
  confirmed: SourceSet["collections"] = new Map();
  #admitted: readonly BlockedObject[] = [];
  #notes: readonly BlockedObject[] = [];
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

  /** Takes the tolerated and the altered objects that the check of grants has found. */
  setTolerated(objects: readonly BlockedObject[]): void {
    this.#admitted = objects;
    this.#updateTolerated();
  }

  /** Takes the tolerated and the altered objects that the merge has found. */
  setNotes(objects: readonly BlockedObject[]): void {
    this.#notes = objects;
    this.#updateTolerated();
  }

  status(): Pick<SourceStatus, "refused" | "blocks" | "tolerated" | "altered"> {
    const { blocks, tolerated } = this;
    const [first] = blocks.listed;
    const isRejected = first?.code === "rejected" || first?.code === "unwritable";
    return {
      ...(isRejected && { refused: { at: first.since, message: blocks.describe() } }),
      ...(blocks.size > 0 && { blocks }),
      ...(tolerated.size > 0 && { tolerated }),
      ...(blocks.altered.length > 0 && { altered: blocks.altered }),
    };
  }

  #updateTolerated(): void {
    const { altered = [], tolerated = [] } = Object.groupBy(
      [...this.#notes, ...this.#admitted],
      ({ isAltered }) => isAltered ? "altered" : "tolerated",
    );
    this.tolerated = this.tolerated.next(tolerated, this.#clock.now());
    this.blocks = this.blocks.withAltered(altered);
  }
}

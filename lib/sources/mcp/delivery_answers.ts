/** Delays the answers of a replica's stream until its destination has the pushed resources. */
import type { Clock } from "../../base/clock.ts";
import type { PushHead } from "../../ingest/received.ts";
import { kindByCollection, MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import type { Delivery, DeliveryReport } from "../../plugin/destination.ts";
import type { Collections } from "../../publish/source_states.ts";
import { Collection } from "../../snapshot/collection.ts";

export interface DeliveryAnswersOptions {
  readonly delivery: Delivery;
  /** The requested MCP collections. */
  readonly collections: readonly string[];
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  /** Sends an ACK, or a NACK if there is a failure. */
  readonly answer: (head: PushHead, failure: string | undefined) => void;
  /** Requests a collection again, because its last answer is no longer true. */
  readonly refresh: (collection: string) => void;
}

/**
 * How long the first delivery waits for the other collections, in milliseconds. Writing them
 * together keeps routes from preceding their services.
 */
const FIRST_DELIVERY_WAIT = 3000;

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

export class DeliveryAnswers {
  readonly #options: DeliveryAnswersOptions;
  readonly #unheard: Set<string>;
  /** Only the kinds that this stream has delivered. The stored ones may be outdated. */
  #collections: Collections = new Map();
  /** The unanswered pushes in order of arrival, each with its number. */
  #waiting: { readonly head: PushHead; readonly number: number }[] = [];
  /** The failure that the source was last told, by collection. Absent while an answer is due. */
  readonly #told = new Map<string, string | undefined>();
  #pushes = 0;

  constructor(options: DeliveryAnswersOptions) {
    this.#options = options;
    this.#unheard = new Set(options.collections);
  }

  /** Takes over the answer to an accepted push. `all` is the source's set after it. */
  add(head: PushHead, all: Collections): void {
    const kind = kindOf(head.type);
    this.#collections = new Map(this.#collections).set(kind, all.get(kind) ?? EMPTY);
    this.#waiting.push({ head, number: ++this.#pushes });
    this.#told.delete(head.type);
    this.#unheard.delete(head.type);
    if (this.#unheard.size === 0) return this.#deliver();
    if (this.#pushes > 1) return;
    const { clock, signal } = this.#options;
    void clock.sleep(FIRST_DELIVERY_WAIT, signal).then(() => {
      if (signal.aborted || this.#unheard.size === 0) return;
      this.#unheard.clear();
      this.#deliver();
    });
  }

  #deliver(): void {
    const upTo = this.#pushes;
    this.#options.delivery.update(this.#collections, (report) => this.#onReport(upTo, report));
  }

  #onReport(upTo: number, { failures, pending }: DeliveryReport): void {
    const { answer, refresh, signal } = this.#options;
    if (signal.aborted) return;
    for (const [collection, told] of upTo === this.#pushes ? this.#told : []) {
      const kind = kindOf(collection);
      if (pending.has(kind) || failures.get(kind) === told) continue;
      this.#told.delete(collection);
      refresh(collection);
    }
    const { due = [], later = [] } = Object.groupBy(
      this.#waiting,
      ({ head, number }) => number <= upTo && !pending.has(kindOf(head.type)) ? "due" : "later",
    );
    this.#waiting = later;
    for (const { head } of due) {
      const failure = failures.get(kindOf(head.type));
      if (!later.some((one) => one.head.type === head.type)) this.#told.set(head.type, failure);
      answer(head, failure);
    }
  }
}

function kindOf(collection: string): string {
  return kindByCollection(collection)!.kind;
}

/**
 * A single receiver answers a push once it is saved, but a replica must wait for its cluster, which
 * may block some objects. This file sends the ACK or NACK for each accepted push of one MCP stream
 * at the right time.
 *
 * An edge that runs Pinnace 0.2.0 learns of blocked objects only from a NACK, and a NACK must
 * answer a push. So such an edge is asked to push again when its blocked objects change.
 */
import type { Status } from "../../../base/wire/messages.ts";
import type { Delivery } from "../backend.ts";
import type { SourceConnection } from "../../ingest/source_connection.ts";
import { MAX_NACK_LENGTH, VerdictReports } from "../../ingest/verdict_reports.ts";
import type { PushHead } from "../../ingest/received.ts";
import { Collection, type Collections } from "../../../core/snapshot/collection.ts";
import { MCP_RESOURCE_TYPE_URL, shortTypeName } from "../../../base/model/kind.ts";
import { retainedNack } from "../../../core/protocol/verdicts.ts";
import { truncate } from "../../../base/util/text.ts";

export interface PushAnswersOptions {
  readonly connection: Pick<
    SourceConnection,
    "collections" | "grants" | "blocks" | "refusedObjects" | "setDelivered"
  >;
  /** Set on a replica. */
  readonly delivery: Pick<Delivery, "update"> | undefined;
  /** Set if the source accepts a list of its blocked objects (verdicts) besides ACKs and NACKs. */
  readonly reports: VerdictReports | undefined;
  /** Whether the source is an edge of 0.2.0, which learns of a replica's blocks from NACKs alone. */
  readonly takesRetainedNacks: boolean;
  /** Sends an ACK, or a NACK with this status. */
  readonly answer: (head: PushHead, nack: Status | undefined) => void;
  /** Requests a collection again, because its last answer is no longer true. */
  readonly refresh: (collection: string) => void;
  /** Called when a report may be due. */
  readonly wake: () => void;
}

const EMPTY = Collection.empty(MCP_RESOURCE_TYPE_URL);

export class PushAnswers {
  readonly #options: PushAnswersOptions;
  /**
   * The source's objects, of only the kinds that this stream has delivered. The stored ones may be
   * outdated.
   */
  #collections: Collections = new Map();
  /** The unanswered pushes in order of arrival, each with the number of its group. */
  #waiting: { readonly head: PushHead; readonly group: number }[] = [];
  /** The NACK that an older edge last got, by collection. Absent while an answer is due. */
  readonly #told = new Map<string, string | undefined>();
  #groups = 0;

  constructor(options: PushAnswersOptions) {
    this.#options = options;
  }

  /** Takes over the answers to pushes that the connection has taken. */
  add(heads: readonly PushHead[]): void {
    const { connection, delivery, reports, answer } = this.#options;
    if (delivery === undefined) {
      for (const head of heads) {
        const { listed } = connection.blocks.ofKind(shortTypeName(head.type));
        const isRejected = listed.some(({ code }) => code === "rejected");
        const failure = isRejected && this.#failureOf(head.type);
        answer(
          head,
          failure ? retainedNack(failure) : reports?.answer(head.type, connection.blocks),
        );
      }
      return;
    }
    const group = ++this.#groups;
    const collections = new Map(this.#collections);
    for (const head of heads) {
      const kind = shortTypeName(head.type);
      collections.set(kind, connection.collections.get(kind) ?? EMPTY);
      this.#waiting.push({ head, group });
      this.#told.delete(head.type);
    }
    this.#collections = collections;
    const state = { collections, refused: connection.refusedObjects, grants: connection.grants };
    delivery.update(state, (blocked, tolerated) => {
      connection.setDelivered(collections, blocked, tolerated);
      this.#onReport(group);
    });
  }

  #onReport(upTo: number): void {
    const { connection, reports, answer, refresh, wake } = this.#options;
    const { blocks } = connection;
    reports?.update(blocks);
    // Only a report can say that the result of a write is still unknown.
    const isPending = (type: string) => !reports && blocks.ofKind(shortTypeName(type)).isPending;
    for (const [type, told] of upTo === this.#groups ? this.#told : []) {
      if (isPending(type) || this.#failureOf(type) === told) continue;
      this.#told.delete(type);
      refresh(type);
    }
    const { due = [], later = [] } = Object.groupBy(
      this.#waiting,
      ({ head, group }) => group <= upTo && !isPending(head.type) ? "due" : "later",
    );
    this.#waiting = later;
    for (const { head } of due) {
      const failure = this.#failureOf(head.type);
      if (!later.some((one) => one.head.type === head.type)) this.#told.set(head.type, failure);
      answer(head, failure ? retainedNack(failure) : reports?.answer(head.type, blocks));
    }
    wake();
  }

  #failureOf(type: string): string | undefined {
    const { connection, takesRetainedNacks } = this.#options;
    if (!takesRetainedNacks) return undefined;
    const own = connection.blocks.ofKind(shortTypeName(type));
    return own.hasFault ? truncate(own.describe(), MAX_NACK_LENGTH) : undefined;
  }
}

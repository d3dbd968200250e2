/**
 * MCP can only accept or reject a whole push, but a Pinnace edge also takes _verdicts_: a list of
 * its objects that are blocked. This file decides when a stream is sent that list, and whether a
 * push gets an ACK or a NACK.
 */
import type { Status } from "../../base/wire/messages.ts";
import { Blocks } from "../../base/model/blocks.ts";
import { shortTypeName } from "../../base/model/kind.ts";
import { encodeVerdicts, retainedNack } from "../../core/protocol/verdicts.ts";
import { truncate } from "../../base/util/text.ts";

/** The maximum length of a NACK message, in characters. */
export const MAX_NACK_LENGTH = 2000;

export class VerdictReports {
  #latest: Blocks | undefined;
  #sent: Blocks | undefined;
  /** The blocks at the last answer, by kind. */
  readonly #answered = new Map<string, Blocks>();

  /**
   * Returns the answer to a push. It is a NACK if the push has led to a new refusal, so that the
   * counters and logs of both ends show each refusal once.
   */
  answer(type: string, blocks: Blocks): Status | undefined {
    const kind = shortTypeName(type);
    const before = this.#answered.get(kind) ?? Blocks.NONE;
    this.#answered.set(kind, blocks);
    this.#latest = blocks;
    if (blocks === before) return undefined;
    const own = blocks.ofKind(kind);
    if (!own.refusesMoreThan(before)) return undefined;
    return retainedNack(truncate(own.describe(), MAX_NACK_LENGTH));
  }

  /** Records a change between pushes. Before the first answer, blocks may be an earlier stream's. */
  update(blocks: Blocks): void {
    if (this.#latest !== undefined) this.#latest = blocks;
  }

  /** Returns the report to write ahead of any answer, if one is due. */
  next(): Status | undefined {
    if (this.#latest === this.#sent) return undefined;
    this.#sent = this.#latest;
    return encodeVerdicts(this.#latest!);
  }
}

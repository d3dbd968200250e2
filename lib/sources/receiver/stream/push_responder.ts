/**
 * Some sources send a rejected push again at once, which would loop as fast as both ends can. This
 * file sends the ACKs and NACKs of one stream, and delays repeated NACKs.
 */
import type { McpSinkMachine } from "../../../core/protocol/mcp/sink.ts";
import type { PushHead } from "../../ingest/received.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Status } from "../../../base/wire/messages.ts";
import { DIAL_BACKOFF } from "../../../base/util/backoff.ts";
import { Pacer } from "../../../base/util/pace.ts";

export interface PushResponderOptions {
  readonly machine: McpSinkMachine;
  readonly clock: Clock;
  /** Aborted when the stream ends. */
  readonly signal: AbortSignal;
  /** Called when the machine may have a message to send. */
  readonly wake: () => void;
  /** Called if a delayed action throws. */
  readonly failed: (error: unknown) => void;
}

export class PushResponder {
  readonly #options: PushResponderOptions;
  readonly #nackBackoffs = new Map<string, Pacer>();

  constructor(options: PushResponderOptions) {
    this.#options = options;
  }

  ack(head: PushHead): void {
    this.#nackBackoffs.get(head.type)?.reset();
    this.#settle(head);
  }

  /** Rejects a push. The NACK is delayed with backoff if the source keeps resending at once. */
  nack(head: PushHead, status: Status): void {
    let pace = this.#nackBackoffs.get(head.type);
    if (pace === undefined) this.#nackBackoffs.set(head.type, pace = new Pacer(DIAL_BACKOFF));
    this.later(pace.delay(this.#options.clock.now()), () => this.#settle(head, status));
  }

  /** Reports a problem with a push that is kept. A source does not resend it, so no backoff applies. */
  retain(head: PushHead, status: Status): void {
    this.#settle(head, status);
  }

  /** Runs `act` after `wait` milliseconds, unless the stream has ended by then. */
  later(wait: number, act: () => void): void {
    if (wait === 0) return act();
    const { clock, signal, failed } = this.#options;
    clock.sleep(wait, signal).then(() => {
      if (!signal.aborted) act();
    }).catch(failed);
  }

  #settle({ type, nonce }: PushHead, error?: Status): void {
    this.#options.machine.settle(type, nonce, error);
    this.#options.wake();
  }
}

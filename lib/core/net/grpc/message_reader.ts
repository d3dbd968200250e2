/** Splits the payload of a stream without compression into gRPC messages. */
import { Buffer } from "node:buffer";
import type { PayloadReader } from "../http2/inbound_data.ts";
import { GRPC_PREFIX_LENGTH } from "./pieces.ts";
import { describeTooLarge } from "../../../base/model/wire_phrases.ts";

/** A message's buffer is at most this many times as large as the part that has arrived. */
const GROWTH = 8;

const EMPTY = Buffer.alloc(0);

/** Reads a stream in place of grpc-js, and applies the same size limit. */
export class MessageReader implements PayloadReader {
  #relayed = 0;
  readonly #maxLength: number;
  readonly #onMessage: (bytes: Uint8Array) => void;
  readonly #onTooLarge: (reason: string) => void;
  /** Bytes of the current message's prefix that have arrived. */
  #prefix = 0;
  #length = 0;
  #body = EMPTY;
  #filled = 0;

  /** After `onTooLarge`, the rest of the stream is discarded. The callbacks must not throw. */
  constructor(
    maxLength: number,
    onMessage: (bytes: Uint8Array) => void,
    onTooLarge: (reason: string) => void,
  ) {
    this.#maxLength = maxLength;
    this.#onMessage = onMessage;
    this.#onTooLarge = onTooLarge;
  }

  get relayed(): number {
    return this.#relayed;
  }

  /** Reads bytes that came through the runtime. */
  relay(bytes: Uint8Array): void {
    this.#relayed += bytes.length;
    this.read(bytes);
  }

  read(bytes: Uint8Array): void {
    let at = 0;
    while (at < bytes.length) {
      if (this.#prefix < GRPC_PREFIX_LENGTH) {
        const byte = bytes[at++]!;
        // As in grpc-js, the compression flag means nothing without `grpc-encoding`.
        if (this.#prefix++ > 0) this.#length = this.#length * 256 + byte;
        if (this.#prefix < GRPC_PREFIX_LENGTH) continue;
        if (this.#length > this.#maxLength) {
          this.#onTooLarge(describeTooLarge(this.#length, this.#maxLength));
        }
      }
      if (this.#length > this.#maxLength) return;
      const count = Math.min(this.#length - this.#filled, bytes.length - at);
      this.#append(bytes.subarray(at, at += count));
      if (this.#filled === this.#length) this.#finish();
    }
  }

  #append(part: Uint8Array): void {
    const filled = this.#filled + part.length;
    if (filled > this.#body.length) {
      const grown = Buffer.allocUnsafe(Math.min(this.#length, GROWTH * filled));
      if (this.#filled > 0) grown.set(this.#body.subarray(0, this.#filled));
      this.#body = grown;
    }
    this.#body.set(part, this.#filled);
    this.#filled = filled;
  }

  #finish(): void {
    const message = this.#body;
    this.#body = EMPTY;
    this.#prefix = this.#length = this.#filled = 0;
    this.#onMessage(message);
  }
}

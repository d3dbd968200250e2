/**
 * The `Wire` implementation for outbound streams.
 *
 * @module
 */
import type * as grpc from "@grpc/grpc-js";
import type { Message } from "../../wire/compose.ts";
import type { Wire } from "../grpc/piece_stream.ts";
import { grpcWrites } from "../grpc/pieces.ts";
import type { EndStatus } from "../grpc/push_stream.ts";

/** Time for a channel to close gracefully, in milliseconds. */
export const CLOSING = 500;

/** The operations that a wire needs from the owner of its call. */
export interface CallEnds {
  over(): boolean;
  /** Calls back when the connection can accept more data. */
  whenRoom(callback: () => void): void;
  /** Closes the call and its channel after `after` milliseconds. */
  shut(after: number): void;
}

/** Writes to a call made by an unframed client. */
export class ClientWire implements Wire {
  readonly #call: grpc.ClientDuplexStream<Uint8Array, Uint8Array>;
  readonly #ends: CallEnds;

  constructor(call: grpc.ClientDuplexStream<Uint8Array, Uint8Array>, ends: CallEnds) {
    this.#call = call;
    this.#ends = ends;
  }

  get writable(): boolean {
    return !this.#ends.over();
  }

  write(message: Message, taken: (bytes: number) => void, lost: () => void): void {
    const pieces = grpcWrites(message);
    const step = () => {
      const { value: piece } = pieces.next();
      if (piece === undefined) return;
      if (!this.writable) return lost();
      this.#ends.whenRoom(() => {
        if (!this.writable) return;
        this.#call.write(piece, (error?: Error | null) => {
          if (error) return lost(); // the error only means that the stream is closed
          taken(piece.length);
          step();
        });
      });
    };
    step();
  }

  receive(request: (bytes: Uint8Array) => void): void {
    this.#call.on("data", request);
  }

  /**
   * Half-closes the call if there is no status, and otherwise cancels it. A client cannot send a
   * status.
   */
  end(status: EndStatus | undefined): void {
    if (status === undefined) this.#call.end();
    this.#ends.shut(status === undefined ? CLOSING : 0);
  }

  breaksOff(status: EndStatus | undefined): boolean {
    return status !== undefined;
  }

  cut(): void {
    this.#ends.shut(0);
  }
}

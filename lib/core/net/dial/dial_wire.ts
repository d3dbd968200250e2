/** The `Wire` implementation for outbound streams. */
import type * as grpc from "@grpc/grpc-js";
import type { Message } from "../../../base/wire/compose.ts";
import { writeCompressed } from "../grpc/compressed_write.ts";
import type { Wire } from "../grpc/piece_stream.ts";
import { grpcWrites, type WireMessage } from "../grpc/pieces.ts";
import type { EndStatus } from "../grpc/push_stream.ts";

/** Time for a channel to close gracefully, in milliseconds. */
export const CLOSE_TIMEOUT = 500;

/** The operations that a wire needs from the owner of its call. */
export interface CallControl {
  isEnded(): boolean;
  /** Whether both sides have agreed on compressed messages by now. */
  compresses(): boolean;
  /** Calls back when the connection can accept more data. */
  whenWritable(callback: () => void): void;
  /** Closes the call and its channel after `after` milliseconds. */
  close(after: number): void;
}

/** Writes to a call made by an unframed client. */
export class ClientWire implements Wire {
  readonly #call: grpc.ClientDuplexStream<Uint8Array, Uint8Array>;
  readonly #control: CallControl;

  constructor(call: grpc.ClientDuplexStream<Uint8Array, Uint8Array>, control: CallControl) {
    this.#call = call;
    this.#control = control;
  }

  get writable(): boolean {
    return !this.#control.isEnded();
  }

  write(message: Message, taken: (bytes: number) => void, lost: () => void): void {
    if (!this.#control.compresses()) return this.#send(message, taken, lost);
    writeCompressed(message, (short, taken) => this.#send(short, taken, lost), taken, lost);
  }

  #send(message: WireMessage, taken: (bytes: number) => void, lost: () => void): void {
    const pieces = grpcWrites(message);
    const step = () => {
      const { value: piece } = pieces.next();
      if (piece === undefined) return;
      if (!this.writable) return lost();
      this.#control.whenWritable(() => {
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

  halfClose(): void {
    if (this.writable) this.#call.end();
  }

  /**
   * Half-closes the call if there is no status, and otherwise cancels it. A client cannot send a
   * status.
   */
  end(status: EndStatus | undefined): void {
    if (status === undefined) this.#call.end();
    this.#control.close(status === undefined ? CLOSE_TIMEOUT : 0);
  }

  abortsWrite(status: EndStatus | undefined): boolean {
    return status !== undefined;
  }

  cut(): void {
    this.#control.close(0);
  }
}

/**
 * Puts the DATA frames of a connection on its socket, a batch at a time. A socket that takes a batch at
 * once keeps nothing of it, so all connections share one buffer and a push allocates next to nothing.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { DataFrames, type Outgoing } from "./data_frames.ts";
import { PING_FRAME } from "./frames.ts";

/** The most that one write of a socket holds. Bytes. */
const BATCH = 262_144;

/** A batch up to this size is copied out, so that a socket that keeps it does not keep the large buffer. Bytes. */
const SMALL = 32_768;

/** The buffer that no socket keeps just now. */
let spare: Buffer | undefined;

/** What a writer asks of the gate, which writes the runtime's frames to the same socket. */
export interface WriterHooks {
  /** Whether frames may be written now; if not, {@link DataWriter.flush} is called when they may. */
  mayWrite(): boolean;
  /** Whether the next batch is to begin with a PING. */
  takeMarker(): boolean;
  /** Receives the DATA frames that are written. */
  writing(frames: Uint8Array): void;
}

/** Writes for the streams of one connection. */
export class DataWriter {
  readonly frames = new DataFrames();
  readonly #socket: Socket;
  readonly #hooks: WriterHooks;
  #busy = false;

  constructor(socket: Socket, hooks: WriterHooks) {
    this.#socket = socket;
    this.#hooks = hooks;
  }

  /** Whether a batch waits for a peer that does not take it. */
  get blocked(): boolean {
    return this.#busy && this.#socket.writableLength > 0;
  }

  /** As {@link DataFrames.send}. */
  send(stream: number, outgoing: Outgoing): void {
    this.frames.send(stream, outgoing);
    this.flush();
  }

  /** Writes what can be written, and goes on as the socket takes it. */
  flush(): void {
    const socket = this.#socket;
    if (this.#busy || !this.frames.ready || !socket.writable || !this.#hooks.mayWrite()) return;
    const buffer = spare ??= Buffer.allocUnsafe(BATCH);
    const marked = this.#hooks.takeMarker();
    if (marked) buffer.set(PING_FRAME);
    const afterMarker = (bytes: Buffer) => marked ? bytes.subarray(PING_FRAME.length) : bytes;
    const { length: filled, shares } = this.frames.fill(afterMarker(buffer));
    const length = marked ? PING_FRAME.length + filled : filled;
    const batch = length > SMALL ? buffer.subarray(0, length) : Buffer.allocUnsafe(length);
    if (length <= SMALL) buffer.copy(batch, 0, 0, length);
    this.#hooks.writing(afterMarker(batch));
    this.#busy = true;
    let kept: Buffer | undefined;
    socket.write(batch, (error) => {
      if (error) return; // the connection ends, and its streams with it
      spare ??= kept;
      shares.forEach((bytes, outgoing) => outgoing.taken(bytes));
      this.#busy = false;
      this.flush();
    });
    if (length > SMALL && socket.writableLength > 0) [kept, spare] = [buffer, undefined];
  }
}

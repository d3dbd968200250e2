/**
 * Writes a connection's DATA frames to its socket in batches. A socket that accepts a batch
 * immediately keeps no reference to it, so all connections share one buffer and a push allocates
 * almost nothing.
 */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { DataFrames, type Outgoing } from "./data_frames.ts";
import { PING_FRAME } from "./frames.ts";

/** Maximum size of one socket write, in bytes. */
const MAX_BATCH = 262_144;

/** A TLS socket retains buffers of the size of its largest write for as long as it is open. */
const MAX_TLS_BATCH = 32_768;

/** Batches up to this many bytes are copied, so a slow socket cannot retain the large buffer. */
const COPY_THRESHOLD = 32_768;

/** The shared buffer, if no socket is holding it. */
let spare: Buffer | undefined;

/** Coordinates with the `Http2Filter`, which writes the runtime's frames to the same socket. */
export interface WriterHooks {
  /** Whether frames may be written. If not, {@link DataWriter.flush} is called once they may. */
  mayWrite(): boolean;
  /** Whether the next batch must start with a PING. */
  takeMarker(): boolean;
  /** Receives the DATA frames that are written. */
  writing(frames: Uint8Array): void;
}

/** Writes DATA for the streams of one connection. */
export class DataWriter {
  readonly frames = new DataFrames();
  readonly #socket: Socket;
  readonly #hooks: WriterHooks;
  readonly #maxBatch: number;
  #busy = false;

  constructor(socket: Socket, hooks: WriterHooks) {
    this.#socket = socket;
    this.#hooks = hooks;
    this.#maxBatch = "encrypted" in socket ? MAX_TLS_BATCH : MAX_BATCH;
  }

  /** Whether a batch is waiting because the peer is not reading. */
  get blocked(): boolean {
    return this.#busy && this.#socket.writableLength > 0;
  }

  /** Queues bytes with {@link DataFrames.send} and flushes. */
  send(stream: number, outgoing: Outgoing): void {
    this.frames.send(stream, outgoing);
    this.flush();
  }

  /** Writes the frames that are ready, and continues as the socket accepts them. */
  flush(): void {
    const socket = this.#socket;
    if (this.#busy || !this.frames.ready || !socket.writable || !this.#hooks.mayWrite()) return;
    const buffer = spare ??= Buffer.allocUnsafe(MAX_BATCH);
    const marked = this.#hooks.takeMarker();
    if (marked) buffer.set(PING_FRAME);
    const start = marked ? PING_FRAME.length : 0;
    const { length, shares } = this.frames.fill(buffer, start, this.#maxBatch);
    const batch = length > COPY_THRESHOLD ? buffer.subarray(0, length) : Buffer.allocUnsafe(length);
    if (length <= COPY_THRESHOLD) buffer.copy(batch, 0, 0, length);
    this.#hooks.writing(marked ? batch.subarray(start) : batch);
    this.#busy = true;
    let kept: Buffer | undefined;
    socket.write(batch, (error) => {
      if (error) return; // the connection is closing, which ends its streams
      spare ??= kept;
      for (const { outgoing, bytes } of shares) outgoing.taken(bytes);
      this.#busy = false;
      this.flush();
    });
    if (length > COPY_THRESHOLD && socket.writableLength > 0) [kept, spare] = [buffer, undefined];
  }
}

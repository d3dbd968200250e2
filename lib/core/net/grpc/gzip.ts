/**
 * Compresses a message as one gzip member. Each piece is deflated on its own, so a piece that
 * several streams or snapshots share is deflated once. The runtime's zlib works on the calling
 * thread even when called asynchronously, so the work is done in time slices.
 */
import { constants, crc32, deflateRawSync } from "node:zlib";
import { systemSlices } from "../../../base/util/slices.ts";
import type { Message } from "../../../base/wire/compose.ts";

/** Bytes deflated in one step, which takes about a millisecond. */
const STEP_SIZE = 65_536;

/** A shorter piece, such as a message's head or tail, is stored as it is. Bytes. */
const MIN_PIECE_SIZE = 128;

/** RFC 1952: deflate, with no flags, time or operating system. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);

/** The deflated steps of each piece so far. They live as long as the piece. */
const deflated = new WeakMap<Uint8Array, Uint8Array[]>();

/** Returns the message in gzip format. Its pieces must never be modified. */
export function gzip(message: Message): Promise<Message> {
  return systemSlices(5).finish(gzipSteps(message));
}

function* gzipSteps(message: Message): Generator<void, Message> {
  const pieces: Uint8Array[] = [HEADER];
  let checksum = 0;
  for (const piece of message.pieces) {
    if (piece.length === 0) continue;
    if (piece.length < MIN_PIECE_SIZE) {
      pieces.push(Uint8Array.of(0, piece.length, 0, ~piece.length, 0xff), piece);
      checksum = crc32(piece, checksum);
      continue;
    }
    const steps = deflated.get(piece) ?? [];
    deflated.set(piece, steps);
    for (let step = 0; step * STEP_SIZE < piece.length; step++) {
      const part = piece.subarray(step * STEP_SIZE, (step + 1) * STEP_SIZE);
      pieces.push(steps[step] ??= deflate(part));
      checksum = crc32(part, checksum);
      yield;
    }
  }
  pieces.push(trailer(checksum, message.length));
  return { pieces, length: pieces.reduce((sum, { length }) => sum + length, 0) };
}

/** Returns blocks that end at a byte boundary and that other blocks can follow. */
function deflate(bytes: Uint8Array): Uint8Array {
  // Copy the result, which is a view of a larger buffer.
  return new Uint8Array(deflateRawSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH }));
}

/** Returns an empty final block, the checksum and the size. */
function trailer(checksum: number, size: number): Uint8Array {
  const view = new DataView(new ArrayBuffer(10));
  view.setUint8(0, 3);
  view.setUint32(2, checksum, true);
  view.setUint32(6, size, true);
  return new Uint8Array(view.buffer);
}

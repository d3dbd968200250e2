/**
 * Decompresses inbound messages in place of grpc-js, which inflates all of them at once without
 * yielding, and words the size error differently from that of an uncompressed message.
 */
import { Buffer } from "node:buffer";
import { createUnzip, gunzipSync } from "node:zlib";
import { Semaphore } from "../../../base/util/semaphore.ts";
import { STATUS_CODES } from "./push_stream.ts";
import { describeTooLarge } from "../../../base/model/wire_phrases.ts";

/** A message of at most this size, in bytes, is inflated at once. */
const SMALL_SIZE = 65_536;

/** Compressed bytes per step. They inflate to 16 MiB at most, and typically to 200 kB. */
const STEP_SIZE = 16_384;

/** Time after which inflating yields to the event loop, in milliseconds. */
const TIME_SLICE = 5;

/** Larger messages take turns, so that the process holds one partly inflated message at most. */
const turns = new Semaphore(1);

/** The status that ends the call, in the form that grpc-js expects. */
export class InflateError extends Error {
  override readonly name = "InflateError";

  constructor(readonly code: number, readonly details: string) {
    super(details);
  }
}

/**
 * Inflates a message in gzip or zlib format. Rejects with an {@link InflateError} if it is damaged
 * or exceeds `limit` bytes, or if `isOver` reports that the call has ended.
 */
export async function inflate(
  bytes: Buffer,
  limit: number,
  isOver: () => boolean,
): Promise<Buffer> {
  const declared = declaredSize(bytes);
  if (declared !== undefined && declared > limit) throw tooLarge(declared, limit);
  if (declared !== undefined && declared <= SMALL_SIZE && bytes.length <= SMALL_SIZE) {
    try {
      return gunzipSync(bytes, { maxOutputLength: declared });
    } catch {
      // The declared size is only that of the last member. The steps below find any real error.
    }
  }
  using _ = await turns.acquire(new AbortController().signal);
  return await inflateInSteps(bytes, limit, isOver);
}

async function inflateInSteps(
  bytes: Buffer,
  limit: number,
  isOver: () => boolean,
): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  let failure: InflateError | undefined;
  const unzip = createUnzip({ chunkSize: SMALL_SIZE });
  const closed = new Promise((resolve) => unzip.once("close", resolve));
  const fail = (error: InflateError) => {
    failure ??= error;
    unzip.destroy();
  };
  unzip.on("error", () => {
    fail(new InflateError(STATUS_CODES.INTERNAL, "Failed to decompress message"));
  });
  unzip.on("data", (part: Buffer) => {
    if ((size += part.length) > limit) fail(tooLarge(size, limit));
    else parts.push(part);
  });
  let until = -Infinity; // yields first, so that the previous message is delivered and charged
  for (let at = 0; at < bytes.length && !unzip.destroyed; at += STEP_SIZE) {
    if (performance.now() >= until && !isOver()) {
      await new Promise((resolve) => setTimeout(resolve, 0));
      until = performance.now() + TIME_SLICE;
    }
    if (isOver()) fail(new InflateError(STATUS_CODES.CANCELLED, "the call has ended"));
    else {
      const part = bytes.subarray(at, at + STEP_SIZE);
      await Promise.race([closed, new Promise((resolve) => unzip.write(part, resolve))]);
    }
  }
  if (!unzip.destroyed) unzip.end();
  await closed;
  if (failure !== undefined) throw failure;
  return Buffer.concat(parts);
}

/** Returns the size in a gzip trailer. The content is at least that large, or damaged. */
function declaredSize(bytes: Buffer): number | undefined {
  const isGzip = bytes.length >= 18 && bytes[0] === 0x1f && bytes[1] === 0x8b;
  return isGzip ? bytes.readUInt32LE(bytes.length - 4) : undefined;
}

/** Returns the error that grpc-js has for an uncompressed message of this size. */
function tooLarge(size: number, limit: number): InflateError {
  const details = describeTooLarge(size, limit);
  return new InflateError(STATUS_CODES.RESOURCE_EXHAUSTED, details);
}

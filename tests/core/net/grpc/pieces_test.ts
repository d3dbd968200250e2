import { assert, assertEquals } from "@std/assert";
import fc from "../../../fast_check.ts";
import { grpcWrites, MAX_WRITE_SIZE } from "../../../../lib/core/net/grpc/pieces.ts";
import { bytes, concat } from "../http2/frames.ts";
import { runs } from "../../../scale.ts";

const messageOf = (pieces: readonly Uint8Array[]) => ({
  pieces,
  length: pieces.reduce((sum, piece) => sum + piece.length, 0),
});

/** Joins the pieces into one length-prefixed gRPC message. */
function framed(pieces: readonly Uint8Array[]): Uint8Array {
  const body = concat(...pieces);
  const head = new Uint8Array(5);
  new DataView(head.buffer).setUint32(1, body.length);
  return concat(head, body);
}

Deno.test("grpcWrites: frames any sequence of pieces in writes of bounded size", async () => {
  const size = fc.oneof(
    fc.integer({ min: 0, max: 200 }),
    fc.integer({ min: 0, max: 3 * MAX_WRITE_SIZE }),
    fc.constantFrom(16_383, 16_384, MAX_WRITE_SIZE - 5, MAX_WRITE_SIZE, MAX_WRITE_SIZE + 1),
  );
  await fc.assert(
    fc.property(fc.array(size, { maxLength: 12 }), (sizes) => {
      const pieces = sizes.map((length, i) => new Uint8Array(length).fill(i + 1));
      const writes = [...grpcWrites(messageOf(pieces))];
      assert(writes.every((write) => write.length > 0 && write.length <= MAX_WRITE_SIZE));
      assertEquals(concat(...writes), framed(pieces));
    }),
    runs(200),
  );
});

Deno.test("grpcWrites: coalesces small pieces", () => {
  const pieces = Array.from({ length: 10_000 }, (_, i) => bytes(30, i));
  const writes = [...grpcWrites(messageOf(pieces))];
  assertEquals(writes.length, Math.ceil((300_000 + 5) / MAX_WRITE_SIZE));
});

Deno.test("grpcWrites: does not copy large pieces", () => {
  const leaf = bytes(40_000);
  const writes = [...grpcWrites(messageOf([bytes(20), leaf, leaf, bytes(9)]))];
  assertEquals(writes.map((write) => write.length), [25, 40_000, 40_000, 9]);
  assert(writes[1]!.buffer === leaf.buffer && writes[2]!.buffer === leaf.buffer);
});

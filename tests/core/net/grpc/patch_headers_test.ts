import { assertEquals } from "@std/assert";
import { listen } from "../../../../lib/core/net/listen/listener.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { fixHeaders } from "../../../../lib/core/net/grpc/patch_headers.ts";
import {
  concat,
  FrameFlag,
  FrameType,
  grpcRequest,
  headers,
  PREFACE,
  settings,
} from "../http2/frames.ts";
import { now, RawPeer, until } from "../sockets.ts";

Deno.test("fixHeaders: drops grpc-message for status OK", () => {
  assertEquals(fixHeaders({ "grpc-status": 0, "grpc-message": "OK", x: "y" }), {
    "grpc-status": 0,
    x: "y",
  });
});

Deno.test("fixHeaders: keeps grpc-message for an error status", () => {
  const trailers = { "grpc-status": 3, "grpc-message": "no%20such%20type" };
  assertEquals(fixHeaders(trailers), trailers);
});

Deno.test("fixHeaders: strips base64 padding from binary values only", () => {
  assertEquals(fixHeaders({ "a-bin": "YQ==", "b-bin": ["YWI=", "YWJj"], c: "YQ==" }), {
    "a-bin": "YQ",
    "b-bin": ["YWI", "YWJj"],
    c: "YQ==",
  });
});

Deno.test("fixHeaders: replaces an undefined :status with 415", () => {
  assertEquals(fixHeaders({ ":status": undefined }), { ":status": 415 });
  assertEquals(fixHeaders({ ":status": 200 }), { ":status": 200 });
});

Deno.test("header patch: survives a stream that is destroyed before grpc-js responds", async () => {
  await using server = new PushServer({ now });
  await using listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
  // The method is unknown, so grpc-js responds itself. Opening a stream twice is a connection
  // error, which destroys the first stream. That races with the response, so many peers try.
  const request = headers(1, grpcRequest("/no.such/Method"), FrameFlag.endHeaders | END_STREAM);
  for (let round = 0; round < 10; round++) {
    const peers = Array.from({ length: 20 }, () => new RawPeer(listener.address.port));
    for (const { socket } of peers) socket.write(concat(PREFACE, settings(), request, request));
    await until(() => peers.every((peer) => peer.closed), "every connection is closed");
  }
  await using peer = new RawPeer(listener.address.port);
  peer.socket.write(concat(PREFACE, settings(), request));
  await until(() => streamsAnswered(peer.received).length > 0, "the server still responds");
});

const END_STREAM = 1;

/** Returns the stream IDs of the HEADERS frames in `bytes`. */
function streamsAnswered(bytes: Uint8Array): number[] {
  const streams: number[] = [];
  for (let at = 0; at + 9 <= bytes.length;) {
    const view = new DataView(bytes.buffer, bytes.byteOffset + at);
    if (view.getUint8(3) === FrameType.headers) streams.push(view.getUint32(5));
    at += 9 + (view.getUint32(0) >>> 8);
  }
  return streams;
}

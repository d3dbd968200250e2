/**
 * Telling a client that speaks HTTP/2 why it is turned away, before there is a session.
 *
 * @module
 */
import { once } from "node:events";
import type { Socket } from "node:net";
import { FRAME_HEADER_LENGTH, FrameType, writeHeader, writeUint32 } from "./frames.ts";
import { presentable } from "../grpc/grpc_bytes.ts";

/** INADEQUATE_SECURITY (RFC 9113, section 7). */
const INADEQUATE_SECURITY = 0xc;

/** The error code of HTTP/2 for a limit that is reached; gRPC reads it as RESOURCE_EXHAUSTED. */
export const ENHANCE_YOUR_CALM = 0xb;

/** How long the client may take to read it and leave. Milliseconds. */
export const PATIENCE = 500;

/**
 * Sends a GOAWAY with the message as its debug data, ends our side and waits a moment for the client
 * to leave: a connection closed with something unread would take the message away. No SETTINGS go
 * before it, for with them gRPC clients take the connection for a good one and come back at once,
 * without any back-off. Does not reject; the socket is to be destroyed then.
 */
export async function sendGoAway(
  socket: Socket,
  message: string,
  code: number = INADEQUATE_SECURITY,
): Promise<void> {
  await lastWords(socket, goaway(code, 0, message));
}

/** As {@link sendGoAway}, to a client that speaks HTTP/1.1. */
export async function sendHttp1Rejection(socket: Socket, error: string): Promise<void> {
  const body = JSON.stringify({ error });
  const encoder = new TextEncoder();
  const head = "HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-type: application/json\r\n" +
    `content-length: ${encoder.encode(body).length}\r\n\r\n`;
  // Clients take an answer that comes before their request for an error of the connection.
  await once(socket, "data", { signal: AbortSignal.timeout(4 * PATIENCE) }).catch(() => {});
  await lastWords(socket, encoder.encode(head + body));
}

async function lastWords(socket: Socket, words: Uint8Array): Promise<void> {
  await new Promise<void>((resolve) => {
    const timer = setTimeout(resolve, PATIENCE);
    const left = () => {
      clearTimeout(timer);
      resolve();
    };
    socket.once("close", left).once("end", left);
    socket.resume();
    socket.end(words);
  });
}

/** A GOAWAY frame with the message as its debug data. Streams above `lastStream` were not worked on. */
export function goaway(code: number, lastStream: number, message: string): Uint8Array {
  const debug = new TextEncoder().encode(presentable(message));
  const length = 8 + debug.length;
  const frame = new Uint8Array(FRAME_HEADER_LENGTH + length);
  writeHeader({ length, type: FrameType.goaway, flags: 0, stream: 0 }, frame, 0);
  writeUint32(lastStream, frame, FRAME_HEADER_LENGTH);
  writeUint32(code, frame, FRAME_HEADER_LENGTH + 4);
  frame.set(debug, FRAME_HEADER_LENGTH + 8);
  return frame;
}

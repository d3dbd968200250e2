/** Rejects a connection with a reason, before an HTTP/2 session exists. */
import { once } from "node:events";
import type { Socket } from "node:net";
import { FRAME_HEADER_LENGTH, FrameType, writeHeader, writeUint32 } from "./frames.ts";
import { sanitizeStatusMessage } from "../grpc/grpc_bytes.ts";

/** INADEQUATE_SECURITY (RFC 9113, section 7). */
const INADEQUATE_SECURITY = 0xc;

/** The HTTP/2 error code for an exceeded limit. gRPC maps it to RESOURCE_EXHAUSTED. */
export const ENHANCE_YOUR_CALM = 0xb;

/** Time for the client to read the rejection and disconnect, in milliseconds. */
export const CLOSE_GRACE = 500;

/**
 * Sends a GOAWAY with the message as debug data, half-closes the socket and waits briefly for the
 * client to disconnect. Closing with unread bytes would reset the connection and lose the message.
 * No SETTINGS frame is sent first, because gRPC clients would then consider the connection
 * successful and reconnect without backoff. Never rejects. The caller must destroy the socket
 * afterwards.
 */
export async function sendGoAway(
  socket: Socket,
  message: string,
  code: number = INADEQUATE_SECURITY,
): Promise<void> {
  await endAndWait(socket, goaway(code, 0, message));
}

/** The HTTP/1.1 equivalent of {@link sendGoAway}: responds with status 403. */
export async function sendHttp1Rejection(socket: Socket, error: string): Promise<void> {
  const body = JSON.stringify({ error });
  const encoder = new TextEncoder();
  const head = "HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-type: application/json\r\n" +
    `content-length: ${encoder.encode(body).length}\r\n\r\n`;
  // Clients treat a response that precedes their request as a connection error.
  await once(socket, "data", { signal: AbortSignal.timeout(4 * CLOSE_GRACE) }).catch(() => {});
  await endAndWait(socket, encoder.encode(head + body));
}

async function endAndWait(socket: Socket, bytes: Uint8Array): Promise<void> {
  await new Promise<void>((resolve) => {
    const timer = setTimeout(resolve, CLOSE_GRACE);
    const onClosed = () => {
      clearTimeout(timer);
      resolve();
    };
    socket.once("close", onClosed).once("end", onClosed);
    socket.resume();
    socket.end(bytes);
  });
}

/** Encodes a GOAWAY with `message` as debug data. Streams above `lastStream` were not processed. */
export function goaway(code: number, lastStream: number, message: string): Uint8Array {
  const debug = new TextEncoder().encode(sanitizeStatusMessage(message));
  const length = 8 + debug.length;
  const frame = new Uint8Array(FRAME_HEADER_LENGTH + length);
  writeHeader({ length, type: FrameType.goaway, flags: 0, stream: 0 }, frame, 0);
  writeUint32(lastStream, frame, FRAME_HEADER_LENGTH);
  writeUint32(code, frame, FRAME_HEADER_LENGTH + 4);
  frame.set(debug, FRAME_HEADER_LENGTH + 8);
  return frame;
}

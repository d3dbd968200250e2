/**
 * Reads and writes sockets below the runtime's streams, which allocate a buffer for each read
 * (ADR 19). Node's `onread` option does the same, but is not available for an accepted socket.
 * This uses private parts of the runtime; no tunnel test passes if they change.
 */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { rawSocketOf } from "../../../core/net/tls/runtime_handle.ts";

interface Handle {
  onread(bytes: Uint8Array): unknown;
  readStart(): number;
  readStop(): number;
  useUserBuffer(buffer: Uint8Array): void;
  getpeername(into: object): number;
}

/** Must not keep `bytes`, because the next read of any socket overwrites them. */
type Reader = (bytes: Uint8Array) => void;

export const READ_SIZE = 65_536;
const shared = new Uint8Array(READ_SIZE);

/** Replaces a socket's "data" events. Bytes that it already has are delivered before the return. */
export function readDirectly(socket: Socket, reader: Reader): void {
  while (socket.readableLength > 0 && !socket.destroyed) reader(socket.read());
  const handle = handleOf(socket);
  if (handle === null) return;
  const raw = handleOf(rawSocketOf(socket as TLSSocket));
  const buffer = raw === handle ? shared : new Uint8Array(READ_SIZE);
  setPrivate(socket, "kBuffer", buffer);
  setPrivate(socket, "kBufferCb", (length: number) => reader(buffer.subarray(0, length)));
  handle.useUserBuffer(buffer);
  if (raw !== handle && raw !== null) shareEncryptedInput(raw);
  socket.resume();
}

function shareEncryptedInput(raw: Handle): void {
  const decrypt = raw.onread;
  raw.readStop();
  raw.onread = () => decrypt(shared);
  raw.useUserBuffer(shared);
  raw.readStart();
}

/**
 * Calls `done` before the return if the kernel takes all bytes. Until `done`, the caller must not
 * change the bytes, write again or end the socket.
 */
export function writeDirectly(
  socket: Socket,
  bytes: Uint8Array,
  done: (error?: Error | null) => void,
): void {
  socket._write(bytes, "buffer" as "binary", done);
}

/** Stops reading the connection under a TLS socket, until the returned function is called. */
export function suspendInput(secured: Socket): () => void {
  const raw = rawSocketOf(secured as TLSSocket);
  handleOf(raw)?.readStop();
  return () => {
    if (!secured.destroyed) handleOf(raw)?.readStart();
  };
}

/** Counts input before a TLS record is complete, which takes seconds on a very slow link. */
export function encryptedBytesRead(secured: Socket): number {
  return rawSocketOf(secured as TLSSocket).bytesRead;
}

/** Asks the kernel whether a TCP connection still exists. `remoteAddress` is cached. */
export function isConnected(socket: Socket): boolean {
  return handleOf(socket)?.getpeername({}) === 0;
}

/** Null once the socket is closed. */
function handleOf(socket: Socket): Handle | null {
  return (socket as { readonly _handle?: Handle | null })._handle ?? null;
}

function setPrivate(socket: Socket, name: string, value: unknown): void {
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === name);
  if (key === undefined) throw new Error(`tunnels need ${name}, which this version of Deno lacks`);
  Reflect.set(socket, key, value);
}

/** Reads and writes the packets of one MySQL connection while it logs in. */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";

/** Bytes before a payload: its length, and a sequence number. */
const HEADER = 4;

/** The most that a server may send. A greeting, an auth switch and an error need about 300 bytes. */
export const MAX_BYTES = 4096;

export interface Packet {
  readonly sequence: number;
  readonly payload: Buffer;
}

export class MysqlPackets implements Disposable {
  readonly #socket: Socket;
  #unread = Buffer.alloc(0);
  #received = 0;
  #isClosed = false;
  #wake = (): void => {};

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", this.#receive).once("close", this.#close);
  }

  /** Whether the server has sent any byte. */
  get hasSpoken(): boolean {
    return this.#received > 0;
  }

  /** Returns undefined if the socket closes first, or if the server sends too much. */
  async read(): Promise<Packet | undefined> {
    while (true) {
      const unread = this.#unread;
      const length = HEADER + (unread.length < HEADER ? 0 : unread.readUIntLE(0, 3));
      if (Math.max(length, this.#received) > MAX_BYTES) return undefined;
      if (unread.length >= length) {
        this.#unread = unread.subarray(length);
        return { sequence: unread[3]!, payload: unread.subarray(HEADER, length) };
      }
      if (this.#isClosed) return undefined;
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
  }

  /** Resolves when the packet has left, or cannot be sent. */
  write(sequence: number, payload: Buffer): Promise<void> {
    const header = Buffer.alloc(HEADER);
    header.writeUIntLE(payload.length, 0, 3);
    header[3] = sequence;
    return new Promise((resolve) => {
      this.#socket.write(Buffer.concat([header, payload]), () => resolve());
    });
  }

  /** Stops reading, and leaves the socket open. */
  [Symbol.dispose](): void {
    this.#socket.off("data", this.#receive).off("close", this.#close);
    this.#close();
  }

  readonly #receive = (chunk: Buffer): void => {
    this.#received += chunk.length;
    if (this.#received <= MAX_BYTES) this.#unread = Buffer.concat([this.#unread, chunk]);
    this.#wake();
  };

  readonly #close = (): void => {
    this.#isClosed = true;
    this.#wake();
  };
}

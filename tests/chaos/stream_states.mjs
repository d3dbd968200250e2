/** A raw HTTP/2 connection, and how to bring a server's stream into each state (RFC 9113, section 5.1). */
import net from "node:net";
import { frame, literal, PREFACE, requestHeaders, TYPE } from "./http2_frames.mjs";
import { grpcFrame } from "./random.mjs";

export const FLAG = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 };

/** A server that says nothing for so long hangs. Milliseconds. */
const PATIENCE = 10_000;

/** A DiscoveryRequest for ServiceEntries, of the node `matrix`. */
export const REQUEST = grpcFrame(
  Buffer.from("\x12\x08\x0a\x06matrix\x22\x23networking.istio.io/v1/ServiceEntry"),
);

/** Numbers of 32 bits, one after the other. */
export function words(...values) {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, i) => bytes.writeUInt32BE(value, 4 * i));
  return bytes;
}

/** The entry of SETTINGS for the window that streams begin with. */
export const initialWindow = (size) => Buffer.concat([Buffer.from([0, 4]), words(size)]);

/** A connection that keeps every frame it gets. */
export class Connection {
  #socket;
  #frames = [];
  #rest = Buffer.alloc(0);
  #pings = 0;
  #wake = () => {};

  constructor(port, path) {
    this.headers = requestHeaders(path);
    // An address of its own: what other abusers use up of theirs must not keep it out.
    this.#socket = net.connect({
      port,
      host: "127.0.0.1",
      localAddress: "127.0.0.9",
      noDelay: true,
    });
    this.#socket.on("error", () => {}).on("close", () => this.#wake());
    this.#socket.on("data", (chunk) => this.#read(chunk));
    this.#socket.write(Buffer.concat([PREFACE, frame(TYPE.settings, 0, 0)]));
  }

  send(type, flags, stream, body) {
    this.#socket.write(frame(type, flags, stream, body));
  }

  /** How many frames have come of this type, on this stream, with these flags among theirs. */
  count(type, stream, flags = 0) {
    return this.#frames
      .filter((f) => f.type === type && f.stream === stream && (f.flags & flags) === flags).length;
  }

  /** Waits for such a frame; throws where none comes. */
  async expect(type, stream, flags) {
    if (await this.#until(() => this.count(type, stream, flags) > 0)) return;
    throw new Error(`closed before a frame of type ${type}`);
  }

  /** True once the server has read all that was sent; false if it closes; throws if it does neither. */
  lives() {
    const mark = words(0xffff, ++this.#pings);
    this.send(TYPE.ping, 0, 0, mark);
    return this.#until(() => this.#frames.some((f) => f.type === TYPE.ping && f.body.equals(mark)));
  }

  close() {
    this.#socket.destroy();
  }

  #until(holds) {
    let timer;
    return new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Error("neither answered nor closed")), PATIENCE);
      this.#wake = () => {
        if (holds() || this.#socket.destroyed) resolve(holds());
      };
      this.#wake();
    }).finally(() => clearTimeout(timer));
  }

  #read(chunk) {
    let rest = Buffer.concat([this.#rest, chunk]);
    for (let end; rest.length >= 9 && rest.length >= (end = 9 + rest.readUIntBE(0, 3));) {
      const [type, flags] = rest.subarray(3);
      this.#frames.push({ type, flags, stream: rest.readUInt32BE(5), body: rest.subarray(9, end) });
      rest = rest.subarray(end);
    }
    this.#rest = rest;
    this.#wake();
  }
}

const open = (c, stream = 1) => c.send(TYPE.headers, FLAG.endHeaders, stream, c.headers);

async function answered(c) {
  open(c);
  c.send(TYPE.data, 0, 1, REQUEST);
  await c.expect(TYPE.data, 1);
}

/** The server has sent one byte of its response, and can neither go on nor end the stream. */
async function blocked(c) {
  c.send(TYPE.settings, 0, 0, initialWindow(1));
  await answered(c);
}

async function refused(c, flags) {
  c.send(TYPE.headers, FLAG.endHeaders | flags, 1, requestHeaders("/nope/Nope"));
  await c.expect(TYPE.headers, 1, FLAG.endStream);
}

/**
 * How each state is entered; `ended` and `reset`: what the server must have sent on the stream by then,
 * and otherwise must not. The reserved states need a server that pushes.
 */
export const STATES = {
  "idle": { enter() {} },
  "idle, of the server": { stream: 2, enter() {} },
  "open, within the header block": {
    inBlock: true,
    enter: (c) => c.send(TYPE.headers, 0, 1),
  },
  "open": { enter: open },
  "open, within a message": {
    enter(c) {
      open(c);
      c.send(TYPE.data, 0, 1, REQUEST.subarray(0, 9));
    },
  },
  "open, answered": { enter: answered },
  "open, window used up": { enter: blocked },
  "open, after GOAWAY": {
    async enter(c) {
      await answered(c);
      c.send(TYPE.goaway, 0, 0, words(0, 0));
    },
  },
  "half-closed (remote)": {
    async enter(c) {
      await blocked(c);
      c.send(TYPE.data, FLAG.endStream, 1);
    },
  },
  "half-closed (local)": {
    ended: true,
    async enter(c) {
      await answered(c);
      c.send(TYPE.data, 0, 1, grpcFrame(Buffer.from("x")));
      await c.expect(TYPE.headers, 1, FLAG.endStream);
    },
  },
  "closed, ended by both": { ended: true, enter: (c) => refused(c, FLAG.endStream) },
  "closed, reset by the client": {
    async enter(c) {
      await answered(c);
      c.send(TYPE.reset, 0, 1, words(8));
    },
  },
  "closed, reset by the server": {
    reset: true,
    async enter(c) {
      const tooMany = Array(2000).fill(literal("a", "b"));
      c.send(TYPE.headers, FLAG.endHeaders, 1, Buffer.concat([c.headers, ...tooMany]));
      await c.expect(TYPE.reset, 1);
    },
  },
  "closed, passed over": { enter: (c) => open(c, 3) },
};

/** Brings a new connection into a state; throws unless the server's own frames bear it out. */
export async function enterState(c, { enter, stream = 1, inBlock, ended = false, reset = false }) {
  await c.expect(TYPE.settings, 0);
  c.send(TYPE.settings, FLAG.ack, 0);
  await enter(c);
  if (!inBlock && !await c.lives()) throw new Error("closed on the way to the state");
  const isEnded = c.count(TYPE.headers, stream, FLAG.endStream) > 0;
  const isReset = c.count(TYPE.reset, stream) > 0;
  if (isEnded === ended && isReset === reset) return;
  throw new Error(`not in the state: ended ${isEnded}, reset ${isReset}`);
}

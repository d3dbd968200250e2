/** Tests DATA frames on real sockets, with peers that read late, never read or reset the stream. */
import { Buffer } from "node:buffer";
import net from "node:net";
import tls from "node:tls";
import { assert, assertEquals } from "@std/assert";
import { Authority } from "../tls/certificates.ts";
import * as f from "./frames.ts";
import { SecureServing } from "../tls/secure_serving.ts";
import { messageOf, PATH, Serving } from "../../server/serving.ts";
import { until } from "../sockets.ts";
import { fullTest } from "../../../scale.ts";

const WIDE = Uint8Array.of(0x70, 0, 0, 0);
const ZERO = new Uint8Array(4);

/** A raw HTTP/2 client with the given initial stream window. */
class Reader implements Disposable {
  readonly frames: { type: number; stream: number; payload: Buffer }[] = [];
  #rest = Buffer.alloc(0);

  constructor(readonly socket: net.Socket, window: Uint8Array) {
    socket.on("error", () => {}).on("data", (chunk: Buffer) => this.#take(chunk));
    const grant = f.frame(f.FrameType.windowUpdate, 0, 0, WIDE);
    this.send(f.PREFACE, f.settings(Uint8Array.of(0, 4, ...window)), grant);
  }

  send(...frames: Uint8Array[]): void {
    this.socket.write(f.concat(...frames));
  }

  of(type: number, stream: number): Buffer[] {
    return this.frames.filter((one) => one.type === type && one.stream === stream)
      .map(({ payload }) => payload);
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }

  #take(chunk: Buffer): void {
    let rest = Buffer.concat([this.#rest, chunk]);
    while (rest.length >= 9 && rest.length >= 9 + rest.readUIntBE(0, 3)) {
      const payload = rest.subarray(9, 9 + rest.readUIntBE(0, 3));
      this.frames.push({ type: rest[3]!, stream: rest.readUInt32BE(5), payload });
      rest = rest.subarray(9 + payload.length);
    }
    this.#rest = rest;
  }
}

/** Starts a relay whose responses can be paused. A paused TLS socket would keep reading. */
async function pausableRelay(port: number, stack: DisposableStack) {
  const far = stack.adopt(net.connect(port, "127.0.0.1"), (one) => one.destroy());
  const server = net.createServer((near) => {
    stack.adopt(near, (one) => one.destroy()).on("error", () => {}).pipe(far);
    far.on("error", () => {}).on("data", (chunk) => near.write(chunk));
    server.close();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { far, host: "127.0.0.1", port: (server.address() as net.AddressInfo).port };
}

for (const secure of [false, true]) {
  fullTest(
    `data writer: applies backpressure and keeps each reader's bytes intact, TLS ${secure}`,
    async () => {
      const authority = await Authority.create("Test Authority");
      await using serving = secure
        ? await SecureServing.start(await authority.issue({ names: "IP:127.0.0.1" }))
        : await Serving.start();
      using stack = new DisposableStack();
      const peers = [];
      for (const at of [0, 1, 2]) {
        const { far, ...to } = await pausableRelay(serving.port, stack);
        const socket = secure
          ? tls.connect({ ...to, ca: authority.cert, ALPNProtocols: ["h2"] })
          : net.connect(to);
        const reader = stack.use(new Reader(socket, WIDE));
        reader.send(f.headers(1, f.grpcRequest(PATH)));
        await until(() => serving.streams.length > at, "the stream is open");
        if (at < 2) far.pause();
        const body = Buffer.alloc(24_000_000, f.bytes(251, at));
        const stream = serving.streams[at]!;
        stream.write(messageOf(body)).then(() => stream.end(), () => {});
        peers.unshift({ far, reader, body, stream });
      }
      for (const { far, reader, body, stream } of peers) {
        assert(stream.progress.taken < body.length, "the write is blocked until the peer reads");
        far.resume();
        await until(() => reader.of(f.FrameType.headers, 1).length === 2, "trailers", 20_000);
        assert(Buffer.concat(reader.of(f.FrameType.data, 1)).subarray(5).equals(body));
      }
    },
  );
}

for (const path of [PATH, "/test.Service/Unary"]) {
  for (const code of [0, 8]) {
    Deno.test(`data writer: RST_STREAM (${code}) frees a stream blocked by flow control, ${path}`, async () => {
      let calls = 0;
      const answer = () => f.bytes(++calls);
      await using serving = await Serving.start(
        (stream) => stream.onRequest(() => stream.write(messageOf(answer())).catch(() => {})),
        { bounds: { streams: 2 } },
      );
      serving.server.addUnary("/test.Service/Unary", () => Promise.resolve(answer()));
      using reader = new Reader(net.connect(serving.port, "127.0.0.1"), ZERO);
      for (const id of [1, 3, 5, 7]) {
        const request = f.data(id, new Uint8Array(5), f.FrameFlag.endStream);
        reader.send(f.headers(id, f.grpcRequest(path)), request);
        await until(
          () => reader.of(f.FrameType.headers, id).length > 0,
          "the response headers arrive",
        );
        reader.send(f.frame(f.FrameType.rstStream, 0, id, Uint8Array.of(0, 0, 0, code)));
      }
      assertEquals(calls, 4);
    });
  }
}

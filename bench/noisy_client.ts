/**
 * A client that keeps many connections just under each per-connection rate of `limits`:
 * `noisy_client.ts PORT CONNECTIONS`. It connects from 127.0.0.9, and prints a `ready` event once
 * the server has answered on every connection.
 *
 * @module
 */
import net from "node:net";
import { DEFAULT_BOUNDS } from "../lib/base/model/bounds.ts";
import * as frames from "../tests/core/net/http2/frames.ts";

const METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";
const TYPE = "\x12\x23networking.istio.io/v1/ServiceEntry";
const NODE = "\x0a\x07\x0a\x05noisy";
const STALE_NONCE = "\x32\x01x";

/** Bursts per second, and the fraction of each rate that they use. */
const [BURSTS, LOAD] = [5, 0.9];

/** Returns a DATA frame with one DeltaDiscoveryRequest. */
function request(fields: string): Uint8Array {
  const message = `\0\0\0\0${String.fromCharCode(fields.length)}${fields}`;
  return frames.data(1, new TextEncoder().encode(message));
}

function repeat(frame: Uint8Array, perSecond: number): Uint8Array[] {
  return Array(Math.floor(LOAD * perSecond / BURSTS)).fill(frame);
}

const OPENING = frames.concat(
  frames.PREFACE,
  frames.settings(),
  frames.headers(1, frames.grpcRequest(METHOD)),
  request(NODE + TYPE),
);

const BURST = frames.concat(
  ...repeat(request(TYPE + STALE_NONCE), DEFAULT_BOUNDS.requests),
  ...repeat(frames.ping(), DEFAULT_BOUNDS.pings),
  ...repeat(frames.settings(), DEFAULT_BOUNDS.settings),
  ...repeat(
    frames.frame(frames.FrameType.priority, 0, 1, new Uint8Array(5)),
    DEFAULT_BOUNDS.emptyFrames,
  ),
);

function report(event: string): void {
  Deno.stdout.writeSync(new TextEncoder().encode(`${JSON.stringify({ event, at: Date.now() })}\n`));
}

async function connect(port: number): Promise<net.Socket> {
  const socket = net.connect({ port, host: "127.0.0.1", localAddress: "127.0.0.9" });
  socket.on("error", () => {}).on("close", () => report("closed")).write(OPENING);
  await new Promise((resolve) => socket.on("data", resolve));
  socket.write(frames.settingsAck());
  return socket;
}

const [port = 0, count = 0] = Deno.args.map(Number);
const sockets = await Promise.all(Array.from({ length: count }, () => connect(port)));
setInterval(() => {
  for (const socket of sockets) if (!socket.writableNeedDrain) socket.write(BURST);
}, 1000 / BURSTS);
report("ready");

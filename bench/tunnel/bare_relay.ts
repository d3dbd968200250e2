/**
 * One end of the least that a tunnel costs in the runtime: a mutual TLS connection for each client,
 * without framing, and with reused buffers. Arguments: `hub` or `site`, its port, the next port, and
 * a TLS folder.
 */
import net from "node:net";
import tls from "node:tls";
import { propagateBackpressure, rawSocketOf } from "../../lib/core/net/tls/runtime_handle.ts";
import {
  READ_SIZE,
  readDirectly,
  writeDirectly,
} from "../../lib/sites/tunnel/transport/socket_io.ts";

/** Reading pauses when this many bytes wait for a write. */
const MAX_WAITING = 2 * READ_SIZE;

/** Leaves room for the input that the runtime has already read when it pauses. */
const BUFFER_SIZE = 16 * READ_SIZE;

const [end, port, nextPort, folder] = Deno.args;
const read = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
const files = { ca: read("ca.crt"), cert: read("tls.crt"), key: read("tls.key") };
const next = { host: "127.0.0.1", port: Number(nextPort) };

/** One buffer collects the input while the other is being written. */
function forward(from: net.Socket, to: net.Socket): void {
  let [filling, writing] = [new Uint8Array(BUFFER_SIZE), new Uint8Array(BUFFER_SIZE)];
  let waiting = 0;
  let isWriting = false;
  const flush = () => {
    if (isWriting || waiting === 0 || to.destroyed) return;
    const bytes = filling.subarray(0, waiting);
    [filling, writing] = [writing, filling];
    waiting = 0;
    isWriting = true;
    writeDirectly(to, bytes, (error) => {
      if (error) {
        to.destroy();
        return;
      }
      isWriting = false;
      flush();
    });
    if (from.isPaused()) from.resume();
  };
  from.setNoDelay();
  readDirectly(from, (chunk) => {
    filling.set(chunk, waiting);
    waiting += chunk.length;
    flush();
    if (waiting >= MAX_WAITING) from.pause();
  });
}

/** Forwards in both directions once `dialled` emits `event`. */
function join(accepted: net.Socket, dialled: net.Socket, event: string): void {
  const pairs = [[accepted, dialled], [dialled, accepted]] as const;
  for (const [from, to] of pairs) from.on("error", () => {}).on("close", () => to.destroy());
  dialled.once(event, () => {
    for (const [from, to] of pairs) {
      if (from instanceof tls.TLSSocket) propagateBackpressure(from, rawSocketOf(from));
      forward(from, to);
    }
  });
}

const server = end === "hub"
  ? net.createServer((client) => {
    join(client, tls.connect({ ...files, socket: net.connect(next), ...next }), "secureConnect");
  })
  : tls.createServer({ ...files, requestCert: true }, (hub) => {
    join(hub, net.connect(next), "connect");
  });
server.listen(Number(port), "127.0.0.1");

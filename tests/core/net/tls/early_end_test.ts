/** Tests that each TLS client reports a connection that ends right after its handshake. */
import { assertEquals, assertRejects } from "@std/assert";
import tls from "node:tls";
import { networkProbe } from "../../../../lib/app/health/probe/probe.ts";
import { dialStream } from "../../../../lib/core/net/dial/dial.ts";
import { NoResponseError, sendOn, sendRequest } from "../../../../lib/core/net/http/client.ts";
import { openRoute } from "../../../../lib/core/net/http/route.ts";
import { readClientTls } from "../../../../lib/core/net/tls/client_tls.ts";
import { HttpPeer } from "../http_peer.ts";
import { now } from "../sockets.ts";
import { TempFolder } from "./certificates.ts";
import { authority } from "./tls_bench.ts";

const REQUIRED = "the server requires a client certificate, but none is configured";

/**
 * Starts a silent TLS server, and calls `end` on each client socket in the turn that completes its
 * handshake. A real server's answer arrives that early only if the client is descheduled.
 */
async function start(end: (socket: tls.TLSSocket) => void) {
  const stack = new AsyncDisposableStack();
  // The client has not seen this certificate, so the connection ends while its signature is checked.
  const server = await authority.issue({ names: "DNS:localhost" });
  const options = { ...server, ALPNProtocols: ["h2", "http/1.1"] };
  const { port } = stack.use(await HttpPeer.start({ tls: options, respond: () => {} }));
  const folder = stack.use(await (await TempFolder.create()).writeTls({ ca: authority.cert }));
  const { connect } = tls;
  stack.defer(() => void (tls.connect = connect));
  tls.connect = (options) => {
    const socket = connect(options);
    return socket.once("secureConnect", () => queueMicrotask(() => end(socket)));
  };
  const files = { kind: "files", ca: folder.at("ca.crt") } as const;
  const route = {
    url: new URL(`https://127.0.0.1:${port}`),
    tls: { files, serverName: "localhost" },
  };
  return Object.assign(stack, { port, route, signal: AbortSignal.timeout(10_000) });
}

/** Emits the events of the runtime for a fatal alert. */
function alert(socket: tls.TLSSocket): void {
  socket.emit("error", new Error("received fatal alert: CertificateRequired"));
  socket.push(null);
  socket.read(0);
}

Deno.test("early TLS alert: fails an HTTP request with its cause", async () => {
  await using peer = await start(alert);
  const { route, signal } = peer;
  await assertRejects(() => sendRequest(route, { method: "GET", signal }), Error, REQUIRED);
});

Deno.test("early TLS alert: fails a gRPC dial with its cause", async () => {
  await using peer = await start(alert);
  const { port, route, signal } = peer;
  const options = { tls: await readClientTls(route.tls, "", signal), metadata: {}, now, signal };
  await assertRejects(
    () => dialStream({ host: "127.0.0.1", port }, "/a/b", options),
    Error,
    REQUIRED,
  );
});

const FAILED = {
  outcome: "failed",
  error: REQUIRED,
  cause: "tls",
  handshake: { code: "handshake", detail: REQUIRED, names: [] },
};

for (
  const [check, result] of [
    [{ kind: "http", path: "/" }, FAILED],
    [{ kind: "grpc", service: "" }, FAILED],
    // A later alert is never seen, so failing on an early one would make the endpoint flap.
    [{ kind: "tcp" }, { outcome: "passed" }],
  ]
) {
  Deno.test(`early TLS alert: ${check.kind} health check, ${result.outcome}`, async () => {
    await using peer = await start(alert);
    const { port, route, signal } = peer;
    const target = { address: "127.0.0.1", port, check: { ...check, timeout: 1, tls: route.tls } };
    assertEquals(await networkProbe("/")(target, { signal, reset: false }), result);
  });
}

Deno.test("HTTP client: reports a connection that ends before the request is written", async () => {
  await using peer = await start((socket) => {
    socket.push(null);
    socket.read(0);
  });
  const { route, signal } = peer;
  const connection = await openRoute(route, signal);
  const send = () => sendOn(connection, route.url, { method: "GET", signal });
  await assertRejects(send, NoResponseError);
  assertEquals(connection.socket.destroyed, true);
  await assertRejects(send, NoResponseError);
});

import { assertEquals, assertRejects } from "@std/assert";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { readText, sendRequest } from "../../../../lib/core/net/http/client.ts";
import { HttpPool } from "../../../../lib/core/net/http/pool.ts";
import { until } from "../sockets.ts";
import { TempFolder } from "../tls/certificates.ts";
import { authority, server as pair } from "../tls/tls_bench.ts";

const NEVER = new AbortController().signal;
const request = (path: string, signal = NEVER) => ({ path, limit: 100, signal });

async function serve(handle: http.RequestListener, secure = false) {
  const server = secure ? https.createServer(pair, handle) : http.createServer(handle);
  const sockets: Socket[] = [];
  server.on("connection", (socket: Socket) => sockets.push(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    url: new URL(`${secure ? "https" : "http"}://127.0.0.1:${port}`),
    sockets,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await once(server.close(), "close");
    },
  };
}

const echoPath: http.RequestListener = ({ url }, response) => response.end(url);

Deno.test("HTTP client: posts a form with extra headers", async () => {
  await using peer = await serve((incoming, response) => {
    const { "content-type": type, "x-extra": extra } = incoming.headers;
    incoming.pipe(response.setHeader("x-seen", `${type} ${extra}`));
  });
  const post = { method: "POST", form: { a: "b &c" }, headers: { "x-extra": "1" }, signal: NEVER };
  using response = await sendRequest(peer, post);
  assertEquals(response.header("x-seen"), "application/x-www-form-urlencoded 1");
  assertEquals(await readText(response, 100), "a=b+%26c");
});

for (const secure of [false, true]) {
  Deno.test(`HTTP pool: reuses one connection${secure ? " with TLS" : ""}`, async () => {
    await using peer = await serve(echoPath, secure);
    await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
    const files = { kind: "files", ca: folder.at("ca.crt") } as const;
    using pool = new HttpPool({ url: peer.url, tls: { files, serverName: "localhost" } });
    for (let at = 0; at < 30; at++) {
      assertEquals((await pool.send(request(`/${at}?a%2Fb`))).text, `/${at}?a%2Fb`);
    }
    assertEquals(peer.sockets.length, 1);
  });
}

Deno.test("HTTP pool: replaces a connection that the server has closed", async () => {
  await using peer = await serve(({ url }, response) => {
    if (url === "/close") response.setHeader("connection", "close");
    response.end(url);
  });
  using pool = new HttpPool(peer);
  await pool.send(request("/close"));
  await pool.send(request("/a"));
  peer.sockets[1]!.destroy();
  assertEquals((await pool.send(request("/b"))).text, "/b");
  assertEquals(peer.sockets.length, 3);
});

Deno.test("HTTP pool: an abort, an oversized body and disposal close the connection", async () => {
  const waiting = Promise.withResolvers<void>();
  await using peer = await serve(({ url }, response) => {
    if (url === "/wait") waiting.resolve();
    else response.end("x".repeat(url === "/large" ? 101 : 1));
  });
  {
    using pool = new HttpPool(peer);
    const stop = new AbortController();
    waiting.promise.then(() => stop.abort(new Error("stopped")));
    await assertRejects(() => pool.send(request("/wait", stop.signal)), Error, "stopped");
    await assertRejects(() => pool.send(request("/large")), RangeError, "exceeds 100 bytes");
    await pool.send(request("/"));
  }
  const closed = () => peer.sockets.filter((socket) => socket.destroyed).length;
  await until(() => closed() === 3, "all connections are closed");
});

Deno.test("HTTP pool: streams a body, and keeps the connection only if it was read whole", async () => {
  await using peer = await serve(({ url, method }, response) => {
    response.write(method);
    if (url === "/whole") response.end();
  });
  using pool = new HttpPool(peer);
  for (const path of ["/whole", "/endless", "/whole"]) {
    using response = await pool.open({ method: "PATCH", path, json: "{}", signal: NEVER });
    assertEquals((await response.body.next()).value, "PATCH");
    if (path === "/whole") assertEquals((await response.body.next()).done, true);
  }
  assertEquals(peer.sockets.length, 2);
});

Deno.test("HTTP pool: sends the body of a DELETE", async () => {
  await using peer = await serve((incoming, response) => incoming.pipe(response));
  using pool = new HttpPool(peer);
  using response = await pool.open({ method: "DELETE", path: "/", json: '"é"', signal: NEVER });
  assertEquals(await readText(response, 100), '"é"');
});

Deno.test("HTTP pool: repeats a request after a 408 only on a reused connection", async () => {
  const statuses = [200, 408, 200, 408, 408];
  await using peer = await serve((_, response) => response.writeHead(statuses.shift()!).end());
  using pool = new HttpPool(peer);
  for (const expected of [200, 200, 408]) {
    assertEquals((await pool.send(request("/"))).status, expected);
  }
  assertEquals([statuses, peer.sockets.length], [[], 3]);
});

Deno.test("HTTP pool: accepts a header of 20 kB", async () => {
  const value = "x".repeat(20_000);
  await using peer = await serve((_, response) => response.setHeader("x-large", value).end());
  using pool = new HttpPool(peer);
  assertEquals((await pool.send(request("/"))).header("x-large"), value);
});

import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import {
  getJson,
  HttpCallError,
  type HttpTarget,
  postJson,
} from "../../../../lib/core/net/http/json_call.ts";
import { TempFolder } from "../tls/certificates.ts";
import { buildChain, materialOf } from "../tls/chain_builder.ts";
import { CHAINS } from "../tls/chain_cases.ts";
import { HttpPeer, relay } from "../http_peer.ts";
import { TestProxy } from "../dial/proxies.ts";
import { until } from "../sockets.ts";
import { authority, client, mutual, server } from "../tls/tls_bench.ts";
import { fullTest } from "../../../scale.ts";

const NEVER = new AbortController().signal;
const get = (target: HttpTarget) => getJson(target, NEVER);
const credentials = { user: "u", password: "p" };

async function secureTarget(
  folder: TempFolder,
  port: number,
  serverName = "localhost",
): Promise<HttpTarget> {
  return {
    url: new URL(`https://127.0.0.1:${port}/a?b`),
    tls: { files: { kind: "files", ca: folder.at("ca.crt") }, serverName },
    tokenFile: await folder.write("token", "hush"),
  };
}

Deno.test("HTTP client: posts JSON with a token over mutual TLS", async () => {
  await using peer = await HttpPeer.start({ tls: { ...mutual, requestCert: true } });
  await using folder = await (await TempFolder.create()).writeTls({
    ...client,
    ca: authority.cert,
  });
  const target = await secureTarget(folder, peer.port);
  await assertRejects(() => get(target), HttpCallError, "requires a client certificate");
  const files = { kind: "folder", folder: folder.path } as const;
  await postJson({ ...target, tls: { ...target.tls, files } }, "é", NEVER);
  await until(() => peer.received.endsWith('"é"'), "the body has arrived");
  assertMatch(
    peer.received,
    /^POST \/a\?b .*authorization: Bearer hush\r\n.*content-length: 4\r/is,
  );
  await until(() => peer.open === 0, "the connection is closed");
});

fullTest("HTTP client: sends nothing to a server that fails verification", async () => {
  for (
    const name of ["forged issuer of a v1 intermediate", "expired: root", "signed by the root"]
  ) {
    await using folder = await buildChain(CHAINS[name]!);
    const { cert, key } = materialOf(folder);
    await using peer = await HttpPeer.start({ tls: { cert, key } });
    const target = await secureTarget(folder, peer.port);
    const { message } = await assertRejects(() => get(target), HttpCallError);
    assertMatch(message, CHAINS[name]!.refusal ?? /is for peer.example.org, not for localhost/);
    await until(() => peer.open === 0, "the connection is closed");
    assertEquals(peer.received, "");
  }
});

Deno.test("HTTP client: an HTTP proxy forwards http and tunnels https", async () => {
  await using forwarder = await HttpPeer.start();
  const proxy = { scheme: "http", host: "127.0.0.1", port: forwarder.port, credentials } as const;
  assertEquals(await get({ url: new URL("http://a.invalid/b"), proxy }), []);
  assertMatch(forwarder.received, /^GET http:\/\/a.invalid\/b .*host: a.invalid\r.*Basic dTpw/is);

  await using tunnel = await TestProxy.start();
  await using peer = await HttpPeer.start({ tls: server });
  await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
  const target = await secureTarget(folder, peer.port);
  assertEquals(await get({ ...target, proxy: { ...proxy, port: tunnel.port } }), []);
  assertMatch(tunnel.heads.join(), /^CONNECT .*Basic dTpw/s);
  assertEquals(
    [tunnel.heads.join().includes("hush"), peer.received.includes("dTpw")],
    [false, false],
  );
});

Deno.test("HTTP client: reaches http and https through a SOCKS5 proxy with a password", async () => {
  await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
  for (const scheme of ["http", "https"]) {
    await using peer = await HttpPeer.start(scheme === "https" ? { tls: server } : {});
    const messages: string[] = [];
    await using socks = net.createServer(async (socket) => {
      for (const reply of [[5, 2], [1, 0], [5, 0, 0, 1, 0, 0, 0, 0, 0, 0]]) {
        messages.push(String(await once(socket, "data")));
        socket.write(Uint8Array.from(reply));
      }
      relay(socket, peer.port);
    });
    await once(socks.listen(0, "127.0.0.1"), "listening");
    const { port } = socks.address() as net.AddressInfo;
    const proxy = { scheme: "socks5", host: "127.0.0.1", port, credentials } as const;
    const url = new URL(`${scheme}://a.invalid:1`);
    assertEquals(await get({ ...await secureTarget(folder, 1), url, proxy }), []);
    assertEquals(messages.slice(1), ["\x01\x01u\x01p", "\x05\x01\0\x03\ta.invalid\0\x01"]);
  }
});

Deno.test("HTTP client: reports truncated, non-HTTP and non-JSON responses", async () => {
  for (
    const [response, reason] of [
      ["HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n[]", "before the response was complete"],
      [
        "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\n[]\r\n",
        "before the response was complete",
      ],
      ["HTTP/1.1 200 OK\r\n\r\n<html>", "not JSON"],
      ["HTTP/1.1 200 OK\r\na: b\r\n c\r\n\r\n[]", "is folded over lines"],
      [`HTTP/1.1 200 OK\r\na: ${"b".repeat(70_000)}\r\n\r\n[]`, "exceed 65536 bytes"],
      ["\x15\x03\x03\x00\x02\x02\x32", "if the port uses TLS"],
      ["220 mail\r\n", "not valid HTTP/1.1"],
      ["", "closed without a response"],
    ] as const
  ) {
    await using peer = await HttpPeer.start({ respond: (socket) => socket.end(response) });
    await assertRejects(
      () => get({ url: new URL(`http://127.0.0.1:${peer.port}`) }),
      HttpCallError,
      reason,
    );
  }
});

Deno.test("HTTP client: reads a large close-delimited response over TLS", async () => {
  const text = "é".repeat(4_000_000);
  await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
  const respond = (socket: net.Socket) => socket.end(`HTTP/1.0 200 OK\r\n\r\n"${text}"`);
  await using peer = await HttpPeer.start({ tls: server, respond });
  assertEquals(await get(await secureTarget(folder, peer.port)) === text, true);
});

Deno.test("HTTP client: aborting closes a stalled connection", async () => {
  for (const start of ["", "HTTP/1.1 200 OK\r\n\r\n[]"]) {
    await using peer = await HttpPeer.start({ respond: (socket) => socket.write(start) });
    const stop = new AbortController();
    const call = getJson({ url: new URL(`http://127.0.0.1:${peer.port}`) }, stop.signal);
    await until(() => peer.received !== "", "the request has arrived");
    stop.abort(new Error("stopped"));
    await assertRejects(() => call, HttpCallError, "stopped");
    await until(() => peer.open === 0, "the connection is closed");
  }
});

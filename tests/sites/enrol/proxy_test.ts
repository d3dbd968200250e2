/** The hints of a `pinnace join` that fails behind a proxy. */
import { assertEquals, assertMatch, assertNotMatch, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { withUnusedProxy } from "../../../lib/app/cli/sites/unused_proxy.ts";
import { type EnrolmentRoute, fetchCa } from "../../../lib/sites/enrol/client.ts";
import { TransientError } from "../../../lib/sites/enrol/error.ts";
import { freePort } from "../../interop/lib/ports.ts";

const RECEIVER: EnrolmentRoute = { host: "receiver.example.org", port: 9901 };
const PROXY_URL = "http://user:hunter2@proxy.example.org:3128";

async function hintThrough(proxyPort: number, port: number): Promise<string> {
  const route = { ...RECEIVER, port, proxy: { host: "127.0.0.1", port: proxyPort } };
  const attempt = () => fetchCa(route, "", new AbortController().signal);
  return (await assertRejects(attempt, TransientError)).hint;
}

async function hintAfter(status: string, port: number): Promise<string> {
  await using proxy = net.createServer((socket) => {
    socket.on("error", () => {}).once("data", () => socket.end(`HTTP/1.1 ${status}\r\n\r\n`));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return await hintThrough((proxy.address() as net.AddressInfo).port, port);
}

Deno.test("join: names a proxy variable that it has ignored, without its value", () => {
  const failure = new TransientError("unreachable", "no route", "check the receiver");
  const hintWith = (variables: Record<string, string>, route = RECEIVER, error = failure) =>
    (withUnusedProxy(error, route, (name) => variables[name]) as TransientError).hint;
  for (const name of ["https_proxy", "HTTPS_PROXY"]) {
    assertMatch(hintWith({ [name]: PROXY_URL }), new RegExp(`^${name} is set.*add --proxy env`));
  }
  for (const name of ["http_proxy", "ALL_PROXY"]) {
    assertMatch(hintWith({ [name]: PROXY_URL }), /is set.*--proxy env reads only HTTPS_PROXY/);
  }
  const set = { https_proxy: PROXY_URL };
  assertNotMatch(hintWith(set), /hunter2/);
  const unchanged = [
    hintWith({}),
    hintWith({ ...set, no_proxy: "example.org" }),
    hintWith(set, { ...RECEIVER, proxy: { host: "proxy.example.org", port: 3128 } }),
    hintWith(set, RECEIVER, new TransientError("busy", "", failure.hint)),
  ];
  for (const hint of unchanged) assertEquals(hint, failure.hint);
});

Deno.test("join: suggests port 443 only to a proxy that refuses another port", async () => {
  for (const status of ["403 Forbidden", "405 Method Not Allowed", "502 Proxy Error"]) {
    assertMatch(await hintAfter(status, 9901), /--address HOST:443/);
    assertNotMatch(await hintAfter(status, 443), /443/);
  }
  assertMatch(await hintAfter("407 Proxy Authentication Required", 9901), /^add credentials/);
  assertEquals(await hintThrough(freePort(), 9901), "check the proxy, then try again");
});

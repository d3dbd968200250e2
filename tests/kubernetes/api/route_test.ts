import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { once } from "node:events";
import net from "node:net";
import { ApiClient } from "../../../lib/kubernetes/api/client.ts";
import { OutageError } from "../../../lib/kubernetes/api/errors.ts";
import { KubeconfigError } from "../../../lib/kubernetes/api/kubeconfig.ts";
import { proxyOf, withAllProxyRemedy } from "../../../lib/kubernetes/api/route.ts";
import { connectionSteps } from "../../../lib/kubernetes/sink/diagnose/connection.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { folder } from "../../app/cli/command.ts";
import { HttpPeer, relay } from "../../core/net/http_peer.ts";
import { until } from "../../core/net/sockets.ts";
import { LONG_AGO } from "../../core/net/tls/certificates.ts";
import { authority, client, otherAuthority, server } from "../../core/net/tls/tls_bench.ts";
import { stub } from "../../stub.ts";

async function call({ port }, access) {
  const base = { server: `https://127.0.0.1:${port}/prefix`, serverName: "localhost" };
  using api = new ApiClient({ ...base, namespace: "", token: "SECRET", ...access });
  using reply = await api.open({ path: "/version", failFast: true }, new AbortController().signal);
  return JSON.parse((await Array.fromAsync(reply.text)).join(""));
}

/** Makes this isolate see `ca` as the system's only CA. */
async function systemTrusts(ca) {
  const stack = new AsyncDisposableStack();
  const { path } = stack.use(await folder({ "ca.crt": ca }));
  const { get } = Deno.env;
  stack.use(
    stub(Deno.env, "get", (name) => name === "SSL_CERT_FILE" ? `${path}/ca.crt` : get(name)),
  );
  return stack;
}

Deno.test("api route: trusts the kubeconfig's CA, a pinned certificate, or else the system", async () => {
  await using peer = await HttpPeer.start({ tls: server });
  assertEquals(await call(peer, { ca: authority.cert }), []);
  assertEquals(await call(peer, { ca: server.cert }), []);
  await using _ = await systemTrusts(authority.cert);
  assertEquals(await call(peer, {}), []);
  assertMatch(peer.received, /^GET \/prefix\/version HTTP.*Bearer SECRET/s);
});

Deno.test("api route: sends no token to a server that it cannot verify", async () => {
  await using _ = await systemTrusts(authority.cert);
  const expired = await otherAuthority.subordinate("Old", LONG_AGO, "20210101000000Z");
  const cases = [
    [server, { ca: otherAuthority.cert }, /unknown CA; set `certificate-authority`/],
    [
      server,
      { ca: authority.cert, serverName: "a.example" },
      /not for a.example; .*tls-server-name/,
    ],
    [await expired.issue({ names: "DNS:localhost" }), { ca: expired.cert }, /expired on/],
  ];
  for (const [tls, access, expected] of cases) {
    await using peer = await HttpPeer.start({ tls });
    const { message, outage } = await assertRejects(() => call(peer, access), OutageError);
    assertMatch(message, expected);
    await until(() => peer.open === 0, "the connection is closed");
    assertEquals([outage.step, peer.received], ["tls", ""]);
  }
});

Deno.test("api route: names a client key that does not match its certificate", async () => {
  const mismatched = () => call({ port: 1 }, { cert: client.cert, key: server.key });
  await assertRejects(mismatched, KubeconfigError, "`client-key` does not match");
});

Deno.test("api route: goes through http, https and SOCKS proxies", async () => {
  await using _ = await systemTrusts(authority.cert);
  await using peer = await HttpPeer.start({ tls: server });
  const respond = (socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    relay(socket, peer.port);
  };
  await using http = await HttpPeer.start({ respond });
  await using https = await HttpPeer.start({
    respond,
    tls: await authority.issue({ names: "IP:127.0.0.1" }),
  });
  await using socks = net.createServer(async (socket) => {
    for (const reply of [[5, 0], [5, 0, 0, 1, 0, 0, 0, 0, 0, 0]]) {
      await once(socket, "data");
      socket.write(Uint8Array.from(reply));
    }
    relay(socket, peer.port);
  });
  await once(socks.listen(0, "127.0.0.1"), "listening");
  const proxies = { http, https, socks5: socks.address(), socks5h: socks.address() };
  for (const [scheme, { port }] of Object.entries(proxies)) {
    const proxyUrl = `${scheme}://127.0.0.1:${port}`;
    assertEquals(await call({ port: 1 }, { ca: authority.cert, proxyUrl }), [], scheme);
  }
});

Deno.test("api route: ignores ALL_PROXY, as kubectl does", () => {
  const variables = new Map([["ALL_PROXY", "socks5://all"], ["all_proxy", "socks5://all"]]);
  using _ = stub(Deno.env, "get", (name: string) => variables.get(name));
  const access = { server: "https://cluster.example.org", namespace: "" };
  assertEquals(proxyOf(access), undefined);
  variables.set("HTTPS_PROXY", "http://secure");
  assertEquals(proxyOf(access)?.host, "secure");
});

Deno.test("api route: a failure names ALL_PROXY only if it would have changed the route", async () => {
  const variables = new Map([["all_proxy", "socks5://user:SECRET@all"]]);
  using _ = stub(Deno.env, "get", (name: string) => variables.get(name));
  const access = { server: "https://cluster.example.org", namespace: "" };
  const remedy = /^(?!.*SECRET).*ALL_PROXY does not apply.*HTTPS_PROXY or in `proxy-url`/;
  const context = { clock: new FakeClock(), resolve: () => Promise.reject(new Error("ENOTFOUND")) };
  const [dns] = await connectionSteps(access, () => Promise.reject(), context);
  assertMatch(dns.remedy, remedy);

  await using proxy = await HttpPeer.start({ respond: (socket) => socket.destroy() });
  variables.set("HTTPS_PROXY", `http://127.0.0.1:${proxy.port}`);
  assertMatch((await assertRejects(() => call(proxy, access), OutageError)).message, remedy);

  assertEquals(withAllProxyRemedy({}, { ...access, proxyUrl: "http://own" }), {});
  variables.set("NO_PROXY", "example.org");
  assertEquals(withAllProxyRemedy({}, access), {});
  variables.delete("NO_PROXY");
  variables.set("HTTPS_PROXY", variables.get("all_proxy")!);
  assertEquals(withAllProxyRemedy({}, access), {});
});

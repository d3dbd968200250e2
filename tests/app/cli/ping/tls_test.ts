/** `pinnace ping` for services that are called with TLS. */
import { assertEquals, assertMatch } from "@std/assert";
import { createSecureContext, createServer } from "node:tls";
import type { AddressInfo } from "node:net";
import { Authority, type Pair, TempFolder } from "../../../core/net/tls/certificates.ts";
import { eventually, Mesh } from "../../../sources/receiver/single/tunnel/mesh.ts";
import type { Running } from "../../daemon/running.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { failureOf, flagsOf, ping, WebBackend } from "./rig.ts";

const SITES = { source: "spiffe://example.org/edge/*", namespaces: ["shop"] };

function service(name: string, port: number, more: object): Record<string, unknown> {
  const endpoints = [`127.0.0.1:${port}`];
  return {
    name,
    namespace: "shop",
    hosts: [`${name}.test`],
    ports: ["80/HTTP"],
    endpoints,
    ...more,
  };
}

/** Answers every request with 200, and records the server name of each handshake. */
async function secureBackend(pair: Pair): Promise<Disposable & { port: number; names: string[] }> {
  const names: string[] = [];
  const server = createServer({
    ...pair,
    SNICallback(name, done) {
      names.push(name);
      done(null, createSecureContext(pair));
    },
  }, (socket) => {
    socket.on("error", () => {});
    socket.once("data", () => socket.end("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return { port, names, [Symbol.dispose]: () => void server.close() };
}

fullTest("ping: speaks TLS as the proxy does, and opens no file that a site names", async () => {
  const authority = await Authority.create("corp");
  await using folder = await TempFolder.create();
  const ca = await folder.write("ca.crt", authority.cert);
  using backend = await secureBackend(await authority.issue({ names: "DNS:pay.test" }));
  const { port } = backend;
  const tls = { caCertificates: ca };
  const named = { sni: "front.test", subjectAltNames: ["pay.test"] };
  const healthCheck = { http: "/", tls: { ca } };
  await using mesh = new Mesh();
  await mesh.start({ from: [SITES] });
  const edge = await mesh.edge("fra", [
    service("pay", port, { tls, hosts: ["pay.test", "other.test"] }),
    service("named", port, { tls: { ...tls, ...named } }),
    service("public", port, { tls: named }),
    service("lax", port, { tls: { insecureSkipVerify: true } }),
    service("away", port, { tls: { ...named, caCertificates: folder.at("absent.crt") } }),
    service("https", port, { ports: ["443/HTTPS"], subjectAltNames: ["pay.test"], healthCheck }),
  ]);
  const verdict = async (name: string, at: Running): Promise<string> => {
    const report = await ping(name, "--path", "/", ...flagsOf(at));
    const [{ status, detail } = { status: "none", detail: failureOf(report) }] = report.endpoints;
    return `${status}: ${detail}`;
  };
  const expect = (name: string, at: Running, pattern: RegExp) =>
    eventually(async () => assertMatch(await verdict(name, at), pattern));

  const verified = /^ok: responded with HTTP 200/;
  for (const name of ["pay", "named", "lax", "https"]) await expect(name, edge, verified);
  await expect("other.test", edge, /^failed: .*is for pay.test, not for other.test/);
  await expect("public", edge, /^failed: .*does not trust/);
  await expect("away", edge, /^warning: .*HTTP 200.*was not verified/);

  await expect("named", mesh.receiver, /^warning: .*HTTP 200.*was not verified/);
  assertEquals(backend.names.includes("front.test"), true);
  await expect("lax", mesh.receiver, /^ok: responded with HTTP 200/);
  await expect("public", mesh.receiver, /^failed: .*does not trust/);
  await expect("https", mesh.receiver, /^warning: .*does not trust.*HTTP 200/);
});

fullTest("ping: fails, as status does, if a receiver blocks the rule that encrypts", async () => {
  await using web = new WebBackend();
  await using mesh = new Mesh();
  await mesh.start({ from: [{ ...SITES, kinds: ["ServiceEntry"] }] });
  const edge = await mesh.edge("fra", [
    service("pay", web.port, { tls: true }),
    service("plain", web.port, { tls: { mode: "DISABLE" } }),
  ]);
  for (const at of [edge, mesh.receiver]) {
    await eventually(async () => {
      const failure = failureOf(await ping("pay", ...flagsOf(at)));
      assertMatch(failure, /^delivery: requests are not encrypted.*DestinationRule.*kinds/);
    });
    await eventually(async () =>
      assertEquals(failureOf(await ping("plain", ...flagsOf(at))), "none")
    );
  }
  const { stdout } = await pinnace("status", ...flagsOf(edge));
  assertMatch(stdout, /sink\/not-encrypted +shop\/pay +requests are not encrypted/);

  await mesh.configure({ from: [SITES] });
  for (const at of [edge, mesh.receiver]) {
    await eventually(async () =>
      assertEquals(failureOf(await ping("pay", ...flagsOf(at))), "none")
    );
  }
});

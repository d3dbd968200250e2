/** `pinnace ping` for services that are called with TLS. */
import { assertEquals, assertMatch } from "@std/assert";
import { Authority, TempFolder } from "../../../core/net/tls/certificates.ts";
import { eventually, Mesh } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { failureOf, flagsOf, ping, secureBackend, WebBackend } from "./rig.ts";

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
  const authority = await Authority.create("corp");
  using secure = await secureBackend(await authority.issue({ names: "DNS:pay.test" }));
  await using web = new WebBackend();
  await using mesh = new Mesh();
  await mesh.start({ from: [{ ...SITES, kinds: ["ServiceEntry"] }] });
  const plain = service("plain", web.port, { tls: { mode: "DISABLE" } });
  const edge = await mesh.edge("fra", [service("pay", secure.port, { tls: false }), plain]);
  await eventually(async () =>
    assertEquals(failureOf(await ping("pay", ...flagsOf(mesh.receiver))), "none")
  );
  // Only a service that is served already can be without its rule.
  const withTls = (name: string) =>
    service(name, secure.port, { tls: { insecureSkipVerify: true } });
  await mesh.edge("fra", [withTls("pay"), withTls("new"), plain]);
  await eventually(async () => {
    const failure = failureOf(await ping("new", ...flagsOf(edge)));
    assertMatch(failure, /^delivery: the sink hq has blocked it.*DestinationRule.*kinds/);
  });
  for (const at of [edge, mesh.receiver]) {
    await eventually(async () => {
      const failure = failureOf(await ping("pay", ...flagsOf(at)));
      assertMatch(failure, /^delivery: requests are not encrypted.*DestinationRule.*kinds/);
    });
    await eventually(async () =>
      assertEquals(failureOf(await ping("plain", ...flagsOf(at))), "none")
    );
  }
  const { stdout } = await pinnace("status", "--verbose", ...flagsOf(edge));
  assertMatch(stdout, /sink\/not-encrypted +shop\/pay +requests are not encrypted/);

  await mesh.configure({ from: [SITES] });
  for (const at of [edge, mesh.receiver]) {
    await eventually(async () =>
      assertEquals(failureOf(await ping("pay", ...flagsOf(at))), "none")
    );
  }
});

fullTest("ping: makes the proxy's handshake without a path, and names each fault", async () => {
  const [authority, stranger] = [await Authority.create("corp"), await Authority.create("other")];
  await using folder = await TempFolder.create();
  const names = "DNS:pay.test";
  const tls = { caCertificates: await folder.write("ca.crt", authority.cert), sni: "pay.test" };
  const client = await authority.issue({ names: "DNS:proxy.test" });
  const identity = {
    mode: "MUTUAL",
    clientCertificate: await folder.write("client.crt", client.cert),
    privateKey: await folder.write("client.key", client.key),
  };
  const past = { from: "20200101000000Z", to: "20210101000000Z" };
  using good = await secureBackend(await authority.issue({ names }));
  using misnamed = await secureBackend(await authority.issue({ names: "DNS:www.test" }));
  using foreign = await secureBackend(await stranger.issue({ names }));
  using expired = await secureBackend(await authority.issue({ names, ...past }));
  using demanding = await secureBackend(await authority.issue({ names }), authority.cert);
  await using plain = new WebBackend();
  await using mesh = new Mesh();
  await mesh.start({ from: [SITES] });
  const edge = await mesh.edge("fra", [
    ...Object.entries({ good, misnamed, foreign, expired, demanding, plain })
      .map(([name, { port }]) => service(name, port, { tls })),
    service("mutual", demanding.port, { tls: { ...tls, ...identity } }),
    service("database", misnamed.port, { tls, ports: ["6379/TCP"], addresses: [] }),
    service("https", misnamed.port, { ports: ["443/HTTPS"] }),
  ]);
  const expect = (name: string, at: Running, pattern: RegExp) =>
    eventually(async () => {
      const report = await ping(name, ...flagsOf(at));
      const { status, handshake, detail, remedy } = report.endpoints[0] ?? {};
      assertMatch(`${status} ${handshake}: ${detail}; ${remedy}`, pattern);
      assertEquals(report.ok, status !== "failed");
    });

  // The receiver calls through the tunnel, and does not have the CA.
  for (const at of [edge, mesh.receiver]) {
    await expect("misnamed", at, /^failed wrongName: .*is for www.test.*`tls.sni`/);
    await expect("database", at, /^failed wrongName/);
    await expect("expired", at, /^failed invalidCertificate: .*expired on .*; renew/);
    await expect("plain", at, /^failed notTls: .*does not speak TLS; remove `tls`/);
    await expect("demanding", at, /^failed refused: .*client certificate.*`tls.mode: MUTUAL`/);
    await expect("https", at, /^ok undefined: accepted the connection/);
  }
  await expect("good", edge, /^ok completed: completed the TLS handshake/);
  await expect("mutual", edge, /^ok completed/);
  await expect("foreign", edge, /^failed unknownCa: .*not in ca file.*`tls.caCertificates`/);
  await expect("good", mesh.receiver, /^warning completed: .*its CA is not here/);
  await expect("mutual", mesh.receiver, /^warning undefined: .*client certificate is not here/);
  assertEquals([good.requests, demanding.requests, plain.requests], [[], [], []]);
});

fullTest("ping: passes a wildcard service that works", async () => {
  const authority = await Authority.create("corp");
  await using folder = await TempFolder.create();
  const tls = { caCertificates: await folder.write("ca.crt", authority.cert) };
  using all = await secureBackend(await authority.issue({ names: "DNS:*.all.test" }));
  using one = await secureBackend(await authority.issue({ names: "DNS:api.one.test" }));
  await using web = new WebBackend();
  const under = (name: string, port: number, more: object) =>
    service(name, port, { hosts: [`*.${name}.test`], ...more });
  const open = { name: "open", hosts: ["*.open.test", "localhost"], ports: [`${web.port}/HTTP`] };
  const services = [
    under("all", all.port, { tls }),
    under("one", one.port, { tls }),
    under("other", one.port, { tls }),
    under("plain", web.port, {}),
    open,
  ];
  await using edge = await Running.start(quickLaunch(), `services: ${JSON.stringify(services)}\n`);
  const result = async (...args: string[]) => (await ping(...args, ...flagsOf(edge))).result;

  for (const name of ["all", "www.all.test", "one", "api.one.test", "plain", "localhost"]) {
    assertEquals(
      [name, await result(name), await result(name, "--path", "/")],
      [name, "passed", "passed"],
    );
  }
  assertMatch(one.requests[0]!, /^host: api.one.test\r$/im);
  assertEquals(web.requests, ["pinnace-ping.plain.test/", "localhost/"]);
  assertEquals(await result("www.one.test"), "failed");
  assertEquals(await result("plain", "--path", "/503"), "failed");
  for (const name of ["other", "open"]) {
    const { result, steps } = await ping(name, ...flagsOf(edge));
    assertEquals(result, "unchecked");
    assertMatch(steps.at(-1)!.remedy!, /^give ping a host that callers use/);
  }
});

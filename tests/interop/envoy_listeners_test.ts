// timing: none
/** Tests Envoy listeners whose port is shared by several services. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { Authority } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { sendOne } from "./lib/load.ts";
import { freePort, freePorts, freePortsWithOffset } from "./lib/ports.ts";
import { ServedEnvoy, through } from "./lib/served_envoy.ts";
import {
  assertClosedUnanswered,
  callStream,
  HttpUpstream,
  StreamUpstream,
} from "./lib/upstreams.ts";

const LOOPBACK = ["127.0.0.1"];

interopTest(
  "envoy: separates HTTP, TLS and server-first TCP on one port",
  [ENVOY],
  async () => {
    const authority = await Authority.create("ours");
    const keyPair = await authority.issue({ names: "DNS:*.example.com" });
    await using web = new HttpUpstream({ name: "web" });
    await using secure = new StreamUpstream({ name: "secure" }, keyPair);
    await using rest = new StreamUpstream({ name: "rest" });
    const port = freePort();
    await using _served = await ServedEnvoy.start("sotw", {
      services: [
        { name: "web", ports: [`${port}:${web.port}/HTTP`], endpoints: LOOPBACK },
        {
          name: "secure",
          hosts: ["a.example.com", "*.b.example.com"],
          resolution: "STATIC",
          ports: [`${port}:${secure.port}/TLS`],
          endpoints: LOOPBACK,
        },
        { name: "rest", ports: [`${port}:${rest.port}/TCP`], endpoints: LOOPBACK },
      ],
    });
    const at = `127.0.0.1:${port}`;
    assertEquals(await sendOne(through(port, "web")), "web");
    const byTls = (serverName: string) =>
      callStream({ at, tls: { serverName, caCerts: [authority.cert] } });
    assertEquals(await byTls("a.example.com"), "secure");
    // An unknown SNI falls through to the TCP service, whose upstream does not speak TLS.
    await assertRejects(
      () => byTls("c.example.com"),
      Deno.errors.InvalidData,
      "InvalidContentType",
    );
    assertEquals(await callStream({ at }), "rest");
  },
);

interopTest(
  "envoy: matches TCP services on a shared port by destination address",
  [ENVOY],
  async () => {
    const authority = await Authority.create("ours");
    const keyPair = await authority.issue({ names: "DNS:a.example.com" });
    await using web = new HttpUpstream({ name: "web" });
    await using secure = new StreamUpstream({ name: "secure" }, keyPair);
    await using net = new StreamUpstream({ name: "net" });
    await using rest = new StreamUpstream({ name: "rest" });
    const [inner, equal, elsewhere] = freePorts(3) as [number, number, number];
    const service = (name: string, ports: string[], addresses: string[], extra = {}) => ({
      name,
      ports,
      addresses,
      endpoints: LOOPBACK,
      ...extra,
    });
    const on = (ports: number[], to: { port: number }, protocol: string) =>
      ports.map((port) => `${port}:${to.port}/${protocol}`);
    await using _served = await ServedEnvoy.start("sotw", {
      services: [
        service("net", on([inner], net, "TCP"), ["127.0.0.0/8"]),
        service("net-equal", on([equal], net, "TCP"), ["127.0.0.1"]),
        service("net-elsewhere", on([elsewhere], net, "TCP"), ["10.0.0.0/8"]),
        service("web", on([inner, equal, elsewhere], web, "HTTP"), ["127.0.0.1"]),
        service("secure", on([equal], secure, "TLS"), ["127.0.0.1"], { hosts: ["a.example.com"] }),
        service("rest", on([inner, equal, elsewhere], rest, "TCP"), []),
      ],
    });
    for (const port of [inner, equal, elsewhere]) {
      assertEquals(await sendOne(through(port, "web")), "web", `${port}`);
    }
    assertEquals(await callStream({ at: `127.0.0.1:${equal}` }), "net");
    assertEquals(await callStream({ at: `127.0.0.1:${elsewhere}` }), "rest");
    const tls = { serverName: "a.example.com", caCerts: [authority.cert] };
    assertEquals(await callStream({ at: `127.0.0.1:${equal}`, tls }), "secure");
  },
);

interopTest(
  "envoy: DYNAMIC_DNS resolves the requested name only if the service matches it",
  [ENVOY],
  async () => {
    const authority = await Authority.create("ours");
    const keyPair = await authority.issue({ names: "DNS:other.localhost" });
    const portOffset = 2;
    const ports = freePortsWithOffset(3, portOffset) as [number, number, number];
    await using web = new HttpUpstream({ name: "web", port: ports[0] });
    await using secure = new StreamUpstream({ name: "secure", port: ports[1] }, keyPair);
    await using second = new HttpUpstream({ name: "second" });
    const other = ports[2];
    await using _served = await ServedEnvoy.start("sotw", {
      envoy: { portOffset },
      services: [{
        name: "any",
        hosts: ["*.localhost"],
        resolution: "DYNAMIC_DNS",
        ports: [`${web.port}/HTTP`, `${secure.port}/TLS`],
      }, {
        name: "target",
        hosts: ["*.target.localhost"],
        resolution: "DYNAMIC_DNS",
        ports: [`${other}:${web.port}/HTTP`],
      }, {
        name: "beside",
        hosts: ["*.beside.localhost"],
        resolution: "DYNAMIC_DNS",
        ports: [`${other}:${second.port}/HTTP`],
      }],
    });
    const [http, tls] = [web.port + portOffset, secure.port + portOffset];
    assertEquals(await sendOne(through(http, `some.localhost:${web.port}`)), "web");
    assertEquals(await sendOne(through(http, "some.localhost")), "web");
    // Services that share a listener keep their own target ports.
    assertEquals(await sendOne(through(other + portOffset, "a.target.localhost")), "web");
    assertEquals(await sendOne(through(other + portOffset, "a.beside.localhost")), "second");
    await assertRejects(() => sendOne(through(http, `some.example.com:${web.port}`)), Error, "404");
    const byTls = (serverName: string) =>
      callStream({ at: `127.0.0.1:${tls}`, tls: { serverName, caCerts: [authority.cert] } });
    assertEquals(await byTls("other.localhost"), "secure");
    await assertClosedUnanswered(() => byTls("other.example.com"));
  },
);

interopTest(
  "envoy: a direct connection to a resolution NONE service fails without looping",
  [ENVOY],
  async () => {
    const [http, tcp] = freePorts(2) as [number, number];
    await using served = await ServedEnvoy.start("sotw", {
      services: [{
        name: "none",
        hosts: ["none.example.com"],
        addresses: ["127.0.0.0/8"],
        resolution: "NONE",
        ports: [`${http}/HTTP`, `${tcp}/TCP`],
      }],
    });
    await assertRejects(() => sendOne(through(http, "none.example.com")), Error, "503");
    await assertClosedUnanswered(() => callStream({ at: `127.0.0.1:${tcp}` }));
    const connections = await served.envoy.stats("downstream_cx_total");
    const total = [...connections].filter(([name]) => name.startsWith("listener."));
    assert(total.every(([, count]) => count < 10), JSON.stringify(total));
  },
);

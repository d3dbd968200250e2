import { assertEquals, assertMatch } from "@std/assert";
import { TlsServer } from "../../../../lib/core/net/tls/tls_server.ts";
import {
  KEEPALIVE_INTERVAL,
  TIMEOUT,
} from "../../../../lib/sources/registries/nacos/connection.ts";
import { until } from "../../../core/net/sockets.ts";
import { Authority, TempFolder } from "../../../core/net/tls/certificates.ts";
import { FakeNacos, refusal } from "./fake_server.ts";
import { Following } from "./following.ts";

for (const version of ["2.0", "2.5", "3"] as const) {
  Deno.test(`nacos ${version}: reads services, follows pushes and acknowledges them`, async () => {
    await using nacos = await FakeNacos.start({ version });
    nacos.set("orders", ["127.0.0.2", { ip: "127.0.0.9", enabled: false }]);
    await using following = await Following.start(nacos);
    assertEquals([following.error, following.history], [undefined, ["orders: 127.0.0.2"]]);
    const requestId = `${nacos.time}`;
    nacos.set("orders", ["127.0.0.3", { ip: "127.0.0.2", healthy: false }]);
    await following.expect("orders", "127.0.0.3");
    await until(() => nacos.count("NotifySubscriberResponse") === 1, "the push is answered");
    assertEquals(nacos.received.at(-1)!.body, { resultCode: 200, requestId });
    assertEquals(nacos.http.paths, []);
    const setUp = nacos.received.find(({ type }) => type === "ConnectionSetupRequest")!;
    assertEquals(setUp.clientIp, "127.0.0.1");
  });
}

Deno.test("nacos: sends keepalives and answers ClientDetectionRequest", async () => {
  await using nacos = await FakeNacos.start();
  await using following = await Following.start(nacos);
  const before = nacos.count("HealthCheckRequest");
  for (const _ of [1, 2]) await following.clock.fire(KEEPALIVE_INTERVAL);
  await until(() => nacos.count("HealthCheckRequest") === before + 2, "two keepalives");
  nacos.send({ type: "SomeFutureRequest", body: { requestId: "6" } });
  nacos.send({ type: "ClientDetectionRequest", body: { requestId: "7" } });
  await until(() => nacos.count("ClientDetectionResponse") === 1, "the answer");
  assertEquals([nacos.received.at(-1)!.body.requestId, following.error], ["7", undefined]);
});

Deno.test("nacos: leaves a frozen server, and removes nothing", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  await using following = await Following.start(nacos);
  nacos.intercept = () => new Promise(() => {});
  await following.clock.fire(KEEPALIVE_INTERVAL);
  await following.clock.fire(TIMEOUT);
  assertEquals(await following.ended(), "a keepalive failed: no answer within 10 s");
  assertEquals(following.history, ["orders: 127.0.0.2"]);
  await until(() => nacos.connections === 0, "the connection is closed");
});

Deno.test("nacos: leaves a server that has forgotten the connection", async () => {
  await using nacos = await FakeNacos.start();
  await using following = await Following.start(nacos);
  nacos.intercept = () => refusal(301, "Connection is unregistered.");
  await following.clock.fire(KEEPALIVE_INTERVAL);
  assertMatch(await following.ended(), /error 301: Connection is unregistered/);
});

Deno.test("nacos: ends the connection on ConnectResetRequest, without following it", async () => {
  await using nacos = await FakeNacos.start();
  await using other = await FakeNacos.start();
  await using following = await Following.start(nacos);
  const body = { requestId: "1", serverIp: "127.0.0.1", serverPort: `${other.grpcPort - 1000}` };
  nacos.send({ type: "ConnectResetRequest", body });
  assertEquals(await following.ended(), "Nacos asked its client to reconnect");
  await until(() => nacos.count("ConnectResetResponse") === 1, "the answer");
  assertEquals(other.received, []);
});

Deno.test("nacos: reports a server that is starting, or that sends something else", async () => {
  await using nacos = await FakeNacos.start();
  await using garbled = await Following.start(nacos);
  nacos.send(Uint8Array.of(0x12, 0x7f));
  assertMatch(await garbled.ended(), /not in Nacos's format/);
  nacos.intercept = () => refusal(300, "Server is starting,please try later.");
  await using early = await Following.start(nacos);
  assertMatch(early.error!, /error 300: Server is starting/);
  assertEquals(early.syncs, 0);
});

Deno.test("nacos: uses TLS on both ports, or with http:// only for gRPC", async () => {
  const authority = await Authority.create("Nacos CA");
  const pair = await authority.issue({ names: "IP:127.0.0.1" });
  await using folder = await (await TempFolder.create()).writeTls(pair);
  await using security = await TlsServer.open({ files: { kind: "folder", folder: folder.path } });
  const keys = {
    tls: { files: { kind: "files", ca: await folder.write("trusted.pem", authority.cert) } },
    username: "reader",
    passwordFile: await folder.write("password", "pw"),
  } as const;
  await using both = await FakeNacos.start({ security, https: pair, password: "pw" });
  await using secured = await Following.start(both, keys);
  assertEquals([secured.error, both.http.logins], [undefined, 1]);

  await using grpcOnly = await FakeNacos.start({ security, password: "pw" });
  const nacos = [`http://${grpcOnly.entry.nacos}`];
  await using mixed = await Following.start(grpcOnly, { ...keys, nacos });
  assertEquals([mixed.error, grpcOnly.http.logins], [undefined, 1]);

  await using untrusting = await Following.start(both, { nacos: [`https://${both.entry.nacos}`] });
  assertMatch(untrusting.error!, /gRPC port .* certificate is signed by a CA/);
});

import { assertEquals, assertMatch } from "@std/assert";
import { MAX_LIST_FAILURES } from "../../../../lib/sources/registries/nacos/client.ts";
import { until } from "../../../core/net/sockets.ts";
import type { Envelope } from "./envelope.ts";
import { FakeNacos, refusal } from "./fake_server.ts";
import { Following } from "./following.ts";

const LIST = "ServiceListRequest";
const SUBSCRIBE = "SubscribeServiceRequest";

function push(lastRefTime: number, ip: string | undefined): Envelope {
  const hosts = ip && [{ ip, port: 8080 }];
  const serviceInfo = { name: "orders", groupName: "DEFAULT_GROUP", lastRefTime, hosts };
  return { type: "NotifySubscriberRequest", body: { serviceInfo } };
}

Deno.test("nacos: keeps equal names of several namespaces and groups apart", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  nacos.set("orders", ["127.0.0.3"], { groupName: "blue" });
  nacos.set("orders", ["127.0.0.4"], { namespace: "dev" });
  nacos.set("orders", ["127.0.0.5"], { namespace: "other" });
  const keys = { nacosNamespaces: ["public", "dev", "dev"], groups: ["DEFAULT_GROUP", "blue"] };
  await using following = await Following.start(nacos, keys);
  nacos.set("orders", ["127.0.0.6"], { namespace: "dev" });
  await until(() => following.history.length === 4, "the push");
  const addresses = following.services.values().map((one) => [one.id, one.instances[0]!.address]);
  assertEquals(Object.fromEntries(addresses), {
    "public/DEFAULT_GROUP@@orders": "127.0.0.2",
    "public/blue@@orders": "127.0.0.3",
    "dev/DEFAULT_GROUP@@orders": "127.0.0.6",
  });
  assertEquals([following.syncs, nacos.connections], [1, 2]);
  assertMatch(following.logged.join(), /groups have no services.*dev\/blue/);
});

Deno.test("nacos: subscribes only to selected names, and never to Dubbo's consumers", async () => {
  await using nacos = await FakeNacos.start();
  for (const name of ["providers:x.Hello::", "consumers:x.Hello::", "web"]) nacos.set(name, []);
  await using _ = await Following.start(nacos, { services: ["*Hello*"] });
  assertEquals(nacos.subscribed, ["providers:x.Hello::"]);
});

Deno.test("nacos: removes and unsubscribes from an unlisted name, which may return", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", []);
  await using following = await Following.start(nacos);
  nacos.unlist("orders");
  await following.list();
  assertEquals([following.services.size, nacos.subscribed], [0, []]);
  nacos.set("orders", ["127.0.0.2"]);
  await following.list();
  assertEquals([following.healthy("orders"), nacos.subscribed], ["127.0.0.2", ["orders"]]);
});

Deno.test("nacos: keeps an unlisted service for as long as it has instances", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  await using following = await Following.start(nacos);
  const none = { resultCode: 200, count: 0, serviceNames: [] };
  nacos.intercept = ({ type }) => type === LIST ? none : undefined;
  await following.list();
  assertEquals(following.healthy("orders"), "127.0.0.2");
  nacos.unlist("orders");
  await following.list();
  assertEquals(following.healthy("orders"), undefined);
});

Deno.test("nacos: reads every page of a server that shortens pages", async () => {
  await using nacos = await FakeNacos.start();
  for (let index = 0; index < 45; index++) nacos.set(`s${index}`, []);
  nacos.intercept = ({ type, body }) => {
    if (type === LIST) body.pageSize = Math.min(body.pageSize, 20);
    return undefined;
  };
  await using following = await Following.start(nacos);
  assertEquals([following.services.size, nacos.count(LIST)], [45, 3]);
});

Deno.test("nacos: never takes a refused, partial or malformed list for an empty one", async () => {
  await using nacos = await FakeNacos.start();
  const answers = [
    [refusal(403, "no"), /error 403: no; set `username` and `passwordFile`$/],
    [refusal(503, "over threshold"), /error 503/],
    [{ resultCode: 200, count: 2, serviceNames: ["a"] }, /incomplete: it has 1 of 2 names/],
    [{ resultCode: 200, count: 2, serviceNames: [] }, /incomplete: it has 0 of 2 names/],
    [{ resultCode: 200, count: 1e9, serviceNames: [] }, /more than 100000 services/],
    [{ resultCode: 200, count: 1, serviceNames: [null] }, /no list of names/],
    [{ resultCode: 200 }, /no list of names/],
  ] as const;
  for (const [answer, expected] of answers) {
    nacos.intercept = ({ type }) => type === LIST ? answer : undefined;
    await using following = await Following.start(nacos);
    assertMatch(following.error!, /^cannot list the group DEFAULT_GROUP of the namespace public/);
    assertMatch(following.error!, expected);
    assertEquals(following.syncs, 0);
  }
});

Deno.test("nacos: follows pushes while lists fail, and gives up after several", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", []);
  await using following = await Following.start(nacos);
  nacos.intercept = ({ type }) => type === LIST ? refusal(500, "broken") : undefined;
  for (let round = 1; round < MAX_LIST_FAILURES; round++) await following.list();
  nacos.set("orders", ["127.0.0.2"]);
  await following.expect("orders", "127.0.0.2");
  await following.list();
  assertMatch(await following.ended(), /cannot list .* broken/);
  assertEquals(following.healthy("orders"), "127.0.0.2");
});

Deno.test("nacos: reports a service that it cannot read, and tries it again", async () => {
  await using nacos = await FakeNacos.start();
  for (const name of ["good", "refused", "odd"]) nacos.set(name, ["127.0.0.2"]);
  const answers = { refused: refusal(403, "no"), odd: { resultCode: 200, serviceInfo: {} } };
  nacos.intercept = ({ body }) => answers[body.serviceName as keyof typeof answers];
  await using following = await Following.start(nacos);
  assertEquals(following.history, ["good: 127.0.0.2"]);
  assertEquals(Object.fromEntries(following.failures), {
    "public/DEFAULT_GROUP@@refused": "Nacos returned error 403: no",
    "public/DEFAULT_GROUP@@odd": "the answer has no list of instances",
  });
  nacos.intercept = () => undefined;
  await following.list();
  await until(() => following.failures.size === 0, "both are read");
  assertEquals(following.services.size, 3);
});

Deno.test("nacos: does not apply a late push, or one without a list of instances", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  await using following = await Following.start(nacos);
  for (const doubtful of [push(nacos.time - 1, "127.0.0.9"), push(nacos.time + 9, undefined)]) {
    const reports = following.history.length;
    nacos.send(doubtful);
    await until(() => following.history.length > reports, "the service is read again");
  }
  assertEquals(new Set(following.history), new Set(["orders: 127.0.0.2"]));
});

Deno.test("nacos: follows a server whose clock was set back", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", ["127.0.0.2"]);
  await using following = await Following.start(nacos);
  nacos.time -= 500_000;
  for (const ip of ["127.0.0.3", "127.0.0.4"]) {
    nacos.set("orders", [ip]);
    await following.expect("orders", ip);
  }
  assertEquals(nacos.count(SUBSCRIBE), 2);
});

Deno.test("nacos: does not let a slow answer replace a newer push", async () => {
  await using nacos = await FakeNacos.start();
  await using following = await Following.start(nacos);
  nacos.set("orders", ["127.0.0.2"]);
  nacos.intercept = ({ type }, usual) => {
    if (type !== SUBSCRIBE || nacos.count(SUBSCRIBE) > 1) return undefined;
    const old = usual();
    nacos.set("orders", ["127.0.0.3"]);
    return following.expect("orders", "127.0.0.3").then(() => old);
  };
  await following.list();
  await until(() => following.history.length === 2, "the service is read again");
  assertEquals(new Set(following.history), new Set(["orders: 127.0.0.3"]));
});

for (const version of ["2.0", "2.5"] as const) {
  Deno.test(`nacos ${version}: sees dead instances behind the protect threshold`, async () => {
    await using nacos = await FakeNacos.start({ version });
    const dead = (ip: string) => ({ ip, healthy: false });
    nacos.set("orders", ["127.0.0.2", dead("127.0.0.3")], { threshold: 0.7 });
    await using following = await Following.start(nacos);
    nacos.set("orders", [dead("127.0.0.2"), "127.0.0.3"], { threshold: 1 });
    await following.expect("orders", "127.0.0.3");
    nacos.set("orders", [dead("127.0.0.2"), dead("127.0.0.3")], { threshold: 0 });
    await following.expect("orders", "");
    assertEquals(following.history, ["orders: 127.0.0.2", "orders: 127.0.0.3", "orders: "]);
    assertEquals([...following.services.values()][0]!.instances.length, 2);
  });
}

/** Tests that an endpoint that an edit adds gets traffic only after its check has passed. */
import { parseRecord } from "../../../lib/base/model/service_record.ts";
import { assert, assertEquals } from "@std/assert";
import type { Service } from "../../../lib/base/model/service.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { destinationRuleCodec, virtualServiceCodec } from "../../../lib/base/wire/messages.ts";
import fc from "../../fast_check.ts";
import { wavesOf } from "../../core/rollout/site.ts";
import { runs } from "../../scale.ts";
import { CHECK, checked, endpoint, HealthSite, NOTICED, plain } from "./site.ts";

/** Milliseconds in which a first check runs and its result is served. Far less than an interval. */
const AT_ONCE = 200;

const MANUAL = wavesOf([1, 2], { waves: { advance: "manual", hold: 0 } });

const at = (n: number, version: string) => endpoint(n, { labels: { version } });
const draining = (n: number) => endpoint(n, { drain: true });
const split = (v1: number, v2: number): Partial<Service> => ({
  subsets: { v1: { version: "v1" }, v2: { version: "v2" } },
  split: { v1, v2 },
});

/** Returns a site that has served and checked `service`. Endpoints from 7 up fail their checks. */
async function serving(service: Service, settings?: typeof MANUAL): Promise<HealthSite> {
  const site = await HealthSite.start(settings);
  await site.publish([service]);
  await site.fail(7, 8, 9);
  return site;
}

function waitingAt(site: HealthSite): number[] {
  return site.checks.report.waiting().map(({ address }) => Number(address.split(".")[3]));
}

Deno.test("new endpoints: one is checked at once, and served only after it has passed", async () => {
  const slow = { healthCheck: { ...CHECK, interval: 60_000 } };
  await using site = await serving(checked("a", [1], slow));
  const pushed: string[] = [];
  site.overlay.subscribe(() => pushed.push(site.served("a")!.join("")));
  // The first checks of the other services are spread over several seconds.
  const others = Array.from({ length: 200 }, (_, n) => checked(`s${n}`, [n + 10], slow));
  await site.publish([checked("a", [1, 2, 7], slow), ...others]);
  assertEquals(waitingAt(site), [2, 7]);
  await site.clock.advance(AT_ONCE);
  assertEquals([pushed, waitingAt(site)], [["1", "12"], [7]]);
  const { unhealthy, withdrawn, endpoints } = site.checks.report.summary()!;
  assertEquals([unhealthy, withdrawn, endpoints.map(({ waiting }) => waiting)], [0, 0, [true]]);
  assertEquals([site.checks.alerts(), site.checks.report.ailing(), site.logged], [[], [], []]);
});

Deno.test("new endpoints: one that keeps failing is unhealthy, and still waits", async () => {
  await using site = await serving(checked("a", [1]));
  await site.publish([checked("a", [1, 7])]);
  await site.clock.advance(NOTICED);
  assertEquals([site.served("a"), waitingAt(site), site.logged.length], [[1], [7], 1]);
  await site.fail();
  assertEquals([site.served("a"), waitingAt(site), site.disk.names("/store")], [[1, 7], [], []]);
  await site.fail(7);
  assertEquals([site.served("a"), waitingAt(site)], [[1], []]);
});

const HTTP = { ...CHECK, kind: "http", path: "/ready" } as Service["healthCheck"] & object;
const WEB = [{ name: "web", number: 81, protocol: "HTTP" }] as const;

/** A service, its edit, the endpoints that are served at once, and any others after the first checks. */
const EDITS: Readonly<Record<string, readonly [Service, Service, number[], number[]?]>> = {
  "all endpoints are replaced": [checked("a", [1]), checked("a", [2, 7]), [2, 7], [2]],
  "the only other one is unhealthy": [checked("a", [8]), checked("a", [8, 7]), [8, 7]],
  "it replaces an unhealthy one": [checked("a", [8]), checked("a", [8, 2]), [8, 2], [2]],
  "the check is added": [plain("a", [1, 7]), checked("a", [1, 7, 8]), [1, 7]],
  "the check is changed": [checked("a", [1]), checked("a", [1, 7], { healthCheck: HTTP }), [1]],
  "the service is renamed": [plain("a", [1, 7]), checked("b", [1, 7, 8]), [1, 7]],
  "the service is new": [checked("a", [1]), checked("b", [2, 7]), [2, 7], [2]],
  "none of a new service passes": [checked("a", [1]), checked("b", [7, 8]), [7, 8]],
  "a subset of a new service needs it": [
    checked("a", [1]),
    checked("b", [at(2, "v1"), at(7, "v1"), at(8, "v2"), at(9, "v2")], split(90, 10)),
    [2, 7, 8, 9],
    [2, 8, 9],
  ],
  "minHealthy of a new service needs one": [
    checked("a", [1]),
    checked("b", [7, 8, 9, 2], { minHealthy: 0.5 }),
    [7, 8, 9, 2],
    [7, 2],
  ],
  "the port is changed": [
    checked("a", [1, 2]),
    checked("a", [1, 2, 7], { ports: WEB, healthCheck: { ...CHECK, port: "web" } }),
    [1, 2],
  ],
  "the old one is drained": [checked("a", [1]), checked("a", [draining(1), 7]), [1]],
  "a routed subset needs it": [
    checked("a", [at(1, "v1")]),
    checked("a", [at(1, "v1"), at(7, "v1"), at(8, "v2")], split(90, 10)),
    [1, 8],
  ],
  "its subset has only a draining one": [
    checked("a", [at(1, "v1"), at(2, "v2")], split(90, 10)),
    checked("a", [at(1, "v1"), { ...at(2, "v2"), drain: true }, at(7, "v2")], split(90, 10)),
    [1, 7],
  ],
  "its subset has no weight": [
    checked("a", [at(1, "v1")]),
    checked("a", [at(1, "v1"), at(7, "v2")], split(100, 0)),
    [1],
  ],
  "minHealthy needs one more": [
    checked("a", [1]),
    checked("a", [1, 7, 8, 9], { minHealthy: 0.5 }),
    [1, 7],
  ],
};

for (const [title, [before, after, atOnce, expected = atOnce]] of Object.entries(EDITS)) {
  Deno.test(`new endpoints: ${title}`, async () => {
    await using site = await serving(before);
    await site.publish([after]);
    const served = () => {
      const record = site.overlay.of(1)!.snapshot.services.get(`default/${after.name}`)!;
      const active = parseRecord(record).service.endpoints.filter(({ drain }) => !drain);
      return active.map(({ address }) => Number(address.split(".")[3]));
    };
    assertEquals(served(), atOnce);
    await site.clock.advance(AT_ONCE);
    assertEquals([served(), site.checks.alerts()], [expected, []]);
    await site.restart();
    assertEquals(served(), expected);
  });
}

const SLOW = { healthCheck: { ...CHECK, interval: 10_000, timeout: 2000 } };

Deno.test("new endpoints: one that has failed leaves when another passes, also at a first start", async () => {
  await using site = await HealthSite.start();
  site.dead.add(7);
  site.delays.set(1, 1000);
  await site.publish([checked("a", [1, 7], SLOW)]);
  await site.clock.advance(900);
  assertEquals(site.served("a"), [1, 7]);
  await site.clock.advance(100 + AT_ONCE);
  assertEquals([site.served("a"), waitingAt(site), site.checks.alerts()], [[1], [], []]);
  site.overlay.subscribe(() => assertEquals(site.served("a"), [1]));
  await site.clock.advance(30_000);
  await site.restart();
  const [failing] = site.checks.report.summary()!.endpoints;
  assertEquals([failing!.state, failing!.withdrawn, waitingAt(site)], ["unhealthy", true, []]);
});

Deno.test("new endpoints: one that has left returns with its first pass", async () => {
  await using site = await serving(checked("a", [1]));
  await site.publish([checked("b", [2, 7], { healthCheck: { ...CHECK, unhealthyAfter: 100 } })]);
  await site.clock.advance(AT_ONCE);
  assertEquals(site.served("b"), [2]);
  await site.fail();
  await site.fail(7);
  assertEquals(site.served("b"), [2, 7]);
});

Deno.test("new endpoints: a new service heeds the failure of a check that it shares", async () => {
  await using site = await serving(checked("a", [1], SLOW));
  await site.publish([checked("a", [1, 7], SLOW)]);
  await site.clock.advance(AT_ONCE);
  await site.publish([checked("a", [1, 7], SLOW), checked("b", [1, 7], SLOW)]);
  await site.clock.advance(AT_ONCE);
  assertEquals([site.served("a"), site.served("b")], [[1], [1]]);
});

Deno.test("new endpoints: one failure after a restart withdraws nothing", async () => {
  await using site = await serving(checked("a", [1, 2], SLOW));
  site.dead.add(2);
  await site.restart();
  await site.clock.advance(NOTICED);
  assertEquals(site.served("a"), [1, 2]);
});

Deno.test("new endpoints: a further port at a served address is a new endpoint", async () => {
  const on = (http: number) => endpoint(1, { ports: { http } });
  await using site = await serving(checked("a", [1]));
  await site.publish([checked("a", [on(80), on(8081)])]);
  assertEquals(site.checks.report.waiting().map(({ port }) => port), [8081]);
});

Deno.test("new endpoints: one is served if its check cannot run", async () => {
  await using site = await serving(checked("a", [1]));
  site.uncheckable.add(2);
  await site.publish([checked("a", [1, 2])]);
  await site.clock.advance(AT_ONCE);
  assertEquals([site.served("a"), waitingAt(site)], [[1, 2], []]);
});

Deno.test("new endpoints: the wait ends when the others fail or go, and not at other edits", async () => {
  const patient = { healthCheck: { ...CHECK, unhealthyAfter: 100 } };
  await using site = await serving(checked("a", [1]));
  await site.publish([checked("a", [1, 7])]);
  await site.publish([checked("a", [7, 1], patient)]);
  await site.publish([checked("b", [7, 1], patient)]);
  assertEquals(site.served("b"), [1]);
  await site.publish([checked("b", [7], patient)]);
  assertEquals([site.served("b"), waitingAt(site)], [[7], []]);

  await using other = await serving(checked("a", [1]));
  other.dead.add(1);
  await other.clock.advance(2000);
  await other.publish([checked("a", [1, 7])]);
  assertEquals(other.served("a"), [1]);
  await other.clock.advance(1200);
  assertEquals(other.served("a"), [1, 7]);
});

Deno.test("new endpoints: a manifest that routes to its subset ends the wait", async () => {
  const metadata = { namespace: "default", name: "own", labels: {}, annotations: {} };
  const host = "a.example";
  const subsets = ["v1", "v2"].map((name) => ({ name, labels: { version: name } }));
  const rulesFor = (subset: string) => ({
    DestinationRule: [encodeResource(metadata, destinationRuleCodec.pack({ host, subsets }))],
    VirtualService: [encodeResource(
      metadata,
      virtualServiceCodec.pack({
        hosts: ["front.example"],
        http: [{ route: [{ destination: { host, subset } }] }],
      }),
    )],
  });
  await using site = await serving(checked("a", [at(1, "v1")]));
  const service = checked("a", [at(1, "v1"), at(7, "v2")]);
  site.rules = rulesFor("v1");
  await site.publish([service]);
  assertEquals(site.served("a"), [1]);
  site.rules = rulesFor("v2");
  await site.publish([service]);
  assertEquals([site.served("a"), waitingAt(site)], [[1, 7], []]);
});

Deno.test("new endpoints: a later wave, an unpin and a pin wait too", async () => {
  await using site = await serving(checked("a", [1, 9]), MANUAL);
  const first = site.newest.id;
  await site.publish([checked("a", [1, 2, 7])]);
  await site.clock.advance(AT_ONCE);
  await site.rollout.promote({});
  assertEquals([site.served("a", 1), site.served("a", 2)], [[1, 2], [1, 2]]);
  await site.rollout.pin(first);
  await site.publish([checked("a", [1, 3, 8])]);
  await site.clock.advance(AT_ONCE);
  assertEquals([site.served("a"), waitingAt(site)], [[1], [9]]);
  await site.rollout.unpin();
  await site.rollout.promote({});
  assertEquals([site.served("a"), waitingAt(site)], [[1, 3], [8]]);
});

Deno.test("new endpoints: a wave passes one on only after its members have accepted it", async () => {
  const eager = wavesOf([1, 2], { waves: { advance: "auto", hold: 0 } });
  await using site = await serving(checked("a", [1]), eager);
  const answer = async (milliseconds: number) => {
    site.members = [{ key: 1, name: "peer", wave: 1, answered: site.rollout.of(1)!.step! }];
    await site.clock.advance(milliseconds);
  };
  await answer(NOTICED);
  await site.publish([checked("a", [1, 2, 7])]);
  await answer(NOTICED);
  assertEquals([site.served("a", 1), site.served("a", 2)], [[1, 2], [1]]);
  await answer(AT_ONCE);
  assertEquals([site.served("a", 2), site.phases], [[1, 2], ["settled", "settled"]]);
});

Deno.test("new endpoints: no sequence of events serves one early, or drops one that works", async () => {
  const step = fc.oneof(
    fc.record({
      name: fc.constantFrom("a", "b"),
      ns: fc.subarray([2, 3, 7, 8]),
      timeout: fc.nat(1),
    }),
    fc.record({ pin: fc.nat() }),
    fc.record({ wait: fc.constantFrom(10, 70, NOTICED) }),
    fc.constantFrom("unpin", "promote", "restart"),
  );
  const property = fc.property(
    fc.array(step, { minLength: 10, maxLength: 20 }),
    async (steps) => {
      await using site = await serving(checked("a", [1]), MANUAL);
      const ids = [site.newest.id];
      const verify = (isSettled: boolean) => {
        for (const wave of site.rollout.waves) {
          for (const record of site.rollout.of(wave)!.snapshot.services) {
            const { name, endpoints } = parseRecord(record).service;
            const working = endpoints.map(({ address }) => Number(address.at(-1))).filter((n) =>
              n < 7
            );
            const served = site.served(name, wave)!;
            assert(served.includes(1) && served.every((n) => n < 7), `${name} has ${served}`);
            if (isSettled) assertEquals(served, working);
          }
        }
      };
      for (const one of steps) {
        if (one === "unpin") await site.rollout.unpin();
        else if (one === "promote") await site.rollout.promote({});
        else if (one === "restart") {
          await site.clock.advance(AT_ONCE);
          await site.restart();
        } else if ("pin" in one) await site.rollout.pin(ids[one.pin % ids.length]!);
        else if ("wait" in one) await site.clock.advance(one.wait);
        else {
          const healthCheck = { ...CHECK, timeout: 100 + one.timeout };
          ids.push(await site.publish([checked(one.name, [1, ...one.ns], { healthCheck })]));
        }
        verify(false);
      }
      await site.clock.advance(AT_ONCE);
      verify(true);
    },
  );
  await fc.assert(property, runs(100));
});

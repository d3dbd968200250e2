// timing: none
/** Tests Pinnace as the only config source of a current, unmodified istiod. */
import { assert, assertEquals } from "@std/assert";
import { pinnace as command } from "../app/cli/command.ts";
import { interopTest } from "./lib/binaries.ts";
import { type ActivityCounts, Istiod, type IstioObject } from "./lib/istiod.ts";
import { Pinnace, type Rendered, type ServiceConfig } from "./lib/pinnace.ts";
import { namesOf, ORDERS, ORDERS_SPEC, simple } from "./lib/services.ts";
import { withXdsAddresses } from "./lib/xds_address.ts";

const PEERS = ["istiod"];

type Objects = ReadonlyMap<string, IstioObject>;

/** Waits until istiod has exactly these services, as `render` prints them, with virtual IPs. */
async function holds(
  istiod: Istiod,
  pinnace: Pinnace,
  services: readonly ServiceConfig[],
): Promise<Objects> {
  const rendered = await pinnace.render();
  assertEquals([...rendered.keys()].sort(), namesOf(services));
  return await istiod.process.expect("istiod has exactly what render prints", async () => {
    const objects = await istiod.objects();
    assertEquals(comparable(objects), comparable(withXdsAddresses(rendered)));
    return objects;
  });
}

/** Returns the fields that both istiod and `render` show. */
function comparable(objects: ReadonlyMap<string, IstioObject | Rendered>) {
  const sorted = [...objects].sort(([a], [b]) => (a < b ? -1 : 1));
  return sorted.map(([name, { apiVersion, kind, metadata, spec }]) => {
    const { labels = {}, annotations = {} } = metadata;
    return { name, kind, group: apiVersion.split("/")[0], labels, annotations, spec: plain(spec) };
  });
}

/** Fills in the enum defaults that proto3 JSON omits. */
function plain(spec: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const { location, resolution, ...rest } = spec;
  return {
    ...rest,
    location: location ?? "MESH_EXTERNAL",
    resolution: resolution ?? "NONE",
  };
}

function versions(objects: Objects): Record<string, string> {
  return Object.fromEntries([...objects].map(([name, o]) => [name, o.metadata.resourceVersion]));
}

function difference(after: ActivityCounts, before: ActivityCounts): ActivityCounts {
  return { updates: after.updates - before.updates, pushes: after.pushes - before.pushes };
}

interopTest(
  "istiod: becomes ready and follows additions, changes and deletions",
  PEERS,
  async () => {
    const services = [ORDERS, simple("billing")];
    await using pinnace = await Pinnace.start({ services });
    await using istiod = await Istiod.start(pinnace.address);
    const first = await holds(istiod, pinnace, services);
    const orders = first.get("shop/orders")!;
    assertEquals(orders.spec, ORDERS_SPEC);
    assertEquals(orders.metadata.creationTimestamp, "2020-01-01T00:00:00Z");
    assertEquals(orders.metadata.labels, { team: "shop" });

    const added = [...services, simple("ledger"), simple("wide")];
    await pinnace.write({ services: added });
    const second = await holds(istiod, pinnace, added);

    const changed = [ORDERS, simple("billing", "10.1.0.9"), simple("ledger"), simple("wide")];
    await pinnace.write({ services: changed });
    const third = await holds(istiod, pinnace, changed);
    const differing = Object.entries(versions(second)).filter(([name, v]) =>
      versions(third)[name] !== v
    );
    assertEquals(differing.map(([name]) => name), ["edge/billing"]);

    await pinnace.write({ services: [ORDERS, simple("wide")] });
    const waited = await command("status", "--wait", "--min-peers", "1", "--admin", pinnace.admin);
    assertEquals([waited.code, /has reached 1 peer/.test(waited.stdout)], [0, true], waited.stderr);
    assertEquals([...(await istiod.objects()).keys()].sort(), ["edge/wide", "shop/orders"]);
    await holds(istiod, pinnace, [ORDERS, simple("wide")]);
  },
);

interopTest(
  "istiod: has the same resources and versions after its own restart",
  PEERS,
  async () => {
    const services = [ORDERS, simple("billing")];
    await using pinnace = await Pinnace.start({ services });
    const seen: Record<string, string>[] = [];
    for (let run = 0; run < 2; run++) {
      await using istiod = await Istiod.start(pinnace.address);
      seen.push(versions(await holds(istiod, pinnace, services)));
    }
    assertEquals(seen[1], seen[0]);
  },
);

interopTest(
  "istiod: a Pinnace restart changes nothing and triggers no push",
  PEERS,
  async () => {
    const services = (endpoint: string) => [ORDERS, simple("billing", endpoint), simple("ledger")];
    await using pinnace = await Pinnace.start({ services: services("10.1.0.1") });
    await using istiod = await Istiod.start(pinnace.address);
    const start = await holds(istiod, pinnace, services("10.1.0.1"));
    assert((await istiod.disturbance()).updates >= 3, "the update counter works");

    // Measure the cost of a single change as the baseline.
    const [quiet, one] = await disturbed(istiod, async () => {
      await pinnace.write({ services: services("10.1.0.2") });
      await holds(istiod, pinnace, services("10.1.0.2"));
    });
    assert(one.updates > 0 && one.pushes > 0, "a change causes updates and pushes");

    for (const end of ["stop", "kill"] as const) {
      const held = await istiod.objects();
      const responses = istiod.responses();
      await pinnace[end]();
      assertEquals(await istiod.objects(), held, "istiod keeps its config while Pinnace is down");
      await pinnace.run();
      await istiod.process.expect(
        "istiod has resubscribed and received a response",
        () => istiod.responses() > responses,
      );
      assertEquals(await istiod.objects(), held);
    }
    // This change arrives after anything that the restarts caused. The total must equal the
    // baseline.
    await pinnace.write({ services: services("10.1.0.3") });
    await holds(istiod, pinnace, services("10.1.0.3"));
    await istiod.process.expect("the total cost equals that of one change", async () => {
      assertEquals(difference(await istiod.disturbance(), quiet), one);
      return true;
    });
    assertEquals(versions(await istiod.objects())["shop/orders"], versions(start)["shop/orders"]);
  },
);

/** Runs `action`. Returns the settled counters and how much they increased. */
async function disturbed(
  istiod: Istiod,
  action: () => Promise<void>,
): Promise<[settled: ActivityCounts, cost: ActivityCounts]> {
  const before = await settled(istiod);
  await action();
  await istiod.process.expect(
    "istiod has pushed",
    async () => (await istiod.disturbance()).pushes > before.pushes,
  );
  const after = await settled(istiod);
  return [after, difference(after, before)];
}

/** Returns the counters once they have been stable for longer than istiod's debounce (100 ms). */
async function settled(istiod: Istiod): Promise<ActivityCounts> {
  let last = await istiod.disturbance();
  let since = performance.now();
  return await istiod.process.expect("the counters are stable", async () => {
    const now = await istiod.disturbance();
    if (now.updates !== last.updates || now.pushes !== last.pushes) {
      [last, since] = [now, performance.now()];
    }
    return performance.now() - since > 1000 && last;
  });
}

interopTest("istiod: receives changes made while Pinnace was down", PEERS, async () => {
  await using pinnace = await Pinnace.start({ services: [ORDERS, simple("a")] });
  await using istiod = await Istiod.start(pinnace.address);
  await holds(istiod, pinnace, [ORDERS, simple("a")]);
  await pinnace.kill();
  await pinnace.write({ services: [ORDERS, simple("b")] });
  await pinnace.run();
  await holds(istiod, pinnace, [ORDERS, simple("b")]);
});

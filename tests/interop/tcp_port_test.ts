// timing: none
/** Adds TCP services to a port that is in use, and checks where Envoy's connections go. */
import { assertEquals } from "@std/assert";
import { runsInFull } from "../scale.ts";
import { processLaunch } from "../program.ts";
import { interopTest } from "./lib/binaries.ts";
import { edge, receiving } from "./lib/edges.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { Istiod, PLAIN_ENVOY } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { LAST_RELEASE, releaseLaunch, releasePeer } from "./lib/releases.ts";
import { ServedEnvoy } from "./lib/served_envoy.ts";
import { callStream, linesOf, StreamUpstream } from "./lib/upstreams.ts";
import { until } from "./lib/wait.ts";

const QUICK = { push: { quiet: "10ms", guard: 1 } };

/** istiod gives such a sidecar listeners on 127.0.0.1, so it needs no redirection. */
const SIDECAR = {
  id: "sidecar~10.9.9.9~web-1.default~default.svc.cluster.local",
  metadata: { NAMESPACE: "default", ISTIO_VERSION: "1.31.0", INTERCEPTION_MODE: "NONE" },
};

/** Databases on one port, each with a backend that answers with its name. */
class Databases {
  readonly port = freePort();
  #count = 0;
  /** The port of the newest service from {@link marker}. */
  #marked: number;

  constructor(readonly stack: AsyncDisposableStack, readonly keys: object = { addresses: [] }) {}

  create(name: string, port = this.port) {
    // The backends' addresses differ, because an address in common is a sign of a rename.
    const hostname = `127.0.79.${++this.#count}`;
    const backend = this.stack.use(new StreamUpstream({ name, hostname }));
    return { name, ports: [`${port}:${backend.port}/TCP`], endpoints: [hostname], ...this.keys };
  }

  /** Returns a service on a new port, whose listener shows that an edit has arrived. */
  marker() {
    return this.create("zz-marker", this.#marked = freePort());
  }

  async assertReached(name: string, host = "127.0.0.1"): Promise<void> {
    await until("the edit arrives", () => callStream({ at: `${host}:${this.#marked}` }));
    assertEquals(await callStream({ at: `${host}:${this.port}` }), name);
  }
}

for (const keys of [{ addresses: [] }, {}]) {
  const title = `tcp port: Envoy keeps the older service's connections, ${JSON.stringify(keys)}`;
  interopTest(title, [ENVOY], async () => {
    await using stack = new AsyncDisposableStack();
    const databases = new Databases(stack, keys);
    const [orders, analytics] = ["orders", "analytics"].map((name) => databases.create(name));
    const stock = { ...databases.create("stock"), addresses: ["240.0.0.9"] };
    const config = (...services) => ({ services: [...services, databases.marker()] });
    const flags = ["--drain-time-s", "1"];
    const served = stack.use(await ServedEnvoy.start("sotw", config(orders), { flags }));
    const connection = stack.use(
      await Deno.connect({ hostname: "127.0.0.1", port: databases.port }),
    );
    const lines = linesOf(connection);
    assertEquals((await lines.next()).value, "orders");

    await served.write(config(orders, analytics, stock));
    await databases.assertReached("orders");
    await until("nothing is draining", async () => {
      const stats = await served.envoy.stats("listener_manager.total_.*_draining");
      return stats.size === 2 && stats.values().every((count) => count === 0);
    });
    await connection.write(new TextEncoder().encode("still open\n"));
    assertEquals((await lines.next()).value, "still open");
  });
}

interopTest(
  "tcp port: the older site's service keeps it, for Envoy and behind istiod",
  [ENVOY, "istiod", releasePeer(LAST_RELEASE)],
  async (t) => {
    await using stack = new AsyncDisposableStack();
    const databases = new Databases(stack);
    const [orders, stock, billing, analytics] = ["orders", "stock", "billing", "analytics"]
      .map((name) => databases.create(name));
    const bind = "127.0.0.2";
    const { config, dialled } = receiving("127.0.0.1", {}, { ...QUICK, envoy: { bind } });
    const old = releaseLaunch(LAST_RELEASE);
    const receiver = stack.use(await Pinnace.start(config, { launch: old }));
    const site = (name, ...services) => edge(name, dialled, services, QUICK);
    const fra = stack.use(await Pinnace.start(site("fra", stock, orders)));
    await until("fra has synced", async () => (await fra.command(["status", "--wait"])).code === 0);
    const ams = stack.use(await Pinnace.start(site("ams", databases.marker())));
    const startClients = async () => {
      const istiod = clients.use(
        await Istiod.start(receiver.address, {}, PLAIN_ENVOY.env, PLAIN_ENVOY.mesh),
      );
      clients.use(await Envoy.start({ ads: istiod.xds, delta: true, ...SIDECAR }));
      clients.use(await Envoy.start({ ads: receiver.address, delta: true }));
    };
    let clients = stack.use(new AsyncDisposableStack());
    await startClients();
    const assertReached = async (name: string) => {
      for (const host of [bind, "127.0.0.1"]) await databases.assertReached(name, host);
    };
    const editAms = (...services) => ams.write(site("ams", ...services, databases.marker()));
    const restart = async (launch) => {
      await receiver.stop();
      receiver.launch = launch;
      await receiver.run();
    };
    await assertReached("orders");

    await t.step("an upgrade moves nothing, and new services wait", async () => {
      await restart(processLaunch());
      await editAms(billing);
      await assertReached("orders");
      await editAms(billing, analytics);
      await assertReached("orders");
    });

    await t.step("a rename keeps the port", async () => {
      const renamed = { ...orders, name: "web-orders" };
      await fra.write(site("fra", stock, renamed, { ...databases.marker(), name: "zz-fra" }));
      await assertReached("orders");
    });

    await t.step("a restart keeps it", async () => {
      await restart(processLaunch());
      if (runsInFull("new clients after a restart")) {
        await clients.disposeAsync();
        clients = stack.use(new AsyncDisposableStack());
        await startClients();
      }
      await editAms(billing, analytics);
      await assertReached("orders");
    });

    await t.step("a removal passes it to the oldest of the others", async () => {
      await fra.write(site("fra", { ...databases.marker(), name: "zz-fra" }));
      await assertReached("billing");
    });

    await t.step("the last release opens the store", async () => {
      const stored = (await receiver.status()).snapshot.id;
      await Promise.all([fra.stop(), ams.stop()]);
      await restart(old);
      assertEquals((await receiver.status()).snapshot.id, stored);
      assertEquals(receiver.process.text.filter((line) => /damaged/.test(line)), []);
    });
  },
);

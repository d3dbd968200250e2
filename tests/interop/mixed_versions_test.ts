// timing: none
/** Runs the last release beside this checkout, and upgrades it in place. */
import { assert, assertEquals, assertMatch, assertObjectMatch } from "@std/assert";
import { Buffer } from "node:buffer";
import { buffer } from "node:stream/consumers";
import { VERSION } from "../../lib/base/util/version.ts";
import { pinnace as command } from "../app/cli/command.ts";
import { quickLaunch } from "../app/daemon/running.ts";
import { processLaunch } from "../program.ts";
import { variantsOf } from "../scale.ts";
import { servedEndpoints, Sites } from "./fixtures/sites.ts";
import { interopTest } from "./lib/binaries.ts";
import { edge, receiving } from "./lib/edges.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { LAST_RELEASE, releaseLaunch, releasePeer } from "./lib/releases.ts";
import { simple } from "./lib/services.ts";
import { DEADLINE } from "./lib/wait.ts";
import { writeAll } from "./tunnel/backends.ts";
import { filesOf, takeOver } from "./fixtures/machines.ts";

/** Waits until istiod has exactly these services, given as the address of each name. */
function holds(istiod, expected) {
  return istiod.process.expect("the edge's services", async () => {
    const objects = await istiod.allObjects();
    const actual = objects.map(({ metadata, spec }) => [metadata.name, spec.endpoints[0].address]);
    assertEquals(Object.fromEntries(actual), expected);
    return true;
  });
}

async function isCurrent(pinnace) {
  return (await pinnace.status()).version === VERSION;
}

for (const oldRole of variantsOf("the old end", ["edge", "receiver"])) {
  interopTest(
    `mixed versions: the ${oldRole} is ${LAST_RELEASE}, and is then upgraded`,
    ["istiod", releasePeer(LAST_RELEASE)],
    async () => {
      const optionsOf = (role) => role === oldRole ? { launch: releaseLaunch(LAST_RELEASE) } : {};
      const { config, dialled } = receiving();
      const edgeWith = (entries) =>
        edge(
          "fra",
          dialled,
          Object.entries(entries).map((entry) => simple(...entry)),
        );
      await using receiver = await Pinnace.start(config, optionsOf("receiver"));
      const first = { kept: "10.0.0.1", edited: "10.0.0.2", removed: "10.0.0.3" };
      await using sender = await Pinnace.start(edgeWith(first), optionsOf("edge"));
      const old = oldRole === "edge" ? sender : receiver;
      assertEquals(await isCurrent(old), false);
      await using istiod = await Istiod.start(receiver.address);
      await holds(istiod, first);

      const second = { kept: "10.0.0.1", edited: "10.0.0.4", added: "10.0.0.5" };
      await sender.write(edgeWith(second));
      await holds(istiod, second);
      const kept = async () =>
        (await istiod.allObjects()).find(({ metadata }) => metadata.name === "kept");
      const before = await kept();

      await old.stop();
      old.launch = processLaunch();
      await old.run();
      assertEquals(await isCurrent(old), true);
      const third = { ...second, edited: "10.0.0.6" };
      await sender.write(edgeWith(third));
      await holds(istiod, third);
      assertEquals(await kept(), before);
    },
  );
}

interopTest(
  `mixed versions: ${LAST_RELEASE} opens a store with views, and its edit outdates them`,
  [releasePeer(LAST_RELEASE)],
  async () => {
    await using pinnace = await Pinnace.start({ services: [simple("web", "192.0.2.1")] });
    const served = async () =>
      (await command("probe", pinnace.address, "--as", "envoy", "--format", "json")).stdout;
    const restartAs = async (launch) => {
      await pinnace.stop();
      pinnace.launch = launch;
      await pinnace.run();
    };
    assertMatch(await served(), /192\.0\.2\.1/);
    await pinnace.viewStored();

    await restartAs(releaseLaunch(LAST_RELEASE));
    assertMatch(await served(), /192\.0\.2\.1/);
    const { alerts, findings } = await pinnace.status();
    assertEquals([await isCurrent(pinnace), alerts], [false, []]);
    assertEquals(findings.filter(({ rule }) => rule.startsWith("store/")), []);
    await pinnace.write({ services: [simple("web", "192.0.2.2")] });
    await pinnace.process.expect("the edit", async () => (await served()).includes("192.0.2.2"));

    await restartAs(processLaunch());
    assertMatch(await served(), /192\.0\.2\.2/);
  },
);

/** Speaks first, echoes, and speaks again after the client's half-close. */
async function answer(connection) {
  using client = connection;
  await writeAll(client, Buffer.from("hello"));
  const chunk = new Uint8Array(65_536);
  for (let length; (length = await client.read(chunk)) !== null;) {
    await writeAll(client, chunk.subarray(0, length));
  }
  await writeAll(client, Buffer.from("bye"));
}

function startBackend(stack) {
  const listener = stack.use(Deno.listen({ hostname: "127.0.0.1", port: 0 }));
  const accept = async () => {
    // The client reports a connection that fails.
    for await (const connection of listener) answer(connection).catch(() => {});
  };
  void accept();
  return `127.0.0.1:${listener.addr.port}`;
}

async function exchange(hostname, port, bytes) {
  const sent = Buffer.alloc(bytes, `${bytes} bytes;`);
  using client = await Deno.connect({ hostname, port });
  const timer = setTimeout(() => client.close(), DEADLINE);
  const sending = writeAll(client, sent).then(() => client.closeWrite());
  const [received] = await Promise.all([buffer(client.readable), sending])
    .finally(() => clearTimeout(timer));
  const expected = Buffer.concat([Buffer.from("hello"), sent, Buffer.from("bye")]);
  assert(received.equals(expected), `a wrong answer of ${received.length} bytes to ${bytes}`);
}

/** Waits for the tunnel, sends traffic of which none may fail, and returns the published port. */
async function carriesTraffic(receiver, { tunnelAddress }) {
  const port = await receiver.expect("the tunnel is open", async () => {
    const [{ address, ports }] = await servedEndpoints(receiver);
    assertEquals(address, tunnelAddress);
    const [port] = Object.values(ports);
    await exchange(address, port, 1);
    return port;
  });
  // The largest needs flow control in both directions.
  const sizes = [8 << 20, ...Array.from({ length: 20 }, (_, at) => at * 1000)];
  await Promise.all(sizes.map((bytes) => exchange(tunnelAddress, port, bytes)));
  return port;
}

/** Turns on the connection log of a running end, and returns its line for an exchange of `bytes`. */
async function loggedExchange(end, { tunnelAddress }, port, bytes) {
  end.running.logsConnections = true;
  await end.write({});
  return await end.expect("a connection is logged", async () => {
    await exchange(tunnelAddress, port, bytes);
    const line = end.running.process.text.find((line) => line.includes(`"bytesToSite":${bytes},`));
    return line !== undefined && JSON.parse(line);
  });
}

for (const oldRole of variantsOf("the old end of a tunnel", ["edge", "receiver"])) {
  interopTest(
    `mixed versions: a tunnel's ${oldRole} is ${LAST_RELEASE}, and is then upgraded`,
    [releasePeer(LAST_RELEASE)],
    async () => {
      await using stack = new AsyncDisposableStack();
      const backend = startBackend(stack);
      const sites = await Sites.create(stack, "shop", { [oldRole]: LAST_RELEASE });
      const receiver = await sites.prepareReceiver();
      await receiver.running.run();
      await sites.join("fra");
      const site = await sites.start("fra", [sites.service("fra", backend)]);
      const old = oldRole === "edge" ? site : receiver;
      assertEquals(await isCurrent(old), false);
      const port = await carriesTraffic(receiver, sites);
      const line = await loggedExchange(old === site ? receiver : site, sites, port, 70);
      assertObjectMatch(line, { backend, bytesFromSite: 78, outcome: "closed" });
      assertMatch(line.site, /fra$/);
      assertMatch(line.client, /^127\.[\d.]+:\d+$/);

      await old.stop();
      old.running.launcher = quickLaunch();
      await old.start();
      assertEquals(await isCurrent(old), true);
      assertEquals(await carriesTraffic(receiver, sites), port);
      assertMatch((await loggedExchange(site, sites, port, 80)).client, /^127\.[\d.]+:\d+$/);
    },
  );
}

interopTest(
  `mixed versions: a site of ${LAST_RELEASE} whose second machine is active keeps its edit`,
  [releasePeer(LAST_RELEASE)],
  async () => {
    await using stack = new AsyncDisposableStack();
    const sites = await Sites.create(stack, "shop", { receiver: LAST_RELEASE, edge: LAST_RELEASE });
    const receiver = await (await sites.prepareReceiver()).start();
    const [first, second] = await takeOver(sites, receiver);
    const endpoints = await servedEndpoints(receiver);
    const upgrade = async (instance) => {
      await instance.stop();
      instance.running.launcher = processLaunch();
      await instance.start();
    };
    const keepsEdit = async (active, standby) => {
      await receiver.eventually("the machines", async () => {
        const { sites } = JSON.parse((await receiver.running.get("/api/v1/fleet")).text);
        const site = sites.find(({ name }) => name === "osl");
        return [site.machine, site.standby?.report?.files?.digest && site.standby.machine];
      }, [active, standby]);
      assertEquals(await servedEndpoints(receiver), endpoints);
    };

    // The first machine has older files, and returns first.
    await second.stop();
    await upgrade(receiver);
    await first.start();
    await keepsEdit(undefined, "first");
    await second.start();
    await keepsEdit("second", "first");
    await upgrade(second);
    await keepsEdit("second", "first");
    await first.write({ services: filesOf("shop").osl2 });
    await upgrade(first);
    await keepsEdit("first", "second");
  },
);

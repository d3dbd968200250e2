/** While a host passes to another site or loses its rule, it keeps an entry and gets no plaintext. */
import { assertEquals } from "@std/assert";
import { originatedBy } from "../../lib/base/model/rule_tls.ts";
import { RECOVERY_TIME } from "../../lib/kubernetes/sink/live/recovery.ts";
import { fullTest } from "../scale.ts";
import { stub } from "../stub.ts";
import { jsonResponse } from "./memory_api.ts";
import { IstiodReader } from "./readers.ts";
import { Single } from "./single.ts";
import type { IstioObject, SiteStream } from "./streams.ts";
import { confinement, rule, SIMPLE, WITH_FILE } from "./tls_rules.ts";
import { addressesIn, entry, HOST, served } from "./tls_service.ts";
import { World } from "./world.ts";

const [A, B, C] = ["10.1.0.1", "10.2.0.1", "10.3.0.1"] as const;
const OTHER = entry("10.9.0.1", "other", ["other.pay.test"]);
/** The default of `push.stagePause`, by which istiod may lag. */
const PAUSE = 2000;

function onPort(number: number, address: string, name = "pay"): IstioObject {
  return entry(address, name, [HOST], { ports: [{ number, name: "http", protocol: "HTTP" }] });
}

/**
 * Starts the receiver. The result collects each write after which the host has lost its entry, or an
 * address in `encrypted` is served although no rule has encrypted the host for `pause` ms.
 */
async function watch({ receiver }: World, encrypted: string[], pause = PAUSE): Promise<string[]> {
  const faults: string[] = [];
  let hadEntry = false;
  let encryptsSince = Infinity;
  receiver.onWrite = (objects, write) => {
    const ports = objects.find(({ spec }) => spec.hosts?.includes(HOST))?.spec.ports;
    if (hadEntry && ports === undefined) faults.push(`no entry after ${write}`);
    hadEntry = ports !== undefined;
    const encrypts = objects.some(({ spec }) => spec.host === HOST && originatedBy(spec, 80));
    encryptsSince = encrypts ? Math.min(encryptsSince, performance.now()) : Infinity;
    if (performance.now() >= encryptsSince + pause) return;
    const exposed = addressesIn(objects).filter((address) => encrypted.includes(address));
    faults.push(...exposed.map((address) => `${address} lacks TLS after ${write}`));
  };
  if (receiver instanceof Single) receiver.Client = IstiodReader;
  await receiver.start();
  return faults;
}

async function retire(world: World, name: string, site: SiteStream): Promise<void> {
  site.leave();
  await world.time.sleep(100);
  await world.receiver.forget(name);
}

async function duringOutage({ cluster, time }: World, act: () => unknown): Promise<void> {
  const unavailable = () => Promise.resolve(jsonResponse(503, { message: "it restarts" }));
  using _ = stub(cluster, "send", unavailable);
  await act();
  await time.sleep(20_000);
}

for (const kind of ["single", "replica", "unreplicated"] as const) {
  fullTest(`${kind}: an entry has no endpoints while a filter hides its TLS rule`, async () => {
    await using world = new World(kind);
    // Over `xds://`, an edit of a filter has no stages, and the entry only waits for the rule's ACK.
    const faults = await watch(world, [A], kind === "single" ? 0 : PAUSE);
    const labels = { tier: "web" };
    const file = [{ ...entry(A), labels }, rule(SIMPLE), { ...OTHER, labels }];
    await world.connect("a", file);
    assertEquals(await served(world), [A]);
    // A replica ends its streams when its filter changes.
    const servedTo = async (...peers: object[]): Promise<string[]> => {
      world.receiver.process.configure({}, [], { peers });
      await served(world);
      await world.connect("a", file);
      return await served(world);
    };
    assertEquals([await servedTo({ match: {}, labels }), faults], [[], []]);
    assertEquals([await servedTo(), faults], [[A], []]);
  });

  for (const name of ["pay", "old"]) {
    fullTest(`${kind}: the host of a retired site's service ${name} gains TLS`, async () => {
      await using world = new World(kind);
      const faults = await watch(world, [B]);
      const retired = await world.connect("a", [entry(A, name)]);
      await world.connect("b", [entry(B), rule(SIMPLE)]);
      assertEquals(await served(world), [A]);
      await retire(world, "a", retired);
      assertEquals([await served(world), faults], [[B], []]);
    });
  }

  fullTest(`${kind}: a host keeps its entry if its last member may not have its rule`, async () => {
    await using world = new World(kind, "merge", confinement(["*.pay.test", HOST]));
    const faults = await watch(world, [A, B]);
    const owner = await world.connect("a", [entry(A), rule(SIMPLE), OTHER]);
    await served(world);
    const heir = await world.connect("b", [entry(B), rule(WITH_FILE)]);
    assertEquals(await served(world), [A, B]);
    await world.publish(owner, [OTHER]);
    assertEquals([(await served(world)).includes(A), faults], [false, []]);
    await world.publish(heir, [entry(B), rule(SIMPLE)]);
    assertEquals([await served(world), faults], [[B], []]);
  });

  for (const isOffline of [false, true]) {
    const title = `${kind}, ${isOffline ? "offline" : "connected"}`;
    fullTest(`${title}: an outvoted member with TLS stays out when its port returns`, async () => {
      await using world = new World(kind, "merge");
      const faults = await watch(world, [C]);
      const owner = await world.connect("a", [entry(A), rule(SIMPLE)]);
      await served(world);
      const second = await world.connect("b", [entry(B), rule(SIMPLE)]);
      const outvoted = await world.connect("c", [entry(C), rule(SIMPLE)]);
      assertEquals(await served(world), [A, B, C]);
      if (isOffline) outvoted.leave();
      const edit = async (port: number, ...rules: IstioObject[]): Promise<string[]> => {
        await world.publish(second, [onPort(port, B), ...rules]);
        await world.publish(owner, [onPort(port, A), ...rules]);
        return await served(world);
      };
      assertEquals(await edit(81, rule(SIMPLE)), [A, B]);
      assertEquals(await edit(81), [A, B]);
      assertEquals([await edit(80), faults], [[A, B], []]);
    });
  }
}

const SERVICES = {
  plaintext: [[], []],
  "TLS": [[rule(SIMPLE)], [rule(SIMPLE)]],
  "new TLS": [[], [rule(SIMPLE)]],
} satisfies Record<string, [IstioObject[], IstioObject[]]>;

for (const [encryption, [oldRules, newRules]] of Object.entries(SERVICES)) {
  for (const name of ["pay", "old"]) {
    const title = `unreplicated, ${encryption}, ${name}: a retired site's endpoints go`;
    const start = async (world: World) => {
      const faults = await watch(world, newRules.length > 0 ? [B] : []);
      const retired = await world.connect("a", [entry(A, name), ...oldRules]);
      await world.connect("b", [entry(B), ...newRules]);
      assertEquals(await served(world), [A]);
      return { faults, retired };
    };

    fullTest(`${title} while the next owner's entry is denied`, async () => {
      await using world = new World("unreplicated");
      const { faults, retired } = await start(world);
      world.receiver.deniedText = B;
      await retire(world, "a", retired);
      assertEquals([await served(world), faults], [[], []]);
      world.receiver.deniedText = undefined;
      assertEquals([await served(world), faults], [[B], []]);
    });

    fullTest(`${title} as soon as an outage ends`, async () => {
      await using world = new World("unreplicated");
      const { faults, retired } = await start(world);
      await duringOutage(world, () => retire(world, "a", retired));
      assertEquals((await served(world)).includes(A), false);
      await world.time.sleep(RECOVERY_TIME);
      assertEquals([await served(world), faults], [[B], []]);
    });

    fullTest(
      `unreplicated, ${encryption}, ${name}: a host passes on during an outage`,
      async () => {
        await using world = new World("unreplicated");
        const { faults, retired } = await start(world);
        await duringOutage(world, () => retired.publish([OTHER]));
        await world.time.sleep(RECOVERY_TIME);
        assertEquals([await served(world), faults], [[B], []]);
      },
    );
  }
}

// timing: none
/**
 * Tests `merge: endpoints`: a receiver serves istiod one entry for a host that several edges share.
 */
import { assert, assertEquals } from "@std/assert";
import { interopTest } from "./lib/binaries.ts";
import { edge, receiving } from "./lib/edges.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace, type ServiceConfig } from "./lib/pinnace.ts";
import { simple } from "./lib/services.ts";
import { A, B, runScenarios } from "./kubernetes/scenario.ts";
import { KUBE_PEERS } from "./lib/kube.ts";

const HOST = "orders.example.com";

/** Returns one site's copy of the shared service. */
function orders(namespace: string, ...addresses: readonly string[]): ServiceConfig {
  return {
    ...simple("orders", "10.0.0.0"),
    namespace,
    hosts: [HOST],
    endpoints: addresses.map((address) => ({ address })),
  };
}

interface Endpoint {
  readonly address: string;
  readonly labels?: Readonly<Record<string, string>>;
}

async function entriesIn(istiod: Istiod) {
  const entries = (await istiod.allObjects()).filter(({ kind }) => kind === "ServiceEntry");
  return new Map(entries.map((one) => [`${one.metadata.namespace}/${one.metadata.name}`, one]));
}

/**
 * Waits until istiod has exactly `wanted`, which maps `namespace/name` to `address@source`
 * endpoints.
 */
function holds(
  istiod: Istiod,
  wanted: Readonly<Record<string, readonly string[]>>,
): Promise<unknown> {
  return istiod.process.expect(`istiod has ${JSON.stringify(wanted)}`, async () => {
    const held = Array.from(await entriesIn(istiod), ([name, { spec }]) => {
      const { endpoints } = spec as { endpoints: readonly Endpoint[] };
      const texts = endpoints.map(({ address, labels }) => {
        const source = labels?.["pinnace-source"];
        return source === undefined ? address : `${address}@${source}`;
      });
      return [name, texts];
    });
    assertEquals(Object.fromEntries(held), wanted);
    return true;
  });
}

/** Returns the messages of the host conflict findings. */
async function hostConflicts(receiver: Pinnace): Promise<readonly string[]> {
  const { findings } = await receiver.status() as {
    findings: readonly { rule: string; message: string }[];
  };
  return findings.filter(({ rule }) => rule === "receive/contested-host")
    .map(({ message }) => message);
}

/** Waits until the named source is in this state. */
function waitForState(receiver: Pinnace, name: string, state: string): Promise<unknown> {
  return receiver.process.expect(`${name} is ${state}`, async () => {
    const { sources } = await receiver.status() as {
      sources: readonly { name: string; state: string }[];
    };
    assertEquals(sources.find((source) => source.name === name)?.state, state);
    return true;
  });
}

interopTest(
  "merge: serves one entry that follows the endpoints of both edges",
  ["istiod"],
  async () => {
    const { config, dialled } = receiving("127.0.0.1", { merge: "endpoints", keep: "2s" });
    await using receiver = await Pinnace.start(config);
    await using a = await Pinnace.start(edge("edge-a", dialled, [orders("a", "10.1.0.1")]));
    await waitForState(receiver, "edge-a", "connected");
    await using istiod = await Istiod.start(receiver.address);
    await holds(istiod, { "a/orders": ["10.1.0.1"] });

    // The second edge connects, changes its endpoints, then switches to ports that cannot be
    // merged.
    const both = [orders("b", "10.2.0.1", "10.2.0.2")];
    await using b = await Pinnace.start(edge("edge-b", dialled, both));
    await holds(istiod, { "a/orders": ["10.1.0.1@edge-a", "10.2.0.1@edge-b", "10.2.0.2@edge-b"] });
    assertEquals(await hostConflicts(receiver), []);
    await b.write(edge("edge-b", dialled, [orders("b", "10.2.0.2")]));
    await holds(istiod, { "a/orders": ["10.1.0.1@edge-a", "10.2.0.2@edge-b"] });
    const other = { ...orders("b", "10.2.0.2"), ports: ["99/TCP"], addresses: [] };
    await b.write(edge("edge-b", dialled, [other]));
    await b.process.expect(
      "the edge learns that its change is blocked",
      async () => /b\/orders.*belongs to another/.test(JSON.stringify((await b.status()).blocked)),
    );
    await holds(istiod, { "a/orders": ["10.1.0.1@edge-a", "10.2.0.2@edge-b"] });
    await b.write(edge("edge-b", dialled, [orders("b", "10.2.0.2")]));
    await holds(istiod, { "a/orders": ["10.1.0.1@edge-a", "10.2.0.2@edge-b"] });

    // The first edge expires, so the second edge's entry is served under its own name.
    await a.stop();
    await holds(istiod, { "b/orders": ["10.2.0.2"] });
    await a.run();
    await holds(istiod, { "b/orders": ["10.2.0.2@edge-b", "10.1.0.1@edge-a"] });
  },
);

interopTest(
  "merge: the merged entry keeps its name and version across a receiver crash",
  ["istiod"],
  async () => {
    const { config, dialled } = receiving("127.0.0.1", { merge: "endpoints" });
    await using receiver = await Pinnace.start(config);
    await using b = await Pinnace.start(edge("edge-b", dialled, [orders("b", "10.2.0.1")]));
    await waitForState(receiver, "edge-b", "connected");
    await using a = await Pinnace.start(edge("edge-a", dialled, [orders("a", "10.1.0.1")]));
    await using istiod = await Istiod.start(receiver.address);
    const merged = { "b/orders": ["10.2.0.1@edge-b", "10.1.0.1@edge-a"] };
    await holds(istiod, merged);
    const { resourceVersion } = (await istiod.objects()).get("b/orders")!.metadata;

    await a.stop();
    await b.stop();
    await receiver.kill();
    await receiver.run();
    await using fresh = await Istiod.start(receiver.address);
    await holds(fresh, merged);
    assertEquals(
      (await fresh.objects()).get("b/orders")!.metadata.resourceVersion,
      resourceVersion,
    );

    // Merging still works after the restart: the second edge's change appears in the first one's
    // entry.
    await a.write(edge("edge-a", dialled, [orders("a", "10.1.0.9")]));
    await a.run();
    await holds(fresh, { "b/orders": ["10.2.0.1@edge-b", "10.1.0.9@edge-a"] });
  },
);

interopTest(
  "merge: a restricted edge cannot add endpoints to an entry in another namespace",
  ["istiod"],
  async () => {
    const from = [{ source: "edge-b", namespaces: ["b"] }, "edge-a"];
    const { config, dialled } = receiving("127.0.0.1", {
      merge: "endpoints",
      from,
      expect: ["edge-b"],
    });
    await using receiver = await Pinnace.start(config);
    await using b = await Pinnace.start(edge("edge-b", dialled, [orders("b", "10.6.6.6")]));
    await using istiod = await Istiod.start(receiver.address);
    await holds(istiod, { "b/orders": ["10.6.6.6"] });
    await using a = await Pinnace.start(edge("edge-a", dialled, [orders("a", "10.1.0.1")]));
    await holds(istiod, { "a/orders": ["10.1.0.1"] });
    const [message] = await hostConflicts(receiver);
    assert(message?.includes("may not write to namespace a"), message);
    await b.write(edge("edge-b", dialled, [orders("b", "10.6.6.7")]));
    await a.write(edge("edge-a", dialled, [orders("a", "10.1.0.2")]));
    await holds(istiod, { "a/orders": ["10.1.0.2"] });
    await a.write(edge("edge-a", dialled, []));
    await holds(istiod, { "b/orders": ["10.6.6.7"] });
  },
);

interopTest(
  "merge: sites share one file, and an absent owner is withdrawn",
  ["istiod"],
  async () => {
    const confined = { confined: true, namespaces: ["shop"] };
    const from = [{ source: "s3", ...confined }, { source: "*", ...confined, hosts: [HOST] }];
    const receive = {
      merge: "endpoints",
      mergeSameName: true,
      warmup: "0s",
      from,
      serviceRanges: ["10.96.0.0/16"],
    };
    const { config, dialled } = receiving("127.0.0.1", receive);
    const file = (port: string) =>
      edge("s${N}", dialled, [{
        name: "orders",
        namespace: "${TEAM:-shop}",
        hosts: [HOST],
        addresses: [],
        ports: [port, "5432/TCP"],
        endpoints: [{ address: "10.${N}.0.1", locality: "eu/s${N}", labels: { version: "v1" } }],
        split: { v1: 100 },
      }]);
    const start = (N: string) => Pinnace.start(file("80/HTTP"), { env: { N } });
    const succeeds = async (site: Pinnace, ...args: string[]) => {
      const { code, out, err } = await site.command(args);
      assertEquals(code, 0, out + err);
    };
    const isBlocked = (site: Pinnace, why: RegExp) =>
      site.process.expect(
        `${why}`,
        async () => why.test(JSON.stringify((await site.status()).blocked)),
      );
    await using receiver = await Pinnace.start(config);
    const findings = async () => (await receiver.status()).findings.map(({ rule }) => rule);
    await using owner = await start("1");
    await using istiod = await Istiod.start(receiver.address);
    await holds(istiod, { "shop/orders": ["10.1.0.1"] });
    await using joiner = await start("2");
    const both = { "shop/orders": ["10.1.0.1@s1", "10.2.0.1@s2"] };
    await holds(istiod, both);
    const spec = async () => (await entriesIn(istiod)).get("shop/orders")!.spec;
    assertEquals((await spec()).endpoints.map(({ locality }) => locality), ["eu/s1", "eu/s2"]);
    await succeeds(joiner, "check");
    assertEquals(await findings(), []);

    await owner.write(file("81/HTTP"));
    await isBlocked(owner, /only 1 of its 2 sites/);
    await joiner.write(file("81/HTTP"));
    await succeeds(joiner, "status", "--wait");
    await istiod.process.expect("the new port", async () => (await spec()).ports[0].number === 81);
    await holds(istiod, both);

    await owner.kill();
    const { snapshot } = await receiver.status();
    assertEquals((await receiver.snapshots("pin", snapshot.id)).code, 0);
    await receiver.write({ ...config, receive: { ...config.receive, withdrawAfter: "5s" } });
    await using ungranted = await start("3");
    await isBlocked(ungranted, /belongs to another owner.*hosts/);
    await holds(istiod, { "shop/orders": ["10.2.0.1@s2"] });
    assertEquals(await findings(), ["receive/withdrawn"]);
    await owner.run();
    await holds(istiod, both);
    assertEquals(await findings(), []);
  },
);

interopTest(
  "merge: a single receiver writes a shared host to its cluster",
  KUBE_PEERS,
  (t) =>
    runScenarios(t, {
      "a site without a grant does not join the receiver's later entry": async (s) => {
        const from = [{ source: "*", confined: true, namespaces: [s.name] }];
        const receiver = await s.receiver("later", {
          sinks: [await s.sink({}, { replicated: false })],
          receive: { merge: "endpoints", mergeSameName: true, warmup: "0s", from },
        });
        const services = (
          address: string,
        ) => [s.service("pos", address, { hosts: ["pos.service.consul"], ports: ["80/HTTP"] })];
        await s.start({ instance: "a", sinks: [receiver.sink], services: services(A) });
        await s.holds({ pos: A });
        await receiver.edit({ services: services(B) });
        await s.holds({ pos: B });
      },
      "equal names, also on one address": async (s) => {
        const grants = { confined: true, namespaces: [s.name], hosts: [s.host("pos")] };
        const receiver = await s.receiver("hq", {
          sinks: [await s.sink({}, { replicated: false })],
          receive: {
            merge: "endpoints",
            mergeSameName: true,
            withdrawAfter: "5s",
            warmup: "0s",
            from: [{ source: "*", ...grants }],
          },
        });
        const services = (
          address: string,
        ) => [s.service("pos", A, { ports: ["80/HTTP"], endpoints: [address] })];
        const site = (instance: string, address: string) =>
          s.start({ instance, sinks: [receiver.sink], services: services(address) });
        const owner = await site("a", A);
        await s.holds({ pos: A });
        const joiner = await site("b", B);
        await joiner.synced();
        const inline = async () =>
          (await s.entry("pos")).spec.endpoints?.map(({ address }) => address);
        await receiver.eventually("both are served", inline, [A, B]);

        // Ambient mode keeps one inline endpoint for each address.
        await joiner.edit({ services: services(`${A}:8080`) });
        await receiver.expect(
          "it selects WorkloadEntries",
          async () => (await s.entry("pos")).spec.workloadSelector,
        );
        assert(
          (await receiver.status()).findings.some(({ rule }) => rule === "receive/same-address"),
        );
        await joiner.edit({ services: services(B) });
        await owner.stop();
        await s.holds({ pos: B });
        await owner.start();
        await receiver.eventually("the owner is restored", inline, [A, B]);
      },
    }),
);

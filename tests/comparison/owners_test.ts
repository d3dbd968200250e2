/** Whose objects are served when several sites have one template, or want one host. */
import { assert, assertEquals } from "@std/assert";
import { SHARED_ADDRESS_ANNOTATION } from "../../lib/base/model/registry_annotation.ts";
import { IstiodReader } from "./readers.ts";
import type { IstioObject, SiteStream } from "./streams.ts";
import { World } from "./world.ts";

const HOST = "pos.example.org";

/** `versions` maps the last byte of each address to its version. */
function entry(versions: Record<number, string>, name = "pos", port = 80): IstioObject {
  const endpoints = Object.entries(versions)
    .map(([byte, version]) => ({ address: `10.200.0.${byte}`, labels: { version } }));
  const ports = [{ number: port, name: "http", protocol: "HTTP" }];
  const spec = { hosts: [HOST], ports, resolution: "STATIC", endpoints };
  return { kind: "ServiceEntry", name: `shop/${name}`, spec };
}

function rule(versions: readonly string[], name = "pos"): IstioObject {
  const subsets = versions.map((version) => ({ name: version, labels: { version } }));
  return { kind: "DestinationRule", name: `shop/${name}`, spec: { host: HOST, subsets } };
}

function route(versions: readonly string[], name = "pos"): IstioObject {
  const route = versions.map((subset) => ({ destination: { host: HOST, subset }, weight: 50 }));
  const spec = { hosts: [HOST], http: [{ route }] };
  return { kind: "VirtualService", name: `shop/${name}`, spec };
}

function split(versions: readonly string[], name = "pos"): IstioObject[] {
  return [rule(versions, name), route(versions, name)];
}

/** Other services of a site, so that the guard holds no removal. */
function others(site: string): IstioObject[] {
  return [1, 2, 3, 4].map((at) => {
    const { kind, name, spec } = entry({ 99: "v1" }, `${site}${at}`);
    return { kind, name, spec: { ...spec, hosts: [`${site}${at}.example.org`] } };
  });
}

class Sites extends World {
  readonly #streams = new Map<string, SiteStream>();

  /** Connects the site if it is not connected. */
  async send(site: string, objects: readonly IstioObject[]): Promise<void> {
    const all = [...others(site), ...objects];
    const stream = this.#streams.get(site);
    if (stream === undefined) this.#streams.set(site, await this.connect(site, all));
    else await this.publish(stream, all);
    await this.time.sleep(2000);
    const isStaged = () =>
      this.#streams.get(site)!.blocks.listed.some(({ code }) => code === "staged");
    for (let waited = 0; isStaged(); waited += 250) {
      assert(waited < 60_000, "the stages do not end");
      await this.time.sleep(250);
    }
    await this.time.sleep(500);
  }

  async disconnect(site: string): Promise<void> {
    this.#streams.get(site)!.leave();
    this.#streams.delete(site);
    await this.time.sleep(2000);
  }

  blocked(site: string): string[] {
    return this.#streams.get(site)!.blocks.listed.map(({ kind }) => kind).sort();
  }

  /** Describes each object for the host: its owner, and its endpoints, subsets or routed subsets. */
  async served(): Promise<string[]> {
    const all = await this.receiver.objects();
    const selectedBy = (id: string) =>
      all.map(({ spec }) => spec).filter(({ labels }) => labels?.["pinnace-entry"] === id);
    return all.filter(({ spec }) => (spec.host ?? spec.hosts?.[0]) === HOST).map((one) => {
      const { endpoints, workloadSelector, subsets, http } = one.spec;
      const id = workloadSelector?.labels["pinnace-entry"];
      const parts = subsets?.map(({ name }) => name) ??
        http?.[0].route.map(({ destination }) => destination.subset) ??
        (id ? selectedBy(id) : endpoints).map(({ address }) => address.split(".")[3]);
      return `${one.kind} of ${one.owner}: ${parts.sort()}`;
    }).sort();
  }
}

function test(
  title: string,
  modes: readonly ("separate" | "merge")[],
  run: (sites: Sites) => Promise<void>,
): void {
  for (const kind of ["single", "replica"] as const) {
    for (const mode of modes) {
      Deno.test(`${kind} receiver, ${mode}: ${title}`, async () => {
        await using sites = new Sites(kind, mode);
        await sites.receiver.start();
        await run(sites);
      });
    }
  }
}

const SEPARATE = ["separate"] as const;
const BOTH = ["separate", "merge"] as const;

const V1 = entry({ 1: "v1" });
const TWO_VERSIONS = entry({ 1: "v1", 2: "v2" });

for (const port of [80, 81]) {
  const title = `a site whose copy of an entry changes, with port ${port}, gets no split`;
  test(title, SEPARATE, async (sites) => {
    await sites.send("a", [V1]);
    await sites.send("b", [V1]);
    await sites.send("b", [entry({ 2: "v2", 3: "v3" }, "pos", port), ...split(["v2", "v3"])]);
    assertEquals(await sites.served(), ["ServiceEntry of a: 1"]);
    assertEquals(sites.blocked("b"), ["DestinationRule", "ServiceEntry", "VirtualService"]);
    await sites.send("a", []);
    assertEquals(await sites.served(), [
      "DestinationRule of b: v2,v3",
      "ServiceEntry of b: 2,3",
      "VirtualService of b: v2,v3",
    ]);
  });
}

test(
  "a site has rights to rules only while its entry has not lost the host",
  BOTH,
  async (sites) => {
    const withRules = [
      "DestinationRule of b: v1",
      "ServiceEntry of a: 1",
      "VirtualService of b: v1",
    ];
    await sites.send("a", [V1]);
    await sites.send("b", split(["v1"], "other"));
    assertEquals(await sites.served(), withRules);
    await sites.send("b", [entry({ 2: "v1" }, "other", 81), ...split(["v1"], "other")]);
    assertEquals(await sites.served(), ["ServiceEntry of a: 1"]);
    await sites.send("b", split(["v1"], "other"));
    assertEquals(await sites.served(), withRules);
  },
);

test(
  "a site that loses one host keeps its rule for the winner's other host",
  BOTH,
  async (sites) => {
    const withHosts = (one: IstioObject, hosts: string[]) => ({
      ...one,
      spec: { ...one.spec, hosts },
    });
    await sites.send("a", [withHosts(V1, [HOST, "till.example.org"])]);
    await sites.send("b", [
      withHosts(entry({ 2: "v1" }, "till"), ["till.example.org"]),
      rule(["v1"]),
    ]);
    assertEquals(await sites.served(), ["DestinationRule of b: v1", "ServiceEntry of a: 1"]);
  },
);

for (const isOffline of [false, true]) {
  const state = isOffline ? "disconnected" : "connected";
  test(
    `the split of a ${state} site goes when the owner's entry changes`,
    SEPARATE,
    async (sites) => {
      await sites.send("a", [V1]);
      await sites.send("b", [V1, ...split(["v1"])]);
      if (isOffline) await sites.disconnect("b");
      await sites.send("a", [entry({ 2: "v2" })]);
      assertEquals(await sites.served(), ["ServiceEntry of a: 2"]);
    },
  );

  test(`the owner's copy replaces the split of a ${state} loser`, SEPARATE, async (sites) => {
    await sites.send("a", [V1]);
    await sites.send("b", [V1, ...split(["v1"])]);
    await sites.send("a", [V1, ...split(["v1"])]);
    if (isOffline) await sites.disconnect("b");
    await sites.send("a", [entry({ 2: "v1" }), ...split(["v1"])]);
    assertEquals(await sites.served(), [
      "DestinationRule of a: v1",
      "ServiceEntry of a: 2",
      "VirtualService of a: v1",
    ]);
  });

  test(
    `identical objects pass to a ${state} site before a differing one`,
    SEPARATE,
    async (sites) => {
      await sites.send("a", [V1, ...split(["v1"])]);
      await sites.send("c", [entry({ 3: "v3" }), ...split(["v3"])]);
      await sites.send("b", [V1, ...split(["v1"])]);
      if (isOffline) await sites.disconnect("b");
      await sites.send("a", []);
      assertEquals(await sites.served(), [
        "DestinationRule of b: v1",
        "ServiceEntry of b: 1",
        "VirtualService of b: v1",
      ]);
    },
  );

  for (const first of ["a", "b"]) {
    test(
      `a ${state} site keeps no route from ${first} to a subset that has ended`,
      SEPARATE,
      async (sites) => {
        await sites.send("a", [TWO_VERSIONS, rule(["v1", "v2"])]);
        for (const site of [first, "b", "a"]) {
          await sites.send(site, [TWO_VERSIONS, ...split(["v1", "v2"])]);
        }
        if (isOffline) {
          await sites.disconnect("b");
        }
        await sites.send("a", [TWO_VERSIONS, rule(["v2"])]);
        assertEquals(await sites.served(), ["DestinationRule of a: v2", "ServiceEntry of a: 1,2"]);
        await sites.send("b", [TWO_VERSIONS, ...split(["v1", "v2"])]);
        assertEquals(sites.blocked("b"), ["DestinationRule", "VirtualService"]);
        await sites.send("a", [TWO_VERSIONS, rule(["v1", "v2"])]);
        assertEquals((await sites.served()).at(-1), "VirtualService of b: v1,v2");
      },
    );
  }

  test(
    `a split that ends with its endpoints does not pass to a ${state} site`,
    SEPARATE,
    async (sites) => {
      for (const site of ["a", "b"]) await sites.send(site, [TWO_VERSIONS, ...split(["v1", "v2"])]);
      if (isOffline) await sites.disconnect("b");
      await sites.send("a", [entry({ 2: "v2" })]);
      assertEquals(await sites.served(), ["ServiceEntry of a: 2"]);
    },
  );
}

for (const kind of ["single", "replica"] as const) {
  for (const mode of BOTH) {
    Deno.test(`${kind} receiver, ${mode}: a refused entry for another's host takes its rules along`, async () => {
      const from = [{ source: "*", endpointRanges: ["10.200.0.0/25"] }];
      await using sites = new Sites(kind, mode, { from });
      await sites.receiver.start();
      const refused = entry({ 200: "v1" }, "other");
      await sites.send("b", [refused, rule(["v1"], "other")]);
      await sites.send("a", [V1]);
      assertEquals(await sites.served(), ["ServiceEntry of a: 1"]);
      await sites.send("b", [refused, rule(["v2"], "other")]);
      assertEquals(await sites.served(), ["ServiceEntry of a: 1"]);
      assertEquals(sites.blocked("b"), ["DestinationRule", "ServiceEntry"]);
      await sites.send("b", [rule(["v2"], "other")]);
      assertEquals(await sites.served(), ["DestinationRule of b: v2", "ServiceEntry of a: 1"]);
      await sites.send("b", [refused, rule(["v2"], "other")]);
      assertEquals(await sites.served(), ["ServiceEntry of a: 1"]);
    });
  }
}

test(
  "a route that its site has sent without its subset is served, and not rewritten",
  SEPARATE,
  async (sites) => {
    await sites.send("a", [V1, rule(["v1"])]);
    await sites.send("b", [rule(["v2"]), route(["v3"])]);
    const { activity } = sites.receiver;
    await sites.time.sleep(15_000);
    assertEquals(sites.receiver.activity, activity);
    assertEquals((await sites.served()).at(-1), "VirtualService of b: v3");
  },
);

test(
  "a split that its first site removes passes unchanged to a disconnected one",
  SEPARATE,
  async (sites) => {
    for (const site of ["a", "b"]) await sites.send(site, [TWO_VERSIONS, ...split(["v1", "v2"])]);
    await sites.disconnect("b");
    await sites.send("a", [TWO_VERSIONS]);
    assertEquals(await sites.served(), [
      "DestinationRule of b: v1,v2",
      "ServiceEntry of a: 1,2",
      "VirtualService of b: v1,v2",
    ]);
  },
);

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind} receiver: a route does not pass to a site while a stage keeps its subset`, async () => {
    await using sites = new Sites(kind);
    await sites.receiver.start();
    for (const site of ["a", "b"]) await sites.send(site, [TWO_VERSIONS, ...split(["v1", "v2"])]);
    const owners = new Set<string | undefined>();
    sites.receiver.onWrite = (objects) => {
      for (const { owner } of objects.filter(({ kind }) => kind === "VirtualService")) {
        owners.add(owner);
      }
    };
    await sites.send("a", [TWO_VERSIONS, rule(["v2"])]);
    assertEquals(await sites.served(), ["DestinationRule of a: v2", "ServiceEntry of a: 1,2"]);
    assertEquals(owners.has("b"), false);
  });
}

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind} receiver: a member that makes the owner's edit is told of no conflict`, async () => {
    await using world = new World(kind, "merge");
    if (kind === "single") world.receiver.Client = IstiodReader;
    await world.receiver.start();
    const fileOf = (
      site: string,
      byte: number,
      version: string,
    ) => [...others(site), entry({ [byte]: version }), ...split([version])];
    const owner = await world.connect("a", fileOf("a", 1, "v1"));
    const member = await world.connect("b", fileOf("b", 2, "v1"));
    await world.time.sleep(2000);
    await world.publish(owner, fileOf("a", 3, "v2"));
    await world.publish(member, fileOf("b", 4, "v2"));
    const codes = new Set<string>();
    for (let waited = 0; waited < 25_000; waited += 100) {
      for (const { code } of member.blocks.listed) codes.add(code);
      await world.time.sleep(100);
    }
    // A single receiver accepts an edit before its stages.
    assertEquals([...codes], kind === "replica" ? ["staged"] : []);
    assertEquals(member.blocks.listed, []);
  });
}

test("a subset stays while the route of another site's copy uses it", SEPARATE, async (sites) => {
  await sites.send("a", [TWO_VERSIONS, rule(["v1", "v2"])]);
  for (const site of ["b", "a"]) await sites.send(site, [TWO_VERSIONS, ...split(["v1", "v2"])]);
  await sites.send("a", [TWO_VERSIONS, ...split(["v2"])]);
  assertEquals(await sites.served(), [
    "DestinationRule of a: v1,v2",
    "ServiceEntry of a: 1,2",
    "VirtualService of b: v1,v2",
  ]);
  await sites.send("b", [TWO_VERSIONS, ...split(["v2"])]);
  await sites.time.sleep(30_000);
  assertEquals(await sites.served(), [
    "DestinationRule of a: v2",
    "ServiceEntry of a: 1,2",
    "VirtualService of b: v2",
  ]);
});

test("an identical rule stays until its last site removes it", BOTH, async (sites) => {
  for (const site of ["a", "b", "c"]) await sites.send(site, [rule(["v1"])]);
  await sites.send("b", []);
  await sites.disconnect("c");
  await sites.send("a", []);
  assertEquals(await sites.served(), ["DestinationRule of c: v1"]);
  await sites.send("c", []);
  assertEquals(await sites.served(), []);
});

test("identical objects stay when their first site is removed", SEPARATE, async (sites) => {
  for (const site of ["a", "b"]) await sites.send(site, [V1, rule(["v1"])]);
  for (const site of ["a", "b"]) await sites.disconnect(site);
  await sites.receiver.forget("a");
  await sites.time.sleep(2000);
  assertEquals(await sites.served(), ["DestinationRule of b: v1", "ServiceEntry of b: 1"]);
});

test("a renamed entry does not pass to a site with a copy", SEPARATE, async (sites) => {
  for (const site of ["a", "b"]) await sites.send(site, [V1]);
  await sites.disconnect("b");
  await sites.send("a", [entry({ 1: "v1" }, "till")]);
  assertEquals(await sites.served(), ["ServiceEntry of a: 1"]);
});

test(
  "an identical entry with two instances on one address is no conflict",
  SEPARATE,
  async (sites) => {
    const endpoints = [8001, 8002].map((http) => ({ address: "10.200.0.1", ports: { http } }));
    const annotations = { [SHARED_ADDRESS_ANNOTATION]: "true" };
    const twice = { ...V1, annotations, spec: { ...V1.spec, endpoints } };
    for (const site of ["a", "b", "c"]) await sites.send(site, [twice]);
    assertEquals(sites.blocked("b"), []);
    for (const site of ["b", "c"]) await sites.disconnect(site);
    await sites.send("a", []);
    assertEquals(await sites.served(), ["ServiceEntry of b: 1,1"]);
    await sites.send("b", [twice]);
    await sites.send("a", [{ ...twice, spec: { ...twice.spec, endpoints: endpoints.slice(1) } }]);
    assertEquals([sites.blocked("a"), sites.blocked("b")], [["ServiceEntry"], []]);
    await sites.disconnect("a");
    await sites.send("b", []);
    assertEquals(await sites.served(), ["ServiceEntry of c: 1,1"]);
  },
);

test("an object passes to a site that had the edit before its owner", SEPARATE, async (sites) => {
  await sites.send("a", [V1]);
  await sites.send("b", [TWO_VERSIONS]);
  await sites.disconnect("b");
  await sites.send("a", [TWO_VERSIONS]);
  await sites.send("a", []);
  assertEquals(await sites.served(), ["ServiceEntry of b: 1,2"]);
});

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind} receiver: a copy whose edit is refused stays when its first site removes it`, async () => {
    await using sites = new Sites(kind, "separate", {
      from: [{ source: "*", quota: { endpoints: 5 } }],
    });
    await sites.receiver.start();
    for (const site of ["a", "b"]) await sites.send(site, [V1]);
    await sites.send("b", [entry({ 1: "v1", 2: "v1" })]);
    await sites.send("a", []);
    assertEquals(await sites.served(), ["ServiceEntry of b: 1"]);
    assertEquals(sites.blocked("b"), ["ServiceEntry"]);
  });
}

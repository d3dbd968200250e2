/** istiod crashes if a DNS host with `failoverPriority` has its endpoints in several groups. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { dump, load } from "js-yaml";
import { Replica } from "./replica.ts";
import { World } from "./world.ts";

const HOST = "pos.example.org";
const FIELD = "ServiceEntry.endpoints.locality";
const CONFINED = { confined: true, namespaces: ["shop"], hosts: [HOST] };
const GRANTED = { ...CONFINED, fields: [FIELD] };

/** Each endpoint is `name` or `name@locality`, or else an object. */
function entry(endpoints, { name = "shop/pos", ...more } = {}) {
  const spec = {
    hosts: [HOST],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
    resolution: "DNS",
    endpoints: endpoints.map((one) => {
      if (typeof one !== "string") return one;
      const [label, locality] = one.split("@");
      return { address: `${label}.example.net`, ...(locality && { locality }) };
    }),
    ...more,
  };
  return { kind: "ServiceEntry", name, spec };
}

const RULE = {
  kind: "DestinationRule",
  name: "shop/pos",
  spec: {
    host: HOST,
    trafficPolicy: {
      loadBalancer: { localityLbSetting: { failoverPriority: ["tier=first"] } },
      outlierDetection: { maxEjectionPercent: 100 },
    },
  },
};

function endpointsIn(objects) {
  return objects
    .flatMap(({ kind, spec }) => kind === "WorkloadEntry" ? spec : spec.endpoints ?? []);
}

function hasPriorities(objects) {
  return JSON.stringify(objects).includes("failoverPriority");
}

class Mesh extends World {
  /** The writes after which istiod would crash. */
  readonly crashes: string[] = [];

  /** `from` has the grants by source. */
  static async start(kind, mode, from): Promise<Mesh> {
    const mesh = new Mesh(kind, mode, { from: rulesOf(from) });
    if (mesh.receiver instanceof Replica) {
      mesh.receiver.onWrite = (objects, write) => {
        const groups = new Set(endpointsIn(objects).map(({ locality }) => locality));
        if (groups.size > 1 && hasPriorities(objects)) mesh.crashes.push(write);
      };
    }
    await mesh.receiver.start();
    return mesh;
  }

  async served(): Promise<string[]> {
    await this.time.sleep(3000);
    return endpointsIn(await this.receiver.objects())
      .map(({ address, locality }) => address.split(".")[0] + (locality ? `@${locality}` : ""))
      .sort();
  }

  async restart(from): Promise<void> {
    const { process } = this.receiver;
    await process.stop();
    const file = `${process.folder}/pinnace.yaml`;
    const config = load(Deno.readTextFileSync(file));
    config.receive.from = rulesOf(from);
    Deno.writeTextFileSync(file, dump(config));
    Deno.utimeSync(file, 0, 0);
    await this.receiver.start();
  }

  async status() {
    return JSON.parse(await this.receiver.process.admin("GET", "/api/v1/status"));
  }

  async exceeding(): Promise<string[]> {
    const { alerts } = await this.status();
    return alerts.filter(({ kind }) => kind === "exceedsGrants").map(({ subject }) => subject);
  }
}

function rulesOf(from) {
  return Object.entries(from).map(([source, grants]) => ({ source, ...grants }));
}

for (const kind of ["single", "replica"]) {
  for (const mode of ["separate", "merge"]) {
    const test = (title, run) => Deno.test(`${kind} receiver, ${mode}: ${title}`, run);

    test("new DNS endpoints lose their placement until that is granted", async () => {
      await using mesh = await Mesh.start(kind, mode, { a: CONFINED });
      const labels = { "istio-locality": "eu.ams", "topology.istio.io/locality": "eu.ams" };
      const objects = [entry(["a@eu", { address: "b.example.net", network: "far", labels }])];
      let site = await mesh.connect("a", objects);
      assertEquals(await mesh.served(), ["a", "b"]);
      const text = JSON.stringify(await mesh.receiver.objects());
      assertEquals(text.match(/locality|network/g), null);
      assertEquals(site.blocks.size, 0);
      const [{ name, reason, remedy }] = site.blocks.altered;
      assertEquals(name, "shop/pos");
      assertMatch(reason, /label istio-locality "eu.ams", .* locality "eu", network "far" of 2/);
      assert(remedy.includes(FIELD), remedy);
      const fleet = await mesh.receiver.process.admin("GET", "/api/v1/fleet");
      assert(fleet.includes("is served without the label"), fleet);
      const { findings } = await mesh.status();
      assertEquals(findings.filter(({ rule }) => rule === "receive/left-out").length, 1);
      assertEquals(await mesh.exceeding(), []);

      await mesh.restart({ a: CONFINED });
      assertEquals(await mesh.served(), ["a", "b"]);

      await mesh.restart({ a: GRANTED });
      site = await mesh.connect("a", objects);
      assertEquals(await mesh.served(), ["a@eu", "b"]);
      assertEquals(site.blocks.altered, []);
    });

    test("served DNS endpoints keep their localities, but no new one splits them", async () => {
      await using mesh = await Mesh.start(kind, mode, { a: GRANTED });
      await mesh.connect("a", [entry(["a@eu", "b@us"])]);
      const before = await mesh.receiver.objects();
      await mesh.restart({ a: CONFINED });
      const site = await mesh.connect("a", [entry(["a@eu", "b@us"])]);
      assertEquals(await mesh.served(), ["a@eu", "b@us"]);
      assertEquals(await mesh.receiver.objects(), before);
      assertEquals(await mesh.exceeding(), ["a"]);
      const steps = [
        [["a@eu", "b@us", "c@us"], ["a@eu", "b@us", "c"]],
        [["a@eu"], ["a@eu"]],
        [["a@eu", "d@eu"], ["a@eu", "d@eu"]],
        [["a@eu", "e"], ["a", "e"]],
      ];
      for (const [sent, served] of steps) {
        await mesh.publish(site, [entry(sent, { name: "shop/till" })]);
        assertEquals(await mesh.served(), served);
      }
      assertEquals(await mesh.exceeding(), []);
    });

    test("addresses that turn into DNS endpoints are new", async () => {
      await using mesh = await Mesh.start(kind, mode, { a: CONFINED });
      const endpoints = ["eu", "us"].map((locality, at) => ({ address: `1${at}.0.0.1`, locality }));
      const site = await mesh.connect("a", [entry(endpoints, { resolution: "STATIC" })]);
      assertEquals(await mesh.served(), ["10@eu", "11@us"]);
      await mesh.publish(site, [entry(endpoints)]);
      assertEquals(await mesh.served(), ["10", "11"]);
    });

    test("a kept entry gets no localities from a refused edit", async () => {
      await using mesh = await Mesh.start(kind, mode, { a: GRANTED });
      const site = await mesh.connect("a", [entry(["a", "b"]), RULE]);
      const hosts = [HOST, "bank.example.org"];
      await mesh.publish(site, [entry(["a@eu", "c@us"], { hosts }), RULE]);
      assertEquals(await mesh.served(), ["a", "c"]);
      assertEquals(site.blocks.get("ServiceEntry shop/pos").code, "rejected");
      assertEquals(mesh.crashes, []);
    });

    test("a rule with failoverPriority overrides the grant while it lasts", async () => {
      await using mesh = await Mesh.start(kind, mode, { a: GRANTED });
      const placed = entry(["a@eu", "b@us"]);
      const site = await mesh.connect("a", [placed]);
      await mesh.publish(site, [placed, RULE]);
      assertEquals(await mesh.served(), ["a", "b"]);
      assert(hasPriorities(await mesh.receiver.objects()));
      assertMatch(site.blocks.altered[0].reason, /a rule for its host has failoverPriority/);
      await mesh.publish(site, [placed]);
      assertEquals(await mesh.served(), ["a@eu", "b@us"]);
      assertEquals([site.blocks.altered, mesh.crashes], [[], []]);
    });
  }

  for (const [who, grants] of [["granted", GRANTED], ["unconfined", {}]]) {
    const test = (title, run) => Deno.test(`${kind} receiver, ${who} sites: ${title}`, run);

    test("a member's localities do not meet the owner's failoverPriority", async () => {
      await using mesh = await Mesh.start(kind, "merge", { a: grants, b: grants });
      const owner = await mesh.connect("a", [entry(["a"]), RULE]);
      const member = await mesh.connect("b", [entry(["b@us"], { name: "shop/till" })]);
      assertEquals(await mesh.served(), ["a", "b"]);
      assertEquals(member.blocks.altered.map(({ name }) => name), ["shop/till"]);
      assertEquals([owner.blocks.altered, member.blocks.size, mesh.crashes], [[], 0, []]);
    });

    test("no member keeps the owner's rule waiting, even if it is switched off", async () => {
      await using mesh = await Mesh.start(kind, "merge", { a: grants, b: grants, c: grants });
      const owner = await mesh.connect("a", [entry(["a@eu"])]);
      const member = await mesh.connect("b", [entry(["b@us"])]);
      const absent = await mesh.connect("c", [entry(["c@asia"])]);
      assertEquals(await mesh.served(), ["a@eu", "b@us", "c@asia"]);
      absent.leave();
      await mesh.publish(owner, [entry(["a@eu"]), RULE]);
      assertEquals(await mesh.served(), ["a", "b", "c"]);
      assert(hasPriorities(await mesh.receiver.objects()));
      assertEquals([member.blocks.altered.length, owner.blocks.size, mesh.crashes], [1, 0, []]);
    });
  }

  Deno.test(`${kind} receiver: sites never share an entry with DNS_ROUND_ROBIN`, async () => {
    await using mesh = await Mesh.start(kind, "merge", { a: CONFINED, b: CONFINED });
    const owner = await mesh.connect("a", [entry(["a"])]);
    const member = await mesh.connect("b", [entry(["b"])]);
    const resolution = "DNS_ROUND_ROBIN";
    await mesh.publish(member, [entry(["b"], { resolution })]);
    await mesh.publish(owner, [entry(["a"], { resolution })]);
    const served = await mesh.served();
    const isRoundRobin = JSON.stringify(await mesh.receiver.objects()).includes(resolution);
    assertEquals(served, isRoundRobin ? ["a"] : ["a", "b"]);
    assertEquals(member.blocks.get("ServiceEntry shop/pos").code, "conflict");
  });

  Deno.test(`${kind} receiver: a restart keeps the served localities of a shared host`, async () => {
    await using mesh = await Mesh.start(kind, "merge", { a: GRANTED, b: GRANTED });
    await mesh.connect("a", [entry(["a@eu"])]);
    await mesh.connect("b", [entry(["b@us"])]);
    await mesh.restart({ a: CONFINED, b: CONFINED, c: CONFINED });
    await mesh.connect("b", [entry(["b@us"])]);
    await mesh.connect("c", [entry(["c@asia"])]);
    assertEquals(await mesh.served(), ["a@eu", "b@us", "c"]);
    assert((await mesh.exceeding()).includes("b"));
  });
}

for (const kind of ["single", "replica"] as const) {
  Deno.test(`${kind} receiver: a source that has lost its rule gains no localities`, async () => {
    await using mesh = await Mesh.start(kind, "separate", { a: CONFINED });
    const names = Array.from({ length: 30 }, (_, at) => `held${at}`);
    const others = names.map((name) =>
      entry([name], { name: `shop/${name}`, hosts: [`${name}.shop.svc.cluster.local`] })
    );
    await mesh.connect("a", [entry(["a@eu", "b@us"]), ...others]);
    await mesh.restart({ b: CONFINED });
    assertEquals(await mesh.served(), ["a", "b", ...names].sort());
  });
}

for (const kind of ["single", "replica"]) {
  for (const grants of [CONFINED, {}]) {
    const who = grants.confined ? "confined" : "unconfined";
    Deno.test(`${kind} receiver: no ${who} site uses up the sum of weights`, async () => {
      const settings = { from: [{ source: "*", ...grants }], mergeSameName: kind === "replica" };
      await using world = new World(kind, "merge", settings);
      await world.receiver.start();
      for (const name of ["a", "b", "c"]) {
        const endpoints = [{ address: `${name}.example.net`, weight: 2 ** 32 - 1 }];
        const site = await world.connect(name, [entry(endpoints, { name: `shop/${name}` })]);
        assertEquals(site.blocks.size, 0);
      }
      const weights = endpointsIn(await world.receiver.objects()).map(({ weight }) => weight);
      assertEquals(weights, Array(3).fill(weights[0]));
      assert(3 * weights[0] < 2 ** 32, `${weights}`);
    });
  }
}

/** Scenarios for tunnels on replicas, with real connections to the published endpoints. */
import { assertEquals, assertFalse, assertMatch, assertObjectMatch } from "@std/assert";
import type { Fleet } from "../../../lib/base/model/fleet.ts";
import { pinnace } from "../../app/cli/command.ts";
import { processLaunch } from "../../program.ts";
import { onlyInFull } from "../../scale.ts";
import { LEASES } from "../lib/kube_resources.ts";
import type { Instance } from "./instance.ts";
import { ready } from "./replicas.ts";
import { entryRule, LEASE_RULE, type Scenario, type Scenarios } from "./scenario.ts";
import { ask, FIRST_PORT, TunnelWorld } from "./tunnel_world.ts";
import { until } from "../lib/wait.ts";
import { Istiod } from "../lib/istiod.ts";
import { MeshProxy } from "../lib/mesh_proxy.ts";

async function tunnelIn(replica: Instance): Promise<Fleet["sites"][0]["tunnel"]> {
  const { sites }: Fleet = JSON.parse((await replica.running.get("/api/v1/fleet")).text);
  return sites[0]?.tunnel;
}

async function recordsOf(s: Scenario, role: string): Promise<Record<string, unknown>[]> {
  return (await s.kube.list(LEASES, s.name))
    .filter(({ metadata }) => metadata.labels?.["pinnace/lease"] === role)
    .map(({ metadata }) => JSON.parse(metadata.annotations!["pinnace/record"]!));
}

function shows(instance: Instance, pattern: RegExp): Promise<boolean> {
  return instance.expect(`the status has ${pattern}`, async () => {
    assertMatch(JSON.stringify(await instance.status()), pattern);
    return true;
  });
}

function fleetShows(replica: Instance, pattern: RegExp): Promise<boolean> {
  return replica.expect(
    `the fleet has ${pattern}`,
    async () => pattern.test((await replica.running.get("/api/v1/fleet")).text),
  );
}

/** Turns on the connection log of a running replica. `connect` gets an answer of one byte. */
async function assertLogsConnections(
  replica: Instance,
  site: string,
  connect: () => Promise<unknown>,
): Promise<void> {
  replica.running.logsConnections = true;
  await replica.write({});
  const line = await replica.expect("a connection is logged", async () => {
    await connect();
    return replica.running.process.text.find((line) => line.includes("connection ended"));
  });
  assertObjectMatch(JSON.parse(line), { site, bytesFromSite: 1, outcome: "closed" });
  assertMatch(JSON.parse(line).client, /^127\.[\d.]+:\d+$/);
}

const QUICK: Scenarios = {
  async "tunnels: the first replica to start removes a dead one's endpoints"(s) {
    const world = await TunnelWorld.create(s);
    const one = await world.pod(1, {}, processLaunch());
    const site = await world.site("a", { config: one, tunnel: one }, [
      await world.service("db", "x", "y"),
    ]);
    await world.serves(one, "db", "x@1", "y@1");
    await site.synced();
    const before = await world.endpoints("db");
    await one.running.end("SIGKILL");

    const plain = await world.pod(2, { tunnel: false });
    site.balancer.moveTo({ config: plain, tunnel: plain });
    await world.serves(plain, "db");
    assertFalse((await world.dump()).includes(one.address));
    assertMatch((await tunnelIn(plain))!.lastError!.message, /pod-1 has stopped/);

    const reused = await world.pod(1);
    await world.site("b", { config: reused, tunnel: reused }, [await world.service("other", "b")]);
    await world.serves(reused, "other", "b@1");
    assertEquals(await Promise.all(before.map(ask)), ["failed", "failed"]);
  },

  async "tunnels: endpoints follow the tunnel without the stream, and a stop hands over"(s) {
    const world = await TunnelWorld.create(s);
    const [one, two] = await Promise.all([world.pod(1), world.pod(2)]);
    const site = await world.site("a", { config: one }, [await world.service("db", "x", "y")]);
    await world.serves(one, "db");
    assertFalse((await world.dump()).includes("127.0.0.1"));
    site.balancer.moveTo({ config: one, tunnel: two });
    await world.serves(two, "db", "x@2", "y@2");
    await site.synced();
    await assertLogsConnections(two, site.source, () => world.answers("db"));
    const before = await world.endpoints("db");
    await one.eventually("the fleet", async () => (await tunnelIn(one))?.state, "up");
    const flags = ["--kubeconfig", await s.kubeconfig(), "--receiver-namespace", s.name];
    const { stdout } = await pinnace("fleet", "--format", "json", ...flags);
    assertEquals(JSON.parse(stdout).sites[0].tunnel.state, "up");

    const writes = await s.writesDuring(async () => {
      site.balancer.moveTo({ tunnel: one });
      await world.serves(one, "db", "x@1", "y@1");
    });
    assertEquals(writes.filter((one) => !one.startsWith("patch db-")), []);

    site.balancer.paths = { tunnel: two };
    await one.stop();
    assertFalse((await world.dump()).includes(one.address));
    await world.serves(two, "db", "x@2", "y@2");
    assertEquals(await world.endpoints("db"), before);
    await two.stop();
    assertEquals(await world.endpoints("db"), []);
  },

  async "tunnels: confined sites share a host, leave it when down, and free their ports"(s) {
    const source = `spiffe://example.org/${s.name}/*`;
    const from = [{
      source,
      namespaces: [s.name],
      confined: true,
      hosts: [s.host("pos"), s.host("spy")],
    }];
    const world = await TunnelWorld.create(s, { merge: "endpoints", withdrawAfter: "5s", from });
    const [one, two] = await Promise.all([world.pod(1), world.pod(2)]);
    const ofA = await world.service("pos", "a");
    const a = await world.site("a", { config: one, tunnel: two }, [ofA]);
    const b = await world.site("b", { config: two, tunnel: two }, [
      await world.service("pos", "b"),
    ]);
    await world.serves(two, "pos", "a@2", "b@2");

    const spy = s.service("spy", `${two.address}:${FIRST_PORT}`, { tunnel: false });
    await a.edit({ services: [ofA, spy] });
    await shows(a, /leads to the receiver's tunnel ports/);
    assertFalse((await one.status()).findings.some(({ rule }) => rule === "receive/same-address"));

    b.balancer.moveTo({ tunnel: two });
    await world.serves(two, "pos", "a@2");
    // A withdrawn site is better than one without a tunnel.
    a.balancer.moveTo({ config: one });
    await world.serves(two, "pos", "b@2");

    await b.stop();
    await world.serves(two, "pos");
    const flags = ["--kubeconfig", await s.kubeconfig(), "--namespace", s.name];
    const { code, stderr } = await pinnace("cluster", "remove", b.source, "--yes", ...flags);
    assertEquals(code, 0, stderr);
    await one.eventually("only the Leases of the other site are in use", async () => [
      (await recordsOf(s, "port")).flatMap(({ site, releasedAt }) => releasedAt ? [] : site),
      (await recordsOf(s, "tunnel")).map(({ source }) => source),
    ], [[a.source], [a.source]]);
  },

  async "tunnels: every replica warns when four fifths of the ports are taken"(s) {
    const world = await TunnelWorld.create(s);
    const config = { tunnel: { ports: `${FIRST_PORT}-${FIRST_PORT + 4}` } };
    const one = await world.pod(1, config);
    const two = await world.pod(2, config);
    const db = await world.service("db", "x", "y", "z");
    const site = await world.site("a", { config: one, tunnel: one }, [db]);
    await world.serves(one, "db", "x@1", "y@1", "z@1");
    assertFalse((await one.status()).findings.some(({ rule }) => rule === "tunnel/ports-low"));
    await site.edit({ services: [db, await world.service("web", "w")] });
    const advice = new RegExp(`tunnel/ports-low.* to ${FIRST_PORT}-${FIRST_PORT + 9},`);
    for (const replica of [one, two]) await shows(replica, advice);
  },

  async "tunnels: older RBAC is explained, and blocked inline endpoints follow"(s) {
    const world = await TunnelWorld.create(s);
    await s.kube.grant(s.limitedUser, [entryRule(), {
      ...LEASE_RULE,
      verbs: ["get", "create", "update"],
    }]);
    const config = { sinks: [await s.limitedSink()], tunnel: { portsPerSite: 2 } };
    const one = await world.pod(1, config);
    const db = await world.service("db", "x", "y", "z");
    const withFirst = (
      count: number,
    ) => [{ ...db, endpoints: (db.endpoints as string[]).slice(0, count) }];
    const site = await world.site("a", { config: one, tunnel: one }, withFirst(2));
    assertMatch((await one.finding("lease-access")).message, /tunnels are off/);
    await shows(site, /may not list and watch Leases/);
    const { stdout } = await pinnace("check", "--config", one.running.config);
    assertMatch(stdout, /grant get, create, update, list,? and watch/);
    assertEquals(await s.entries(), {});

    await s.kube.grant(s.limitedUser, [entryRule(), LEASE_RULE]);
    await world.serves(one, "db", "x@1", "y@1");
    // A replica turns away further tunnels, and so the probe, while its API server is slow.
    const checkSays = (pattern: RegExp) =>
      site.expect(`check says ${pattern}`, async () => {
        assertMatch((await pinnace("check", "--config", site.running.config)).stdout, pattern);
        return true;
      });
    await checkSays(/ok +serving +the receiver has every resource/);
    await site.edit({ services: withFirst(3) });
    await shows(site, /quota of 2/);
    await checkSays(/warning +serving +the receiver refuses .*quota of 2/);
    site.balancer.moveTo({ config: one });
    await s.holds({ db: "" });
    const two = await world.pod(2, config);
    site.balancer.moveTo({ config: one, tunnel: two });
    await world.serves(two, "db", "x@2", "y@2");

    await site.edit({ services: [{ ...db, endpoints: ["127.0.0.9"], tunnel: false }] });
    await s.holds({ db: "127.0.0.9" });
    assertFalse("pinnace/tunnel-placement" in (await s.entry("db")).metadata.annotations!);
  },
};

const SLOW: Scenarios = {
  async "tunnels: a host keeps its entry while it passes to another site"(s) {
    const world = await TunnelWorld.create(s);
    const one = await world.pod(1);
    const paths = { config: one, tunnel: one };
    const a = await world.site("a", paths, [await world.service("pay", "a")]);
    await world.serves(one, "pay", "a@1");
    const b = await world.site("b", paths, [await world.service("pay", "b")]);
    await shows(b, /"conflict"/);
    const { uid } = (await s.entry("pay")).metadata;
    await a.edit({ services: [] });
    await world.serves(one, "pay", "b@1");
    assertEquals((await s.entry("pay")).metadata.uid, uid);

    const renamed = { ...await world.service("till", "c"), hosts: [s.host("pay")] };
    await a.edit({ services: [renamed] });
    await shows(a, /"conflict"/);
    const writes = await s.writesDuring(async () => {
      await b.edit({ services: [] });
      await world.serves(one, "till", "c@1");
      await a.synced();
    });
    assertEquals(
      writes.filter((write) => /^(patch till|delete pay)$/.test(write))[0],
      "patch till",
    );
  },

  async "tunnels: a replica that is cut off from the API server serves until the endpoints move"(
    s,
  ) {
    const world = await TunnelWorld.create(s);
    const { proxy, sink } = await s.proxiedSink();
    const [one, two] = await Promise.all([world.pod(1), world.pod(2, { sinks: [sink] })]);
    const site = await world.site("a", { config: one, tunnel: two }, [
      await world.service("db", "x"),
    ]);
    await world.serves(two, "db", "x@2");
    site.balancer.paths = { config: one, tunnel: one };
    const [before] = await world.endpoints("db");
    const seen = new Set<string>();
    const restore = proxy.fail();
    await until("the tunnel moves", async () => {
      const answers = await world.answers("db");
      seen.add(`${answers}`);
      return seen.has("x@1");
    });
    assertEquals(seen.difference(new Set(["x@1", "x@2"])), new Set());
    assertEquals(await ask(before!), "x");
    assertEquals((await two.running.get("/readyz")).status, 200);

    // Without a second tunnel, the others still remove its endpoints.
    restore();
    site.balancer.moveTo({ config: one, tunnel: two });
    await world.serves(two, "db", "x@2");
    proxy.fail();
    // The Lease's expiry and the time that the edge gets to move can exceed a minute.
    const isEmpty = async () => (await world.answers("db")).length === 0;
    await until("the endpoints are removed", isEmpty, { deadline: 90_000, every: 500 });
  },

  async "tunnels: an edge that restarts during an outage finds the published replica"(s) {
    const world = await TunnelWorld.create(s);
    const { proxy, sink } = await s.proxiedSink();
    const [one, two] = await Promise.all([1, 2].map((at) => world.pod(at, { sinks: [sink] })));
    const site = await world.site("a", { config: one, tunnel: two }, [
      await world.service("db", "x"),
    ]);
    await world.serves(two, "db", "x@2");
    await fleetShows(two, /"digest"/);
    proxy.fail();
    await Promise.all([one, two].map((pod) => pod.behind(/not connected/)));
    await site.stop();
    site.balancer.moveTo({ config: one, tunnel: one });
    await site.start();
    await shows(site, /refused the tunnel: this replica's API server/);
    site.balancer.moveTo({ config: one, tunnel: two });
    await world.serves(two, "db", "x@2");
  },

  async "tunnels: a second box with the same identity takes neither the stream nor the traffic"(s) {
    const world = await TunnelWorld.create(s);
    const [one, two] = await Promise.all([world.pod(1), world.pod(2)]);
    const services = [await world.service("db", "x")];
    const first = await world.site("a", { config: one, tunnel: one }, services);
    await world.serves(one, "db", "x@1");
    await fleetShows(two, /"digest"/);
    first.balancer.moveTo({ tunnel: one });
    const copy = await world.site("copy", { config: two, tunnel: two }, services, "a");
    await shows(copy, /another running edge has the same identity/);
    await shows(copy, /"state":"up","since":"[^"]+","connections"/);
    await fleetShows(one, /a second edge connects/);
    assertEquals(await world.answers("db"), ["x@1"]);
    await first.stop();
    await world.serves(two, "db", "x@2");
  },

  async "tunnels: istiod drops and restores generated and handwritten WorkloadEntries"(s) {
    const world = await TunnelWorld.create(s);
    const one = await world.pod(1);
    await s.kube.createNamespaces(["istio-system"]);
    const istiod = s.stack.use(await Istiod.inCluster(s.kube.kubeconfig));
    const ztunnel = s.stack.use(MeshProxy.ztunnel(istiod.xds));
    const reaches = (...expected: string[]) =>
      one.eventually("the backends in ztunnel", async () => {
        const backends = ["db", "vm"].flatMap((name) =>
          ztunnel.backends(`${s.name}/${s.host(name)}`, 80)
        );
        const answers = backends.map((text) => text.split(":")).map(([address, port]) =>
          ask({ address: address!, port: Number(port) })
        );
        return (await Promise.all(answers)).sort();
      }, expected);
    const site = await world.site("a", { config: one, tunnel: one }, [
      await world.service("db", "x", "y"),
    ]);
    const http = await world.listen((client) => client.end("vm"));
    const write = (kind: string, labels: object, spec: object) => {
      const metadata = { name: "vm", namespace: s.name, labels };
      return site.writeFile(
        `${kind}.yaml`,
        JSON.stringify({ apiVersion: "networking.istio.io/v1", kind, metadata, spec }),
      );
    };
    const workload = { address: "127.0.0.1", ports: { http } };
    await write("WorkloadEntry", { app: "vm" }, workload);
    await write(
      "ServiceEntry",
      {},
      {
        hosts: [s.host("vm")],
        ports: [{ number: 80, name: "http", protocol: "HTTP" }],
        resolution: "STATIC",
        location: "MESH_INTERNAL",
        workloadSelector: { labels: { app: "vm" } },
      },
    );
    await site.edit({ include: ["WorkloadEntry.yaml", "ServiceEntry.yaml"] });
    await reaches("vm", "x", "y");
    site.balancer.moveTo({ config: one });
    await reaches();
    site.balancer.moveTo({ config: one, tunnel: one });
    await reaches("vm", "x", "y");
    await write("WorkloadEntry", {}, workload);
    await reaches("x", "y");
  },

  async "tunnels: an outage of the API server changes nothing, and idle sites cause no writes"(s) {
    const world = await TunnelWorld.create(s);
    const { proxy, sink } = await s.proxiedSink();
    const [one, two] = await Promise.all([
      world.pod(1, { sinks: [sink] }),
      world.pod(2, { sinks: [sink] }),
    ]);
    const site = await world.site("a", { config: one, tunnel: two }, [
      await world.service("db", "x"),
    ]);
    await world.serves(two, "db", "x@2");
    await site.synced();
    const writes = await s.writesDuring(async () => {
      const restore = proxy.fail();
      await two.behind(/not connected/);
      const leasesExpire = Date.now() + 12_000;
      await two.expect("the replicas' Leases expire", () => Date.now() > leasesExpire);
      assertEquals(await world.answers("db"), ["x@2"]);
      restore();
      await Promise.all([ready(one), ready(two)]);
      let renewals = 0;
      proxy.intercept = ({ url }) => {
        if (/leases\/pinnace-(tunnel|port)-/.test(url.pathname)) renewals = 0;
        else if (url.pathname.includes("pinnace-replica-")) renewals++;
        return undefined;
      };
      await one.expect("no Lease of the tunnel is used for 15 s", () => renewals > 10);
    });
    assertEquals(writes, []);
    await one.expect(
      "the other replica has the counters",
      async () => (await tunnelIn(one))!.bytesFromSite >= 2,
    );
  },

  async "tunnels: held entries follow, and keep their ports"(s) {
    const world = await TunnelWorld.create(s);
    const [one, two] = await Promise.all([world.pod(1), world.pod(2)]);
    const site = await world.site("a", { config: one, tunnel: one }, [
      await world.service("db", "x"),
    ]);
    await world.serves(one, "db", "x@1");
    const [before] = await world.endpoints("db");
    await site.stop({ loseStore: true });
    await world.serves(one, "db");
    await site.write({ services: [await world.service("new", "n")], instance: "another" });
    site.balancer.moveTo({ config: one, tunnel: two });
    await site.start();
    await shows(site, /would remove 1 of 1/);
    await world.serves(two, "new", "n@2");
    await two.eventually("the held entry", () => world.endpoints("db"), [{
      ...before!,
      address: two.address,
    }]);
  },

  async "tunnels: traffic follows the active member of a site"(s) {
    const world = await TunnelWorld.create(s, {
      from: [{ source: `spiffe://example.org/${s.name}/*`, site: s.name }],
    });
    const [one, two] = await Promise.all([world.pod(1), world.pod(2)]);
    const a = await world.site("a", { config: one, tunnel: two }, [await world.service("db", "a")]);
    await world.serves(two, "db", "a@2");
    const b = await world.site("b", { config: two, tunnel: one }, [await world.service("db", "b")]);
    await b.synced();
    assertEquals(await world.answers("db"), ["a@2"]);
    await a.stop();
    await world.serves(one, "db", "b@1");
  },

  async "tunnels: a port that another program has is replaced, until the range is exhausted"(s) {
    const world = await TunnelWorld.create(s);
    const tunnel = { ports: `${FIRST_PORT}-${FIRST_PORT + 1}` };
    const [one, two] = await Promise.all([world.pod(1, { tunnel }), world.pod(2, { tunnel })]);
    const db = await world.service("db", "x");
    const site = await world.site("a", { config: one, tunnel: one }, [db]);
    await world.serves(one, "db", "x@1");
    const [before] = await world.endpoints("db");
    let misdirected = 0;
    await world.listen((client) => client.end(`${++misdirected}`), two.address, before!.port);
    site.balancer.moveTo({ config: one, tunnel: two });
    await world.serves(two, "db", "x@2");
    await site.edit({ services: [db, await world.service("more", "y")] });
    await shows(site, /are exhausted/);
    assertEquals([misdirected, Object.keys(await s.entries())], [0, ["db"]]);
  },
};

export const TUNNELS: Scenarios = { ...onlyInFull(SLOW), ...QUICK };

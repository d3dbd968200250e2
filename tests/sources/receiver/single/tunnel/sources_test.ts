import { assert, assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import { pinnace } from "../../../../app/cli/command.ts";
import { dump, load } from "js-yaml";
import { quickLaunch, Running } from "../../../../app/daemon/running.ts";
import { eventually, greeting, Mesh, read, shows, sourceOf } from "./mesh.ts";
import { freePort } from "../../../../interop/lib/ports.ts";
import { fullTest } from "../../../../scale.ts";

fullTest("the quota, the range and the receiver's own ports block single objects", async () => {
  await using mesh = new Mesh();
  const tunnel = { ...mesh.tunnel, ports: "21000-21002", portsPerSite: 2 };
  await mesh.start({ tunnel, from: [{ source: "*", namespaces: ["shop"], confined: true }] });
  const fra = await mesh.edge("fra", [mesh.service("web", ["a", "b", "c"])]);
  const [port] = await mesh.reaches("web", ["a", "b"]);
  await shows(fra, "blocked", "1 of 3 endpoints not served: the site needs more tunnel ports");

  const endpoints = [{ address: mesh.address, ports: { http: port } }];
  const ams = await mesh.edge("ams", [
    mesh.service("db", ["d", "e"]),
    mesh.service("alias", [], { endpoints, tunnel: false }),
  ]);
  await mesh.reaches("db", ["d"]);
  await shows(ams, "blocked", "21000-21002 are exhausted");
  await shows(mesh.receiver, "findings", "to 21000-21005, and open the new ports");
  await mesh.receiver.logged(/four fifths of the tunnel ports 21000-21002 are taken/);
  await shows(ams, "blocked", "leads to the receiver's tunnel ports");
  assert(!mesh.served.has("alias"));

  await mesh.edge("fra", [mesh.service("web", ["a", "b"])]);
  await eventually(async () =>
    assertEquals(JSON.parse((await fra.get("/api/v1/blocked")).text).count, 0)
  );
});

fullTest(
  "sites with one private address share a host, until one is withdrawn or removed",
  async () => {
    await using mesh = new Mesh();
    const merging = { merge: "endpoints", mergeSameName: true, withdrawAfter: "5s" };
    await mesh.start(merging);
    await mesh.edge("fra", [mesh.service("web", ["a"])]);
    const [first] = await mesh.reaches("web", ["a"]);
    const ams = await mesh.edge("ams", [mesh.service("web", ["a"])]);
    const [, second] = await mesh.reaches("web", ["a", "a"]);
    assertNotEquals(second, first);

    await ams.end("SIGTERM");
    assertEquals(await greeting(mesh.address, second!), "refused");
    assertEquals(await mesh.reaches("web", ["a"]), [first]);
    await mesh.command("sources", "forget", sourceOf("ams"));
    await eventually(async () => assertEquals(await greeting(mesh.address, second!), "refused"));

    using connection = await mesh.connect(first!);
    await mesh.configure({ ...merging, from: [{ source: sourceOf("ams") }] });
    assertEquals(await read(connection), "closed");
    assertNotEquals(await greeting(mesh.address, first!), "a");
  },
);

fullTest("the ports of a site lead through its active member", async () => {
  await using mesh = new Mesh();
  await mesh.start({ from: [{ source: "*", site: "fra" }] });
  const active = await mesh.edge("fra-1", [mesh.service("web", ["a"])]);
  const [port] = await mesh.reaches("web", ["a"]);
  await mesh.edge("fra-2", [mesh.service("web", ["a", "b"])]);
  await mesh.receiver.logged(/tunnel is up.*fra-2/);
  await mesh.reaches("web", ["a"]);
  await active.end("SIGTERM");
  assertEquals((await mesh.reaches("web", ["a", "b"]))[0], port);

  await mesh.command("sources", "forget", sourceOf("fra-1"));
  await mesh.configure({});
  await eventually(async () => assertNotEquals((await mesh.reaches("web", ["a", "b"]))[0], port));
});

fullTest("pinned, blocked and held services keep their ports", async () => {
  await using mesh = new Mesh();
  await mesh.start(
    {},
    { services: [mesh.service("own", ["own"], { hosts: ["own.example.org"] })] },
  );
  const others = Array.from({ length: 30 }, (_, index) => mesh.service(`s${index}`, ["held"]));
  const publish = (backends: string[], more = {}) =>
    mesh.edge("fra", [mesh.service("web", backends, more), ...others]);
  const edge = await publish(["a"]);
  const [port] = await mesh.reaches("web", ["a"]);

  await mesh.command("snapshots", "pin", (await mesh.receiver.status()).snapshot.id);
  await publish(["b"]);
  await eventually(async () =>
    assertStringIncludes(
      await Deno.readTextFile(`${mesh.receiver.store}/tunnel.state`),
      `127.0.0.1:${mesh.backend("b")}`,
    )
  );
  assertEquals(mesh.portsOf("web"), [port]);
  await mesh.command("snapshots", "unpin");
  assertNotEquals(await mesh.reaches("web", ["b"]), [port]);

  await publish(["a", "c"], { hosts: ["own.example.org"] });
  await shows(edge, "blocked", "conflict");
  assertEquals((await mesh.reaches("web", ["a", "c"]))[0], port);

  const held = await mesh.reaches("s0", ["held"]);
  await mesh.edge("fra", [mesh.service("web", ["d"])]);
  await shows(edge, "blocked", "held");
  await mesh.reaches("web", ["d"]);
  await mesh.stop();
  await mesh.start();
  await mesh.reaches("web", ["d"]);
  assertEquals(mesh.portsOf("s0"), held);
});

fullTest("a selected WorkloadEntry is served with a tunnel port", async () => {
  await using mesh = new Mesh();
  await mesh.start();
  const ports = [{ name: "http", number: 80, protocol: "HTTP", targetPort: mesh.backend("vm") }];
  const edge = await mesh.edge("fra", [
    mesh.service("web", [], {
      ports,
      endpoints: undefined,
      workloadSelector: { labels: { app: "web" } },
    }),
  ]);
  const manifest = {
    apiVersion: "networking.istio.io/v1",
    kind: "WorkloadEntry",
    metadata: { name: "vm", namespace: "shop" },
    spec: { address: "127.0.0.1", labels: { app: "web" } },
  };
  await Deno.writeTextFile(edge.config, `---\n${JSON.stringify(manifest)}\n`, { append: true });
  await eventually(async () => {
    const { stdout } = await pinnace(
      "probe",
      mesh.receiver.address,
      "--collection",
      "WorkloadEntry",
      "--format",
      "yaml",
    );
    assert(stdout.includes(mesh.address), stdout);
    assertEquals(await greeting(mesh.address, Number(/http: (\d+)/.exec(stdout)![1])), "vm");
  });
});

fullTest("revoking an invited site closes its connections", async () => {
  await using mesh = new Mesh();
  await mesh.start({ enrol: {} });
  const invitation = await mesh.command(
    "invite",
    "fra",
    "--namespace",
    "shop",
    "--tunnel",
    "--address",
    `localhost:${mesh.port}`,
  );
  await using edge = await Running.prepare(quickLaunch());
  const joined = await pinnace(
    "join",
    /pinnace join (\S+)/.exec(invitation)![1]!,
    "--dir",
    edge.folder,
  );
  assertEquals(joined.code, 0, joined.stderr);
  const { sinks } = load(await Deno.readTextFile(edge.config)) as { sinks: unknown };
  await edge.write(dump({ sinks, services: [mesh.service("web", ["a"])] }));
  await edge.run();
  const [port] = await mesh.reaches("web", ["a"]);
  using connection = await mesh.connect(port!);
  await mesh.command("revoke", "fra");
  assertEquals(await read(connection), "closed");
  assertEquals(await greeting(mesh.address, port!), "refused");
});

fullTest("an address that the receiver lacks fails the check, unless it is forwarded", async () => {
  await using mesh = new Mesh();
  const port = freePort();
  const tunnel = { address: "192.0.2.1", ports: `${port}-${port}` };
  await mesh.start({ tunnel });
  const edge = await mesh.edge("fra", [mesh.service("web", ["a"])]);
  const { code, stdout } = await pinnace("check", edge.config);
  assertEquals(code, 1);
  assertStringIncludes(stdout, "does not have the address 192.0.2.1");

  await mesh.stop();
  await mesh.start({ tunnel: { ...tunnel, forwarded: true } });
  await eventually(async () => {
    assertEquals(mesh.served.get("web").map(({ address }) => address), [tunnel.address]);
    assertEquals(await greeting("127.0.0.1", port), "a");
  });
});

import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { echo, eventually, greeting, Mesh, read, shows, sourceOf } from "./mesh.ts";
import { REMOVAL_GRACE } from "../../../../../lib/sites/tunnel/edge/permitted_targets.ts";
import { RESTART_WAIT } from "../../../../../lib/sites/tunnel/transport/restart_waits.ts";
import { HeldTimers } from "../../../../held_timers.ts";
import { fullTest } from "../../../../scale.ts";

fullTest(
  "connections outlast a reload and drain at shutdown, and ports outlast a restart",
  async () => {
    await using mesh = new Mesh();
    await mesh.start();
    const edge = await mesh.edge("fra", [mesh.service("web", ["a", "b"])]);
    const [a, b] = await mesh.reaches("web", ["a", "b"]);
    await mesh.receiver.logged(/tunnel\/shared-address/);
    using connection = await mesh.connect(b!);

    await mesh.configure(
      { from: [{ source: "*", namespaces: ["shop"] }] },
      { services: [mesh.service("own", ["own"])] },
    );
    await mesh.edge("fra", [mesh.service("web", ["c", "b"])]);
    await mesh.reaches("own", ["own"]);
    const ports = await mesh.reaches("web", ["c", "b"]);
    assertNotEquals(ports[0], a);
    assertEquals(ports[1], b);
    assertEquals(await echo(connection, "reloaded"), "reloaded");

    const stopping = mesh.stop();
    await eventually(async () => assertEquals(await greeting(mesh.address, b!), "refused"));
    assertEquals(await echo(connection, "draining"), "draining");
    await stopping;
    assertEquals(await read(connection), "closed");

    await edge.end("SIGTERM");
    await mesh.start();
    assertEquals(await mesh.reaches("web", ["refused", "refused"]), ports);
    await edge.run();
    assertEquals(await mesh.reaches("web", ["c", "b"]), ports);
    const everServed = mesh.history.flatMap((served) => served.get("web") ?? []);
    assert(everServed.every(({ address }) => address === mesh.address));
  },
);

fullTest(
  "stored endpoints follow the receiver's settings, and never get a doubtful port",
  async (t) => {
    await using mesh = new Mesh();
    await mesh.start();
    const edge = await mesh.edge("fra", [
      mesh.service("web", ["a"]),
      mesh.service("direct", ["b"], { tunnel: false }),
    ]);
    const [port] = await mesh.reaches("web", ["a"]);

    await t.step("another program has taken the port", async () => {
      await mesh.stop();
      using _other = Deno.listen({ hostname: mesh.address, port: port! });
      await mesh.start();
      assertNotEquals(await mesh.reaches("web", ["a"]), [port]);
    });
    await t.step("the address and the range change", async () => {
      await mesh.stop();
      const address = mesh.address.replace("77", "78");
      await mesh.start({ tunnel: { address, ports: "22000-22000" } });
      assertEquals(await mesh.reaches("web", ["a"]), [22000]);
      assertEquals(mesh.served.get("web")![0]!.address, address);
    });
    await t.step("the table is damaged", async () => {
      await mesh.stop();
      await Deno.truncate(`${mesh.receiver.store}/tunnel.state`, 100);
      await mesh.start();
      await shows(edge, "blocked", "table of tunnel ports is lost");
      await shows(mesh.receiver, "status", "tunnel/ports-lost");
      await mesh.reaches("web", []);
    });
    await t.step("tunnels are switched off", async () => {
      await mesh.stop();
      await mesh.start({ tunnel: undefined });
      await shows(mesh.receiver, "status", "tunnel/off");
      await mesh.reaches("web", []);
      assertEquals(await mesh.reaches("direct", ["b"]), [mesh.backend("b")]);
    });
  },
);

fullTest(
  "while the only edge restarts, clients wait unless another site can serve them",
  async () => {
    await using mesh = new Mesh();
    await mesh.start({ merge: "endpoints", mergeSameName: true });
    const edge = await mesh.edge("fra", [mesh.service("own", ["a"]), mesh.service("web", ["b"])]);
    const [own] = await mesh.reaches("own", ["a"]);
    const [shared] = await mesh.reaches("web", ["b"]);
    await mesh.edge("ams", [mesh.service("web", ["c"])]);
    await mesh.reaches("web", ["b", "c"]);

    using _timers = new HeldTimers(RESTART_WAIT);
    await edge.end("SIGTERM");
    using waiting = await Deno.connect({ hostname: mesh.address, port: own! });
    assertEquals(await greeting(mesh.address, shared!), "refused");
    await edge.run();
    assertEquals(await read(waiting), "a");

    await edge.end("SIGTERM");
    using refused = await Deno.connect({ hostname: mesh.address, port: own! });
    await mesh.configure({ from: [{ source: sourceOf("ams") }] });
    assertEquals(await read(refused), "closed");
    assertEquals(await greeting(mesh.address, own!), "refused");
  },
);

fullTest(
  "a tunnel that is removed from its sink lasts until proxies have learnt of it",
  async () => {
    await using mesh = new Mesh();
    await mesh.start();
    const edge = await mesh.edge("fra", [mesh.service("web", ["a"])]);
    const [port] = await mesh.reaches("web", ["a"]);
    using open = await mesh.connect(port!);

    const text = await Deno.readTextFile(edge.config);
    await Deno.writeTextFile(edge.config, text.replace(',"tunnel":true', ""));
    const removedAt = performance.now();
    await eventually(() => assertEquals(mesh.portsOf("web"), [mesh.backend("a")]));
    assertEquals(await echo(open, "still open"), "still open");
    assertEquals(await read(open), "closed");
    assert(performance.now() - removedAt >= REMOVAL_GRACE);
  },
);

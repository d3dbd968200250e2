/** The shared registry code in a real daemon. Any registry would do. */
import { assertEquals, assertMatch } from "@std/assert";
import { fullTest } from "../../../scale.ts";
import { FakeNacos } from "../nacos/fake_server.ts";
import { startEdge } from "./harness.ts";

fullTest(
  "registry daemon: a mass loss is held across a restart, until it is confirmed",
  async () => {
    await using nacos = await FakeNacos.start();
    const names = Array.from({ length: 20 }, (_, at) => `s${at}`);
    for (const name of names) nacos.set(name, ["127.0.0.2"]);
    const entry = { ...nacos.entry, host: "{service}.test", namespace: "shop", grace: "1s" };
    await using edge = await startEdge(entry, { config: "defaults: { exportTo: [.] }" });
    await edge.serves("s0.test", ["127.0.0.2:8080"]);
    const [{ namespace, exportTo } = {}] = await edge.services();
    assertEquals([namespace, exportTo], ["shop", ["."]]);

    for (const name of names.slice(0, 10)) nacos.set(name, []);
    const id = await edge.held();
    nacos.set("s19", ["127.0.0.3"]);
    await edge.serves("s19.test", ["127.0.0.3:8080"]);
    await edge.serves("s0.test", ["127.0.0.2:8080"]);
    const alert = (await edge.status()).alerts.find(({ kind }: { kind: string }) =>
      kind === "held"
    );
    assertMatch(alert.message, new RegExp(`remove 10 of 20 .* snapshots confirm ${id}`));

    await edge.restart();
    assertEquals(await edge.held(), id);
    await edge.serves("s0.test", ["127.0.0.2:8080"]);
    await edge.confirm();
    await edge.serves("s0.test", []);
    assertEquals((await edge.source()).held, undefined);
  },
);

/** A single receiver acknowledges a push before its cluster has it, and must tell the site so. */
import { assertEquals, assertMatch } from "@std/assert";
import { problemsOf } from "../../lib/app/admin/problems/problems.ts";
import { type Cluster, memoryCluster } from "./cluster_writer.ts";
import { blocksOf, entry } from "./tls_service.ts";
import { World } from "./world.ts";

function unreliableCluster(): Cluster & { isDown: boolean } {
  const { send, ...rest } = memoryCluster();
  const refused = Object.assign(new Error("connection refused"), { code: "ECONNREFUSED" });
  const cluster = {
    ...rest,
    isDown: false,
    send: (...args) => cluster.isDown ? Promise.reject(refused) : send(...args),
  };
  return cluster;
}

for (const restarts of [false, true]) {
  const title = restarts ? ", also after a restart" : "";
  Deno.test(`cluster outage: an edit is blocked until the cluster has it${title}`, async () => {
    const cluster = unreliableCluster();
    await using world = new World("unreplicated", "separate", {}, cluster);
    const { receiver: { process }, time } = world;
    await world.receiver.start();
    let fra = await world.connect("fra", [entry("10.1.0.1")]);
    const lis = await world.connect("lis", [entry("10.2.0.1", "other", ["other.test"])]);
    await time.sleep(1000);
    assertEquals(blocksOf(fra), {});

    cluster.isDown = true;
    const edited = [entry("10.1.0.2")];
    await world.publish(fra, edited);
    assertEquals(fra.blocks.size, 1, "no moment passes without a block");
    if (restarts) {
      await process.stop();
      await process.start();
      fra = await world.connect("fra", edited);
    }
    await time.sleep(60_000);
    assertEquals(Object.values(blocksOf(fra)), ["slow"]);
    assertMatch(fra.blocks.describe(), /cannot reach its cluster/);
    if (!restarts) assertEquals(blocksOf(lis), {});
    const status = JSON.parse(await process.admin("GET", "/api/v1/status"));
    const causes = problemsOf(status, Date.now())
      .filter(({ code, causedBy }) => causedBy === undefined && code !== "site");
    assertEquals(causes.map(({ code }) => code), ["sinkBehind"]);

    cluster.isDown = false;
    await time.sleep(60_000);
    assertEquals(blocksOf(fra), {});
    assertMatch(JSON.stringify(await world.receiver.objects()), /10\.1\.0\.2/);
  });
}

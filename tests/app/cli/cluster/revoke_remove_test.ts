import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { ClusterError, targetOf, withCluster } from "../../../../lib/app/cli/cluster/connection.ts";
import { removeFromCluster } from "../../../../lib/app/cli/sites/revoke/remove.ts";
import { RecordingScreen } from "../probe/probed_server.ts";
import { StubCluster } from "./stub_cluster.ts";

function removeFra(stub: StubCluster, err: RecordingScreen): Promise<void> {
  const screens = { out: new RecordingScreen(), err };
  const target = targetOf({ kubeconfig: stub.at("kubeconfig") });
  return withCluster(target, (cluster) => removeFromCluster("fra", cluster, screens));
}

/** The entry `shop/a` of `fra` passes to `owner` just before each of its first deletions. */
async function rewrittenFor(owner: string, times: number): Promise<StubCluster> {
  const stub = await StubCluster.start();
  stub.addEntry("shop/a", "fra");
  stub.addEntry("shop/b", "fra");
  stub.addLease("fra", 60);
  let rewrites = 0;
  stub.intercept = ({ verb, name }) => {
    if (verb !== "delete" || name !== "a" || rewrites === times) return undefined;
    rewrites++;
    stub.objects = stub.objects.filter(({ metadata }) => metadata.name !== "a");
    stub.addEntry("shop/a", owner, { resourceVersion: `${1 + rewrites}` });
  };
  return stub;
}

Deno.test("revoke --remove: deletes an object that a replica rewrites meanwhile", async () => {
  await using stub = await rewrittenFor("fra", 1);
  const err = new RecordingScreen();
  await removeFra(stub, err);
  assertEquals([stub.names, err.text], [[], ""]);
});

Deno.test("revoke --remove: keeps an object that another site takes over meanwhile", async () => {
  await using stub = await rewrittenFor("ams", 1);
  const err = new RecordingScreen();
  await removeFra(stub, err);
  assertEquals([stub.names, err.text], [["a"], ""]);
});

Deno.test("revoke --remove: fails, and says so once, if an object keeps changing", async () => {
  await using stub = await rewrittenFor("fra", Infinity);
  const err = new RecordingScreen();
  await assertRejects(() => removeFra(stub, err), ClusterError, "deleted only 0 of 2");
  assertMatch(err.text, /^error: cannot delete ServiceEntry shop\/a: it has changed.*\n$/);
});

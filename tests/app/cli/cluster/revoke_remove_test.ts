import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { ClusterError, targetOf, withCluster } from "../../../../lib/app/cli/cluster/connection.ts";
import { screenOf } from "../../../../lib/app/cli/output/terminal.ts";
import { removeFromCluster } from "../../../../lib/app/cli/sites/revoke/remove.ts";
import { StubCluster } from "./stub_cluster.ts";

/** Removes the site `fra`, and adds what goes to standard error to `errors`. */
function removeFra(stub: StubCluster, errors: string[]): Promise<void> {
  const screenInto = (texts: string[]) =>
    screenOf({
      isTerminal: () => false,
      write(bytes) {
        texts.push(new TextDecoder().decode(bytes));
        return Promise.resolve(bytes.length);
      },
    });
  const screens = { out: screenInto([]), err: screenInto(errors) };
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
  const errors: string[] = [];
  await removeFra(stub, errors);
  assertEquals([stub.names, errors], [[], []]);
});

Deno.test("revoke --remove: keeps an object that another site takes over meanwhile", async () => {
  await using stub = await rewrittenFor("ams", 1);
  const errors: string[] = [];
  await removeFra(stub, errors);
  assertEquals([stub.names, errors], [["a"], []]);
});

Deno.test("revoke --remove: fails, and says so once, if an object keeps changing", async () => {
  await using stub = await rewrittenFor("fra", Infinity);
  const errors: string[] = [];
  await assertRejects(() => removeFra(stub, errors), ClusterError, "deleted only 0 of 2");
  assertMatch(errors.join(""), /^error: cannot delete ServiceEntry shop\/a: it has changed.*\n$/);
});

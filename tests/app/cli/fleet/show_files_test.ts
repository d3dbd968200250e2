/** `pinnace fleet --files` with a single receiver. Replicas are in tests/interop/fleet_test.ts. */
import { assertEquals, assertMatch } from "@std/assert";
import { Instance } from "../../../interop/kubernetes/instance.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { Checkout } from "./checkout.ts";
import { type RolloutBench, runRolloutCases, runSnapshots, serviceIn } from "./rollout_cases.ts";

async function startBench(
  stack: AsyncDisposableStack,
): Promise<RolloutBench & { readonly receiver: Instance }> {
  const address = `127.0.0.1:${freePort()}`;
  const receive = { address, from: [{ source: "*", namespaces: ["shop"] }] };
  const receiver = stack.use(await Instance.prepare({ receive }, "in-process"));
  await receiver.start();
  const checkout = stack.use(new Checkout(["--admin", receiver.running.admin]));
  return { receiver, checkout, sink: { name: "hub", address }, namespace: "shop" };
}

fullTest("fleet --files: follows edits, refusals, holds and restarts of edges", async () => {
  await using stack = new AsyncDisposableStack();
  await runRolloutCases(await startBench(stack));
});

fullTest("fleet --files: folders without a site, and the receiver's pin and restart", async () => {
  await using stack = new AsyncDisposableStack();
  const { receiver, checkout, sink } = await startBench(stack);
  const edge = await checkout.addSite("fra", { sinks: [sink], services: [serviceIn("shop", "a")] });
  await checkout.addSite("ams", { sinks: [sink] });
  await checkout.confirmed();

  await Deno.rename(`${checkout.path}/ams`, `${checkout.path}/asm`);
  const listed = await checkout.fleet();
  assertEquals(listed.code, 0);
  assertMatch(
    listed.stdout,
    /^asm +- +no such site +not known\nams .* ok +no folder\nfra .* current$/m,
  );
  const missing = await checkout.fleet("--wait", "--timeout", "0", "--search", "fra", "-o", "json");
  const { synced, foldersWithoutSite, waitingFor, sites } = JSON.parse(missing.stdout);
  assertEquals([missing.code, synced, foldersWithoutSite], [1, false, ["asm"]]);
  assertMatch(waitingFor[0].lacks, /^no site is named asm/);
  assertEquals(sites[0].files, { state: "current", isConfirmed: true });
  assertEquals((await checkout.fleet("asm", "--wait", "--timeout", "0")).code, 1);
  await checkout.confirmed("fra");

  checkout.write("asm/pinnace.yaml", "include: [/etc/pinnace/services]\n");
  const absolute = await checkout.fleet("--wait");
  assertEquals(absolute.code, 1);
  assertMatch(absolute.stderr, /waiting would not help.*asm: .*absolute\s+path/s);
  await Deno.remove(`${checkout.path}/asm`, { recursive: true });
  await checkout.confirmed();

  const { snapshot } = await receiver.status();
  await runSnapshots(receiver, "pin", snapshot!.id);
  await edge.write({ services: [serviceIn("shop", "b")] });
  checkout.copy("fra", edge);
  await checkout.lacks("fra", "current", /the receiver serves a pinned snapshot/);
  await runSnapshots(receiver, "unpin");

  await receiver.stop();
  const waiting = checkout.confirmed();
  await receiver.start();
  await waiting;
});

Deno.test("fleet --files: mistakes are reported before a receiver is asked", async () => {
  await using checkout = new Checkout(["--admin", `127.0.0.1:${freePort()}`]);
  const fails = async (code: number, pattern: RegExp, ...args: string[]): Promise<void> => {
    const result = await checkout.fleet(...args);
    assertEquals(result.code, code);
    assertMatch(result.stderr, pattern);
  };
  checkout.write("shared/services.yaml", "services: []\n");
  await fails(1, /has no site's folder\n {2}hint: /, "--wait");
  await fails(1, /none does not exist/, "--files", `${checkout.path}/none`);
  await fails(1, /is not a folder/, "--files", `${checkout.path}/shared/services.yaml`);
  checkout.write("fra/pinnace.yaml", "services: []\n");
  await fails(1, /ams.pinnace\.yaml does not exist/, "ams", "--wait");
  await fails(2, /--timeout needs --wait/, "--timeout", "5s");
  await fails(2, /duration with a unit/, "--wait", "--timeout", "5");
  assertMatch((await pinnace("fleet", "--wait")).stderr, /--wait needs --files/);
});

Deno.test("fleet --files: waits for the receiver of --config if that is down at the start", async () => {
  await using checkout = new Checkout();
  checkout.write("fra/pinnace.yaml", "services: []\n");
  checkout.write("receiver.yaml", `admin: 127.0.0.1:${freePort()}\n`);
  const config = `${checkout.path}/receiver.yaml`;
  const { code, stderr } = await checkout.fleet("--config", config, "--wait", "--timeout", "2s");
  assertEquals(code, 1);
  assertMatch(stderr, /^waiting: receiver: cannot reach Pinnace.*^error: cannot reach Pinnace/ms);
});

/** `pinnace fleet --files` on replicas, and beside the last release that reports no files. */
import { assertEquals, assertMatch } from "@std/assert";
import { Checkout } from "../../app/cli/fleet/checkout.ts";
import { runRolloutCases } from "../../app/cli/fleet/rollout_cases.ts";
import { type Release, releaseLaunch } from "../lib/releases.ts";
import { until } from "../lib/wait.ts";
import { startPair, startReplica } from "./replicas.ts";
import { A, B, type Receiver, type Scenario } from "./scenario.ts";

export const WITHOUT_FILES: Release = "0.7.0";

const NOT_REPORTED = /has not reported its files; the edge and the receiver need 0\.8\.0/;

async function checkoutOfCluster(s: Scenario): Promise<Checkout> {
  const flags = ["--kubeconfig", await s.kubeconfig(), "--receiver-namespace", s.name];
  return s.stack.use(new Checkout(flags));
}

export async function replicasFollowFiles(s: Scenario): Promise<void> {
  const receive = { from: [{ source: "*", namespaces: [s.name] }] };
  const { sink } = await startReplica(s, "one", { receive });
  await runRolloutCases({ checkout: await checkoutOfCluster(s), sink, namespace: s.name });
}

export async function clusterMustHaveFiles(s: Scenario): Promise<void> {
  const [one, two] = await startPair(s);
  const checkout = await checkoutOfCluster(s);
  const edge = await checkout.addSite("hel", { sinks: [one.sink], services: [s.service("hel")] });
  await checkout.confirmed();
  assertEquals(await s.entries(), { hel: A });

  const lift = await s.banAddress(B);
  await edge.write({ services: [s.service("hel", B)] });
  checkout.copy("hel", edge);
  await checkout.lacks("hel", "current", /blocks or holds/);
  await lift();
  await edge.write({ sinks: [two.sink] });
  checkout.copy("hel", edge);
  await checkout.confirmed();
  assertEquals(await s.entries(), { hel: B });
  // The first replica knows the site only from its Lease.
  await checkoutAt(s, one, checkout).confirmed();
}

/** Returns a folder with the same site, for the admin API of a receiver. */
function checkoutAt(s: Scenario, { running }: Receiver, original: Checkout): Checkout {
  const checkout = s.stack.use(new Checkout(["--admin", running.admin]));
  checkout.write("hel/pinnace.yaml", Deno.readFileSync(`${original.path}/hel/pinnace.yaml`));
  return checkout;
}

export async function filesOfEarlierReleases(s: Scenario): Promise<void> {
  const old = releaseLaunch(WITHOUT_FILES);
  const [replica, single] = await Promise.all([
    startReplica(s, "one"),
    s.receiver("hub", { sinks: [] }, old),
  ]);
  const inCluster = await checkoutOfCluster(s);
  const atSingle = s.stack.use(new Checkout(["--admin", single.running.admin]));
  const site = (name: string, { sink }: Receiver) => ({
    sinks: [sink],
    services: [s.service(name)],
  });
  const edges = await Promise.all([
    inCluster.addSite("bud", site("bud", replica), old),
    inCluster.addSite("prg", site("prg", replica)),
    atSingle.addSite("waw", site("waw", single)),
  ]);
  for (const edge of edges) await edge.synced();
  await inCluster.confirmed("prg");
  await inCluster.lacks("bud", "not known", NOT_REPORTED);
  await atSingle.lacks("waw", "not known", NOT_REPORTED);
  // A site that has sent no report at all lacks the same.
  await until("every site has reported", async () => {
    assertMatch((await inCluster.fleet()).stdout, /^bud +0\.7\.0 +ok +not known\nprg .* current$/m);
    assertMatch((await atSingle.fleet()).stdout, /^waw +[\d.]+ +ok +not known$/m);
    return true;
  });

  // The earlier replica takes over the Lease, and leaves the confirmation in it.
  await replica.stop();
  replica.running.launcher = old;
  await replica.start();
  await inCluster.lacks("prg", "not known", NOT_REPORTED);
}

/** Site records outlast the loss of all Leases, and `revoke --wait` covers every replica. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import {
  ENDED_BY_RESTORE,
  parseRecord,
  recordId,
  type SiteRecord,
  sourceOf,
} from "../../../lib/sites/enrol/record.ts";
import { pinnace } from "../../app/cli/command.ts";
import { Bench, fails, succeeds } from "../enrolment/bench.ts";
import { upgradeAndGoBack } from "../enrolment/second_machine.ts";
import { Sites } from "../fixtures/sites.ts";
import { LEASES, SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { LAST_RELEASE, releaseLaunch } from "../lib/releases.ts";
import { freePort } from "../lib/ports.ts";
import { until } from "../lib/wait.ts";
import { ApiProxy } from "./api_proxy.ts";
import { startEnrollingReplica } from "./released_cluster.ts";
import { ready, startReplica } from "./replicas.ts";
import { CONFIG_MAP_RULE, type Scenario, type Scenarios } from "./scenario.ts";

const MANUAL = new URL("../../../docs/recipes.md", import.meta.url);

function idOf(name: string): string {
  return recordId(sourceOf(name, "pinnace.local"));
}

function kubectl(s: Scenario, ...args: string[]): Promise<string> {
  return s.kube.kubectl(["--namespace", s.name, ...args]);
}

/** Runs the manual's command that has this verb and names the backup. */
async function documented(s: Scenario, verb: "get" | "create"): Promise<void> {
  const pattern = new RegExp(`^kubectl --namespace pinnace (${verb} .*?)( >)? sites.yaml`, "m");
  const [, words, isRedirected] = pattern.exec(await Deno.readTextFile(MANUAL))!;
  const args = words!.split(" ");
  const file = s.folder.at("sites.yaml");
  if (isRedirected) await Deno.writeTextFile(file, await kubectl(s, ...args));
  else await kubectl(s, ...args, file);
}

async function recordOf(s: Scenario, name: string): Promise<SiteRecord | undefined> {
  const lease = await s.kube.get(LEASES, s.name, idOf(name));
  return parseRecord(idOf(name), lease?.metadata.annotations?.["pinnace/record"] ?? "");
}

function copyHas(s: Scenario, name: string, text: string): Promise<boolean> {
  const path = `/api/v1/namespaces/${s.name}/configmaps/${idOf(name)}`;
  const has = async () => JSON.stringify(await s.kube.request("GET", path)).includes(text);
  return until(`the copy of ${name} has ${text}`, has);
}

/** Scenarios share a cluster, in which sites of one name would own each other's objects. */
async function restored(s: Scenario): Promise<void> {
  const sites = await Sites.create(s.stack, s.name);
  const replica = await startEnrollingReplica(s, sites);
  const flags = sites.receiverFlags;
  const bench = new Bench(sites.folder, flags);
  const lacksRights = async () =>
    /update on configmaps/.test(JSON.stringify(await replica.status()));
  await replica.eventually("it names the missing rights", lacksRights, true);
  for (const name of ["vie", "rom", "gone"]) await sites.join(name);
  assertMatch((await pinnace("revoke", "rom", ...flags)).stderr, /update on configmaps/);
  const token = await bench.invite("lis", "--address", `127.0.0.1:${sites.port}`);
  await s.kube.grant(s.limitedUser, [CONFIG_MAP_RULE], s.name);
  for (const name of ["vie", "rom", "gone", "lis"]) await copyHas(s, name, `edge/${name}`);
  await replica.eventually("the alert ends", lacksRights, false);
  await kubectl(s, "delete", "lease", idOf("gone"));
  await copyHas(s, "gone", '"removed"');
  const read = () => Promise.all(["vie", "rom", "gone"].map((name) => recordOf(s, name)));
  const before = await read();

  await documented(s, "get");
  await succeeds(...bench.joinArguments(token, "lis"));
  await replica.stop({ loseStore: true });
  await kubectl(s, "delete", "leases,configmaps,secrets", "--all");
  await documented(s, "create");
  await ready(await replica.start());
  await replica.eventually("the records are back", read, before);
  await sites.start("vie", [sites.service("vie", "127.0.77.3:8080")]);
  await fails(/expired when the receiver was restored/, ...bench.joinArguments(token, "thief"));

  await succeeds("revoke", "vie", "--wait", ...flags);
  const revoked = await read();
  await replica.stop();
  await kubectl(s, "delete", "configmaps,secrets", "--all");
  await documented(s, "create");
  await ready(await replica.start());
  await copyHas(s, "vie", "revoked");
  assertEquals(await read(), revoked, "a stale copy changes no Lease");

  await kubectl(s, "delete", "leases", "--selector", "pinnace/enrolment", "--wait=false");
  await replica.eventually("a running replica restores them too", read, revoked);
}

async function besideOldReplica(s: Scenario): Promise<void> {
  const sites = await Sites.create(s.stack, s.name, { receiver: LAST_RELEASE });
  await s.kube.grant(s.limitedUser, [CONFIG_MAP_RULE], s.name);
  const oldProxy = s.stack.use(await ApiProxy.start(s.kube));
  await startEnrollingReplica(s, sites, releaseLaunch(LAST_RELEASE), oldProxy.url);
  const proxy = s.stack.use(await ApiProxy.start(s.kube));
  const user = { token: s.kube.credentials.token(s.limitedUser) };
  const sinks = [await s.sink({ user, cluster: { server: proxy.url } })];
  const tunnel = { address: sites.tunnelAddress.replace("127.78", "127.79"), ports: "21000-21019" };
  const receive = { ...sites.receive, address: `127.0.0.1:${freePort()}`, tunnel };
  await startReplica(s, "current", { sinks, receive });
  await sites.join("hel");
  await copyHas(s, "hel", "credential");
  await kubectl(s, "delete", "leases", "--selector", "pinnace/enrolment", "--wait=false");
  await until("the record is restored", () => recordOf(s, "hel"));
  await sites.start("hel", [sites.service("hel", "127.0.77.3:8080")]);
  await until("the profile is back", () => succeeds("sites", "list", ...sites.receiverFlags));

  const revoke = ["revoke", "hel", "--wait", ...sites.receiverFlags];
  const held = oldProxy.delay(({ url }) => url.search.includes("enrolment"));
  oldProxy.cutWatches();
  await fails(/STILL BE CONNECTED/, ...revoke, "--timeout", "3s");
  held.release();
  // Until the old replica has caught up, the next hint would name it too.
  await succeeds(...revoke);
  const reconnect = proxy.fail();
  const hint =
    /STILL BE CONNECTED.*\n.*replica current has not.*kubectl --kubeconfig \S+ --context /;
  await fails(hint, ...revoke, "--timeout", "5s");
  reconnect();
  await succeeds(...revoke);
  const fleet = JSON.parse(await succeeds("fleet", "hel", "-o", "json", ...sites.receiverFlags));
  assertEquals(fleet.isConnected, false);
  assertNotEquals(fleet.tunnel?.state, "up");
}

async function dnsName(s: Scenario): Promise<void> {
  const sites = await Sites.create(s.stack, s.name);
  await startEnrollingReplica(s, sites);
  const { folder, receiverFlags } = sites;
  const name = "till.example.org";
  await succeeds(
    "certs",
    "issue",
    folder.at("till/tls"),
    name,
    "--client",
    "--ca",
    folder.at("ca"),
  );
  await sites.start("till", [sites.service("till", "127.0.77.3:8080")]);
  for (const flags of [[], ["--remove"]]) {
    await succeeds("revoke", name, "--wait", ...flags, ...receiverFlags);
    const fleet = JSON.parse(await succeeds("fleet", "-o", "json", ...receiverFlags));
    assertEquals(fleet.sites.map(({ state }: { state: string }) => state), ["revoked"]);
  }
  assertEquals(await s.kube.list(SERVICE_ENTRIES, s.name), []);
}

async function secondMachine(s: Scenario): Promise<void> {
  const sites = await Sites.create(s.stack, s.name, { receiver: LAST_RELEASE });
  await s.kube.grant(s.limitedUser, [CONFIG_MAP_RULE], s.name);
  const replica = await startEnrollingReplica(s, sites, releaseLaunch(LAST_RELEASE));
  await upgradeAndGoBack(sites, replica, async (token) => {
    const { credential, invitation } = (await recordOf(s, "bru"))!.second!;
    await copyHas(s, "bru", invitation!.secretHash);
    await kubectl(s, "delete", "leases", "--selector", "pinnace/enrolment", "--wait=false");
    await copyHas(s, "bru", ENDED_BY_RESTORE);
    assertEquals((await recordOf(s, "bru"))!.second!.credential, credential);
    await until("the profile is back", () => succeeds("sites", "list", ...sites.receiverFlags));
    const join = new Bench(sites.folder, sites.receiverFlags).joinArguments(token, "thief");
    await fails(/expired when the receiver was restored/, ...join);
  });
}

export const SITE_RECORDS: Scenarios = {
  "site records: a second machine outlasts a restore, and the last release admits no revoked key":
    secondMachine,
  "site records: the documented restore revives no token and no removed site": restored,
  "site records: beside the last release they are copied, and revoke waits for a cut-off replica":
    besideOldReplica,
  "site records: an edge with a DNS name is revoked and removed": dnsName,
};

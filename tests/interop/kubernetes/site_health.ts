/**
 * What replicas know of each site's services, also beside the release before sites named them.
 * The scenarios share a cluster, where a site's name owns objects, so each has its own names.
 */
import { assert, assertMatch } from "@std/assert";
import { leaseName } from "../../../lib/kubernetes/replica/lease_rules.ts";
import { shows } from "../../app/admin/ui/site.ts";
import { type Launch, processLaunch } from "../../program.ts";
import { succeeds } from "../enrolment/bench.ts";
import { freePort } from "../lib/ports.ts";
import { type Release, releaseLaunch } from "../lib/releases.ts";
import type { Config } from "./instance.ts";
import { startPair, startReplica } from "./replicas.ts";
import { A, B, type Receiver, type Scenario } from "./scenario.ts";

export const FAILURES_ONLY: Release = "0.6.0";

/** The kernel answers a TCP check, also while the test's thread is busy. */
const CHECK = { tcp: true, interval: "1s", unhealthyAfter: 2, healthyAfter: 1 };

function listen(port = freePort()): AsyncDisposable & { readonly port: number } {
  const server = Deno.serve({ hostname: "127.0.0.1", port, onListen() {} }, () => new Response());
  return { port, [Symbol.asyncDispose]: () => server.shutdown() };
}

function checked(s: Scenario, name: string, port: number, more: Config = {}): Config {
  return s.service(name, "127.0.0.1", { ports: [`80:${port}/HTTP`], healthCheck: CHECK, ...more });
}

/** Searches for the first word of each pattern. */
async function everyPageShows(replicas: readonly Receiver[], ...rows: RegExp[]): Promise<void> {
  for (const { running } of replicas) {
    for (const row of rows) await shows(running, `services?q=${/\w+/.exec(row.source)}`, row);
  }
}

export async function everyReplicaListsEverySite(s: Scenario): Promise<void> {
  const hosts = [s.host("*"), s.host("shared")];
  const from = ["par", "rom"].map((source) => ({ source, namespaces: [s.name], hosts }));
  const replicas = await startPair(s, { receive: { merge: "endpoints", from } });
  const [one, two] = replicas;
  const [alive, dead] = [s.stack.use(listen()).port, freePort()];
  const endpoints = ["127.0.0.1", { address: "127.0.0.2", drain: true }];
  const denied = Array.from(
    { length: 7 },
    (_, n) => s.service(`denied${n}`, A, { namespace: "x" }),
  );
  const par = await s.start({
    instance: "par",
    sinks: [one.sink],
    services: [
      checked(s, "orders", alive, { endpoints }),
      checked(s, "ledger", dead),
      checked(s, "shared", alive),
      s.service("plain"),
      s.service("empty", A, { endpoints: [], resolution: "STATIC" }),
      ...denied,
    ],
  });
  // At first, the second replica has no source.
  await everyPageShows(
    replicas,
    /orders\S* \S+ Healthy 1 passing, 1 drained/,
    /ledger\S* \S+ Failing no backend passes its health check \(connection refused\)/,
    /plain\S* \S+ Not checked/,
    /empty\S* \S+ Failing it has no endpoints/,
    /denied0 Refused blocked/,
    /denied6 Refused/,
  );
  const rom = [s.service("shared", B, { ports: [`80:${alive}/HTTP`] }), s.service("till")];
  await s.start({ instance: "rom", sinks: [two.sink], services: rom });
  await everyPageShows(replicas, /till\S* \S+ Not checked/, /shared.*1 passing \(par\)/);
  for (const replica of replicas) {
    await shows(replica.running, "services", /13 services 2 failing 7 refused/);
    await replica.eventually("its status has the same counts", async () => {
      const { serviceHealth, services } = await replica.status();
      const refused = services?.listed.filter(({ delivery }) => delivery.state === "blocked");
      return [serviceHealth?.failing, services?.count, refused?.length];
    }, [2, 13, 7]);
  }
  const cluster = ["--kubeconfig", await s.kubeconfig()];
  await one.expect("the cluster has the same report", async () => {
    assertMatch(
      await succeeds("fleet", ...cluster),
      /^par .* 2 failing, 7 refused, 2 passing, 1 not checked, 1 backend drained$[^]*^par .*ledger: /m,
    );
    assertMatch(
      await succeeds("fleet", "par", ...cluster),
      /orders [^\n]* served[^\n]* healthy: 1 passing, 1 drained$.*denied6 +blocked/ms,
    );
    return true;
  });
  await par.stop();
  await everyPageShows(replicas, /orders\S* \S+ Not checked the site is disconnected/);
}

export async function releasesShareReports(s: Scenario): Promise<void> {
  const old = releaseLaunch(FAILURES_ONLY);
  const [current, earlier] = await Promise.all([
    startReplica(s, "current"),
    startReplica(s, "earlier", {}, old),
  ]);
  const [alive, dead] = [s.stack.use(listen()).port, freePort()];
  const edge = (instance: string, { sink }: Receiver, passing: number): Config => ({
    instance,
    sinks: [sink],
    services: [
      checked(s, `${instance}db`, dead),
      checked(s, `${instance}web`, alive),
      // These names fill the report.
      ...Array.from(
        { length: passing - 1 },
        (_, n) => checked(s, `${instance}x${n}-${"x".repeat(50)}`, alive),
      ),
    ],
  });
  await Promise.all([
    s.start(edge("ber", current, 130)),
    s.start(edge("osl", earlier, 130)),
    s.start(edge("mad", current, 1), old),
  ]);
  await everyPageShows(
    [current],
    /berweb.* Healthy/,
    /madweb.* Not checked the site reports only failures/,
    /oslweb.* Not checked the site reports only failures/,
    /maddb.* Failing .*\(connection refused\)/,
    /osldb.* Failing .*\(connection refused\)/,
  );
  await shows(current.running, "fleet", /ber 1 failing, 130 passing/);
  for (const site of ["ber", "osl"]) {
    await shows(earlier.running, `site?name=${site}`, /db .*\(connection refused\).*Services 131/);
  }
}

export async function flapCostsNoMoreWrites(s: Scenario): Promise<void> {
  // Otherwise the renewals of each site's Lease would count as well.
  const sinks = [await s.sink({}, { liveness: "replica" })];
  const replica = await startReplica(s, "one", { sinks });
  const port = freePort();
  const start = (instance: string, launch: Launch): Promise<unknown> =>
    s.start(
      { instance, sinks: [replica.sink], services: [checked(s, `${instance}web`, port)] },
      launch,
    );
  await Promise.all([start("vie", processLaunch()), start("zur", releaseLaunch(FAILURES_ONLY))]);
  const bothFail = (): Promise<void> =>
    everyPageShows([replica], /vieweb.* Failing .*refused/, /zurweb.* Failing .*refused/);
  await bothFail();
  await replica.expect("the files are confirmed", async () => {
    const { report } = JSON.parse((await replica.running.get("/api/v1/fleet/vie")).text);
    return report.files?.isConfirmed;
  });
  const { length: before } = await s.kube.writes();
  for (let round = 0; round < 2; round++) {
    {
      await using _ = listen(port);
      await everyPageShows([replica], /vieweb.* Healthy/, /zurweb.* Not checked/);
    }
    await bothFail();
  }
  const writes = (await s.kube.writes()).slice(before).filter(({ user }) => user === s.name);
  const [now, then] = ["vie", "zur"].map((site) =>
    writes.filter(({ name }) => name === leaseName(site) || name === `${site}web`)
      .map(({ resource }) => resource)
  );
  assert(now!.length >= 4 && now!.length <= then!.length, `${now} against ${then}`);
}

/** Scenarios with waves, pins and peer filters. */
import { assertEquals, assertMatch } from "@std/assert";
import { freePort } from "../lib/ports.ts";
import type { Config, Instance } from "./instance.ts";
import { A, B, C, many, type Receiver, type Scenario, type Scenarios } from "./scenario.ts";

const NO_HOLD = { waves: { hold: "0s" } };

/** Starts an edge with the service `a`, whose wave 2 is a receiver. */
async function withSecondWave(s: Scenario, firstWave: readonly Config[]) {
  const later = await s.receiver("later", { sinks: [] });
  const sinks = [...firstWave, { ...later.sink, wave: 2 }];
  const edge = await s.edge({ a: A }, { sinks, push: NO_HOLD });
  return { edge, later };
}

async function firstWave(edge: Instance) {
  return (await edge.status()).rollout.waves[0]!;
}

function receives(receiver: Receiver, names: string[]): Promise<void> {
  return receiver.eventually("the published names", () => receiver.published(), names);
}

/** Asserts that wave 1 waits for the Kubernetes sink, and has passed on only the service `a`. */
async function assertWaveWaits(edge: Instance, later: Receiver): Promise<void> {
  const state = async () => {
    const { phase, waitingFor } = await firstWave(edge);
    return [phase, ...waitingFor];
  };
  await edge.eventually("wave 1 waits", state, ["pushing", "cluster"]);
  assertEquals(await later.published(), ["a"]);
}

export const ROLLOUT: Scenarios = {
  async "a rejected object is a NACK that parks it for wave 2, while later changes pass"(s) {
    const { edge, later } = await withSecondWave(s, [await s.sink()]);
    await s.banAddress(B);
    await edge.edit({ services: s.services({ a: A, bad: B }) });
    await edge.behind(new RegExp(`ServiceEntry ${s.name}/bad: .*${B} is banned`));
    const parked = await edge.expect("parked", async () => (await firstWave(edge)).parked);
    assertEquals([parked.peer, parked.count], ["cluster", 1]);
    assertMatch(parked.message, /is banned/);
    assertEquals((await edge.finding("rejected")).subject, `${s.name}/bad`);
    const metrics = await edge.metrics();
    assertEquals(metrics.sum("pinnace_nacks_total", { protocol: "kubernetes" }), 1);
    await edge.running.logged(/the sink rejected a change.*is banned/);

    await edge.edit({ services: s.services({ a: A, bad: B, good: A }) });
    await receives(later, ["a", "good"]);
    assertEquals(await s.entries(), { a: A, good: A });

    // The server's message stays the same for another version that it rejects.
    const stillBad = s.service("bad", B, { labels: { attempt: "2" } });
    const attempts = async () => (await s.writes()).filter(({ name }) => name === "bad").length;
    const before = await attempts();
    await edge.edit({ services: [...s.services({ a: A, good: A }), stillBad] });
    await edge.expect("the edit is tried", async () => await attempts() > before);
    await edge.eventually("parked again", async () => (await firstWave(edge)).phase, "stopped");
    await edge.edit({ services: [...s.services({ a: A, good: A, more: A }), stillBad] });
    await receives(later, ["a", "good", "more"]);

    await s.publish(edge, { a: A, bad: C, good: A, more: A });
    await receives(later, ["a", "bad", "good", "more"]);
    await edge.noFindings();
  },

  async "health reaches the cluster, also for a service whose edit it rejected"(s) {
    const [first, second, banned] = ["127.0.0.2", "127.0.0.3", "127.0.0.9"];
    const port = freePort();
    const listen = (hostname: string) => s.stack.use(Deno.listen({ hostname, port }));
    // The interval limits the timeout, and a wave waits only for the first check of `banned`.
    const healthCheck = { tcp: true, port, interval: "2s", healthyAfter: 1 };
    const services = (...endpoints: string[]) => [s.service("a", "", { endpoints, healthCheck })];
    [first, banned].forEach(listen);
    const later = await s.receiver("later", { sinks: [] });
    const sinks = [await s.sink(), { ...later.sink, wave: 2 }];
    const edge = await s.start({ services: services(first, second), sinks, push: NO_HOLD });
    await s.holds({ a: first });
    await s.banAddress(banned);
    await edge.edit({ services: services(first, second, banned) });
    await edge.expect("parked", async () => (await firstWave(edge)).parked);
    listen(second);
    await s.holds({ a: `${first},${second}` });
    assertEquals((await firstWave(edge)).phase, "stopped");
  },

  async "with automatic rollback, the rest of the wave loses a rejected object until it is accepted"(
    s,
  ) {
    const peer = await s.receiver("peer", { sinks: [] });
    const edge = await s.edge(
      { a: A },
      { sinks: [await s.sink(), peer.sink], push: { rollback: "auto" } },
    );
    const allow = await s.banAddress(B);
    await edge.edit({ services: s.services({ a: C, bad: B, good: A }) });
    await edge.expect("rolled back", async () => (await firstWave(edge)).parked?.rolledBack);
    await s.holds({ a: C, good: A });
    await receives(peer, ["a", "good"]);
    await allow();
    await receives(peer, ["a", "bad", "good"]);
    await s.holds({ a: C, bad: B, good: A });
    await edge.synced();
  },

  async "an outage keeps wave 2 waiting, and delays no other sink of wave 1"(s) {
    const { proxy, sink } = await s.proxiedSink();
    const peer = await s.receiver("peer", { sinks: [] });
    const { edge, later } = await withSecondWave(s, [sink, peer.sink]);
    const recover = proxy.fail();
    await edge.edit({ services: s.services({ a: A, b: A }) });
    await receives(peer, ["a", "b"]);
    await edge.behind(/not connected: .*HTTP 503/, "cluster");
    await assertWaveWaits(edge, later);
    const failures = (await edge.metrics()).sum("pinnace_sink_failures_total", { sink: "cluster" });
    assertEquals(failures > 0, true);
    recover();
    await receives(later, ["a", "b"]);
    assertEquals(await s.entries(), { a: A, b: A });
  },

  async "a missing namespace is reported with its remedy, and keeps only its objects from wave 2"(
    s,
  ) {
    const { edge, later } = await withSecondWave(s, [await s.sink()]);
    const namespace = `${s.name}-new`;
    await edge.edit({
      services: [...s.services({ a: B, c: A }), s.service("b", A, { namespace })],
    });
    await edge.behind(new RegExp(`does not exist; run: kubectl create namespace ${namespace}$`));
    await receives(later, ["a", "c"]);
    assertEquals(await s.entries(), { a: B, c: A });
    await s.namespace("new");
    await receives(later, ["b", "a", "c"]);
    assertEquals(await s.entries(namespace), { b: A });
    await edge.noFindings();
  },

  async "a pin restores a snapshot in the cluster, and keeps edits out until it is removed"(s) {
    const edge = await s.edge({ a: A, b: A });
    const { id } = (await edge.status()).snapshot!;
    await s.publish(edge, { a: B, c: A });
    assertEquals((await edge.post(`/api/v1/snapshots/${id}/pin`)).status, 200);
    await s.holds({ a: A, b: A });
    await edge.synced();
    const writes = await s.writesDuring(async () => {
      await edge.edit({ services: s.services({ a: C }) });
      await edge.stop();
      await (await edge.start()).synced();
    });
    assertEquals(writes, []);
    assertEquals((await edge.post("/api/v1/rollout/unpin")).status, 200);
    await s.holds({ a: C });
  },

  async "a peer filter selects the objects, and the guard checks a narrower one"(s) {
    const only = (labels: Config) => ({ peers: [{ match: { sink: "cluster" }, labels }] });
    const edge = await s.edge(
      { ...many(24), core: A },
      {
        services: [
          ...s.services(many(24), { labels: { mesh: "yes" } }),
          s.service("core", A, { labels: { mesh: "yes", core: "yes" } }),
          s.service("private"),
        ],
        ...only({ mesh: "yes" }),
      },
    );
    await edge.edit(only({ core: "yes" }));
    const { id, removes } = await edge.held();
    assertEquals([removes, await s.entries()], [24, { ...many(24), core: A }]);
    await edge.confirm(id);
    await s.holds({ core: A });
  },

  async "the guard checks a narrower peer filter while a snapshot is pinned"(s) {
    const edge = await s.edge(many(24));
    const { id } = (await edge.status()).snapshot!;
    assertEquals((await edge.post(`/api/v1/snapshots/${id}/pin`)).status, 200);
    await edge.edit({ peers: [{ match: { sink: "cluster" }, namespaces: ["elsewhere"] }] });
    assertEquals((await edge.held()).removes, 24);
    assertEquals(await s.entries(), many(24));
  },

  async "wave 2 gets no deletion that waits in wave 1 for a rejected object"(s) {
    const { edge, later } = await withSecondWave(s, [await s.sink()]);
    await s.publish(edge, { a: A, b: A });
    await receives(later, ["a", "b"]);
    await s.banAddress(B);
    await edge.edit({ services: s.services({ a: A, b: A, bad: B }) });
    await edge.expect("parked", async () => (await firstWave(edge)).parked);
    await edge.edit({ services: s.services({ a: A, bad: B }) });
    await edge.expect("the deletion is done or deferred", async () =>
      !("b" in await s.entries()) ||
      (await edge.findings()).some(({ rule }) => rule === "kubernetes/removal-deferred"));
    await edge.edit({ services: s.services({ a: A, bad: B, c: A }) });
    await later.expect(
      "a later change passes",
      async () => (await later.published()).includes("c"),
    );
    assertEquals(await later.published(), Object.keys(await s.entries()));
    await s.publish(edge, { a: A, bad: C, c: A });
    await receives(later, ["a", "bad", "c"]);
  },
};

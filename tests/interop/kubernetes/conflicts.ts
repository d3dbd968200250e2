/** Scenarios in which edges at different replicas want the same name or host. */
import { assertEquals } from "@std/assert";
import { ready, startEdge, startPair, startReplica } from "./replicas.ts";
import { A, B, C, type Scenarios } from "./scenario.ts";

export const CONFLICTS: Scenarios = {
  async "a contested name stays with its owner, until that deletes it"(s) {
    const [one, two] = await startPair(s);
    const first = await startEdge(s, "a", one, s.services({ shared: A, a: A }));
    await first.synced();
    const second = await startEdge(s, "b", two, s.services({ shared: B, b: B }));
    await second.behind(new RegExp(`has one of that name that belongs to ${s.name}-a`));
    await two.finding("name-conflict");
    assertEquals(await s.entries(), { a: A, b: B, shared: A });

    await first.edit({ services: s.services({ a: A }) });
    await second.synced();
    assertEquals(await s.entries(), { a: A, b: B, shared: B });
    await two.noFindings();
  },

  async "a contested host stays with its owner, whichever edge reconnects first"(s) {
    const replicas = await startPair(s);
    const hosts = [s.host("shared")];
    const first = await startEdge(s, "a", replicas[0], [s.service("z", A, { hosts })]);
    await first.synced();
    const second = await startEdge(s, "b", replicas[1], [s.service("b", B, { hosts })]);
    const refusal = new RegExp(`is also a host of ${s.name}/z that belongs to ${s.name}-a`);
    await second.behind(refusal);

    const writes = await s.writesDuring(async () => {
      await Promise.all([first.stop(), second.stop()]);
      await Promise.all(replicas.map(async (replica) => {
        await replica.stop({ loseStore: true });
        await ready(await replica.start());
      }));
      await (await second.start()).behind(refusal);
      await (await first.start()).synced();
    });
    assertEquals([writes, await s.entries()], [[], { z: A }]);

    await first.edit({ services: [s.service("z")] });
    await second.synced();
    assertEquals(await s.entries(), { b: B, z: A });
  },

  async "of two entries that replicas create for one host at once, one remains"(s) {
    const { proxy, sink } = await s.proxiedSink();
    const [one, two] = await startPair(s, { sinks: [sink] });
    const hosts = [s.host("shared")];
    const { delayed, release } = proxy.delay(({ method }) => method === "PATCH");
    const edges = await Promise.all([
      startEdge(s, "a", one, [s.service("a", A, { hosts })]),
      startEdge(s, "b", two, [s.service("b", B, { hosts })]),
    ]);
    await one.expect("both creates are sent", () => delayed.length >= 2);
    release();
    const loser = await one.expect("an edge is refused", async () => {
      const statuses = await Promise.all(edges.map((edge) => edge.status()));
      const at = statuses.findIndex(({ sinks }) =>
        sinks[0]!.behind?.reason.includes("also a host")
      );
      return at >= 0 && at;
    });
    await s.holds(loser === 0 ? { b: B } : { a: A });
    await edges[1 - loser]!.synced();
  },

  async "a source that is limited to a namespace cannot take or keep another's host"(s) {
    const lab = await s.namespace("lab");
    const from = [{ source: `${s.name}-lab`, namespaces: [lab] }, `${s.name}-shop`];
    const [one, two] = await startPair(s, { receive: { from } });
    const inLab = (name: string) => s.service(name, B, { namespace: lab });
    const limited = await startEdge(s, "lab", one, [inLab("early")]);
    await limited.synced();
    const shop = await startEdge(s, "shop", two, s.services({ early: A, late: A }));
    await shop.synced();
    await limited.behind(new RegExp(`is also a host of ${s.name}/early`));
    assertEquals([await s.entries(), await s.entries(lab)], [{ early: A, late: A }, {}]);

    await limited.edit({ services: [inLab("late"), inLab("own")] });
    await limited.behind(new RegExp(`is also a host of ${s.name}/late`));
    assertEquals(await s.entries(lab), { own: B });
    await limited.edit({ services: [inLab("own"), s.service("intruder", C)] });
    await limited.behind(/receive\/namespace/);
    assertEquals(await s.entries(), { early: A, late: A });
    await limited.edit({ services: [inLab("next")] });
    await s.holds({ next: B }, lab);
    await limited.synced();
  },

  async "a host that is taken from a disconnected source is a warning until that returns"(s) {
    const lab = await s.namespace("lab");
    const from = [{ source: `${s.name}-lab`, namespaces: [lab] }, `${s.name}-shop`];
    const replica = await startReplica(s, "one", { receive: { from } });
    const limited = await startEdge(s, "lab", replica, [s.service("a", B, { namespace: lab })]);
    await limited.synced();
    await limited.stop();
    await (await startEdge(s, "shop", replica, s.services({ a: A }))).synced();
    const { severity, subject } = await replica.finding("host-conflict");
    assertEquals([severity, subject], ["warning", `${s.name}/a`]);
    await limited.start();
    await s.holds({}, lab);
  },

  async "a replica does not write a host that a hand-made entry has in the same namespace"(s) {
    const replica = await startReplica(s, "one");
    const { spec: { hosts } } = await s.createByHand("manual", B);
    const edge = await startEdge(s, "a", replica, [s.service("a", A, { hosts })]);
    await edge.behind(/is also a host of .*manual that Pinnace does not manage/);
    assertEquals(await s.entries(), { manual: B });
    await s.kube.request("DELETE", s.path("manual"));
    await edge.synced();
    assertEquals(await s.entries(), { a: A });
  },

  async "with kubernetes.namespaces, a host is contested across namespaces and replicas"(s) {
    const lab = await s.namespace("lab");
    const from = [{ source: `${s.name}-lab`, namespaces: [lab] }, `${s.name}-shop`];
    const sinks = [await s.sink({}, { namespaces: [s.name, lab] })];
    const [one, two] = await startPair(s, { receive: { from }, sinks });
    await (await startEdge(s, "shop", one, s.services({ a: A }))).synced();
    const limited = await startEdge(s, "lab", two, [s.service("a", B, { namespace: lab })]);
    await limited.behind(new RegExp(`is also a host of ${s.name}/a`));
    assertEquals(await s.entries(lab), {});
  },
};

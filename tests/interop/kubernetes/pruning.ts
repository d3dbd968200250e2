/** Scenarios in which an edge deletes objects, or must not. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { dump } from "js-yaml";
import { SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { A, B, entryRule, ISTIO_RULE, many, type Scenarios } from "./scenario.ts";
import { pinnace } from "../../app/cli/command.ts";

export const PRUNING: Scenarios = {
  async "what was removed during a stop is pruned, with the store kept or lost"(s) {
    const lab = await s.namespace("lab");
    const endpoints = [{ address: A, labels: { version: "v1" } }];
    const routed = s.service("d", A, { namespace: lab, endpoints, split: { v1: 100 } });
    const edge = await s.edge(
      { a: A, b: A, c: A },
      { services: [...s.services({ a: A, b: A, c: A }), routed] },
    );
    await edge.stop();
    await edge.write({ services: [...s.services({ a: A, b: A }), routed] });
    await (await edge.start()).synced();
    assertEquals(await s.entries(), { a: A, b: A });

    await edge.stop({ loseStore: true });
    await edge.write({ services: s.services({ a: A }) });
    const writes = await s.writesDuring(async () => await (await edge.start()).synced());
    assertEquals(writes.sort(), ["delete b", "delete d", "delete d", "delete d"]);
    assertEquals((await s.writes()).at(-4)!.resource, "virtualservices", "routes go first");
    assertEquals([await s.entries(), await s.entries(lab)], [{ a: A }, {}]);
  },

  async "a mass deletion after a lost store is held, across restarts, until it is confirmed"(s) {
    const edge = await s.edge(many(24));
    await edge.stop({ loseStore: true });
    await edge.write({ services: s.services({ "svc-0": B }) });
    const { id, removes, of } = await (await edge.start()).held();
    assertEquals([removes, of], [23, 24]);
    await edge.behind(new RegExp(`would remove 23 of 24 .* pinnace snapshots confirm ${id}`));
    assertEquals((await edge.status()).alerts.map(({ kind }) => kind), ["held"]);
    assertEquals((await edge.metrics()).sum("pinnace_snapshot_held"), 1);
    await edge.running.logged(/would remove 23 of 24/);

    await edge.stop();
    assertEquals((await (await edge.start()).held()).id, id);
    assertEquals((await edge.post("/api/v1/snapshots/0123456789abcdef/confirm")).status, 409);
    assertEquals(await s.entries(), { ...many(24), "svc-0": B });
    await edge.confirm(id);
    await edge.synced();
    assertEquals(await s.entries(), { "svc-0": B });
    const { held, alerts } = await edge.status();
    assertEquals([held, alerts], [undefined, []]);
  },

  async "a held deletion ends when the services return"(s) {
    const edge = await s.edge(many(24));
    await edge.stop({ loseStore: true });
    await edge.write({ services: s.services({ ...many(24), ...blank(20) }) });
    const writes = await s.writesDuring(async () => {
      assertEquals((await (await edge.start()).held()).removes, 20);
      await s.publish(edge, many(24));
    });
    assertEquals([writes, (await edge.status()).held], [[], undefined]);
  },

  async "a mass deletion needs one confirmation, whether made while running or stopped"(s) {
    const edge = await s.edge(many(50));
    await edge.edit({ services: s.services(many(22)) });
    const running = await edge.held();
    assertEquals(await s.entries(), many(50));
    await edge.confirm(running.id);
    await s.holds(many(22));
    await edge.synced();

    await edge.stop();
    await edge.write({ services: s.services(many(2)) });
    const stopped = await (await edge.start()).held();
    await edge.synced();
    assertEquals(await s.entries(), many(22));
    await edge.confirm(stopped.id);
    await s.holds(many(2));
    await edge.synced();
  },

  async "a mass deletion that is confirmed during an outage needs no second confirmation"(s) {
    const { proxy, sink } = await s.proxiedSink();
    const edge = await s.edge(many(24), { sinks: [sink] });
    const recover = proxy.fail();
    await edge.behind(/not connected/);
    await edge.edit({ services: s.services(many(2)) });
    await edge.confirm((await edge.held()).id);
    recover();
    await s.holds(many(2));
  },

  async "a broken file deletes nothing, while running or at a start"(s) {
    const edge = await s.prepare({ services: s.services({ a: A }), include: ["more.yaml"] });
    await edge.writeFile("more.yaml", dump({ services: s.services({ b: A, c: A }) }));
    await (await edge.start()).synced();
    const hasErrors = async () => (await edge.status()).reload?.ok === false;
    await edge.writeFile("more.yaml", "services: [{ name: b,\n");
    await edge.expect("the load fails", hasErrors);
    await edge.edit({ services: s.services({ a: B }) });
    await s.holds({ a: B, b: A, c: A });

    const writes = await s.writesDuring(async () => {
      await edge.stop();
      await (await edge.start()).synced();
      await edge.stop({ loseStore: true });
      await (await edge.start()).expect("the load fails", hasErrors);
      await edge.writeFile("more.yaml", dump({ services: s.services({ b: A }) }));
      await edge.synced();
    });
    assertEquals(writes, ["delete c"]);
  },

  async "an empty configuration with a lost store is held at any size"(s) {
    const edge = await s.edge({ a: A, b: A });
    await edge.stop({ loseStore: true });
    await edge.write({ services: [] });
    const { id } = await (await edge.start()).held();
    await edge.stop();
    assertEquals((await (await edge.start()).held()).id, id);
    assertEquals(await s.entries(), { a: A, b: A });
    await edge.confirm(id);
    await s.holds({});
    await edge.synced();
  },

  async "a renamed service keeps its old object until the new one is accepted"(s) {
    const edge = await s.edge({ old: A });
    const lift = await s.banAddress(B);
    await edge.edit({ services: [s.service("new", B, { hosts: [s.host("old")] })] });
    await edge.behind(/is banned/);
    const { message } = await edge.finding("removal-deferred");
    assertStringIncludes(message, `ServiceEntry ${s.name}/old`);
    assertEquals(await s.entries(), { old: A });
    await lift();
    await s.holds({ new: B });
    await edge.synced();
    await edge.noFindings();
  },

  async "removing the sink deletes nothing, and adding it again catches up"(s) {
    const edge = await s.edge({ a: A, b: A });
    const writes = await s.writesDuring(async () => {
      await edge.edit({ sinks: undefined, services: s.services({ a: B }) });
      await edge.eventually("no sinks", async () => (await edge.status()).sinks, []);
      await edge.stop();
    });
    assertEquals([writes, await s.entries()], [[], { a: A, b: A }]);
    await (await edge.start()).edit({ sinks: [await s.sink()] });
    await s.holds({ a: B });
  },

  async "a Role on serviceentries is enough, also to prune a namespace removed during a stop"(s) {
    const [shop, lab] = [await s.namespace("shop"), await s.namespace("lab")];
    for (const namespace of [shop, lab]) {
      await s.kube.grant(s.limitedUser, [entryRule()], namespace);
    }
    const inShop = (address: string) => s.service("a", address, { namespace: shop });
    const both = { services: [inShop(A), s.service("b", A, { namespace: lab })] };
    const edge = await s.start({ ...both, sinks: [await s.limitedSink()] });
    await edge.synced();
    await s.kube.kubectl(["delete", "serviceentry", "-n", lab, "b", "--wait=false"]);
    await s.holds({ b: A }, lab);

    await edge.stop();
    await edge.write({ services: [inShop(B)] });
    await (await edge.start()).synced();
    assertEquals([await s.entries(shop), await s.entries(lab)], [{ a: B }, {}]);

    // Without the store, only `namespaces` can say where to look.
    await edge.edit(both);
    await s.holds({ b: A }, lab);
    await edge.stop({ loseStore: true });
    const sinks = [await s.limitedSink({ namespaces: [shop, lab] })];
    await edge.write({ services: [inShop(B)], sinks });
    await (await edge.start()).synced();
    assertEquals([await s.entries(lab), await edge.findings()], [{}, []]);
    assertEquals((await s.writes()).filter(({ code }) => code === 403), []);

    await edge.edit({ services: [inShop(B), s.service("c")] });
    assertMatch((await edge.finding("blocked")).message, /not in kubernetes\.namespaces/);
  },

  async "a kind that was removed during a stop is pruned when permissions arrive late"(s) {
    const endpoints = [{ address: A, labels: { version: "v1" } }];
    const services = [s.service("a", A, { endpoints, split: { v1: 100 } })];
    const edge = await s.edge({ a: A }, { services });
    await edge.stop();
    await edge.write({ services: s.services({ a: A }), sinks: [await s.limitedSink()] });
    await (await edge.start()).behind(/cannot list resource/);
    await s.kube.grant(s.limitedUser, [ISTIO_RULE]);
    await edge.synced();
    const routes = { ...SERVICE_ENTRIES, plural: "virtualservices" };
    await edge.eventually("the route is pruned", () => s.kube.list(routes, s.name), []);
  },

  async "an object that a finalizer keeps is reported, updated if it returns, and created afterwards"(
    s,
  ) {
    const edge = await s.edge({ a: A, b: A });
    const setFinalizers = (finalizers: string[]) =>
      s.kube.request("PATCH", s.path("b"), { metadata: { finalizers } });
    await setFinalizers(["example.com/keep"]);
    await edge.edit({ services: s.services({ a: A }) });
    await edge.behind(/\/b: .*still in the cluster.*finalizers example.com\/keep/);
    const diff = await pinnace("diff", "--sink", "cluster", edge.running.config);
    assertEquals(diff.code, 1, diff.stderr);
    assertMatch(diff.stdout, /\/b.*still in the cluster/);
    const { uid } = (await s.entry("b")).metadata;
    await edge.edit({ services: s.services({ a: A, b: B }) });
    await s.holds({ a: A, b: B });
    await setFinalizers([]);
    await edge.expect("it is created again", async () => (await s.entry("b")).metadata.uid !== uid);
    await s.holds({ a: A, b: B });
    await edge.synced();
    await edge.noFindings();
  },
};

/** Returns the first entries of {@link many}, without endpoints. */
function blank(count: number): Record<string, string> {
  return Object.fromEntries(Object.keys(many(count)).map((name) => [name, ""]));
}

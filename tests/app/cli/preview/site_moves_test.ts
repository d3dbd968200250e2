import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { type Config, Instance } from "../../../interop/kubernetes/instance.ts";
import { until } from "../../../interop/lib/wait.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { RECEIVERS, Repository, sourceOf } from "./repository.ts";

const service = (name: string, address: string, more: Config = {}) => ({
  ...{ name, ports: ["80/HTTP"], endpoints: [address] },
  ...more,
});

const RULES = { ports: ["80:443/HTTP"], timeout: "2s", tls: { sni: "labels.example" } };
const ORDERS = service("orders", "192.0.2.1");
const AT_FRA = service("labels", "192.0.2.2", RULES);
const atAms = (more: Config = {}) => service("labels", "192.0.2.3", { ...RULES, ...more });

/** A confined site is refused a taken host for its grants, and any other loses a conflict. */
const GRANTS = {
  confined: { namespaces: ["shop"], confined: true },
  unlimited: {},
};

const statusOf = ({ running }: Instance, ...args: string[]) =>
  pinnace("status", "--config", running.config, "--store", running.store, ...args);

async function assertCalm(instance: Instance): Promise<void> {
  const { code, stdout, stderr } = await statusOf(instance, "--wait", "--timeout", "60s");
  assertEquals(code, 0, stdout + stderr);
  await until("the status has no problem", async () => {
    const { alerts, findings } = JSON.parse((await statusOf(instance, "-o", "json")).stdout);
    assertEquals([alerts, findings.filter(({ subject }) => subject === "shop/labels")], [[], []]);
    assertNotMatch((await statusOf(instance)).stdout, /error|rename|need(s)? attention/i);
    return true;
  });
}

for (const kind of RECEIVERS) {
  for (const [limits, grants] of Object.entries(GRANTS)) {
    // The last test has a conflict in a cluster.
    if (kind === "replicas" && limits === "unlimited") continue;
    fullTest(`movingFrom: a move in two steps (${kind}, ${limits})`, async (t) => {
      const from = [{ source: sourceOf("*"), ...grants }];
      await using repository = await Repository.open(kind, { from });
      const { checkout } = repository;
      await repository.addSite("fra", [ORDERS, AT_FRA]);
      await repository.addSite("ams", [], { tunnel: limits === "confined" });
      await checkout.confirmed();
      const [fra, ams] = ["fra", "ams"].map((site) => repository.edgeOf(site));
      const says = async (code: number, pattern: RegExp) => {
        const result = await repository.check();
        assertMatch(result.stdout + result.stderr, pattern);
        assertEquals(result.code, code, result.stdout);
      };
      const deploy = (site: string) =>
        repository.edgeOf(site).writeFile(
          "pinnace.yaml",
          Deno.readTextFileSync(repository.fileOf(site)),
        );
      const served = await repository.served();

      await t.step("without the key, only the receiver names the owner", async () => {
        repository.propose("ams", { services: [atAms()] });
        await says(1, /to move it here from fra, which serves it, set `movingFrom: fra`/);
        await deploy("ams");
        await checkout.lacks("ams", "current", /blocks or holds/);
        assertMatch((await pinnace("fleet", "ams", ...repository.flags)).stdout, /movingFrom: fra/);
        const { stdout } = await statusOf(ams);
        assertMatch(stdout.replace(/\s+/g, " "), /set `movingFrom: SITE`/);
        if (limits === "confined") assertNotMatch(stdout, /\bfra\b/);
      });

      await t.step("the key must name the owner", async () => {
        for (const movingFrom of ["lis", "ams"]) {
          repository.propose("ams", { services: [atAms({ movingFrom })] });
          await says(1, new RegExp(`${movingFrom} does not serve it; .*\`movingFrom: fra\``));
        }
      });

      await t.step("the key excuses no missing grant", async () => {
        const hosts = ["labels.shop.svc.cluster.local", "pay.example"];
        repository.propose("ams", { services: [atAms({ movingFrom: "fra", hosts })] });
        if (limits === "confined") await says(1, /its host pay\.example needs a grant/);
      });

      await t.step("both halves at once fail", async () => {
        repository.propose("ams", { services: [] });
        await deploy("ams");
        await checkout.confirmed();
        repository.propose("ams", { services: [atAms({ movingFrom: "fra" })] });
        repository.propose("fra", { services: [ORDERS] });
        await says(1, /1\. add the service at ams with `movingFrom: fra`.*2\. remove it at fra/);
        checkout.copy("fra", fra);
      });

      await t.step("the first step passes, and changes nothing", async () => {
        await says(0, /note: shop\/labels would wait: it is moving from fra/);
        await deploy("ams");
        await checkout.confirmed();
        await assertCalm(ams);
        await assertCalm(repository.receiver);
        assertNotMatch((await statusOf(repository.receiver)).stdout, /not yet: moving/);
        const site = await pinnace("fleet", "ams", ...repository.flags);
        assertMatch(site.stdout, /shop\/labels +moving/);
        assertEquals(site.code, 0);
        const checked = await pinnace("check", "--config", ams.running.config);
        assertNotMatch(checked.stdout, /labels/);
        assertEquals(await repository.served(), served);
      });

      await t.step("the second step passes, and the key may stay", async () => {
        repository.propose("fra", { services: [ORDERS] });
        await says(0, /^ams: would change/m);
        await deploy("fra");
        await until("ams serves it", async () => {
          const entry = (await repository.served()).get("ServiceEntry shop/labels");
          return entry?.includes(sourceOf("ams")) && (await ams.status()).blocked === undefined;
        });
        await checkout.confirmed();
        await assertCalm(ams);
      });

      await t.step("a key that has stayed excuses no later conflict", async () => {
        const hosts = ["labels.shop.svc.cluster.local", "orders.shop.svc.cluster.local"];
        repository.propose("ams", { services: [atAms({ movingFrom: "fra", hosts })] });
        await says(1, /^ams: fails/m);
      });
    });
  }

  fullTest(`check --files: a site may replace another in a shared host (${kind})`, async () => {
    const merge = { merge: "endpoints", mergeSameName: true };
    await using repository = await Repository.open(kind, merge);
    await repository.addSite("lis", [service("stock", "192.0.2.1")]);
    await repository.checkout.confirmed();
    await repository.addSite("fra", [service("stock", "192.0.2.2")]);
    await repository.addSite("ams", []);
    await repository.merge();
    repository.propose("fra", { services: [] });
    repository.propose("ams", { services: [service("stock", "192.0.2.3")] });
    assertEquals((await repository.preview()).ok, true);
    repository.propose("lis", { services: [] });
    assertEquals((await repository.preview()).ok, false);
  });

  fullTest(`movingFrom: the old site may remove an identical service (${kind})`, async () => {
    await using repository = await Repository.open(kind, { from: [{ source: sourceOf("*") }] });
    await repository.addSite("fra", [ORDERS, AT_FRA]);
    await repository.checkout.confirmed();
    await repository.addSite("ams", [{ ...AT_FRA, movingFrom: "fra" }]);
    await until("ams is listed", async () => (await repository.checkout.fleet("ams")).code === 0);
    await repository.checkout.confirmed();
    repository.propose("fra", { services: [ORDERS] });
    const { code, stdout } = await repository.check();
    assertEquals(code, 0, stdout);
  });

  fullTest(`movingFrom: the old site must wait for a disconnected one (${kind})`, async () => {
    await using repository = await Repository.open(kind);
    await repository.addSite("fra", [ORDERS, AT_FRA]);
    await repository.checkout.confirmed();
    await repository.addSite("ams", [atAms({ movingFrom: "fra" })]);
    await until("ams is listed", async () => (await repository.checkout.fleet("ams")).code === 0);
    await repository.checkout.confirmed();
    await repository.stopSite("ams");
    repository.propose("fra", { services: [ORDERS] });
    const { code, stdout } = await repository.check();
    assertMatch(stdout, /start the edge of ams/);
    assertEquals(code, 1);
  });
}

fullTest("movingFrom: an edge with its own Kubernetes sink waits for another", async () => {
  await using repository = await Repository.open("replicas");
  const sinks = [{ name: "cluster", kubernetes: { kubeconfig: repository.writerFlags[1] } }];
  const edge = (instance: string, services: readonly Config[]) =>
    Instance.prepare(
      { instance, defaults: { namespace: "shop" }, push: { stagePause: "0s" }, sinks, services },
      "in-process",
    );
  await using fra = await edge("fra", [ORDERS, AT_FRA]);
  await using ams = await edge("ams", [atAms()]);
  await assertCalm(await fra.start());
  await ams.start();
  await until("ams is blocked", async () => (await ams.status()).blocked);
  assertMatch((await ams.status()).blocked!.objects[0].remedy, /set `movingFrom: fra`/);
  await ams.write({ services: [atAms({ movingFrom: "fra" })] });
  await assertCalm(ams);
  await fra.write({ services: [ORDERS] });
  await until(
    "ams serves it",
    async () => (await repository.served()).get("ServiceEntry shop/labels")?.includes("192.0.2.3"),
  );
});

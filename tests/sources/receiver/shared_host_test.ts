/** The verdicts in the status and the fleet of both back ends. */
import { assertEquals } from "@std/assert";
import { WITHDRAW_AFTER } from "../../comparison/back_end.ts";
import { prepareThread, runCommand } from "../../comparison/process.ts";
import { memoryCluster, Replica } from "../../comparison/replica.ts";
import { Simulation } from "../../comparison/simulation.ts";
import { Single } from "../../comparison/single.ts";
import { SiteStream } from "../../comparison/streams.ts";
import { objectsOf, sourceOf } from "../../comparison/view.ts";

const BACK_ENDS = {
  single: (time) => new Single(time, "withdraw"),
  replica: (time) => new Replica(time, "withdraw", memoryCluster()),
};

const SERVICE = { name: "pos", namespace: "first", host: "pos", port: 80, endpoints: [1], rule: 0 };

const objectsWith = (site, fields = {}) =>
  objectsOf(site, { ...SERVICE, ...fields }, { namespace: "shop", ports: 1 });

const partsOf = ({ sites }) =>
  sites.map(({ name, state, sharedHosts: { entries: [part] } }) =>
    [name, state, part.state, part.reason].join(" ").trim()
  ).sort();

for (const [name, create] of Object.entries(BACK_ENDS)) {
  Deno.test(`${name}: status and fleet show who owns, serves and is withdrawn`, async () => {
    using _ = prepareThread();
    using time = new Simulation();
    await using backEnd = create(time);
    await backEnd.start();
    const { process } = backEnd;
    const get = async (path) => JSON.parse(await process.admin("GET", `/api/v1/${path}`));
    const streams = {};
    const connect = async (site) => {
      process.accept(streams[site] = new SiteStream(sourceOf(site), objectsWith(site)));
      await time.until("the site has pushed", () => streams[site].isAcknowledged());
      await time.sleep(2000);
    };
    await connect("a");
    assertEquals((await get("status")).sharedHosts, undefined);

    for (const site of ["b", "c", "d"]) await connect(site);
    streams.a.publish(objectsWith("a", { endpoints: [] }));
    streams.b.publish(objectsWith("b", { isFailing: true }));
    streams.c.leave();
    await time.sleep(2 * WITHDRAW_AFTER);
    const fleet = await get("fleet");
    assertEquals(partsOf(fleet), [
      "site-a ok empty",
      "site-b ok withdrawn failing",
      "site-c disconnected withdrawn absent",
      "site-d ok serving",
    ]);
    assertEquals((await get("status")).sharedHosts.entries, [{
      entry: "shop/pos",
      hosts: ["pos.test"],
      hostCount: 1,
      owner: "site-a",
      serving: 1,
      withdrawn: 2,
      withdrawnSites: [{ name: "site-b", reason: "failing" }, { name: "site-c", reason: "absent" }],
    }]);
    if (name === "replica") {
      const cluster = ["--kubeconfig", `${process.folder}/kubeconfig`, "--receiver-namespace=shop"];
      const { stdout, stderr } = await runCommand(time, ["fleet", "-o", "json", ...cluster]);
      assertEquals(stderr, "");
      assertEquals(JSON.parse(stdout), await get("fleet"));
      for (const [site, state] of [["a", "served"], ["b", "withdrawn"], ["d", "served"]]) {
        const one = await runCommand(time, ["fleet", `site-${site}`, "-o", "json", ...cluster]);
        const service = {
          name: "shop/pos",
          hosts: ["pos.test"],
          ports: ["80/HTTP"],
          state,
          health: { state: "unchecked" },
        };
        const [own, ...others] = JSON.parse(one.stdout).services;
        assertEquals([own.name, own.state, others], [`shop/own-${site}`, "served", [service]]);
      }
    }

    for (const site of ["a", "b"]) streams[site].publish(objectsWith(site));
    await connect("c");
    await time.sleep(WITHDRAW_AFTER);
    const { sites, sharedHosts } = await get("fleet");
    assertEquals([sharedHosts.withWithdrawal, sharedHosts.entries[0].serving], [0, 4]);
    assertEquals(sites.flatMap(({ problems }) => problems), []);
  });
}

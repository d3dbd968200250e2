/** `weight: 0` drains a site of a shared host with DNS names, and no DNS entry is ever empty. */
import { assertEquals } from "@std/assert";
import { file } from "./moving_service.ts";
import { blocksOf, served } from "./tls_service.ts";
import { World } from "./world.ts";

const HOST = "a.shop.svc.cluster.local";

function fileOf(site: string, weight = 1) {
  const endpoints = [1, 2].map((n) => `{ address: ${site}${n}.example.org, weight: ${weight} }`);
  return file(undefined, `ports: [80/HTTP]\nendpoints: [${endpoints}]`);
}

async function sitesIn(world: World): Promise<string> {
  const sites = new Set((await served(world, HOST)).map((address) => address[0]));
  const entries = (await world.receiver.objects()).filter(({ spec }) => spec.hosts?.includes(HOST));
  assertEquals(entries.map(({ spec }) => spec.resolution), [sites.size > 0 ? "DNS" : "STATIC"]);
  return [...sites].join("");
}

/** Returns a list that gets the name of each DNS entry that selects nothing after a write. */
function watchEmptyEntries({ cluster }: World): string[] {
  const empty: string[] = [];
  const { send } = cluster;
  cluster.send = async (request) => {
    const response = await send.call(cluster, request);
    if (request.method !== "PATCH" && request.method !== "DELETE") return response;
    const [entries, workloads] = await Promise.all(
      ["serviceentries", "workloadentries"].map((plural) => cluster.list(plural)),
    );
    const selected = workloads.map(({ spec }) => spec.labels["pinnace-entry"]);
    for (const { metadata, spec: { resolution, workloadSelector } } of entries) {
      const id = workloadSelector?.labels["pinnace-entry"];
      if (resolution === "DNS" && id && !selected.includes(id)) empty.push(metadata.name);
    }
    return response;
  };
  return empty;
}

async function start(world: World, names: string) {
  await world.receiver.start();
  const sites = {};
  for (const name of names) {
    sites[name] = await world.connect(name, fileOf(name));
    await sitesIn(world);
  }
  return sites;
}

for (const kind of ["single", "replica"] as const) {
  for (const [drains, returns] of [["ab", "ab"], ["ab", "ba"], ["ba", "ab"], ["ba", "ba"]]) {
    Deno.test(`drained names, ${kind}: sites drain in the order ${drains}, and return as ${returns}`, async () => {
      await using world = new World(kind, "merge");
      const empty = watchEmptyEntries(world);
      const sites = await start(world, "ab");
      const steps = [
        [drains[0], 0, drains[1]],
        [drains[1], 0, ""],
        [returns[0], 1, returns[0]],
        [returns[1], 1, "ab"],
      ];
      for (const [site, weight, expected] of steps) {
        await world.publish(sites[site], fileOf(site, weight));
        const found = [await sitesIn(world), blocksOf(sites.a), blocksOf(sites.b), empty];
        assertEquals(found, [expected, {}, {}, []]);
      }
    });
  }

  Deno.test(`drained names, ${kind}: the last member leaves and returns while the owner is away`, async () => {
    await using world = new World(kind, "merge");
    const empty = watchEmptyEntries(world);
    const { a, b } = await start(world, "ab");
    await world.publish(a, fileOf("a", 0));
    assertEquals(await sitesIn(world), "b");
    a.leave();
    for (const gone of [fileOf("b", 0), []]) {
      await world.publish(b, gone);
      assertEquals(await sitesIn(world), "");
      await world.publish(b, fileOf("b"));
      assertEquals([await sitesIn(world), blocksOf(b), empty], ["b", {}, []]);
    }
  });

  Deno.test(`drained names, ${kind}: a member returns to a drained host whose owner has left since`, async () => {
    await using world = new World(kind, "merge");
    const { a, b } = await start(world, "ab");
    await world.publish(b, fileOf("b", 0));
    await world.publish(a, fileOf("a", 0));
    assertEquals(await sitesIn(world), "");
    a.leave();
    await world.publish(b, fileOf("b"));
    assertEquals([await sitesIn(world), blocksOf(b)], ["b", {}]);
  });

  Deno.test(`drained names, ${kind}: a drained owner takes the resolution of any member`, async () => {
    await using world = new World(kind, "merge");
    const empty = watchEmptyEntries(world);
    const { a } = await start(world, "a");
    await world.publish(a, fileOf("a", 0));
    const b = await world.connect("b", file(undefined, "ports: [80/HTTP]\nendpoints: [10.0.0.2]"));
    assertEquals([await served(world, HOST), blocksOf(b)], [["10.0.0.2"], {}]);
    await world.publish(b, fileOf("b", 0));
    assertEquals(await sitesIn(world), "");
    await world.publish(b, fileOf("b"));
    assertEquals([await sitesIn(world), blocksOf(a), blocksOf(b), empty], ["b", {}, {}, []]);
  });

  Deno.test(`drained names, ${kind}: the only site drains and returns`, async () => {
    await using world = new World(kind, "merge");
    const empty = watchEmptyEntries(world);
    const { a } = await start(world, "a");
    for (const weight of [0, 1]) {
      await world.publish(a, fileOf("a", weight));
      assertEquals([await sitesIn(world), empty], [weight ? "a" : "", []]);
    }
  });
}

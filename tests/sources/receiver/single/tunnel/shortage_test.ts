import { assert, assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../../../../lib/base/model/kind.ts";
import { Collection } from "../../../../../lib/core/snapshot/collection.ts";
import type { Snapshot } from "../../../../../lib/core/snapshot/snapshot.ts";
import { LocalRoutes } from "../../../../../lib/sources/receiver/single/tunnel/local_routes.ts";
import type {
  Demand,
  Ports,
} from "../../../../../lib/sources/receiver/single/tunnel/port_keeper.ts";
import { idOf, standInFor } from "../../../../../lib/sources/receiver/single/tunnel/stand_ins.ts";
import { FakeClock } from "../../../../base/util/fake_clock.ts";
import { fullTest } from "../../../../scale.ts";
import { workload } from "../../../../sites/tunnel/objects.ts";
import { Mesh, shows } from "./mesh.ts";

fullTest("in a full range, a service follows its backends or keeps those that it has", async () => {
  await using mesh = new Mesh();
  await mesh.start({ tunnel: { ...mesh.tunnel, ports: "21000-21000" } });
  const deploy = (backend: string, track: string) => {
    const labels = { track, pod: backend };
    const endpoints = [{ address: "127.0.0.1", ports: { http: mesh.backend(backend) }, labels }];
    const subsets = { [track]: { track } };
    return mesh.edge("fra", [mesh.service("web", [], { endpoints, subsets })]);
  };
  await deploy("a", "stable");
  await mesh.reaches("web", ["a"]);
  mesh.history.length = 0;
  await deploy("b", "stable");
  await mesh.reaches("web", ["b"]);
  await shows(await deploy("c", "canary"), "blocked", "the previous ones stay");
  await mesh.reaches("web", ["b"]);
  await deploy("d", "stable");
  await mesh.reaches("web", ["d"]);
  assert(mesh.history.every((served) => served.get("web")!.length === 1));
});

Deno.test("a replaced workload stays, and is blocked, until its successor has a port", async () => {
  const id = (host: string) => idOf({ site: "fra", target: `${host}:80` });
  const standIns = new Set([..."abc"].map((host) => standInFor("fra", host)));
  let published: Snapshot[] = [];
  let open = new Map([[id("a"), 1]]);
  const cause = { code: "unwritable", reason: "no port", remedy: "" } as const;
  const update = ({ wanted }: Demand): Promise<Ports> => {
    const refused = wanted.filter(([one]) => !open.has(one!));
    const closed = [..."abc"].map(id).filter((one) => !open.has(one));
    return Promise.resolve({ open, closed, refused: new Map(refused.map((one) => [one, cause])) });
  };
  await using routes = new LocalRoutes({
    keeper: { update, sitesOf: () => new Set(), standInsOf: () => standIns } as never,
    address: "10.0.0.5",
    clock: new FakeClock(),
    served: () => published,
    isDelivered: () => true,
    displaced: () => [],
    onUpdated: () => {},
  });
  const deploy = async (name: string) => {
    const spec = { address: standInFor("fra", name), ports: { http: 80 }, labels: { app: "web" } };
    const all = Collection.empty(MCP_RESOURCE_TYPE_URL).patch([workload(spec, { name })], []);
    const collections: Snapshot["collections"] = new Map([["WorkloadEntry", all]]);
    routes.offer("fra", collections);
    await routes.updateSite("fra");
    for (const previous of published) {
      assertEquals(routes.endpoints.of(previous).collections.get("WorkloadEntry")!.size, 1);
    }
    published = [{ collections } as Snapshot];
    routes.servedChanged();
    const served = routes.endpoints.of({ collections } as Snapshot).collections;
    return [[...served.get("WorkloadEntry")!], routes.blocksOf("fra")]
      .map((objects) => objects.map(({ name }) => name));
  };
  await deploy("a");
  assertEquals(await deploy("b"), [["shop/a"], ["shop/b", "shop/a"]]);
  assertEquals(await deploy("c"), [["shop/a"], ["shop/c", "shop/a"]]);
  open = new Map([[id("c"), 2]]);
  assertEquals(await deploy("c"), [["shop/c"], []]);
});

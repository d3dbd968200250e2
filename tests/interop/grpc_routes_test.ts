// timing: light
/** Tests that every proxyless gRPC client accepts and follows VirtualService routes. */
import { assert, assertEquals } from "@std/assert";
import { MCP_RESOURCE_TYPE_URL } from "../../lib/base/model/kind.ts";
import {
  type Partially,
  type VirtualService,
  virtualServiceCodec,
} from "../../lib/base/wire/messages.ts";
import { Collection } from "../../lib/core/snapshot/collection.ts";
import { emptySnapshot, makeSnapshot } from "../../lib/core/snapshot/snapshot.ts";
import { ProbedServer } from "../app/cli/probe/probed_server.ts";
import { TempFolder } from "../core/config/testdata/temp_folder.ts";
import { SETTINGS } from "../core/snapshot/snapshots.ts";
import { anEntry, type Objects, SUBSETS } from "../core/view/istio_objects.ts";
import { interopTest } from "./lib/binaries.ts";
import { GRPC_CLIENTS, GrpcClient } from "./lib/grpc_client.ts";
import { HOST, orders, Servers, TARGET } from "./lib/grpc_world.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { encodeResource } from "../../lib/base/wire/encode_resource.ts";
import { variantsOf } from "../scale.ts";

/** Replaces the source's resources with one VirtualService that has these routes. */
function publish(source: ProbedServer, http: Partially<VirtualService>["http"]): void {
  const metadata = { namespace: "shop", name: "orders-routes", labels: {}, annotations: {} };
  const body = virtualServiceCodec.pack({ hosts: [HOST], http });
  const resource = encodeResource(metadata, body);
  const empty = emptySnapshot(SETTINGS);
  const collections = new Map(empty.collections);
  collections.set("VirtualService", Collection.of(MCP_RESOURCE_TYPE_URL, [resource]));
  const snapshot = makeSnapshot({ ...empty, collections });
  source.cache.publish({ snapshot, changedAt: Date.now() });
}

const to = (subset: string) => [{ destination: { host: HOST, subset } }];
const SAY = "/pinnace.interop.Echo/Say";

type Match = NonNullable<NonNullable<Partially<VirtualService>["http"]>[number]["match"]>;

/** Route matches, each with the backend that a `SAY` call without custom metadata must reach. */
const CASES: readonly (readonly [string, Match, "a" | "b"])[] = [
  ["an exact path", [{ uri: { exact: SAY } }], "b"],
  ["another path", [{ uri: { exact: "/pinnace.interop.Echo/Other" } }], "a"],
  ["a prefix", [{ uri: { prefix: "/pinnace.interop.Echo/" } }], "b"],
  ["a regex", [{ uri: { regex: "/(?P<package>[a-z.]+)\\.(Echo|Other)/[[:alpha:]]{1,9}" } }], "b"],
  ["an alternation that matches only part of the path", [{ uri: { regex: "/pinnace|Say" } }], "a"],
  ["a case-insensitive regex", [{ uri: { regex: "(?i)/PINNACE.*" } }], "b"],
  ["a method that gRPC never uses", [{ method: { exact: "GET" } }], "a"],
  ["the method that gRPC always uses", [{ method: { regex: "POST|PUT" } }], "b"],
  ["absent metadata", [{ headers: { "x-user": { prefix: "a" } } }], "a"],
  [
    "one of several matches",
    [{ headers: { "x-user": {} } }, { uri: { prefix: "/pinnace." } }],
    "b",
  ],
];

/**
 * grpc-go 1.85 applies new routes just before it has their clusters, and fails calls in between.
 */
const GO_RACE = /^Unavailable: unknown cluster selected for RPC/;

/** A route to a missing cluster. Clients would wait 15 s for it, even if no call matches. */
const MISSING_CLUSTER: Partially<VirtualService>["http"] = [{
  match: [{ uri: { prefix: "/never" } }],
  route: [{ destination: { host: "nowhere.example.com" } }],
}];

for (const name of variantsOf("routes", GRPC_CLIENTS)) {
  interopTest(
    `${name}: follows VirtualService routes`,
    [name, "grpc-backend"],
    async () => {
      await using servers = await Servers.start();
      const versions = [
        servers.at("a", { labels: { version: "v1" } }),
        servers.at("b", { labels: { version: "v2" } }),
      ];
      const subsets = { v1: { version: "v1" }, v2: { version: "v2" } };
      await using source = await ProbedServer.start();
      const write = (http: Partially<VirtualService>["http"]) => publish(source, http);
      write([{ route: to("v1") }]);
      await using pinnace = await Pinnace.start({
        services: [orders(versions, { subsets })],
        include: [`xds://${source.address}`],
      });
      await using client = await GrpcClient.start(name, { server: pinnace.address });
      await client.start(TARGET);
      const failures = [...await client.settlesOn(["a"])];
      for (const [what, match, expected] of CASES) {
        // Switch to the other backend first, so that the next result comes from the new routes.
        write([{ route: to(expected === "a" ? "v2" : "v1") }]);
        failures.push(...await client.settlesOn([expected === "a" ? "b" : "a"]));
        write([...MISSING_CLUSTER, { match, route: to("v2") }, { route: to("v1") }]);
        failures.push(
          ...await client.settlesOn([expected]).catch((cause) => {
            throw new Error(what, { cause });
          }),
        );
      }
      failures.push(...(await client.stop()).failures);
      const unexpected = failures.filter((failure) => name !== "grpc-go" || !GO_RACE.test(failure));
      assertEquals(unexpected, []);

      write([{ route: to("v1"), timeout: { seconds: 0, nanos: 200_000_000 } }]);
      await client.process.expect("calls time out after 200 ms", async () => {
        const late = await client.call(TARGET, 1, 2_000);
        return late.failures.length === 1 && /^deadline_?exceeded/i.test(late.failures[0]!);
      });

      write([{ match: [{ method: { exact: "GET" } }], route: to("v1") }]);
      await client.process.expect("no route matches", async () => {
        const { failures: [first] } = await client.call(TARGET, 1);
        return first !== undefined && /^unavailable/i.test(first);
      });
      assert((await pinnace.metrics()).sum("pinnace_nacks_total") === 0, "there were no NACKs");
    },
  );
}

/** Returns manifests as YAML documents. */
function manifestsOf(objects: Objects): string {
  return Object.entries(objects).flatMap(([kind, specs]) =>
    Object.entries(specs).map(([key, spec]) => {
      const [namespace, name] = key.split("/");
      const metadata = { namespace, name };
      return JSON.stringify({ apiVersion: "networking.istio.io/v1", kind, metadata, spec });
    })
  ).join("\n---\n") + "\n";
}

interopTest(
  "grpc-go: rules apply per host, across entries and on ports without a protocol",
  ["grpc-go", "grpc-backend"],
  async () => {
    await using servers = await Servers.start();
    const entry = (hosts: string[], number: number, protocol: string) => ({
      ...anEntry(hosts, { [number]: protocol }),
      endpoints: (["a", "b"] as const).map((name, at) => ({
        address: "127.0.0.1",
        ports: { [`p${number}`]: servers.port(name) },
        labels: { version: `v${at + 1}` },
      })),
    });
    const routes = (hosts: string[], subset: string) => ({
      hosts,
      http: [{ route: [{ destination: { host: hosts[0]!, subset } }] }],
    });
    using folder = new TempFolder();
    const write = (VirtualService: NonNullable<Objects["VirtualService"]>) => {
      const text = manifestsOf({
        ServiceEntry: {
          "s/first": entry(["one.test", "two.test"], 443, "GRPC"),
          "s/second": entry(["one.test"], 444, ""),
        },
        DestinationRule: { "s/all": { host: "*.test", subsets: SUBSETS } },
        VirtualService,
      });
      folder.replace("objects.yaml", text);
    };
    const shared = { "s/shared": routes(["two.test"], "v1") };
    write(shared);
    await using pinnace = await Pinnace.start({
      services: [],
      include: [folder.at("objects.yaml")],
    });
    await using client = await GrpcClient.start("grpc-go", { server: pinnace.address });
    const answers = (target: string, server: string) =>
      client.process.expect(`${target} reaches only ${server}`, async () => {
        const { answers } = await client.call(`xds:///${target}`, 10);
        return answers[server] === 10;
      });
    await client.start("xds:///two.test:443", { every: 2 });
    await client.settlesOn(["a"]);
    // The first host joins the second one's group, leaves it, and joins it again.
    const together = { "s/shared": routes(["two.test", "one.test"], "v1") };
    const apart = { ...shared, "s/one": routes(["one.test"], "v2") };
    for (const [rules, server] of [[together, "a"], [apart, "b"], [together, "a"]] as const) {
      write(rules);
      for (const target of ["one.test:443", "one.test"]) await answers(target, server);
      if (rules === apart) await answers("one.test:444", server);
    }
    const { answers: seen, failures } = await client.stop();
    assertEquals(Object.keys(seen), ["a"], "the second host never follows the first one's route");
    assertEquals(failures.filter((failure) => !GO_RACE.test(failure)), []);
  },
);

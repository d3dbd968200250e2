// timing: none
/** Tests that requests through Envoy succeed while endpoints and clusters change. */
import { assertEquals } from "@std/assert";
import { TempFolder } from "../core/config/testdata/temp_folder.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { Fleet } from "./lib/fleet.ts";
import { Load, type Tally } from "./lib/load.ts";
import type { ServiceConfig } from "./lib/pinnace.ts";
import { freePorts } from "./lib/ports.ts";
import { cluster, MODES, ServedEnvoy, through } from "./lib/served_envoy.ts";
import { scaled } from "../scale.ts";

const CHANGES = scaled(200, 40);
const NAMES = ["a", "b", "c", "d", "e"];

for (const mode of MODES) {
  interopTest(
    `envoy ${mode}: loses no request during ${CHANGES} endpoint changes under load`,
    [ENVOY],
    async () => {
      await using fleet = new Fleet(NAMES);
      const [port] = freePorts(1) as [number];
      const services = (weights: ReadonlyMap<string, number>) => [{
        name: "echo",
        ports: [`${port}:${fleet.port}/HTTP`],
        endpoints: [...weights].map(([name, weight]) => ({ address: fleet.address(name), weight })),
      }];
      let up = new Map([["a", 1]]);
      await using served = await ServedEnvoy.start(mode, { services: services(up) });
      await using load = new Load(through(port, "echo"));
      for (let change = 0; change < CHANGES; change++) {
        const next = nextWeights(up, change);
        for (const name of next.keys()) fleet.start(name);
        await served.write({ services: services(next) });
        await served.endpoints(
          cluster(port, "echo.default.svc.cluster.local"),
          [...next].map(([name, weight]) => `${fleet.at(name)} ${weight}`),
          ({ address, weight }) => `${address} ${weight}`,
        );
        // Stop a removed endpoint one change later, because an Envoy worker may still be using it.
        for (const name of NAMES) if (!up.has(name) && !next.has(name)) await fleet.end(name);
        up = next;
      }
      const tally = await load.stop();
      assertNoneFailed(tally, CHANGES);
      assertEquals([...tally.answers.keys()].sort(), NAMES, "every upstream answered");
    },
  );

  interopTest(
    `envoy ${mode}: loses no request when names, ports, resolution or subsets change`,
    [ENVOY],
    async () => {
      // Both listen on 127.0.0.1, which localhost resolves to.
      await using first = new Fleet(["first"], { net: 0 });
      await using second = new Fleet(["second"], { net: 0 });
      const [port, side, aside] = freePorts(3) as [number, number, number];
      const labels = { version: "v1" };
      const service: ServiceConfig = {
        name: "echo",
        aliases: ["stable"],
        ports: [`${port}:${first.port}/HTTP`],
        endpoints: [{ address: "127.0.0.1", labels }],
      };
      const of = (port: number, name: string, subset = "") =>
        cluster(port, `${name}.default.svc.cluster.local`, subset);
      const plain = of(port, "echo");
      const v1 = of(port, "echo", "v1");
      const web = { name: "web", number: port, targetPort: first.port, protocol: "HTTP" };
      /**
       * Each change to the service, with the clusters that Envoy must and must not have afterwards.
       */
      const replacements: readonly Replacement[] = [
        { change: { name: "renamed" }, has: [of(port, "renamed")], hasNot: [plain] },
        { change: {}, has: [plain], hasNot: [of(port, "renamed")] },
        { change: { ports: [`${port}:${second.port}/HTTP2`] }, has: [plain], who: "second" },
        { change: { ports: [web] }, has: [plain], who: "first" },
        { change: { endpoints: [{ address: "localhost", labels }] }, has: [plain] },
        { change: { split: { v1: 100 } }, has: [v1] },
        {
          change: {
            split: { v1: 100 },
            ports: [`${port}:${second.port}/HTTP`, `${side}:${first.port}`],
          },
          has: [v1, of(side, "echo")],
          who: "second",
        },
        {
          change: { ports: [`${port}:${first.port}/HTTP`, `${aside}:${first.port}`] },
          has: [plain, of(aside, "echo")],
          hasNot: [v1, of(side, "echo")],
          who: "first",
        },
        { change: { resolution: "DNS" }, has: [plain], hasNot: [of(aside, "echo")] },
        { change: {}, has: [plain] },
      ];
      await using served = await ServedEnvoy.start(mode, { services: [service] });
      await using load = new Load(through(port, "stable"));
      for (let round = 0; round < 2; round++) {
        for (const { change, has, hasNot = [], who } of replacements) {
          await served.write({ services: [{ ...service, ...change }] });
          await served.clusters(has, hasNot);
          await served.settled();
          if (who !== undefined) await served.answers(through(port, "stable"), who);
        }
      }
      const tally = await load.stop();
      assertNoneFailed(tally, 2 * replacements.length);
      assertEquals([...tally.answers.keys()].sort(), ["first", "second"]);
    },
  );

  interopTest(
    `envoy ${mode}: loses no request when another host of the service gets a TLS policy`,
    [ENVOY],
    async () => {
      await using fleet = new Fleet(["a"]);
      fleet.start("a");
      const [port] = freePorts(1) as [number];
      using folder = new TempFolder();
      const secure = (hosts: readonly string[]) => {
        const rules = ["unused.test", ...hosts].map((host) =>
          JSON.stringify({
            apiVersion: "networking.istio.io/v1",
            kind: "DestinationRule",
            metadata: { name: host, namespace: "default" },
            spec: { host, trafficPolicy: { tls: { mode: "SIMPLE", insecureSkipVerify: true } } },
          })
        );
        folder.replace("rules.yaml", `${rules.join("\n---\n")}\n`);
      };
      secure([]);
      const hosts = ["one.test", "two.test"];
      await using served = await ServedEnvoy.start(mode, {
        include: [folder.at("rules.yaml")],
        services: [{
          name: "echo",
          hosts,
          ports: [`${port}:${fleet.port}/HTTP`],
          endpoints: [fleet.address("a")],
        }],
      });
      await using load = new Load(through(port, "two.test"));
      const own = [cluster(port, "two.test")];
      for (let round = 0; round < 4; round++) {
        secure(["one.test"]);
        await served.clusters(own, []);
        await served.settled();
        secure([]);
        await served.clusters([], own);
        await served.settled();
      }
      assertNoneFailed(await load.stop(), 8);
    },
  );
}

interface Replacement {
  readonly change: ServiceConfig;
  readonly has: readonly string[];
  readonly hasNot?: readonly string[];
  /** The upstream that answers afterwards. Absent if unchanged. */
  readonly who?: string;
}

/**
 * Returns the weights after adding, removing or reweighting one endpoint. The first always stays.
 */
function nextWeights(
  weights: ReadonlyMap<string, number>,
  change: number,
): Map<string, number> {
  const next = new Map(weights);
  const name = NAMES[1 + change % (NAMES.length - 1)]!;
  if (!next.has(name)) next.set(name, 1 + change % 3);
  else if (change % 5 === 0) next.set(name, next.get(name)! + 1);
  else next.delete(name);
  return next;
}

/** Asserts that no request failed and that there was at least one request per change. */
function assertNoneFailed({ answers, failures }: Tally, changes: number): void {
  assertEquals(Object.fromEntries(failures), {});
  const answered = answers.values().reduce((sum, count) => sum + count, 0);
  if (answered < changes) throw new Error(`only ${answered} requests for ${changes} changes`);
}

// timing: none
/**
 * Tests that state-of-the-world clients with many clusters are sent only changed endpoints and keep
 * the rest.
 */
import { assert, assertEquals } from "@std/assert";
import { SPARSE_MIN_SIZE } from "../../lib/core/protocol/subscription.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { Fleet } from "./lib/fleet.ts";
import { eachClient, orders, TARGET } from "./lib/grpc_world.ts";
import type { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { ServedEnvoy, through } from "./lib/served_envoy.ts";

const NAMES = Array.from({ length: SPARSE_MIN_SIZE }, (_, i) => `v${i}`);

function pushSizes({ process }: Pinnace): number[] {
  const pushes = process.text.filter((line) => /"pushed".*ClusterLoadAssignment/.test(line));
  return pushes.map((line) => Number(/"bytes":(\d+)/.exec(line)![1]));
}

function assertSparse(pinnace: Pinnace): void {
  const sizes = pushSizes(pinnace);
  assert(sizes.at(-1)! < Math.max(...sizes) / 10, `EDS push sizes in bytes: ${sizes}`);
}

interopTest("envoy sotw: keeps endpoints that a push omits", [ENVOY], async () => {
  await using fleet = new Fleet(["a", "b", "c"]);
  const port = freePort();
  const config = (first: string) => ({
    services: NAMES.map((name, at) => ({
      name,
      ports: [`${port}:${fleet.port}/HTTP`],
      endpoints: [fleet.address(at === 0 ? first : "a")],
    })),
  });
  await using served = await ServedEnvoy.start("sotw", config("a"));
  for (const who of ["b", "c"]) {
    await served.write(config(who));
    await served.answers(through(port, "v0"), who);
  }
  assertSparse(served.pinnace);
  await served.answers(through(port, "v1"), "a");
});

/**
 * Returns a service with one subset per name, all at `a`. Half of the calls go to these and half to
 * `moved`.
 */
function split(servers: Parameters<Parameters<typeof eachClient>[1]>[0], moved: "a" | "b") {
  const labelsOf = (name: string) => ({
    labels: { name, ...(name === moved && { moved: "here" }) },
  });
  return orders([servers.at("a", labelsOf("a")), servers.at("b", labelsOf("b"))], {
    subsets: {
      moved: { moved: "here" },
      ...Object.fromEntries(NAMES.map((one) => [one, { name: "a" }])),
    },
    split: { moved: NAMES.length, ...Object.fromEntries(NAMES.map((one) => [one, 1])) },
  });
}

eachClient(
  "keeps endpoints that a push omits",
  (servers) => split(servers, "b"),
  async ({ servers, pinnace, client }) => {
    await client.start(TARGET);
    await client.settlesOn(["a", "b"]);
    for (const moved of ["a", "b"] as const) {
      // A client that is still connecting may reach only `a`, which does not show that it has the edit.
      const before = pushSizes(pinnace).length;
      await pinnace.write({ services: [split(servers, moved)] });
      await pinnace.process.expect("the edit is pushed", () => pushSizes(pinnace).length > before);
      await client.settlesOn([...new Set(["a", moved])]);
    }
    await client.stop();
    assertSparse(pinnace);
    assertEquals((await client.call(TARGET, 200)).failures, []);
  },
);

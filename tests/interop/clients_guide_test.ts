// timing: none
/** Runs the Envoy and proxyless gRPC configurations in docs/reference/clients.md. */
import { assertEquals } from "@std/assert";
import { load } from "js-yaml";
import { runsInFull } from "../scale.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import type { JsonObject } from "./lib/envoy_bootstrap.ts";
import { Fleet } from "./lib/fleet.ts";
import { GrpcClient } from "./lib/grpc_client.ts";
import { orders, Servers } from "./lib/grpc_world.ts";
import { blocks, section } from "./lib/guide.ts";
import { sendOne } from "./lib/load.ts";
import { Pinnace, type PinnaceConfig } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { through } from "./lib/served_envoy.ts";
import { until } from "./lib/wait.ts";

interopTest("clients guide: the Envoy configuration works", [ENVOY], async () => {
  await using fleet = new Fleet(["orders"]);
  const port = freePort();
  const guide = await section("reference/clients.md", "Envoy");
  const [config, bootstrap] = blocks(guide, "yaml");
  const { listen: [address], ...rest } = load(
    config!.replaceAll("192.0.2.10, 192.0.2.11", fleet.address("orders"))
      .replaceAll("8080:80", `${port}:${fleet.port}`),
  ) as PinnaceConfig & { listen: string[] };
  await using pinnace = await Pinnace.start(rest);
  const [, guidePort] = address!.split(":");
  const [, actualPort] = pinnace.address.split(":");
  const { admin: _, ...envoyConfig } = load(
    bootstrap!.replaceAll(guidePort!, actualPort!),
  ) as JsonObject;
  await using envoy = await Envoy.run(envoyConfig);
  await envoy.ready();
  const [curl] = blocks(guide, "sh");
  const host = /-H 'Host: (\S+)'/.exec(curl!)![1]!;
  assertEquals(await sendOne(through(port, host)), "orders");

  if (runsInFull("clients guide: the wait until Envoy notices a silent Pinnace")) {
    pinnace.process.signal("SIGSTOP");
    const isConnected = "control_plane.connected_state";
    await until("Envoy gives up the connection", async () => {
      return (await envoy.stats(isConnected)).get(isConnected) === 0;
    }, { deadline: 60_000, every: 500 }).finally(() => pinnace.process.signal("SIGCONT"));
  }
});

interopTest(
  "clients guide: the proxyless gRPC configuration works",
  ["grpc-python", "grpc-backend"],
  async () => {
    await using servers = await Servers.start();
    await using pinnace = await Pinnace.start({ services: [orders([servers.at("a")])] });
    const guide = await section("reference/clients.md", "Proxyless gRPC");
    const bootstrap = blocks(guide, "json")[0]!.replaceAll("127.0.0.1:15010", pinnace.address);
    const [target] = /xds:\/\/\/[\w.:]+\w/.exec(guide)!;
    await using client = await GrpcClient.start("grpc-python", { bootstrap });
    const { answers, failures } = await client.call(target, 3);
    assertEquals({ answers, failures }, { answers: { a: 3 }, failures: [] });
  },
);

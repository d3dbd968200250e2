import { assert, assertEquals } from "@std/assert";
import { PREPARED_FOR } from "../../../lib/core/server/prepared_views.ts";
import { pinnace } from "../../app/cli/command.ts";
import { quickLaunch, Running } from "../../app/daemon/running.ts";
import { fullTest } from "../../scale.ts";
import { Server } from "./session/stepped_server.ts";

const NAMES = ["outbound|80||s0.example"];

/** Returns what a server stores after serving an Envoy and a gRPC client. */
async function storedViews() {
  using server = new Server();
  server.publish("192.0.2.1");
  const envoy = server.connect();
  await envoy.ask("ClusterLoadAssignment", NAMES);
  await envoy.ask("Cluster");
  await server.connect("gRPC Go").ask("ClusterLoadAssignment", NAMES);
  return server.stored;
}

async function restarted(stored) {
  const server = new Server(stored);
  server.publish("192.0.2.2");
  await server.prepared.start();
  await server.clock.advance(0);
  await server.finishViews();
  return server;
}

Deno.test("prepared views: a returning client gets current endpoints without a build", async () => {
  using server = await restarted(await storedViews());
  assertEquals(server.built.map((types) => types.split(",").length), [4, 1]);
  for (const address of ["192.0.2.3", "192.0.2.4", "192.0.2.5"]) {
    server.publish(address);
    await server.finishViews();
  }
  const { ask, responses } = server.connect();
  await ask("Cluster");
  await ask("ClusterLoadAssignment", NAMES);
  assertEquals(responses("Cluster")[0].resources.length, 50);
  const [{ value }] = responses("ClusterLoadAssignment")[0].resources;
  assert(new TextDecoder().decode(value).includes("192.0.2.5"));
});

Deno.test("prepared views: only those whose clients return are kept", async () => {
  using server = await restarted(await storedViews());
  await server.connect().ask("Cluster");
  const kinds = () => JSON.parse(server.stored).map(({ assignment }) => assignment.kind);
  assertEquals([server.views.size, kinds()], [2, ["envoy", "grpc"]]);
  await server.clock.advance(PREPARED_FOR);
  await server.finishViews();
  assertEquals([server.views.size, kinds(), server.built.length], [1, ["envoy"], 2]);

  using unused = await restarted(server.stored);
  await unused.clock.advance(PREPARED_FOR);
  assertEquals([unused.views.size, unused.stored], [0, undefined]);
});

Deno.test("prepared views: clients cannot make the list grow", async () => {
  using server = new Server();
  const [view] = JSON.parse(await storedViews());
  for (let key = 0; key < 100; key++) server.prepared.record({ ...view, key: `${key}` });
  assertEquals(JSON.parse(server.stored).length, 4);
});

fullTest("prepared views: survive a restart, and a damaged list costs nothing else", async () => {
  const config = "services: [{ name: dns, ports: [53/UDP, 80/HTTP], endpoints: [127.0.0.1] }]\n";
  await using edge = await Running.start(quickLaunch(), config);
  const probe = async () => (await pinnace("probe", edge.address, "--as", "envoy")).code;
  assertEquals(await probe(), 0);
  await edge.end("SIGTERM");
  await edge.run();
  await edge.logged(/for Envoys: UDP port 53/); // only a view has this finding

  await edge.end("SIGTERM");
  await Deno.writeTextFile(`${edge.store}/views.state`, "damaged");
  await edge.run();
  await edge.logged(/views\.state/);
  assertEquals(await probe(), 0);
});

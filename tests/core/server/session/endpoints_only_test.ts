/** Tests streams whose view holds only endpoints until they request another type. */
import { assert, assertEquals } from "@std/assert";
import { Server } from "./stepped_server.ts";

const EDS = "ClusterLoadAssignment";
const NAMES = ["outbound|80||s0.example"];

const ALL_TYPES = "Cluster,ClusterLoadAssignment,Listener,RouteConfiguration";

Deno.test("endpoints only: builds the other types when a stream requests one", async () => {
  using server = new Server();
  server.publish("192.0.2.1");
  const { session, responses, ask } = server.connect();
  await ask(EDS, NAMES);
  await server.finishViews();
  await ask(EDS, NAMES);
  assertEquals(server.built, [EDS]);
  assert(session.isAnswered);
  await ask("Cluster");
  assertEquals(responses("Cluster"), []);
  assert(!session.isAnswered, "a rollout must wait for the clusters");
  await server.finishViews();
  assertEquals(server.built, [EDS, ALL_TYPES]);
  assertEquals(responses("Cluster").map(({ resources }) => resources.length), [50]);
  assertEquals(new Set(responses(EDS).map(({ versionInfo }) => versionInfo)).size, 1);
});

Deno.test("endpoints only: shares the full view, and follows changes while it is built", async () => {
  using server = new Server();
  server.publish("192.0.2.1");
  const [early, full, late] = [server.connect(), server.connect(), server.connect()];
  await early.ask(EDS, NAMES);
  await server.finishViews();
  await early.ask(EDS, NAMES);
  await full.ask("Listener");
  server.publish("192.0.2.2");
  await late.ask(EDS, NAMES);
  await server.finishViews();
  assertEquals(server.built, [EDS, ALL_TYPES]);
  assertEquals(full.responses("Listener").length, 1);
  assertEquals(early.responses(EDS).length, 2);
  assertEquals(early.responses(EDS)[1]!.resources, late.responses(EDS)[0]!.resources);
});

/**
 * An edge with a database hands over to a standby at the same replica, which is in the mesh.
 *
 * @module
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { tunnelLeaseName } from "../../../lib/kubernetes/replica/tunnel/records.ts";
import { startDatabasePair } from "../../sites/tunnel/database_pair.ts";
import { logged, start, succeeds } from "../enrolment/bench.ts";
import type { MeshProxy } from "../lib/mesh_proxy.ts";
import type { Process } from "../lib/process.ts";
import { until } from "../lib/wait.ts";
import { PUBLIC } from "../tunnel/network.ts";
import { hostOf, RELEASE, startSite, type World } from "./world.ts";

const POLICY = `${RELEASE}/${tunnelLeaseName("spiffe://pinnace.local/edge/lis")}`;
const SERVICE = `shop/${hostOf("db")}`;

async function startSecondMachine({ stack, bench }: World, config: string): Promise<Process> {
  const flags = ["--second", "--address", PUBLIC, "-o", "json", ...bench.receiver];
  const { token } = JSON.parse(await succeeds("invite", "lis", ...flags));
  await succeeds(...bench.joinArguments(token, "lis-2"));
  await bench.edit("lis-2/pinnace.yaml", /^services:.*/ms, `${config}\n`);
  return stack.use(start(bench.config("lis-2")));
}

export async function handOverInMesh(world: World & { readonly ztunnel: MeshProxy }) {
  const { stack, kube, hosts, ztunnel } = world;
  const database = startDatabasePair(stack);
  const config = `services: [${JSON.stringify(database.service)}]`;
  const published = (): string | undefined => ztunnel.backends(SERVICE, 5432)[0];
  const isAllowed = (endpoint: string): boolean =>
    ztunnel.matches(POLICY).ports.includes(Number(endpoint.split(":")[1]));
  const route = () => kube.kubectl(["-n", "shop", "get", "vs", "db", "-o=jsonpath={.spec}"]);
  // The connection comes from the pod itself, so that it needs no ztunnel.
  const connect = async (endpoint: string, member: string): Promise<Process> => {
    const script = `exec 3<>/dev/tcp/${
      endpoint.replace(":", "/")
    }; head -c1 <&3; echo; exec cat <&3`;
    const client = stack.use(hosts.after.start("client", "bash", "-c", script));
    assertEquals(await client.expect("it is greeted", () => client.text[0]), member);
    return client;
  };

  const first = await startSite(world, "lis", config, "--tunnel");
  const usual = await first.expect("the database is served", published);
  await logged(await startSecondMachine(world, config), /tunnel is up/);
  const pooled = await connect(usual, "a");
  const [security, routeBefore] = [ztunnel.security(SERVICE), await route()];

  first.signal("SIGTERM");
  const second = await until(
    "ztunnel has a second port",
    () => published() !== usual && published(),
  );
  assert(isAllowed(second), "the policy must precede the endpoint");
  assert(isAllowed(usual), "ztunnel would cut the pooled connection");
  const moved = await connect(second, "a");
  assertEquals(
    [ztunnel.security(SERVICE), ztunnel.matches(POLICY).namespaces],
    [security, [
      "shop",
    ]],
  );
  assertEquals([pooled.ended, await route()], [undefined, routeBefore]);

  database.primary = "b";
  await Promise.all([pooled.end(), moved.end()]);
  const next = await until("ztunnel has the new primary", () => {
    return ![usual, second].includes(published()!) && published();
  });
  await connect(next, "b");
  assertEquals((await first.end()).code, 0);
  await until("the policy loses the second port", () => !isAllowed(second));
  assertNotEquals(await route(), routeBefore);
}

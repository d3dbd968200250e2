/**
 * The script of `nacos_test.ts`. Nacos starts slowly, so all steps share one server, which starts
 * twice. It requires a login throughout.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { summary, writeConfig } from "../../app/cli/check/checking.ts";
import { pinnace } from "../../app/cli/command.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { type Edge, startEdge } from "../../sources/registries/common/harness.ts";
import { Nacos } from "./nacos.ts";
import { NacosClient } from "./nacos_client.ts";
import { followThroughMesh, SERVICE } from "./registry_mesh.ts";
import { until } from "./wait.ts";

const PASSWORD = "p&ss=w+rd%";
const hostOf = (service: string) => `${service}.default-group.public.nacos`;
const at = (host: number, more = {}) => ({ ip: `127.0.0.${host}`, port: 8080, ...more });

await using folder = await TempFolder.create();
await using nacos = await Nacos.start({ auth: { password: PASSWORD, tokenSeconds: 10 } });
const passwordFile = await folder.write("password", `${PASSWORD}\n`);
const include = { nacos: nacos.address, username: "nacos", passwordFile };

await throughMesh();
await withOneEdge();

/** Each instance has a connection of its own, as separate programs would. */
async function throughMesh(): Promise<void> {
  const clients = new Map<string, NacosClient>();
  const disconnect = () => {
    for (const client of clients.values()) client[Symbol.dispose]();
    clients.clear();
  };
  using _ = { [Symbol.dispose]: disconnect };
  await followThroughMesh({
    include,
    host: hostOf(SERVICE),
    async register({ id, address: ip, port, weight, metadata }) {
      if (!clients.has(id)) clients.set(id, await NacosClient.connect(nacos));
      await clients.get(id)!.register(SERVICE, { ip, port, weight, metadata });
    },
    deregister: ({ id }) => clients.get(id)!.deregister(SERVICE),
    kill: () => nacos.kill().then(disconnect),
    restart: () => nacos.restart(),
  });
}

async function withOneEdge(): Promise<void> {
  using client = await NacosClient.connect(nacos);
  using elsewhere = await NacosClient.connect(nacos, { namespace: "dev", group: "blue" });
  await client.register("cart", at(2));
  await elsewhere.register("cart", at(3));
  await using edge = await startEdge({
    ...include,
    nacos: `http://${nacos.address}/nacos`,
    nacosNamespaces: ["public", "dev"],
    groups: ["DEFAULT_GROUP", "blue"],
    listInterval: "500ms",
  });
  await edge.serves(hostOf("cart"), ["127.0.0.2:8080"]);
  const firstToken = await nacos.token();
  await elsewhere.register("cart", at(4));
  await edge.serves("cart.blue.dev.nacos", ["127.0.0.4:8080"]);
  assertEquals(await edge.endpoints(hostOf("cart")), ["127.0.0.2:8080"]);

  await protectThreshold(edge, client);
  await checkCommand();
  await tokenExpiry(edge, client, firstToken);
  await gracefulStop(edge);
}

/** At its protect threshold, Nacos tells subscribers that every instance is healthy. */
async function protectThreshold(edge: Edge, client: NacosClient): Promise<void> {
  const dead = (host: number) => at(host, { healthy: false });
  await client.register("guarded", at(2));
  const edit = { serviceName: "guarded", protectThreshold: "0.9", ephemeral: "true" };
  await nacos.http("PUT", "v3/admin/ns/service", { ...edit, accessToken: await nacos.token() });
  await edge.serves(hostOf("guarded"), ["127.0.0.2:8080"]);
  await client.registerAll("guarded", [dead(2), at(3)]);
  await edge.serves(hostOf("guarded"), ["127.0.0.3:8080"]);
  const reported = await client.subscribe("guarded", () => {});
  assertEquals(reported.map(({ healthy }) => healthy), [true, true]);
  await client.registerAll("guarded", [dead(2), dead(3)]);
  await edge.serves(hostOf("guarded"), []);
}

async function checkCommand(): Promise<void> {
  const namespace = { namespaceId: "7f3a", namespaceName: "staging" };
  const accessToken = await nacos.token();
  await nacos.http("POST", "v3/admin/core/namespace", { ...namespace, accessToken });
  const cases: readonly (readonly [object, RegExp])[] = [
    [include, /^dns tcp protocol login authorization services/],
    [{ nacos: "127.0.0.1" }, /failed authorization: .*403.* => set `username`/],
    [{ ...include, passwordFile: await folder.write("wrong", "x") }, /rejected the user name or/],
    [{ ...include, grpcPort: 9000 }, /127.0.0.1:9000 refused .* HTTP port 8848 is open/],
    [{ ...include, nacos: nacos.grpcAddress }, /give the HTTP port, 8848/],
    [{ ...include, contextPath: "/" }, /failed login: .*`contextPath`/],
    [{ ...include, nacosNamespaces: ["staging"] }, /write its ID, 7f3a/],
    [{ ...include, groups: ["DEFAULT-GROUP"] }, /did you mean DEFAULT_GROUP/],
  ];
  const entries = cases.map(([entry], index) => ({ ...entry, name: `case-${index}` }));
  const path = await writeConfig(folder, { include: entries });
  const { stdout } = await pinnace("check", path, "--format", "json");
  const { checks } = JSON.parse(stdout);
  cases.forEach(([, expected], index) => assertMatch(summary(checks[index]), expected));
  assert(!stdout.includes(PASSWORD));
}

/** `token` is newer than the first token of the edge, which must go on without a reconnect. */
async function tokenExpiry(edge: Edge, client: NacosClient, token: string): Promise<void> {
  const url = `http://${nacos.address}/nacos/v3/client/ns/instance/list?serviceName=cart`;
  await until("the token has expired", async () => {
    const response = await fetch(url, { headers: { accessToken: token } });
    return /token expired/.test(await response.text());
  }, { every: 250 });
  await client.register("late", at(5));
  await edge.serves(hostOf("late"), ["127.0.0.5:8080"]);
  assertEquals(edge.running.process.text.filter((line) => /cannot|retrying/i.test(line)), []);
}

/** Nacos closes the connections of providers as it stops, which also deregisters them. */
async function gracefulStop(edge: Edge): Promise<void> {
  const before = await edge.services();
  await nacos.kill("SIGTERM");
  await edge.until("the source is down", async () => (await edge.source()).state !== "connected");
  assertEquals(await edge.services(), before);
}

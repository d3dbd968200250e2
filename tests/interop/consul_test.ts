// timing: light
/** Tests the Consul source against a real Consul. */
import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { getJson } from "../../lib/core/net/http/json_call.ts";
import { instancesOf, stampOf, STAMPS } from "../../lib/sources/registries/consul/queries.ts";
import { InProcess } from "../app/cli/in_process.ts";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { type Edge, startEdge } from "../sources/registries/common/harness.ts";
import { interopTest } from "./lib/binaries.ts";
import { CONSUL, Consul, type ConsulInstance } from "./lib/consul.ts";
import { followThroughMesh, MESH_PEERS, type MeshInstance, SERVICE } from "./lib/registry_mesh.ts";
import { HttpUpstream } from "./lib/upstreams.ts";
import { pause } from "./lib/wait.ts";

const WEB = "web.service.consul";
const DB = "db.service.consul";
const READ_SERVICES = 'service_prefix "" { policy = "read" }\n';
const READ_NODES = 'node_prefix "" { policy = "read" }\n';

/** Returns the instance at 127.0.0.`last`:80, on a node of its own. */
function at(last: number, service = "web", more: Partial<ConsulInstance> = {}): ConsulInstance {
  const id = `${service}-${last}`;
  return { service, id, node: `vm-${last}`, address: `127.0.0.${last}`, port: 80, ...more };
}

async function check(edge: Edge): Promise<{ code: number; out: string }> {
  const command = new InProcess(["check", "--config", `${edge.running.folder}/pinnace.yaml`]);
  return { code: await command.exited, out: command.stdout + command.stderr };
}

function linkBecomes(edge: Edge, isUp: boolean): Promise<boolean> {
  return edge.until(
    `the source is ${isUp ? "up" : "down"}`,
    async () => ((await edge.source()).state === "connected") === isUp,
  );
}

async function snapshotId(edge: Edge): Promise<string> {
  return (await edge.status()).snapshot.id;
}

/** Counts the established connections to a local IPv4 port. */
function connectionsTo(url: string): number {
  const port = Number(new URL(url).port).toString(16).toUpperCase().padStart(4, "0");
  return Deno.readTextFileSync("/proc/net/tcp").split("\n").map((line) => line.trim().split(/\s+/))
    .filter(([, , remote, state]) => remote?.endsWith(`:${port}`) && state === "01").length;
}

interopTest("Consul: Envoy follows it through a receiver and istiod, across restarts", [
  CONSUL,
  ...MESH_PEERS,
], async () => {
  await using consul = await Consul.start();
  await followThroughMesh({
    include: { consul: consul.url },
    host: `${SERVICE}.service.consul`,
    register: ({ id, address, port, weight, metadata }: MeshInstance) =>
      consul.call("PUT", "agent/service/register", {
        ...{ Name: SERVICE, ID: id, Address: address, Port: port, Meta: metadata },
        Weights: { Passing: weight, Warning: 1 },
      }),
    deregister: ({ id }) => consul.call("PUT", `agent/service/deregister/${id}`),
    kill: () => consul.stop("SIGKILL"),
    restart: () => consul.run(),
  });
});

interopTest("Consul: health, maintenance, nodes and odd names carry over", [CONSUL], async () => {
  await using consul = await Consul.start();
  const register = (body: object) => consul.call("PUT", "agent/service/register", body);
  const Check = { TTL: "1h", Status: "passing" };
  await register({ Name: "web", Port: 80, Check, Connect: { SidecarService: {} } });
  await consul.register(at(2, "WEB", { address: "", tags: ["version=v2"] }));
  await consul.register(at(3, "a/b c?#%"));
  await consul.register(at(4, "a//b"));
  await using edge = await startEdge({ consul: consul.url.replace("http://", "") });
  await edge.serves(WEB, ["127.0.0.1:80"]);
  assertStringIncludes((await edge.finding("pinnace/registry-unreadable")).message, "a//b");
  assertEquals((await edge.hosts()).length, 2);

  await consul.call("PUT", "catalog/register", { Node: "vm-2", Address: "127.0.0.2" });
  const both = ["127.0.0.1:80", "127.0.0.2:80"];
  await edge.serves(WEB, both);
  for (const route of ["agent/maintenance", "agent/service/maintenance/web"]) {
    await consul.call("PUT", `${route}?enable=true`);
    await edge.serves(WEB, ["127.0.0.2:80"]);
    await consul.call("PUT", `${route}?enable=false`);
    await edge.serves(WEB, both);
  }
  // An instance that takes another name does not raise the index of its old service.
  await consul.register(at(5));
  await edge.serves(WEB, [...both, "127.0.0.5:80"]);
  await consul.register({ ...at(5), service: "db" });
  await edge.serves(WEB, both);
  await consul.call("PUT", "catalog/deregister", { Node: "vm-2" });
  await consul.call("PUT", "agent/check/fail/service:web");
  await edge.serves(WEB, []);
  await consul.call("PUT", "agent/check/warn/service:web");
  await edge.serves(WEB, ["127.0.0.1:80"]);
  await consul.call("PUT", "agent/service/deregister/web");
  await edge.serves(WEB, []);
});

interopTest("Consul: ACLs that hide services or nodes remove nothing", [CONSUL], async () => {
  await using consul = await Consul.start({ acl: true });
  await consul.registerAll([at(2), at(3), at(4, "db")]);
  await using edge = await startEdge({ consul: consul.url });
  assertStringIncludes((await edge.finding("pinnace/registry-empty")).hint!, "tokenFile");

  const token = await consul.createToken(READ_SERVICES);
  const writeToken = async (secret: string) => {
    await Deno.writeTextFile(`${edge.running.folder}/next`, `${secret}\n`);
    await Deno.rename(`${edge.running.folder}/next`, `${edge.running.folder}/token`);
  };
  const hidden = (text: string) =>
    edge.until(
      `a finding says ${text}`,
      async () => (await edge.findings()).some(({ message }) => message.includes(text)),
    );
  await writeToken(token.secret);
  await edge.configure({ consul: consul.url, tokenFile: "token", grace: "1s" });
  await hidden("sees none of its nodes");
  const report = await check(edge);
  assertEquals(report.code, 1, report.out);
  assertStringIncludes(report.out, "node_prefix");
  await token.allow(READ_SERVICES + READ_NODES);
  const both = ["127.0.0.2:80", "127.0.0.3:80"];
  await edge.serves(WEB, both);
  await edge.serves(DB, ["127.0.0.4:80"]);

  // The hidden instance changes too, so that the service's index rises as for a deregistration.
  await token.allow(`${READ_SERVICES}${READ_NODES}node "vm-3" { policy = "deny" }`);
  await consul.register(at(3, "web", { weight: 2 }));
  await hidden('may not read node "vm-3"');
  assertEquals(await edge.endpoints(WEB), both);

  await token.allow(`${READ_SERVICES}${READ_NODES}service "db" { policy = "deny" }`);
  await consul.register(at(4, "db", { weight: 2 }));
  await hidden('may not read service "db"');
  await edge.restart();
  await hidden('may not read service "db"');
  await pause(1500); // longer than `grace`
  await consul.deregister(at(3));
  await edge.serves(WEB, ["127.0.0.2:80"]);
  assertEquals(await edge.endpoints(DB), ["127.0.0.4:80"]);

  await writeToken("no-such-token");
  await linkBecomes(edge, false);
  assertStringIncludes((await check(edge)).out, "ACL not found");
  assertEquals(await edge.hosts(), [DB, WEB]);
  await writeToken((await consul.createToken(READ_SERVICES + READ_NODES)).secret);
  await consul.register(at(5, "db"));
  await edge.serves(DB, ["127.0.0.4:80", "127.0.0.5:80"]);
});

interopTest("Consul: is read and checked over mutual TLS", [CONSUL], async () => {
  const authority = await Authority.create("consul");
  const server = await authority.issue({ names: "DNS:localhost" });
  const client = await authority.issue({ names: "DNS:edge" });
  await using consul = await Consul.start({ tls: { ...server, ca: authority.cert } });
  await consul.register(at(2));
  const files = { "ca.crt": authority.cert, "tls.crt": client.cert, "tls.key": client.key };
  const entry = (tls: object) => ({
    consul: consul.secureUrl,
    tls: { serverName: "localhost", ...tls },
  });
  await using edge = await startEdge(entry({ folder: "." }), { files });
  await edge.serves(WEB, ["127.0.0.2:80"]);
  await consul.register(at(3));
  await edge.serves(WEB, ["127.0.0.2:80", "127.0.0.3:80"]);
  const report = await check(edge);
  assertEquals(report.code, 0, report.out);
  assertStringIncludes(report.out, `${WEB}:80`);
  for (
    const [wrong, remedy] of [
      [entry({}), "put the server's CA in"],
      [entry({ ca: "ca.crt" }), "client certificate"],
      [{ consul: consul.secureUrl.replace("https", "http") }, "https://"],
      [{ consul: consul.url.replace("http", "https") }, "write http://"],
      [{ consul: consul.url, datacenter: "nowhere" }, "correct `datacenter`"],
    ] as const
  ) {
    await edge.configure(wrong);
    assertStringIncludes((await check(edge)).out, remedy);
  }
});

interopTest("Consul: every rejection for a missing certificate is reported", [CONSUL], async () => {
  const authority = await Authority.create("consul");
  const server = await authority.issue({ names: "DNS:localhost" });
  await using consul = await Consul.start({ tls: { ...server, ca: authority.cert } });
  await using folder = await (await TempFolder.create()).writeTls({ ca: authority.cert });
  const tls = {
    files: { kind: "files", ca: folder.at("ca.crt") },
    serverName: "localhost",
  } as const;
  // The alert races with the end of our handshake, and sometimes wins.
  for (let attempt = 0; attempt < 200; attempt++) {
    const call = () =>
      getJson({ url: new URL(consul.secureUrl), tls }, AbortSignal.timeout(10_000));
    await assertRejects(call, Error, "requires a client certificate");
  }
});

interopTest("Consul: 1,000 services are followed on 8 connections", [CONSUL], async () => {
  await using consul = await Consul.start();
  const instance = (n: number): ConsulInstance => ({
    ...{ service: `s${n % 1000}`, id: `i${n}`, node: `vm-${n % 300}` },
    ...{ address: `127.1.${Math.floor(n / 1000)}.${n % 250 + 1}`, port: 80 },
    ...(n % 2 === 0 && { status: "passing" }),
  });
  await consul.registerAll(Array.from({ length: 3000 }, (_, n) => instance(n)));
  const own = connectionsTo(consul.url);
  await using edge = await startEdge({ consul: consul.url });
  await edge.until("all are served", async () => (await edge.hosts()).length === 1000);
  await consul.deregister(instance(999));
  await edge.serves("s999.service.consul", ["127.1.1.250:80", "127.1.2.250:80"]);
  await consul.register({ ...instance(1), address: "127.2.0.1" });
  await edge.serves("s1.service.consul", ["127.2.0.1:80", "127.1.1.2:80", "127.1.2.2:80"]);
  await consul.register({ ...instance(2), status: "critical" });
  await edge.serves("s2.service.consul", ["127.1.1.3:80", "127.1.2.3:80"]);
  const used = connectionsTo(consul.url) - own;
  assert(used >= 4 && used <= 8, `${used} connections`);

  // A survey that disagreed with the services would still work, but would read all of them.
  const text = async (path: string) => JSON.stringify(await consul.call("GET", path), null, 1);
  const instances = instancesOf("s2").parse(await text("health/service/s2"));
  const stamp = instances.reduce((sum, { index }) => sum + stampOf(index), 0);
  assertEquals(STAMPS.parse(await text(STAMPS.path)).get("s2"), stamp);
});

interopTest("Consul: a graceful stop and a restart change nothing", [CONSUL], async () => {
  await using upstream = new HttpUpstream({ name: "web" });
  const { port } = upstream;
  await Promise.all((["SIGINT", "SIGTERM", "leave"] as const).map(async (how) => {
    await using consul = await Consul.start({ durable: true });
    const Check = { TCP: `127.0.0.1:${port}`, Interval: "2s" };
    await consul.call("PUT", "agent/service/register", { Name: "web", Port: port, Check });
    await using edge = await startEdge({ consul: consul.url });
    await edge.serves(WEB, [`127.0.0.1:${port}`]);
    const before = await snapshotId(edge);
    const watch = async (isDone: () => boolean | Promise<boolean>) => {
      const ids = new Set([before]);
      await edge.until(`${how} is over`, async () => ids.add(await snapshotId(edge)) && isDone());
      assertEquals([...ids], [before], how);
    };
    if (how === "leave") await Promise.all([consul.leave(), watch(() => !!consul.process.ended)]);
    else await consul.stop(how);
    await linkBecomes(edge, false);
    // The agent marks its checks critical when it starts, until they have run.
    const started = consul.run().then(() => performance.now());
    await watch(async () => await Promise.race([started, Infinity]) + 3000 < performance.now());
    await linkBecomes(edge, true);
    assertEquals(await snapshotId(edge), before, how);
  }));
});

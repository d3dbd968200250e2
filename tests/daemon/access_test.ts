/**
 * Tests authentication and authorization on every port of the daemon. The steps share one process,
 * whose output is searched for every secret that they used.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { XDS_TYPES } from "../../lib/model/xds_type.ts";
import { ADS_PATHS, xdsPaths } from "../../lib/server/services/method_paths.ts";
import {
  deltaDiscoveryRequestCodec,
  discoveryRequestCodec,
  mcpResourceCodec,
  meshConfigRequestCodec,
  serviceEntryCodec,
} from "../../lib/wire/messages.ts";
import { until } from "../interop/lib/wait.ts";
import { Issuer, jwks } from "../net/tls/issuer.ts";
import { ENTRIES, RawSource, WORKLOADS } from "../sources/mcp/receiving_bench.ts";
import { authority, client, mutual, stranger } from "../net/tls/tls_bench.ts";
import { pinnace } from "../cli/command.ts";
import { ALLOW, type Asked, CANARY, Guarded, issuer, tokenOf } from "./guarded.ts";
import { SPEECHES } from "./peer.ts";

const [PERMISSION_DENIED, UNAVAILABLE, UNAUTHENTICATED] = [7, 14, 16];
const CSDS = "/envoy.service.status.v3.ClientStatusDiscoveryService";
const NOTHING = new Uint8Array();
const ALL = tokenOf("all");
const JWTS = {
  team: issuer.issue("team:a"),
  edge: issuer.issue("edge-1"),
  expired: issuer.issue("edge-1", { exp: 1 }),
};

type Way = readonly [path: string, request: Uint8Array];

const ISTIO_WAYS = Object.values(SPEECHES).map((one): Way => [one.path, one.request("", "")]);
const MESH_CONFIG: Way = [
  "/istio.mcp.v1alpha1.AggregatedMeshConfigService/StreamAggregatedResources",
  meshConfigRequestCodec.encode({
    sinkNode: { id: "greedy" },
    typeUrl: "type.googleapis.com/istio.networking.v1alpha3.ServiceEntry",
  }),
];

/**
 * Returns a request for each method that serves clusters. A `peers` rule matches this node and
 * covers more namespaces than its permissions.
 */
function clusterWays(): Way[] {
  const type = XDS_TYPES.find(({ shortName }) => shortName === "CDS")!;
  const asked = { node: { id: "greedy", userAgentName: "envoy" }, typeUrl: type.typeUrl };
  const { stream, fetch, delta } = xdsPaths(type);
  return [
    ...[ADS_PATHS.sotw, stream, fetch].map((
      path,
    ): Way => [path, discoveryRequestCodec.encode(asked)]),
    ...[ADS_PATHS.delta, delta].map((
      path,
    ): Way => [path, deltaDiscoveryRequestCodec.encode(asked)]),
  ];
}

const services = (text: string) => ["orders", "vault"].filter((name) => text.includes(name)).join();

/** Returns the services in the first response, or the gRPC status code if the call is rejected. */
async function outcome(asked: Asked): Promise<string | number> {
  await until("a response or an error", () => asked.answers > 0 || (asked.status?.code ?? 0) > 0, {
    every: 5,
  });
  return asked.answers > 0 ? services(asked.text) : asked.status!.code;
}

async function opened(world: Guarded, token: string): Promise<Asked> {
  const asked = world.ask(...ISTIO_WAYS[0]!, token);
  assertEquals(typeof await outcome(asked), "string");
  return asked;
}

const ending = async (asked: Asked) => (await until("the call ends", () => asked.status)).code;

async function reading(world: Guarded): Promise<void> {
  const expected = [
    [ALL, "orders,vault"],
    [tokenOf("shop"), "orders"],
    [JWTS.team, "orders"],
    [tokenOf("rules"), ""],
    [tokenOf("unlisted"), PERMISSION_DENIED],
    [JWTS.edge, PERMISSION_DENIED],
    [JWTS.expired, UNAUTHENTICATED],
    [tokenOf("unknown"), UNAUTHENTICATED],
    [undefined, UNAUTHENTICATED],
  ] as const;
  for (const way of [...ISTIO_WAYS, MESH_CONFIG, ...clusterWays()]) {
    const got = await Promise.all(expected.map(([token]) => outcome(world.ask(...way, token))));
    assertEquals(got, expected.map(([, wanted]) => wanted), way[0]);
  }
}

async function sideServices(world: Guarded): Promise<void> {
  for (const path of [`${CSDS}/FetchClientStatus`, `${CSDS}/StreamClientStatus`]) {
    const asked = [ALL, tokenOf("shop"), undefined].map((token) => world.ask(path, NOTHING, token));
    assertEquals((await Promise.all(asked.map(outcome))).slice(1), [
      PERMISSION_DENIED,
      UNAUTHENTICATED,
    ]);
    assertMatch(asked[0]!.text, /greedy/);
  }
  const reflection = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
  assertEquals(await outcome(world.ask(reflection, NOTHING)), UNAUTHENTICATED);
  assertEquals(await ending(world.ask("/grpc.health.v1.Health/Check", NOTHING)), 0);
}

async function admin(world: Guarded): Promise<void> {
  const root = (await Deno.readTextFile(`${world.pinnace.folder}/store/admin.token`)).trim();
  const callers = [undefined, JWTS.expired, tokenOf("unlisted"), JWTS.team, ALL, client, root];
  const codes = (path: string, method = "GET") =>
    Promise.all(callers.map(async (who) => (await world.http(path, who, { method })).status));
  assertEquals(await codes("/readyz"), callers.map(() => 200));
  assertEquals(await codes("/api/v1/status"), [401, 401, 403, 403, 200, 200, 200]);
  assertEquals(await codes("/api/v1/snapshots/x/confirm", "POST"), [
    401,
    401,
    403,
    403,
    403,
    409,
    409,
  ]);
  assertEquals(await codes("/api/v1/yet-to-come", "POST"), [401, 401, 403, 403, 403, 404, 404]);
  const listed = async (who: string) => services((await world.http("/api/v1/resources", who)).text);
  assertEquals(await Promise.all([ALL, JWTS.team, tokenOf("rules")].map(listed)), [
    "orders,vault",
    "orders",
    "",
  ]);
  const forged = { method: "POST", headers: { origin: "https://evil.example" } };
  assertEquals((await world.http("/api/v1/snapshots/x/confirm", client, forged)).status, 403);
  const impostor = await world.http(
    "/metrics",
    await stranger.issue({ names: "DNS:edge.example" }),
  );
  assertMatch(`${impostor.status} ${impostor.text}`, /^403 .*not signed by a trusted CA/);
}

async function commands(world: Guarded): Promise<void> {
  const { folder } = world.pinnace;
  const config = `${folder}/pinnace.yaml`;
  const own = [
    "--cert",
    await world.file("c", client.cert),
    "--key",
    await world.file("k", client.key),
  ];
  const diff = await pinnace("diff", world.admin, config, "--ca", `${folder}/ca.crt`, ...own);
  assertEquals([diff.code, diff.stderr], [0, ""]);
  const status = () =>
    pinnace("status", "-c", config, "--token-file", `${folder}/all.token`, "--format", "json");
  assertEquals((await status()).code, 1, "the certificate does not name 127.0.0.1");
  const renewed = await authority.issue({ names: "DNS:localhost, IP:127.0.0.1" });
  await world.file("tls.key", renewed.key);
  await world.file("tls.crt", renewed.cert);
  await world.logged(/reloaded TLS files/);
  assertMatch((await status()).stdout, /"identity": ?"jwt:team:a"/);
}

async function writing(world: Guarded): Promise<void> {
  const dial = (token: string) =>
    new RawSource(world.receive, { authorization: `Bearer ${token}` });
  for (
    const [token, code] of [[JWTS.expired, UNAUTHENTICATED], [
      JWTS.team,
      PERMISSION_DENIED,
    ]] as const
  ) {
    await using refused = dial(token);
    assertEquals((await refused.call.ended()).code, code);
  }
  const value = serviceEntryCodec.encode({
    hosts: ["given.example"],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
  });
  const body = { typeUrl: "type.googleapis.com/istio.networking.v1alpha3.ServiceEntry", value };
  const resources = [
    mcpResourceCodec.decode(
      mcpResourceCodec.encode({ metadata: { name: "edge/given", version: "1" }, body }),
    ),
  ];
  const served = async () =>
    (await world.http("/api/v1/resources", ALL)).text.includes("jwt:edge-1");
  await using free = dial(JWTS.edge);
  await free.hears(`? ${ENTRIES}`);
  free.push("1", [], { resources });
  await until("the resource is served", served);
  await world.write({ from: [{ source: "jwt:edge-*", kinds: ["WorkloadEntry"] }] });
  assertEquals((await until("the stream ends", () => free.call.status)).code, UNAVAILABLE);
  await until("the disallowed resource is removed", async () => !await served());
  await using limited = dial(JWTS.edge);
  await limited.hears(`? ${WORKLOADS}`);
  limited.push("2", [], { resources });
  await until("the push is NACKed", () => limited.said.some((line) => line.startsWith("- 2")));
  assertEquals(await served(), false);
  await world.write({ from: [{ source: "nobody" }] });
  assertEquals((await until("the stream ends", () => limited.call.status)).code, PERMISSION_DENIED);
}

async function rotating(world: Guarded): Promise<void> {
  const next = new Issuer();
  const old = [await opened(world, tokenOf("shop")), await opened(world, JWTS.team)];
  await world.file("shop.token", `${tokenOf("shop")}\n${tokenOf("next")}\n`);
  await world.file("jwks", jwks(issuer, next));
  const renewed = await Promise.all(
    [tokenOf("next"), next.issue("team:a")].map((token) =>
      until("the new credential is accepted", () => opened(world, token), { every: 200 })
    ),
  );
  assertEquals(old.map(({ status }) => status), [undefined, undefined]);
  await world.file("shop.token", tokenOf("next"));
  await world.file("jwks", jwks(next));
  assertEquals(await Promise.all(old.map(ending)), [UNAUTHENTICATED, UNAUTHENTICATED]);
  assertEquals(renewed.map(({ status }) => status), [undefined, undefined]);
}

async function withdrawing(world: Guarded): Promise<void> {
  const [stays, moves, goes] = await Promise.all(
    ["all", "next", "rules"].map((name) => opened(world, tokenOf(name))),
  );
  const allow = [ALLOW[0]!, { token: "shop", namespaces: ["bank"] }];
  await world.write({ allow, more: { services: [] } });
  assertEquals([await ending(moves!), await ending(goes!)], [UNAVAILABLE, PERMISSION_DENIED]);
  assertEquals(
    await outcome(await opened(world, tokenOf("next"))),
    "vault",
    "the guard holds the deletion of the services",
  );
  assertEquals((await world.http("/api/v1/resources", tokenOf("rules"))).status, 403);
  assertEquals(stays!.status, undefined);
}

function filesIn(folder: string): string[] {
  return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );
}

/** Puts secrets in valid and invalid places, and returns the admin API and `validate` output. */
async function spill(world: Guarded): Promise<string[]> {
  const sink = (secret: string) => ({
    ...{ name: "out", address: "127.0.0.1:1", tokenFile: "all.token" },
    ...{ headers: { "x-api-key": secret }, proxy: `http://user:${secret}@127.0.0.1:1` },
  });
  const alerts = { webhook: `http://127.0.0.1:${world.receive}/\${SECRET}` }; // this port does not speak HTTP/1.1
  await world.write({ more: { sinks: [sink("${SECRET}")], alerts } });
  await world.logged(/"sink":"out"/);
  await world.write({ more: { services: [], alerts } }); // the guard raises an alert
  await world.logged(/webhook notification failed/);
  for (const name of ["jwks", "rules.token", "tls.key"]) {
    await world.file(name, `${CANARY} ${CANARY}`);
  }
  for (const said of [/not a JWK Set/, /contains spaces/, /contains no valid private key/]) {
    await world.logged(said);
  }
  const config = `${world.pinnace.folder}/pinnace.yaml`;
  await world.write({ allow: [{ token: CANARY }], more: { sinks: [sink(CANARY)] } });
  await world.logged(/contains a literal password/);
  const texts = [JSON.stringify(await pinnace("validate", "-c", config))];
  for (
    const path of [
      "../../metrics",
      "status",
      "peers",
      "findings",
      "events",
      "snapshots",
      "resources",
    ]
  ) {
    const { status, text } = await world.http(`/api/v1/${path}`, ALL);
    assertEquals(status, 200, path);
    texts.push(text);
  }
  await world.file(
    "pinnace.yaml",
    `sinks: [{ headers: { authorization: "${CANARY} }]\nservices: [`,
  );
  await world.logged(/config\/syntax/);
  return texts;
}

async function secrets(world: Guarded): Promise<void> {
  const { folder, process } = world.pinnace;
  const answers = await spill(world);
  await world.pinnace.stop();
  const rootFile = `${folder}/store/admin.token`;
  const stored = filesIn(`${folder}/store`).filter((path) => path !== rootFile).map((path) =>
    Deno.readTextFileSync(path)
  );
  assert(
    stored.some((text) => text.includes("user:${SECRET}@")),
    "the stored settings are searchable as text",
  );
  const places = { answers, stored, log: [process.objects, process.text], calls: world.asked };
  const wanted = [
    ...[CANARY, btoa(`user:${CANARY}`), Deno.readTextFileSync(rootFile).trim()],
    ...Object.values(JWTS).map((token) => token.split(".")[2]!),
    mutual.key.split("\n")[2]!,
  ];
  for (const [place, content] of Object.entries(places)) {
    const text = JSON.stringify(content);
    assertEquals(wanted.filter((secret) => text.includes(secret)), [], place);
  }
}

async function restarting(world: Guarded): Promise<void> {
  const renewed = await authority.issue({ names: "DNS:localhost" });
  await world.file("tls.key", renewed.key);
  await world.file("tls.crt", renewed.cert);
  await world.run(); // the configuration is broken
  await until(
    "the stored access rules apply",
    async () => await outcome(world.ask(...ISTIO_WAYS[0]!)) === UNAUTHENTICATED,
  );
  // Switch from tokens to client certificates. Without TLS, this port would be open to everyone.
  await world.write({ more: { listen: [{ address: world.pinnace.address, tls: "." }] } });
  await world.logged(/`listen` requires a restart/);
  assertEquals(await outcome(world.ask(...ISTIO_WAYS[0]!)), UNAUTHENTICATED);
}

Deno.test("access: the daemon enforces its rules on every port", async (t) => {
  await using world = await Guarded.prepare();
  await world.run();
  const steps = {
    "every protocol serves only what the caller is authorized to read": reading,
    "CSDS and reflection require access, but health checks do not": sideServices,
    "the admin API authorizes reads and actions by token, JWT or certificate": admin,
    "commands verify the admin certificate, which is reloaded when it changes": commands,
    "a source can push only the kinds that the current rules allow": writing,
    "rotating tokens and keys keeps streams open, and revoking them closes streams": rotating,
    "a change to `allow` applies to open streams even if the guard holds the load": withdrawing,
    "no secret appears in logs, findings, status, metrics, responses or the store": secrets,
    "a broken configuration or a pending restart does not disable authentication": restarting,
  };
  for (const [name, step] of Object.entries(steps)) await t.step(name, () => step(world));
});

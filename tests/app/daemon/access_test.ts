/**
 * Tests authentication and authorization on every port of the daemon. The steps share one process,
 * whose output is searched for every secret that they used.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { XDS_TYPES } from "../../../lib/base/model/xds_type.ts";
import { ADS_PATHS, xdsPaths } from "../../../lib/core/server/services/method_paths.ts";
import {
  deltaDiscoveryRequestCodec,
  discoveryRequestCodec,
  mcpResourceCodec,
  meshConfigRequestCodec,
  serviceEntryCodec,
} from "../../../lib/base/wire/messages.ts";
import { until } from "../../interop/lib/wait.ts";
import { Issuer, jwks } from "../../core/net/tls/issuer.ts";
import { ENTRIES, RawSource, WORKLOADS } from "../../sources/receiver/stream/receiver_bench.ts";
import { authority, client, mutual, otherAuthority } from "../../core/net/tls/tls_bench.ts";
import { pinnace } from "../cli/command.ts";
import {
  ALLOW,
  type CallResult,
  CANARY,
  issuer,
  SecuredDaemon,
  tokenOf,
} from "./secured_daemon.ts";
import { PEER_PROTOCOLS } from "./peer.ts";
import { fullTest } from "../../scale.ts";

const [PERMISSION_DENIED, UNAVAILABLE, UNAUTHENTICATED] = [7, 14, 16];
const CSDS = "/envoy.service.status.v3.ClientStatusDiscoveryService";
const NOTHING = new Uint8Array();
const ALL = tokenOf("all");
const JWTS = {
  team: issuer.issue("team:a"),
  edge: issuer.issue("edge-1"),
  expired: issuer.issue("edge-1", { exp: 1 }),
};

type Call = readonly [path: string, request: Uint8Array];

const ISTIO_CALLS = Object.values(PEER_PROTOCOLS).map((
  one,
): Call => [one.path, one.request("", "")]);
const MESH_CONFIG: Call = [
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
function clusterCalls(): Call[] {
  const type = XDS_TYPES.find(({ shortName }) => shortName === "CDS")!;
  const asked = { node: { id: "greedy", userAgentName: "envoy" }, typeUrl: type.typeUrl };
  const { stream, fetch, delta } = xdsPaths(type);
  return [
    ...[ADS_PATHS.sotw, stream, fetch].map((
      path,
    ): Call => [path, discoveryRequestCodec.encode(asked)]),
    ...[ADS_PATHS.delta, delta].map((
      path,
    ): Call => [path, deltaDiscoveryRequestCodec.encode(asked)]),
  ];
}

const services = (text: string) => ["orders", "vault"].filter((name) => text.includes(name)).join();

/** Returns the services in the first response, or the gRPC status code if the call is rejected. */
async function outcome(asked: CallResult): Promise<string | number> {
  await until("a response or an error", () => asked.answers > 0 || (asked.status?.code ?? 0) > 0, {
    every: 5,
  });
  return asked.answers > 0 ? services(asked.text) : asked.status!.code;
}

async function opened(daemon: SecuredDaemon, token: string): Promise<CallResult> {
  const asked = daemon.call(...ISTIO_CALLS[0]!, token);
  assertEquals(typeof await outcome(asked), "string");
  return asked;
}

const endCode = async (asked: CallResult) =>
  (await until("the call ends", () => asked.status)).code;

async function reading(daemon: SecuredDaemon): Promise<void> {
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
  for (const call of [...ISTIO_CALLS, MESH_CONFIG, ...clusterCalls()]) {
    const got = await Promise.all(expected.map(([token]) => outcome(daemon.call(...call, token))));
    assertEquals(got, expected.map(([, wanted]) => wanted), call[0]);
  }
}

async function sideServices(daemon: SecuredDaemon): Promise<void> {
  for (const path of [`${CSDS}/FetchClientStatus`, `${CSDS}/StreamClientStatus`]) {
    const asked = [ALL, tokenOf("shop"), undefined].map((token) =>
      daemon.call(path, NOTHING, token)
    );
    assertEquals((await Promise.all(asked.map(outcome))).slice(1), [
      PERMISSION_DENIED,
      UNAUTHENTICATED,
    ]);
    assertMatch(asked[0]!.text, /greedy/);
  }
  const reflection = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
  assertEquals(await outcome(daemon.call(reflection, NOTHING)), UNAUTHENTICATED);
  assertEquals(await endCode(daemon.call("/grpc.health.v1.Health/Check", NOTHING)), 0);
}

async function admin(daemon: SecuredDaemon): Promise<void> {
  const root = (await Deno.readTextFile(`${daemon.pinnace.folder}/store/admin.token`)).trim();
  const callers = [undefined, JWTS.expired, tokenOf("unlisted"), JWTS.team, ALL, client, root];
  const codes = (path: string, method = "GET") =>
    Promise.all(callers.map(async (who) => (await daemon.http(path, who, { method })).status));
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
  const listed = async (who: string) =>
    services((await daemon.http("/api/v1/resources", who)).text);
  assertEquals(await Promise.all([ALL, JWTS.team, tokenOf("rules")].map(listed)), [
    "orders,vault",
    "orders",
    "",
  ]);
  const forged = { method: "POST", headers: { origin: "https://evil.example" } };
  assertEquals((await daemon.http("/api/v1/snapshots/x/confirm", client, forged)).status, 403);
  const impostor = await daemon.http(
    "/metrics",
    await otherAuthority.issue({ names: "DNS:edge.example" }),
  );
  assertMatch(`${impostor.status} ${impostor.text}`, /^403 .*not signed by a trusted CA/);
}

async function commands(daemon: SecuredDaemon): Promise<void> {
  const { folder } = daemon.pinnace;
  const config = `${folder}/pinnace.yaml`;
  const certFlags = [
    "--cert",
    await daemon.file("c", client.cert),
    "--key",
    await daemon.file("k", client.key),
  ];
  const diff = await pinnace(
    "diff",
    daemon.admin,
    config,
    "--ca",
    `${folder}/ca.crt`,
    ...certFlags,
  );
  assertEquals(diff.code, 0, diff.stderr);
  const flags = ["-c", config, "--token-file", `${folder}/all.token`, "--format", "json"];
  assertEquals((await pinnace("status", ...flags)).code, 0, "--config gives the server's name");
  const status = () => pinnace("status", ...flags, "--server-name", "127.0.0.1");
  assertEquals((await status()).code, 1, "the certificate does not name 127.0.0.1");
  const renewed = await authority.issue({ names: "DNS:localhost, IP:127.0.0.1" });
  await daemon.file("tls.key", renewed.key);
  await daemon.file("tls.crt", renewed.cert);
  await daemon.logged(/reloaded TLS files/);
  assertMatch((await status()).stdout, /"identity": ?"jwt:team:a"/);
}

async function writing(daemon: SecuredDaemon): Promise<void> {
  const dial = (token: string) =>
    new RawSource(daemon.receive, { authorization: `Bearer ${token}` });
  for (
    const [token, code] of [
      [JWTS.expired, UNAUTHENTICATED],
      [JWTS.team, PERMISSION_DENIED],
    ] as const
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
    (await daemon.http("/api/v1/resources", ALL)).text.includes("jwt:edge-1");
  await using free = dial(JWTS.edge);
  await free.waitFor(`? ${ENTRIES}`);
  free.push("1", [], { resources });
  await until("the resource is served", served);
  await daemon.write({ from: [{ source: "jwt:edge-*", kinds: ["WorkloadEntry"] }] });
  assertEquals((await until("the stream ends", () => free.call.status)).code, UNAVAILABLE);
  await until("the disallowed resource is removed", async () => !await served());
  await using limited = dial(JWTS.edge);
  await limited.waitFor(`? ${WORKLOADS}`);
  limited.push("2", [], { resources });
  await until(
    "the push is NACKed",
    () => limited.transcript.some((line) => line.startsWith("- 2")),
  );
  assertEquals(await served(), false);
  await daemon.write({ from: [{ source: "nobody" }] });
  assertEquals((await until("the stream ends", () => limited.call.status)).code, PERMISSION_DENIED);
}

async function rotating(daemon: SecuredDaemon): Promise<void> {
  const next = new Issuer();
  const old = [await opened(daemon, tokenOf("shop")), await opened(daemon, JWTS.team)];
  await daemon.file("shop.token", `${tokenOf("shop")}\n${tokenOf("next")}\n`);
  await daemon.file("jwks", jwks(issuer, next));
  const renewed = await Promise.all(
    [tokenOf("next"), next.issue("team:a")].map((token) =>
      until("the new credential is accepted", () => opened(daemon, token), { every: 200 })
    ),
  );
  assertEquals(old.map(({ status }) => status), [undefined, undefined]);
  await daemon.file("shop.token", tokenOf("next"));
  await daemon.file("jwks", jwks(next));
  assertEquals(await Promise.all(old.map(endCode)), [UNAUTHENTICATED, UNAUTHENTICATED]);
  assertEquals(renewed.map(({ status }) => status), [undefined, undefined]);
}

async function revoking(daemon: SecuredDaemon): Promise<void> {
  const [stays, moves, goes] = await Promise.all(
    ["all", "next", "rules"].map((name) => opened(daemon, tokenOf(name))),
  );
  const allow = [ALLOW[0]!, { token: "shop", namespaces: ["bank"] }];
  await daemon.write({ allow, more: { services: [] } });
  assertEquals([await endCode(moves!), await endCode(goes!)], [UNAVAILABLE, PERMISSION_DENIED]);
  assertEquals(
    await outcome(await opened(daemon, tokenOf("next"))),
    "vault",
    "the guard holds the deletion of the services",
  );
  assertEquals((await daemon.http("/api/v1/resources", tokenOf("rules"))).status, 403);
  assertEquals(stays!.status, undefined);
}

function filesIn(folder: string): string[] {
  return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}/${name}`) : [`${folder}/${name}`]
  );
}

/** Puts secrets in valid and invalid places, and returns the admin API and `validate` output. */
async function plantSecrets(daemon: SecuredDaemon): Promise<string[]> {
  const sink = (secret: string) => ({
    ...{ name: "out", address: "127.0.0.1:1", tokenFile: "all.token" },
    ...{ headers: { "x-api-key": secret }, proxy: `http://user:${secret}@127.0.0.1:1` },
  });
  const alerts = { webhook: `http://127.0.0.1:${daemon.receive}/\${SECRET}` }; // this port does not speak HTTP/1.1
  await daemon.write({ more: { sinks: [sink("${SECRET}")], alerts } });
  await daemon.logged(/"sink":"out"/);
  await daemon.write({ more: { services: [], alerts } }); // the guard raises an alert
  await daemon.logged(/webhook notification failed/);
  for (const name of ["jwks", "rules.token", "tls.key"]) {
    await daemon.file(name, `${CANARY} ${CANARY}`);
  }
  for (const pattern of [/not a JWK Set/, /contains spaces/, /contains no valid private key/]) {
    await daemon.logged(pattern);
  }
  const config = `${daemon.pinnace.folder}/pinnace.yaml`;
  await daemon.write({ allow: [{ token: CANARY }], more: { sinks: [sink(CANARY)] } });
  await daemon.logged(/contains a literal password/);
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
    const { status, text } = await daemon.http(`/api/v1/${path}`, ALL);
    assertEquals(status, 200, path);
    texts.push(text);
  }
  await daemon.file(
    "pinnace.yaml",
    `sinks: [{ headers: { authorization: "${CANARY} }]\nservices: [`,
  );
  await daemon.logged(/config\/syntax/);
  return texts;
}

async function secrets(daemon: SecuredDaemon): Promise<void> {
  const { folder, process } = daemon.pinnace;
  const answers = await plantSecrets(daemon);
  await daemon.pinnace.stop();
  const rootFile = `${folder}/store/admin.token`;
  const stored = filesIn(`${folder}/store`).filter((path) => path !== rootFile).map((path) =>
    Deno.readTextFileSync(path)
  );
  assert(
    stored.some((text) => text.includes("user:${SECRET}@")),
    "the stored settings are searchable as text",
  );
  const places = { answers, stored, log: [process.objects, process.text], calls: daemon.asked };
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

async function restarting(daemon: SecuredDaemon): Promise<void> {
  const renewed = await authority.issue({ names: "DNS:localhost" });
  await daemon.file("tls.key", renewed.key);
  await daemon.file("tls.crt", renewed.cert);
  await daemon.run(); // the configuration is broken
  await until(
    "the stored access rules apply",
    async () => await outcome(daemon.call(...ISTIO_CALLS[0]!)) === UNAUTHENTICATED,
  );
  // Switch from tokens to client certificates. Without TLS, this port would be open to everyone.
  await daemon.write({ more: { listen: [{ address: daemon.pinnace.address, tls: "." }] } });
  await daemon.logged(/`listen` requires a restart/);
  assertEquals(await outcome(daemon.call(...ISTIO_CALLS[0]!)), UNAUTHENTICATED);
}

fullTest("access: the daemon enforces its rules on every port", async (t) => {
  await using daemon = await SecuredDaemon.prepare();
  await daemon.run();
  const steps = {
    "every protocol serves only what the caller is authorized to read": reading,
    "CSDS and reflection require access, but health checks do not": sideServices,
    "the admin API authorizes reads and actions by token, JWT or certificate": admin,
    "commands verify the admin certificate, which is reloaded when it changes": commands,
    "a source can push only the kinds that the current rules allow": writing,
    "rotating tokens and keys keeps streams open, and revoking them closes streams": rotating,
    "a change to `allow` applies to open streams even if the guard holds the load": revoking,
    "no secret appears in logs, findings, status, metrics, responses or the store": secrets,
    "a broken configuration or a pending restart does not disable authentication": restarting,
  };
  for (const [name, step] of Object.entries(steps)) await t.step(name, () => step(daemon));
});

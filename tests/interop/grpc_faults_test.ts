// timing: heavy
/**
 * Tests proxyless gRPC clients with Pinnace crashes, NACKs, deleted services and TLS to Pinnace.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { GRPC_CLIENTS, GrpcClient, type GrpcClientName } from "./lib/grpc_client.ts";
import { eachClient, HOST, orders, Servers, TARGET } from "./lib/grpc_world.ts";
import { Pinnace, type ServiceConfig } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { Spoiler } from "./lib/spoiler.ts";
import { variantsOf } from "../scale.ts";

eachClient(
  "survives a Pinnace crash without a failed call and applies the next change",
  (servers) => orders([servers.at("a")]),
  async ({ servers, pinnace, client }) => {
    await client.start(TARGET);
    const failures = [...await client.settlesOn(["a"])];
    await pinnace.kill();
    failures.push(...await client.goesOn(200));
    await pinnace.run();
    failures.push(...await client.goesOn(200));
    await pinnace.write({ services: [orders([servers.at("b")])] });
    failures.push(...await client.settlesOn(["b"]));
    failures.push(...(await client.stop()).failures);
    assertEquals(failures, []);
  },
);

/** Waits until every background call fails. */
async function waitForFailures(client: GrpcClient): Promise<void> {
  await client.process.expect("calls fail", async () => {
    const { answers, failures } = await client.report();
    return failures.length > 0 && Object.keys(answers).length === 0;
  });
}

eachClient(
  "calls a deleted service again once it is restored",
  (servers) => orders([servers.at("a")]),
  async ({ servers, pinnace, client }) => {
    const other = { ...orders([servers.at("b")]), name: "other", hosts: ["other.example.com"] };
    await client.start(TARGET);
    await client.settlesOn(["a"]);
    await pinnace.write({ services: [other] });
    await waitForFailures(client);
    await pinnace.write({ services: [orders([servers.at("a")]), other] });
    // grpc-js-xds 1.14 never requests routes again on a channel whose Listener was deleted.
    if (client.process.name !== "grpc-node") await client.settlesOn(["a"]);
    await client.stop();
    assertEquals((await client.call(`xds:///${HOST}`, 3)).answers, { a: 3 });
  },
);

eachClient(
  "recovers after a service had no endpoints",
  (servers) => orders([servers.at("a")]),
  async ({ servers, pinnace, client }) => {
    await client.start(TARGET);
    await client.settlesOn(["a"]);
    await pinnace.write({ services: [orders([])] });
    await waitForFailures(client);
    await pinnace.write({ services: [orders([servers.at("b")])] });
    await client.settlesOn(["b"]);
    assertEquals((await client.stop()).failures, []);
  },
);

/**
 * Starts a Pinnace with a TLS listener. With `ca`, it requires client certificates signed by that
 * CA.
 */
async function withTls(
  authority: Authority,
  folder: TempFolder,
  service: ServiceConfig,
  listen: Readonly<Record<string, unknown>>,
  ca?: string,
): Promise<{ readonly pinnace: Pinnace; readonly address: string }> {
  const issued = await authority.issue({ names: "DNS:localhost" });
  await folder.writeTls({ ...issued, ...(ca === undefined ? {} : { ca }) });
  const address = `localhost:${freePort()}`;
  const tls = ca === undefined
    ? { cert: folder.at("tls.crt"), key: folder.at("tls.key") }
    : folder.path;
  const config = { services: [service], listen: [{ address, tls, ...listen }] };
  return { pinnace: await Pinnace.start(config), address };
}

for (const name of ["grpc-python", "grpc-go"] as const) {
  interopTest(
    `${name}: connects to Pinnace with mutual TLS`,
    [name, "grpc-backend"],
    async () => {
      const authority = await Authority.create("mesh");
      await using serverFolder = await TempFolder.create();
      await using clientFolder = await TempFolder.create();
      const issued = await authority.issue({ names: "URI:spiffe://example.org/ns/shop/sa/till" });
      const tls = {
        ca: await clientFolder.write("ca.crt", authority.cert),
        cert: await clientFolder.write("tls.crt", issued.cert),
        key: await clientFolder.write("tls.key", issued.key),
      };
      await using servers = await Servers.start();
      const allow = ["spiffe://example.org/ns/shop/*"];
      const service = orders([servers.at("a")]);
      const served = await withTls(authority, serverFolder, service, { allow }, authority.cert);
      await using _pinnace = served.pinnace;
      await using client = await GrpcClient.start(name, { server: served.address, tls });
      const { answers, failures } = await client.call(TARGET, 3);
      assertEquals({ answers, failures }, { answers: { a: 3 }, failures: [] });
    },
  );
}

interopTest(
  "grpc-java: connects to Pinnace with TLS, using the JVM trust store",
  ["grpc-java", "grpc-backend"],
  async () => {
    const authority = await Authority.create("mesh");
    await using serverFolder = await TempFolder.create();
    await using clientFolder = await TempFolder.create();
    const ca = await clientFolder.write("ca.crt", authority.cert);
    const store = clientFolder.at("trust.p12");
    const { success, stdout } = await new Deno.Command("keytool", {
      args: [
        ...["-importcert", "-noprompt", "-alias", "mesh", "-file", ca],
        ...["-keystore", store, "-storepass", "changeit"],
      ],
    }).output();
    assert(success, new TextDecoder().decode(stdout));
    await using servers = await Servers.start();
    const served = await withTls(authority, serverFolder, orders([servers.at("a")]), {});
    await using _pinnace = served.pinnace;
    const options =
      `-Djavax.net.ssl.trustStore=${store} -Djavax.net.ssl.trustStorePassword=changeit`;
    await using client = await GrpcClient.start("grpc-java", {
      server: served.address,
      tls: { ca }, // grpc-java ignores this
      env: { JAVA_TOOL_OPTIONS: options },
    });
    const { answers, failures } = await client.call(TARGET, 3);
    assertEquals({ answers, failures }, { answers: { a: 3 }, failures: [] });
  },
);

for (const type of ["eds", "cds"] as const) {
  for (const name of variantsOf(`invalid ${type.toUpperCase()}`, GRPC_CLIENTS)) {
    const peers = [name, "grpc-backend", "ads-spoiler"];
    interopTest(
      `${name}: NACKs invalid ${type.toUpperCase()} with a reason, keeps its config and recovers`,
      peers,
      () => checkNack(name, type),
    );
  }
}

async function checkNack(name: GrpcClientName, type: "cds" | "eds"): Promise<void> {
  await using servers = await Servers.start();
  const before = orders([servers.at("a")]);
  await using pinnace = await Pinnace.start({ services: [before] });
  await using spoiler = await Spoiler.start(pinnace.address);
  await using client = await GrpcClient.start(name, { server: spoiler.address });
  await client.start(TARGET);
  const failures = [...await client.settlesOn(["a"])];

  // The spoiler corrupts the next update: new endpoints, or a cluster of another type.
  const changed = {
    eds: orders([servers.at("b")]),
    cds: orders([{ ...servers.at("b"), address: "localhost" }], { resolution: "DNS" }),
  };
  await spoiler.spoil(type);
  await pinnace.write({ services: [changed[type]] });
  const reason = await spoiler.refusal(type);
  assert(reason !== "", "the NACK has a reason");
  const peer = await client.process.expect("the status shows the NACK", async () => {
    return (await nacksOf(pinnace)).find(({ lastNack }) => lastNack !== undefined);
  });
  assertMatch(peer.lastNack!, REASONS[type]);
  assert((await pinnace.metrics()).sum("pinnace_nacks_total") >= 1);
  failures.push(...await client.settlesOn(["a"]));

  await spoiler.pass();
  await pinnace.write({ services: [orders([servers.at("a"), servers.at("b")])] });
  failures.push(...await client.settlesOn(["a", "b"]));
  failures.push(...(await client.stop()).failures);
  assertEquals(failures, []);
}

/** Patterns that match every client's NACK of a corrupted response. */
const REASONS = { eds: /priorit/i, cds: /lb_?policy|MAGLEV|load.?balanc/i };

interface Subscription {
  readonly type: string;
  readonly lastNack?: string;
}

async function nacksOf(pinnace: Pinnace): Promise<readonly Subscription[]> {
  const { peers } = await pinnace.status() as {
    peers: readonly { readonly subscriptions: readonly Subscription[] }[];
  };
  return peers.flatMap(({ subscriptions }) => subscriptions);
}

// timing: none
/** Tests an Envoy that also requests a runtime layer and a secret over ADS. */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";
import { assertEquals } from "@std/assert";
import protobuf from "protobufjs";
import { Authority } from "../core/net/tls/certificates.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY, Envoy } from "./lib/envoy.ts";
import { bootstrapFor, type JsonObject } from "./lib/envoy_bootstrap.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { freePort } from "./lib/ports.ts";
import { type Mode, MODES } from "./lib/served_envoy.ts";
import { HttpUpstream } from "./lib/upstreams.ts";

const ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService";
const TYPE = "type.googleapis.com/envoy";

/** The fields of Envoy's messages that the other server needs. */
const { root: TYPES } = protobuf.parse(`
  syntax = "proto3";
  message sotwRequest { string type_url = 4; string nonce = 5; }
  message deltaRequest { string type_url = 2; string nonce = 6; }
  message sotw { string version = 1; repeated Any resources = 2; string type_url = 4; string nonce = 5; }
  message delta { string version = 1; repeated Named resources = 2; string type_url = 4; string nonce = 5; }
  message Named { string version = 1; Any resource = 2; string name = 3; }
  message Any { string type_url = 1; bytes value = 2; }
  message Runtime { string name = 1; Struct layer = 2; }
  message Struct { map<string, Value> fields = 1; }
  message Value { string text = 3; }
  message Secret { string name = 1; Certificate certificate = 2; }
  message Certificate { Value cert = 1; Value key = 2; }
`);

function encode(type: string, message: object): Buffer {
  return Buffer.from(TYPES.lookupType(type).encode(message).finish());
}

/** Serves the layer and the secret `own`, and no services. */
async function otherServer(address: string, mode: Mode): Promise<Disposable> {
  const { cert, key } = await (await Authority.create("ca")).issue({ names: "DNS:own.test" });
  const contents: Record<string, object> = {
    Runtime: { layer: { fields: { colour: { text: "green" } } } },
    Secret: { certificate: { cert: { text: cert }, key: { text: key } } },
  };
  const resourcesOf = (typeUrl: string): object[] => {
    const type = typeUrl.split(".").at(-1)!;
    if (!(type in contents)) return [];
    const resource = { typeUrl, value: encode(type, { name: "own", ...contents[type] }) };
    return [mode === "delta" ? { name: "own", version: "1", resource } : resource];
  };
  const server = new grpc.Server();
  server.register(
    `${ADS}/${mode === "delta" ? "Delta" : "Stream"}AggregatedResources`,
    (stream: grpc.ServerDuplexStream<{ typeUrl: string; nonce: string }, object>) => {
      stream.on("data", ({ typeUrl, nonce }) => {
        if (nonce !== "") return;
        stream.write({ typeUrl, version: "1", nonce: "1", resources: resourcesOf(typeUrl) });
      });
    },
    (response: object) => encode(mode, response),
    (bytes) => TYPES.lookupType(`${mode}Request`).decode(bytes),
    "bidi",
  );
  await new Promise((resolve, reject) => {
    const credentials = grpc.ServerCredentials.createInsecure();
    server.bindAsync(address, credentials, (error, port) => error ? reject(error) : resolve(port));
  });
  return { [Symbol.dispose]: () => server.forceShutdown() };
}

/** Envoy waits for an answer for ever, unless the protocol cannot say that a secret is missing. */
function bootstrap(ads: string, mode: Mode): JsonObject {
  const base = bootstrapFor({ ads, delta: mode === "delta" });
  const source = (initial_fetch_timeout: string) => ({ ads: {}, initial_fetch_timeout });
  const secret = { name: "own", sds_config: source(mode === "delta" ? "0s" : "1s") };
  const tls = {
    "@type": `${TYPE}.extensions.transport_sockets.tls.v3.DownstreamTlsContext`,
    common_tls_context: { tls_certificate_sds_secret_configs: [secret] },
  };
  const listener = {
    name: "own",
    address: { socket_address: { address: "127.0.0.1", port_value: 0 } },
    filter_chains: [{ transport_socket: { name: "tls", typed_config: tls } }],
  };
  const layer = { name: "own", rtds_layer: { name: "own", rtds_config: source("0s") } };
  return {
    ...base,
    layered_runtime: { layers: [layer] },
    static_resources: { ...base.static_resources as JsonObject, listeners: [listener] },
  };
}

async function heldBy(envoy: Envoy): Promise<unknown[]> {
  const { entries } = await (await fetch(`http://${envoy.admin}/runtime`)).json();
  const secrets = (await envoy.configDump()).get("SecretsConfigDump")?.dynamic_active_secrets;
  return [entries.colour?.final_value, (secrets as object[] | undefined)?.length];
}

for (const mode of MODES) {
  for (const hasThem of [false, true]) {
    const outcome = hasThem ? "keeps another server's" : "starts without its";
    interopTest(`envoy ${mode}: ${outcome} layer and secret, and is served`, [ENVOY], async () => {
      const [port, backendPort] = [freePort(), freePort()];
      await using _ = new HttpUpstream({ name: "a", hostname: "127.0.0.1", port: backendPort });
      const echo = { name: "echo", ports: [`${port}:${backendPort}/HTTP`] };
      await using pinnace = await Pinnace.prepare({
        services: [{ ...echo, endpoints: ["127.0.0.1"] }],
      });
      using other = new DisposableStack();
      if (hasThem) other.use(await otherServer(pinnace.address, mode));
      await using envoy = await Envoy.run(bootstrap(pinnace.address, mode));
      const held = hasThem ? ["green", 1] : [undefined, undefined];
      const isHeld = async () => assertEquals(await heldBy(envoy), held) ?? true;
      await envoy.process.expect("Envoy has what the other server has", isHeld);
      other.dispose();

      await pinnace.run();
      using client = Deno.createHttpClient({ allowHost: true });
      await envoy.process.expect("the service answers", async () => {
        const headers = { host: "echo.default.svc.cluster.local" };
        const response = await fetch(`http://127.0.0.1:${port}/`, { client, headers });
        return (await response.json()).who === "a";
      });
      await isHeld();
      const rejections = await envoy.stats("update_rejected$");
      assertEquals([...rejections].filter(([, count]) => count > 0), []);
    });
  }
}

/**
 * Stands in for Istio's agent, which gives a sidecar its bootstrap and serves its certificates.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";
import protobuf from "protobufjs";
import { controlPlane, type JsonObject } from "../lib/envoy_bootstrap.ts";

const SDS_PORT = 15_099;

const SECRET = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret";

/** The fields of discovery.proto and secret.proto that are needed here. */
const { root: TYPES } = protobuf.parse(`
  syntax = "proto3";
  message Request { repeated string resource_names = 3; string response_nonce = 5; }
  message Response { repeated Any resources = 2; string type_url = 4; string nonce = 5; }
  message Any { string type_url = 1; Secret value = 2; }
  message Secret { string name = 1; Certificate certificate = 2; Validation validation = 4; }
  message Certificate { Source cert = 1; Source key = 2; }
  message Validation { Source ca = 1; }
  message Source { string text = 3; }
`);

interface Request {
  readonly resourceNames: readonly string[];
  readonly responseNonce: string;
}

/** Serves the key pair as every certificate and as every CA, until the process exits. */
export async function serveSecrets({ cert, key }: Deno.TlsCertifiedKeyPem): Promise<void> {
  const secretOf = (name: string) =>
    /root/i.test(name)
      ? { name, validation: { ca: { text: cert } } }
      : { name, certificate: { cert: { text: cert }, key: { text: key } } };
  const server = new grpc.Server();
  server.register(
    "/envoy.service.secret.v3.SecretDiscoveryService/StreamSecrets",
    (stream: grpc.ServerDuplexStream<Request, object>) => {
      stream.on("data", ({ resourceNames, responseNonce }: Request) => {
        const resources = resourceNames.map((name) => ({ typeUrl: SECRET, value: secretOf(name) }));
        if (responseNonce === "") stream.write({ resources, typeUrl: SECRET, nonce: "1" });
      });
    },
    (response: object) => Buffer.from(TYPES.lookupType("Response").encode(response).finish()),
    (bytes) => TYPES.lookupType("Request").decode(bytes) as unknown as Request,
    "bidi",
  );
  await new Promise((resolve, reject) => {
    const credentials = grpc.ServerCredentials.createInsecure();
    server.bindAsync(
      `127.0.0.1:${SDS_PORT}`,
      credentials,
      (e, port) => e ? reject(e) : resolve(port),
    );
  });
}

/** Adds to a bootstrap what istiod's configuration relies on. */
export function sidecarBootstrap(bootstrap: JsonObject): JsonObject {
  const { clusters } = bootstrap.static_resources as { clusters: JsonObject[] };
  const sds = { ...controlPlane(`127.0.0.1:${SDS_PORT}`), name: "sds-grpc" };
  const static_layer = { "re2.max_program_size.error_level": 32_768 };
  return {
    ...bootstrap,
    static_resources: { clusters: [...clusters, sds] },
    layered_runtime: { layers: [{ name: "istio", static_layer }] },
  };
}

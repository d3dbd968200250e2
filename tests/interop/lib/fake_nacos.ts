/**
 * An xDS server with the habits of Nacos's Istio module: it has ServiceEntries only under v1alpha3,
 * ends a delta stream with UNKNOWN at that type, and uses names that Kubernetes does not allow.
 *
 * @module
 */
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { rawMethod } from "../../../lib/core/net/grpc/grpc_bytes.ts";
import { STATUS_CODES } from "../../../lib/core/net/grpc/push_stream.ts";
import type { RawCall } from "../../../lib/core/net/grpc/server_wire.ts";
import { PushServer } from "../../../lib/core/net/grpc/server.ts";
import { listen } from "../../../lib/core/net/listen/listener.ts";
import { ADS_PATHS } from "../../../lib/core/server/services/method_paths.ts";
import {
  deltaDiscoveryRequestCodec,
  deltaDiscoveryResponseCodec,
  discoveryRequestCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
  serviceEntryCodec,
} from "../../../lib/base/wire/messages.ts";

const SERVED_TYPE = "networking.istio.io/v1alpha3/ServiceEntry";

export interface NacosService {
  /** `namespace/name`. */
  readonly name: string;
  readonly host: string;
  readonly labels?: Readonly<Record<string, string>>;
}

/** Serves each service on port 8080 with the endpoint 10.0.0.1. */
export async function fakeNacos(
  services: readonly NacosService[],
): Promise<AsyncDisposable & { readonly url: string }> {
  const now = () => performance.now();
  const server = new PushServer({ now });
  // Plain grpc-js calls, because a stream of Pinnace's would list its features.
  const serve = (path: string, onRequest: (call: RawCall, bytes: Uint8Array) => void) =>
    server.addService(
      { [path]: rawMethod(path, true) },
      { [path]: (call: RawCall) => call.on("data", (bytes) => onRequest(call, bytes)) },
    );
  serve(ADS_PATHS.sotw, (call, bytes) => {
    const { typeUrl, responseNonce } = discoveryRequestCodec.decode(bytes);
    if (responseNonce !== "") return;
    const resources = typeUrl === SERVED_TYPE ? services.map(resourceOf) : [];
    call.write(discoveryResponseCodec.encode({ typeUrl, nonce: typeUrl, resources }));
  });
  serve(ADS_PATHS.delta, (call, bytes) => {
    const { typeUrl, responseNonce } = deltaDiscoveryRequestCodec.decode(bytes);
    if (responseNonce !== "") return;
    if (typeUrl === SERVED_TYPE) {
      call.emit("error", { code: STATUS_CODES.UNKNOWN, details: "application error" });
    } else call.write(deltaDiscoveryResponseCodec.encode({ typeUrl, nonce: typeUrl }));
  });
  const listener = await listen({ host: "127.0.0.1", port: 0 }, server, { now });
  return {
    url: `xds://127.0.0.1:${listener.address.port}`,
    async [Symbol.asyncDispose]() {
      await listener[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

function resourceOf({ name, host, labels = { registryType: "nacos" } }: NacosService) {
  const body = serviceEntryCodec.pack({
    hosts: [host],
    ports: [{ number: 8080, name: "http", protocol: "HTTP" }],
    location: "MESH_INTERNAL",
    resolution: "STATIC",
    endpoints: [{ address: "10.0.0.1", ports: { http: 8080 }, labels: { cluster: "DEFAULT" } }],
  });
  const metadata = { name, version: "1", labels, annotations: { virtual: "1" } };
  return { typeUrl: MCP_RESOURCE_TYPE_URL, value: mcpResourceCodec.encode({ metadata, body }) };
}

/**
 * The clients that can be recorded. Each is started with a relay as its control plane.
 *
 * @module
 */
import { registryOf, startConsumer } from "../lib/dubbo.ts";
import { Envoy } from "../lib/envoy.ts";
import { GRPC_CLIENTS, GrpcClient, type GrpcClientName } from "../lib/grpc_client.ts";
import { Istiod } from "../lib/istiod.ts";
import { DUBBO_TARGET, GRPC_TARGET } from "./worlds.ts";

export interface RecordedClient {
  /** The prefix of the transcript's file name. */
  readonly file: string;
  /** The program name and version, for display. */
  readonly name: string;
  /** Starts the client and waits until it has sent its requests. */
  start(address: string): Promise<AsyncDisposable>;
}

/** An Envoy that opens the listeners it receives. */
function envoy(delta: boolean): RecordedClient {
  return {
    file: "envoy",
    name: "Envoy 1.40.2",
    start: (ads) => Envoy.start({ ads, delta, id: "recorded" }),
  };
}

/** A gRPC client that keeps calling {@link GRPC_TARGET}. The calls do not need to succeed. */
function grpc(name: GrpcClientName, version: string): RecordedClient {
  return {
    file: name,
    name: `${name} ${version}`,
    async start(server) {
      const client = await GrpcClient.start(name, { server });
      await client.start(`xds:///${GRPC_TARGET}`, { every: 200 });
      return client;
    },
  };
}

const GRPC_VERSIONS: Readonly<Record<GrpcClientName, string>> = {
  "grpc-python": "1.86.1",
  "grpc-node": "1.14.1",
  "grpc-java": "1.86.0",
  "grpc-go": "1.86.0",
};

export const CLIENTS: readonly RecordedClient[] = [
  envoy(false),
  envoy(true),
  {
    file: "istiod",
    name: "istiod 1.32.3",
    start: (address) => Istiod.start(address),
  },
  {
    file: "dubbo",
    name: "Dubbo 3.2.8",
    start: (address) =>
      startConsumer({ peer: "dubbo", providedBy: DUBBO_TARGET, registry: registryOf(address) }),
  },
  ...GRPC_CLIENTS.map((name) => grpc(name, GRPC_VERSIONS[name])),
];

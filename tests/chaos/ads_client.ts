/**
 * A minimal state-of-the-world ADS client that subscribes to ServiceEntries and ACKs every push. It
 * uses grpc-js and Pinnace's wire codecs.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import * as grpc from "@grpc/grpc-js";
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
  serviceEntryCodec,
} from "../../lib/base/wire/messages.ts";
import { pause } from "../interop/lib/wait.ts";

/** Maps each pushed resource to the `revision` label of its first endpoint. */
export type Held = ReadonlyMap<string, string>;

export interface AdsClientHooks {
  /** Called for each push, which is ACKed when this returns. */
  pushed(held: Held): void;
  /** Called once the ACK of the last push is written to the socket. */
  acked(): void;
  /** Called when a stream ends with an error. */
  failed(message: string): void;
}

const METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";
const TYPE_URL = "networking.istio.io/v1/ServiceEntry";

/** Milliseconds of silence after which a stream is reopened. The runtime occasionally loses one. */
const IDLE_TIMEOUT = 3_000;

type Stream = grpc.ClientDuplexStream<Uint8Array, Uint8Array>;

/** Reconnects to `address` every `retry` milliseconds until the signal is aborted. */
export async function runAdsClient(
  address: string,
  hooks: AdsClientHooks,
  { signal, retry = 20 }: { readonly signal: AbortSignal; readonly retry?: number },
): Promise<void> {
  while (!signal.aborted) {
    if (await canConnect(address)) await runStream(address, hooks, signal);
    await pause(retry);
  }
}

/** Whether the port is open. This check is much cheaper than a gRPC channel, which backs off. */
async function canConnect(address: string): Promise<boolean> {
  const [hostname, port] = address.split(":");
  try {
    (await Deno.connect({ hostname: hostname!, port: Number(port) })).close();
    return true;
  } catch {
    return false;
  }
}

async function runStream(
  address: string,
  hooks: AdsClientHooks,
  signal: AbortSignal,
): Promise<void> {
  const client = new grpc.Client(address, grpc.credentials.createInsecure(), {
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_channelz": 0,
  });
  const stream = client.makeBidiStreamRequest<Uint8Array, Uint8Array>(METHOD, toBuffer, toBuffer);
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  let idleTimer = setTimeout(end, IDLE_TIMEOUT);
  stream.on("data", (message) => {
    clearTimeout(idleTimer);
    idleTimer = setTimeout(end, IDLE_TIMEOUT);
    handlePush(stream, message, hooks);
  });
  stream.on("error", (error) => {
    hooks.failed(error.message);
    end();
  });
  stream.on("end", end);
  signal.addEventListener("abort", () => end(), { once: true });
  request(stream, {});
  await ended;
  clearTimeout(idleTimer);
  stream.cancel();
  client.close();
}

/** grpc-js requires messages to be Buffers. */
function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

function handlePush(stream: Stream, message: Uint8Array, hooks: AdsClientHooks): void {
  const { versionInfo, nonce, resources } = discoveryResponseCodec.decode(message);
  hooks.pushed(
    new Map(resources.map(({ value }) => {
      const { metadata, body } = mcpResourceCodec.decode(value);
      const { endpoints } = serviceEntryCodec.decode(body!.value);
      return [metadata!.name, endpoints[0]?.labels["revision"] ?? ""];
    })),
  );
  request(stream, { versionInfo, responseNonce: nonce }, () => hooks.acked());
}

function request(
  stream: Stream,
  fields: { readonly versionInfo?: string; readonly responseNonce?: string },
  written?: () => void,
): void {
  const node = { id: "sidecar~10.0.0.1~crash.default~default.svc.cluster.local" };
  stream.write(discoveryRequestCodec.encode({ ...fields, node, typeUrl: TYPE_URL }), written);
}

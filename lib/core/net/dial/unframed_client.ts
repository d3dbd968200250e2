/**
 * A grpc-js client with three patches to its private internals (1.14.7). A test fails if they change.
 *
 * Calls write raw bytes, so that a message can be written in pieces. grpc-js frames each message in
 * the last filter of its channel (`internalChannel.filterStackFactory`), so that filter is made to
 * leave messages and `grpc-encoding` as they are. It also decompresses, which `inflate.ts` replaces.
 *
 * The caller opens the connections, so that an unanswered attempt can be cancelled. grpc-js
 * connects in `tcpConnect` of each subchannel's connector, and waits there for the system timeout
 * even after the client is closed.
 *
 * The caller can read the HTTP status. grpc-js omits it from its error if the runtime delivers the
 * body of a response before its headers.
 */
import type { Buffer } from "node:buffer";
import type { NetConnectOpts, Socket } from "node:net";
import * as grpc from "@grpc/grpc-js";
import { ENCODING_HEADER } from "../grpc/compressed_write.ts";
import { GrpcInternalsError } from "../grpc/hooked_server.ts";
import { GRPC_PREFIX_LENGTH } from "../grpc/pieces.ts";

interface Filter {
  sendMessage(message: Promise<unknown>): Promise<unknown>;
  sendMetadata(metadata: Promise<grpc.Metadata>): Promise<grpc.Metadata>;
  /** The message includes the gRPC prefix. */
  receiveMessage(message: Promise<Buffer>): Promise<Buffer>;
  readonly maxReceiveMessageLength: number;
}

interface FilterFactory {
  createFilter(): Filter;
}

interface Subchannel {
  readonly connector?: { tcpConnect?: Connect };
  createCall(...args: unknown[]): HttpCall;
}

/** The HTTP/2 request of a call. */
export interface HttpCall {
  /** Set once the response headers have arrived. */
  readonly httpStatusCode?: number;
}

interface Internals {
  readonly internalChannel?: {
    readonly filterStackFactory?: { readonly factories?: readonly FilterFactory[] };
    readonly subchannelPool?: { getOrCreateSubchannel?(...args: unknown[]): Subchannel };
  };
}

/** Opens a connection to one address. */
export type Connect = (address: NetConnectOpts) => Promise<Socket>;

/**
 * Creates a client whose calls frame their own messages and whose connections come from `connect`.
 */
export function unframedClient(
  target: string,
  credentials: grpc.ChannelCredentials,
  connect: Connect,
  options: grpc.ClientOptions,
  onCall: (call: HttpCall) => void = () => {},
): grpc.Client {
  const client = new grpc.Client(target, credentials, {
    ...options,
    "grpc.enable_channelz": 0,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    // Without a retry buffer, a write completes only when the transport has accepted it.
    "grpc.enable_retries": 0,
    "grpc.per_rpc_retry_buffer_size": 0,
  });
  try {
    const internals = client.getChannel() as unknown as Internals;
    writeUnframed(internals);
    patchSubchannels(internals, connect, onCall);
  } catch (error) {
    client.close();
    throw error;
  }
  return client;
}

function writeUnframed({ internalChannel }: Internals): void {
  const factories = internalChannel?.filterStackFactory?.factories;
  if (factories?.length !== 1) {
    throw new GrpcInternalsError("grpc-js does not frame messages as expected");
  }
  const create = factories[0]!.createFilter.bind(factories[0]);
  factories[0]!.createFilter = () => patchFilter(create());
}

function patchFilter(filter: Filter): Filter {
  const sendMetadata = filter.sendMetadata.bind(filter);
  filter.sendMessage = (message) => message;
  filter.sendMetadata = async (metadata) => {
    const [encoding] = (await metadata).get(ENCODING_HEADER);
    const headers = await sendMetadata(metadata);
    if (encoding !== undefined) headers.set(ENCODING_HEADER, encoding);
    return headers;
  };
  // The response headers are not consulted, because the runtime may deliver a message before them.
  filter.receiveMessage = async (message) => {
    const framed = await message;
    const bytes = framed.subarray(GRPC_PREFIX_LENGTH);
    if (framed[0] !== 1) return bytes;
    const { inflate } = await import("../grpc/inflate.ts");
    return await inflate(bytes, filter.maxReceiveMessageLength, () => false);
  };
  return filter;
}

function patchSubchannels(
  { internalChannel }: Internals,
  connect: Connect,
  onCall: (call: HttpCall) => void,
): void {
  const pool = internalChannel?.subchannelPool;
  const create = pool?.getOrCreateSubchannel?.bind(pool);
  if (pool === undefined || create === undefined) {
    throw new GrpcInternalsError("grpc-js does not create subchannels as expected");
  }
  pool.getOrCreateSubchannel = (...args) => {
    const subchannel = create(...args);
    const { connector } = subchannel;
    if (typeof connector?.tcpConnect !== "function") {
      throw new GrpcInternalsError("grpc-js does not connect as expected");
    }
    connector.tcpConnect = connect;
    const createCall = subchannel.createCall.bind(subchannel);
    subchannel.createCall = (...args) => {
      const call = createCall(...args);
      onCall(call);
      return call;
    };
    return subchannel;
  };
}

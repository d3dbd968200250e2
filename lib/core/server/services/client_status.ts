/**
 * Implements `envoy.service.status.v3.ClientStatusDiscoveryService` (CSDS), which reports the
 * resources of each xDS client. It serves only loopback callers, because it reveals every client.
 */
import { isLimited } from "../../../base/model/access.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import {
  type ClientConfig,
  type ClientStatusRequest,
  clientStatusRequestCodec,
  clientStatusResponseCodec,
  type Partially,
} from "../../../base/wire/messages.ts";
import { requestResponseHandler } from "../../net/grpc/request_response.ts";
import type { BriefNode } from "../session/brief_node.ts";
import { type ClientEntry, type Detail, entriesOf, estimateSize } from "./client_configs.ts";
import { type ClientWatch, isXds } from "./client_watch.ts";
import { compileNodeMatchers, NodeMatcherError, type NodePredicate } from "./node_matching.ts";
import { respondViaSender } from "../../net/grpc/one_request.ts";
import type { EndStatus, PushStream } from "../../net/grpc/push_stream.ts";
import type { Sender } from "../../net/grpc/sender.ts";
import type { PushServer } from "../../net/grpc/server.ts";
import type { SessionInfo } from "../session/session_info.ts";
import { readRequest } from "../../net/grpc/service_helpers.ts";

export interface ClientStatusOptions {
  readonly sender: Sender;
  /** Returns the live sessions, oldest first. */
  readonly sessions: () => readonly SessionInfo[];
  readonly watch: ClientWatch;
  /** Maximum response size in bytes. Defaults to 4 MiB, gRPC clients' default receive limit. */
  readonly maxResponseBytes?: number;
}

const SERVICE = "/envoy.service.status.v3.ClientStatusDiscoveryService";

/** Maximum request size in bytes. */
const MAX_REQUEST_BYTES = 256 * 1024;

/** Default maximum response size in bytes. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024;

const INSUFFICIENT_ACCESS: EndStatus = {
  code: "PERMISSION_DENIED",
  message: "client status requires permission to read all namespaces and kinds",
};

/** Registers ClientStatusDiscoveryService on a server. */
export function addClientStatus(server: PushServer, options: ClientStatusOptions): void {
  const { sender } = options;
  const answer = (bytes: Uint8Array, { peer }: PushStream) =>
    isLimited(peer.grant?.rule)
      ? INSUFFICIENT_ACCESS
      : clientStatusResponse(bytes, peer.address, options);
  server.addHandler(`${SERVICE}/StreamClientStatus`, () => {
    return requestResponseHandler({ sender, answer, maxRequestBytes: MAX_REQUEST_BYTES, most: 10 });
  });
  server.addCall(`${SERVICE}/FetchClientStatus`, (stream, request) => {
    respondViaSender(stream, sender, () => {
      const answered = answer(request, stream);
      if (!(answered instanceof Uint8Array)) return answered;
      return { pieces: [answered], length: answered.length };
    });
  }, { maxRequestBytes: MAX_REQUEST_BYTES });
}

/** Returns the encoded response, or an error status, for a request from `address`. */
export function clientStatusResponse(
  bytes: Uint8Array,
  address: string,
  options: Omit<ClientStatusOptions, "sender">,
): Uint8Array | EndStatus {
  if (!isLoopback(address)) {
    const message =
      `client status is not served to remote address ${address}; connect to a loopback address`;
    return { code: "PERMISSION_DENIED", message };
  }
  const request = readRequest(bytes, clientStatusRequestCodec);
  if ("refused" in request) return request.refused;
  let test: NodePredicate;
  try {
    test = compileNodeMatchers(request.read.nodeMatchers);
  } catch (error) {
    if (!(error instanceof NodeMatcherError)) throw error;
    return { code: "INVALID_ARGUMENT", message: error.message };
  }
  return encodeResponse(request.read, clientsOf(options.sessions(), test), options);
}

/** An xDS client, identified as the streams of one node on one connection. */
interface Client {
  readonly node: BriefNode;
  readonly sessions: SessionInfo[];
}

function clientsOf(sessions: readonly SessionInfo[], test: NodePredicate): readonly Client[] {
  const clients = new Map<string, Client>();
  for (const session of sessions) {
    const node = session.peer?.node;
    if (!isXds(session.protocol) || node === undefined || !test(node)) continue;
    const key = JSON.stringify([node.id, session.address]);
    const client = clients.get(key) ?? { node, sessions: [] };
    client.sessions.push(session);
    clients.set(key, client);
  }
  return [...clients].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, client]) => client);
}

/** Encodes the response at the highest level of detail that fits the size limit. */
function encodeResponse(
  { excludeResourceContents }: ClientStatusRequest,
  clients: readonly Client[],
  { watch, maxResponseBytes = MAX_RESPONSE_BYTES }: Omit<ClientStatusOptions, "sender">,
): Uint8Array | EndStatus {
  const details: Detail[] = ["contents", "names", "types"];
  for (const detail of details.slice(excludeResourceContents ? 1 : 0)) {
    const config = configsOf(clients, { watch, detail, maxBytes: maxResponseBytes });
    if (config === undefined) continue;
    const bytes = clientStatusResponseCodec.encode({ config });
    if (bytes.length <= maxResponseBytes) return bytes;
  }
  const message = `the status of ${clients.length} clients exceeds ${maxResponseBytes} bytes; ` +
    "select fewer clients with node_matchers";
  return { code: "RESOURCE_EXHAUSTED", message };
}

interface ReportOptions {
  readonly watch: ClientWatch;
  readonly detail: Detail;
  /** Size limit in bytes. */
  readonly maxBytes: number;
}

/** Returns the config of each client, or undefined if they exceed the size limit. */
function configsOf(
  clients: readonly Client[],
  { watch, detail, maxBytes }: ReportOptions,
): Partially<ClientConfig>[] | undefined {
  const configs: Partially<ClientConfig>[] = [];
  let length = 0;
  for (const { node, sessions } of clients) {
    length += JSON.stringify(node).length;
    const genericXdsConfigs: ClientEntry[] = [];
    for (const entry of entriesOfClient(sessions, watch, detail)) {
      length += estimateSize(entry);
      if (length > maxBytes) return undefined;
      genericXdsConfigs.push(entry);
    }
    configs.push({ node, genericXdsConfigs });
  }
  return configs;
}

function* entriesOfClient(
  sessions: readonly SessionInfo[],
  watch: ClientWatch,
  detail: Detail,
): Iterable<ClientEntry> {
  for (const session of sessions) {
    for (const status of session.subscriptions()) {
      const names = session.names?.(status.type);
      const watched = watch.of(session.key, status.type) ?? {};
      yield* entriesOf({ status, watched, ...(names && { names }) }, detail);
    }
  }
}

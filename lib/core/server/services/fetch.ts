/** Unary xDS Fetch calls, which return the first response that a stream would get. */
import type { XdsType } from "../../../base/model/xds_type.ts";
import type { StreamLimits } from "../../protocol/limits.ts";
import { SotwMachine } from "../../protocol/xds/sotw.ts";
import type { XdsResolvers } from "../../protocol/xds/resolver.ts";
import type { Message } from "../../../base/wire/compose.ts";
import type { DiscoveryRequest } from "../../../base/wire/messages.ts";
import { WireError } from "../../../base/wire/wire_error.ts";
import { respondViaSender } from "../../net/grpc/one_request.ts";
import { factsOf } from "../session/peer_facts.ts";
import type { EndStatus, PushStream } from "../../net/grpc/push_stream.ts";
import type { SessionCodec } from "../session/session_info.ts";
import type { Sessions } from "../session/sessions.ts";

export interface FetchOptions {
  readonly sessions: Sessions;
  readonly limits: StreamLimits;
  readonly type: XdsType;
  readonly codec: SessionCodec<DiscoveryRequest>;
  /** Returns the resolver for a client kind. */
  readonly resolverOf: XdsResolvers;
}

/**
 * Answers one request with the full state, ignoring its version, and ends the call. The response is
 * built only when it can be written, and counts towards the sender's in-flight data. The call waits
 * until there is something to serve to this kind of client.
 */
export function fetchOnce(stream: PushStream, bytes: Uint8Array, options: FetchOptions): void {
  const { sessions } = options;
  const queued = respondViaSender(stream, sessions.sender, () => fetch(stream, bytes, options));
  const subscription = sessions.onChange(() => queued.wake());
  stream.signal.addEventListener("abort", () => subscription[Symbol.dispose](), { once: true });
}

/** Returns the response or an error status, or undefined if no snapshot is available yet. */
function fetch(
  stream: PushStream,
  bytes: Uint8Array,
  options: FetchOptions,
): Message | EndStatus | undefined {
  const { sessions, codec, type } = options;
  const request = decodeRequest(bytes, codec);
  if ("refused" in request) return request.refused;
  if (!type.wildcard && request.resourceNames.length === 0) {
    return refused(
      "INVALID_ARGUMENT",
      `${type.shortName} must be requested by name; set resource_names`,
    );
  }
  const view = sessions.view(factsOf({
    protocol: codec.protocol,
    peer: stream.peer,
    introduction: codec.identify(request),
    sink: undefined,
    firstType: type.typeUrl,
  }));
  const resolver = options.resolverOf(() => view.kind);
  const machine = new SotwMachine({
    prefix: sessions.noncePrefix(),
    resolver,
    limits: options.limits,
  });
  const received = machine.receive(request);
  if (!received.ok) return received;
  if (view.snapshot === undefined) return undefined;
  machine.retarget(view.snapshot);
  const push = machine.next();
  if (push !== undefined) return codec.compose(push);
  const problem = request.resourceNames.length === 0
    ? "set resource_names"
    : "resource_names has no usable name";
  return refused(
    "INVALID_ARGUMENT",
    `a client of kind ${view.kind} must request resources by name: ${problem}`,
  );
}

function decodeRequest(
  bytes: Uint8Array,
  codec: SessionCodec<DiscoveryRequest>,
): DiscoveryRequest | { readonly refused: EndStatus } {
  try {
    // A fetch has no earlier state, so the client's version and nonce are ignored. The client may
    // have resources all the same, which an empty version would deny.
    return { ...codec.decode(bytes), versionInfo: "unknown", responseNonce: "" };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { refused: refused("INVALID_ARGUMENT", `invalid request: ${error.message}`) };
  }
}

function refused(code: EndStatus["code"], message: string): EndStatus {
  return { code, message };
}

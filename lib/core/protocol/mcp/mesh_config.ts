/**
 * AggregatedMeshConfigService, the older form of MCP used by Istio 1.0 and 1.1 sinks. It follows
 * the rules of ResourceSource, with type URLs instead of collections.
 */
import { KINDS } from "../../../base/model/kind.ts";
import type {
  IncrementalMeshConfigRequest,
  MeshConfigRequest,
} from "../../../base/wire/messages.ts";
import { Machine } from "../machine.ts";
import { handleMcpRequest, SINK_TRAITS } from "./source.ts";
import { quote } from "../quote.ts";
import type { Resolver } from "../resolve.ts";
import type { Received } from "../stream.ts";
import type { MachineOptions } from "../subscriptions.ts";

/**
 * The state machine of one `StreamAggregatedResources` stream. Every push is full. A request's
 * `version_info` is ignored because its nonce identifies the push.
 */
export class MeshConfigMachine extends Machine<MeshConfigRequest> {
  constructor(options: MachineOptions) {
    super(options, SINK_TRAITS);
  }

  override receive({ typeUrl: collection, ...request }: MeshConfigRequest): Received {
    const adapted = { ...request, collection, initialResourceVersions: {}, incremental: false };
    return handleMcpRequest(adapted, this.subscriptions);
  }
}

/**
 * The state machine of one `IncrementalAggregatedResources` stream. Pushes contain only changes.
 * Responses have no type field, so each nonce ends with a slash and the requested type URL.
 */
export class IncrementalMeshConfigMachine extends Machine<IncrementalMeshConfigRequest> {
  constructor(options: MachineOptions) {
    super({ ...options, typedNonces: true }, SINK_TRAITS);
  }

  override receive({ typeUrl: collection, ...request }: IncrementalMeshConfigRequest): Received {
    return handleMcpRequest({ ...request, collection, incremental: true }, this.subscriptions);
  }
}

const collectionByTypeUrl: ReadonlyMap<string, string> = new Map(
  KINDS.map(({ message, collection }) => [`type.googleapis.com/${message}`, collection]),
);

/**
 * Returns a resolver that accepts both a kind's message type URL, which Istio 1.0 sends
 * (`type.googleapis.com/istio.networking.v1alpha3.ServiceEntry`), and its collection name, which
 * Istio 1.1 sends. Other names are treated as `collections` treats unknown ones.
 */
export function messageTypeResolver(collections: Resolver): Resolver {
  return {
    resolve(type) {
      const resolution = collections.resolve(collectionByTypeUrl.get(type) ?? type);
      if (resolution.kind === "served") return resolution;
      return { kind: "unsupported", message: unsupported(type) };
    },
  };
}

function unsupported(type: string): string {
  const served = `supported types: ${[...collectionByTypeUrl.keys()].join(", ")}`;
  if (type === "") return `type_url is required; ${served}`;
  return `type URL ${quote(type)} is not served here; ${served}`;
}

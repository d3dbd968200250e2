/** Codecs for the responses of the older MCP service, which the program writes without a codec. */
import { codecOf } from "../../../lib/base/wire/message_codec.ts";
import type {
  IncrementalMeshConfigResponse,
  MeshConfigResponse,
} from "../../../lib/base/wire/messages.ts";

export const meshConfigResponseCodec = codecOf<MeshConfigResponse>(
  "istio.mcp.v1alpha1.MeshConfigResponse",
);
export const incrementalMeshConfigResponseCodec = codecOf<IncrementalMeshConfigResponse>(
  "istio.mcp.v1alpha1.IncrementalMeshConfigResponse",
);

/** Builds the xDS node that identifies the probe. */
import type { ViewKind } from "../../../core/view/client_views.ts";
import type { Node, Struct } from "../../../base/wire/messages.ts";

export interface NodeOptions {
  /** The client type to emulate, if any. */
  readonly as?: ViewKind;
  /** The node ID. Defaults to one that suits the client type. */
  readonly id?: string;
  /** Defaults to the user agent of the client type. */
  readonly userAgent?: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

const NAME = "pinnace-probe";

/** The node fields that each client type sends, apart from the ID. */
const NODE_FIELDS: Readonly<Record<ViewKind, Partial<Node>>> = {
  envoy: { userAgentName: "envoy" },
  grpc: {
    userAgentName: "gRPC pinnace-probe",
    clientFeatures: ["envoy.lb.does_not_support_overprovisioning"],
  },
  // Dubbo sends no user agent.
  dubbo: {},
};

/** Returns the default node ID for a client type. */
function nodeId(as: ViewKind | undefined): string {
  return as === "dubbo" ? `sidecar~127.0.0.1~${NAME}~default.svc.cluster.local` : NAME;
}

/** Returns the node that the probe sends. */
export function nodeOf({ as, id, userAgent, metadata = {} }: NodeOptions): Partial<Node> {
  const agent = as === undefined ? { userAgentName: NAME } : NODE_FIELDS[as];
  return {
    id: id ?? nodeId(as),
    ...(as === undefined ? {} : { cluster: NAME }),
    ...agent,
    ...(userAgent === undefined ? {} : { userAgentName: userAgent }),
    ...(Object.keys(metadata).length === 0 ? {} : { metadata: structOf(metadata) }),
  };
}

function structOf(values: Readonly<Record<string, string>>): Struct {
  const fields = Object.entries(values).map(([key, value]) => [key, { stringValue: value }]);
  return { fields: Object.fromEntries(fields) };
}

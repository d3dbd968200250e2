/** Lists the Istio objects and fields that only istiod applies. */
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { specCodec } from "../../../base/wire/istio.ts";
import { mcpResourceCodec } from "../../../base/wire/messages.ts";

export interface IgnoredObject {
  readonly kind: string;
  /** `namespace/name`. */
  readonly name: string;
  /** The ignored part and the consequence. */
  readonly what: string;
  /** The ignored field of `spec`. Absent if the whole object is ignored. */
  readonly field?: string;
}

/** The consequence of ignoring each kind. A WorkloadGroup has no effect on any client. */
const IGNORED_KINDS: Readonly<Record<string, string>> = {
  AuthorizationPolicy: "no request is denied",
  PeerAuthentication: "mutual TLS is neither used nor required",
  RequestAuthentication: "tokens are not verified",
  Gateway: "its servers get no listeners",
  EnvoyFilter: "its patches are not applied",
  WasmPlugin: "the plugin is not loaded",
  TrafficExtension: "the extension is not loaded",
  Telemetry: "its logs, metrics and traces are not configured",
  ProxyConfig: "its settings are not applied",
};

const IGNORED_SIDECAR_FIELDS = [
  "ingress",
  "inboundConnectionPool",
  "outboundTrafficPolicy",
] as const;

export function* ignoredObjects({ collections }: Snapshot): Iterable<IgnoredObject> {
  for (const [kind, consequence] of Object.entries(IGNORED_KINDS)) {
    for (const { name } of collections.get(kind) ?? []) {
      yield { kind, name, what: `any ${kind}: ${consequence}` };
    }
  }
  for (const { name, bytes } of collections.get("VirtualService") ?? []) {
    const { gateways } = specCodec("VirtualService").decode(bodyOf(bytes));
    if (gateways.length === 0 || gateways.includes("mesh")) continue;
    const what = "routes that apply only to gateways";
    yield { kind: "VirtualService", name, what, field: "gateways" };
  }
  for (const { name, bytes } of collections.get("Sidecar") ?? []) {
    const spec = specCodec("Sidecar").decode(bodyOf(bytes));
    for (const field of IGNORED_SIDECAR_FIELDS) {
      const value = spec[field];
      if (value === undefined || (Array.isArray(value) && value.length === 0)) continue;
      yield { kind: "Sidecar", name, what: `the ${field} of a Sidecar`, field };
    }
  }
}

function bodyOf(bytes: Uint8Array): Uint8Array {
  return mcpResourceCodec.decode(bytes).body?.value ?? new Uint8Array();
}

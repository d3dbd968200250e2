/** Types and codecs for the supported Istio kinds. */
import { KINDS } from "../model/kind.ts";
import type * as istio from "../../../proto/istio_messages.ts";
import { codecOf, type MessageCodec } from "./message_codec.ts";

export type * from "../../../proto/istio_messages.ts";

/** The spec type of each kind in `KINDS`. */
export interface SpecByKind {
  readonly ServiceEntry: istio.ServiceEntry;
  readonly WorkloadEntry: istio.WorkloadEntry;
  readonly WorkloadGroup: istio.WorkloadGroup;
  readonly VirtualService: istio.VirtualService;
  readonly DestinationRule: istio.DestinationRule;
  readonly Gateway: istio.Gateway;
  readonly Sidecar: istio.Sidecar;
  readonly EnvoyFilter: istio.EnvoyFilter;
  readonly ProxyConfig: istio.ProxyConfig;
  readonly AuthorizationPolicy: istio.AuthorizationPolicy;
  readonly PeerAuthentication: istio.PeerAuthentication;
  readonly RequestAuthentication: istio.RequestAuthentication;
  readonly Telemetry: istio.Telemetry;
  readonly WasmPlugin: istio.WasmPlugin;
  readonly TrafficExtension: istio.TrafficExtension;
}

export type KindName = keyof SpecByKind;

const codecs: ReadonlyMap<string, MessageCodec<unknown>> = new Map(
  KINDS.map(({ kind, message }) => [kind, codecOf(message)]),
);

export function specCodec<K extends KindName>(kind: K): MessageCodec<SpecByKind[K]> {
  return codecs.get(kind) as MessageCodec<SpecByKind[K]>;
}

export function isKindName(kind: string): kind is KindName {
  return codecs.has(kind);
}

/** Validation rules for each Istio kind, applied to manifests and objects from remote sources. */
import type { KindName, SpecByKind } from "../../../base/wire/istio.ts";
import { AUTHORIZATION_POLICY_RULES } from "./security/authorization_policy_rules.ts";
import { DESTINATION_RULE_RULES } from "./destination_rule/destination_rule_rules.ts";
import { ENVOY_FILTER_RULES } from "./extensions/envoy_filter_rules.ts";
import { GATEWAY_RULES } from "./proxy/gateway_rules.ts";
import { METADATA_RULES } from "./metadata_rules.ts";
import { PEER_AUTHENTICATION_RULES } from "./security/peer_authentication_rules.ts";
import { PROXY_CONFIG_RULES } from "./proxy/proxy_config_rules.ts";
import { REQUEST_AUTHENTICATION_RULES } from "./security/request_authentication_rules.ts";
import type { Rule, RuleInfo } from "./rule.ts";
import { SERVICE_ENTRY_RULES } from "./service_entry_rules.ts";
import { SIDECAR_RULES } from "./proxy/sidecar_rules.ts";
import { TELEMETRY_RULES } from "./extensions/telemetry_rules.ts";
import { TRAFFIC_EXTENSION_RULES } from "./extensions/traffic_extension_rules.ts";
import { VIRTUAL_SERVICE_RULES } from "./virtual_service/virtual_service_rules.ts";
import { WASM_PLUGIN_RULES } from "./extensions/wasm_plugin_rules.ts";
import { WORKLOAD_ENTRY_RULES } from "./workload_entry_rules.ts";
import { WORKLOAD_GROUP_RULES } from "./workload_group_rules.ts";

/** Each rule takes the decoded spec of its kind. */
const RULES: { readonly [K in KindName]?: readonly Rule<SpecByKind[K]>[] } = {
  AuthorizationPolicy: AUTHORIZATION_POLICY_RULES,
  DestinationRule: DESTINATION_RULE_RULES,
  EnvoyFilter: ENVOY_FILTER_RULES,
  Gateway: GATEWAY_RULES,
  PeerAuthentication: PEER_AUTHENTICATION_RULES,
  ProxyConfig: PROXY_CONFIG_RULES,
  RequestAuthentication: REQUEST_AUTHENTICATION_RULES,
  ServiceEntry: SERVICE_ENTRY_RULES,
  Sidecar: SIDECAR_RULES,
  Telemetry: TELEMETRY_RULES,
  TrafficExtension: TRAFFIC_EXTENSION_RULES,
  VirtualService: VIRTUAL_SERVICE_RULES,
  WasmPlugin: WASM_PLUGIN_RULES,
  WorkloadEntry: WORKLOAD_ENTRY_RULES,
  WorkloadGroup: WORKLOAD_GROUP_RULES,
};

/** Returns the rules for a kind. A kind without rules of its own gets the metadata rules. */
export function rulesOf<K extends KindName>(kind: K): readonly Rule<SpecByKind[K]>[] {
  return RULES[kind] ?? METADATA_RULES;
}

/** All rules of all kinds. A rule shared by several kinds appears once per kind. */
export const KIND_RULES: readonly RuleInfo[] = [
  ...METADATA_RULES,
  ...Object.values(RULES).flatMap((rules): readonly RuleInfo[] => rules),
];

/**
 * Converts a service to Istio resources: drops invalid labels, runs the validation rules and
 * encodes the result if there are no errors. The same service always produces the same bytes.
 */
import type { GeneratedResource } from "../../base/model/conversion.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { GeneratedKind } from "../../base/model/generated_names.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import {
  type Any,
  destinationRuleCodec,
  serviceEntryCodec,
  virtualServiceCodec,
} from "../../base/wire/messages.ts";
import { WireError } from "../../base/wire/wire_error.ts";
import { withListedAddressesMark } from "./address_collisions.ts";
import { entryServicesOf } from "./cluster_move.ts";
import { CRD_LIMIT_RULE } from "./crd/limits.ts";
import { checkServiceLimits } from "./crd/service_limits.ts";
import { endpointsInService } from "./drain.ts";
import { withFailoverLabels } from "./failover.ts";
import { dropLabels } from "./labels.ts";
import { completeServiceEntry } from "./messages.ts";
import { type RuleInfo, runRules, toFinding, toFindings, withoutReplaced } from "./rules/rule.ts";
import { SERVICE_ENTRY_RULES } from "./rules/service_entry_rules.ts";
import { checkTraffic } from "./rules/traffic_rules.ts";
import { toServiceEntry } from "./service_entry.ts";
import { toDestinationRules, toVirtualServices } from "./traffic.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";
import { localNetworkFirst, withSharedAddressMark } from "./ambient_endpoints.ts";
import { temporary } from "../../base/wire/slabs.ts";

export interface Conversion {
  /** The ServiceEntry. Absent if any finding is an error. */
  readonly resource?: Resource;
  /** All generated objects, ServiceEntry first. Empty if any finding is an error. */
  readonly resources: readonly GeneratedResource[];
  /** Paths are relative to the service. */
  readonly findings: readonly Finding[];
}

/** The codec rejected a value that no other rule caught. */
export const ENCODING_RULE: RuleInfo = { id: "pinnace/encoding", severity: "error" };

/** Validates a service and encodes each of its objects as an `istio.mcp.v1alpha1.Resource`. */
export function convertService(service: Service): Conversion {
  const { service: clean, findings: dropped } = dropLabels(service);
  // Draining endpoints are not served to the mesh, but they must still be valid.
  const message = toServiceEntry(clean);
  const subject = { metadata: clean, spec: completeServiceEntry(message) };
  const found = withoutReplaced(SERVICE_ENTRY_RULES, runRules(SERVICE_ENTRY_RULES, subject));
  const { endpoints, findings: drained } = endpointsInService(clean);
  const findings = [...dropped, ...found, ...checkTraffic(clean), ...drained];
  if (findings.some(({ severity }) => severity === "error")) return { resources: [], findings };
  try {
    const served = localNetworkFirst(withFailoverLabels(endpoints, clean));
    const marked = withListedAddressesMark(withSharedAddressMark(clean));
    const inService = served === clean.endpoints ? marked : { ...marked, endpoints: served };
    const entry = served === clean.endpoints ? message : toServiceEntry(inService);
    const parts = entryServicesOf(inService);
    const entries = parts.map((part): GeneratedResource => {
      const spec = part === inService ? entry : toServiceEntry(part);
      const resource = encodeResource(part, serviceEntryCodec.pack(spec, temporary));
      return { kind: "ServiceEntry", resource };
    });
    const { resource } = entries[0]!;
    const resources = [...entries, ...encodeTrafficRules(clean, parts, endpoints)];
    const exceeded = checkServiceLimits(clean, { entry, endpoints, resources });
    findings.push(...toFindings(CRD_LIMIT_RULE, resource.name, [], exceeded));
    return { resource, resources, findings };
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const problem = { path: [], message: error.message };
    const name = `${service.namespace}/${service.name}`;
    const finding = toFinding(ENCODING_RULE, name, [], problem);
    return { resources: [], findings: [...findings, finding] };
  }
}

/**
 * Encodes the VirtualServices and DestinationRules. They inherit the service's labels so that every
 * peer that receives the service also receives them. `parts` are its {@link entryServicesOf}.
 */
function encodeTrafficRules(
  service: Service,
  parts: readonly Service[],
  endpoints: readonly Endpoint[],
): GeneratedResource[] {
  const { namespace, labels } = service;
  const encode = (kind: GeneratedKind, objectName: string, body: Any): GeneratedResource => ({
    kind,
    resource: encodeResource({ name: objectName, namespace, labels, annotations: {} }, body),
  });
  return [
    ...toVirtualServices(service).map((rule) =>
      encode("VirtualService", rule.name, virtualServiceCodec.pack(rule.message))
    ),
    ...parts.flatMap((part) => toDestinationRules(part, endpoints)).map((rule) =>
      encode("DestinationRule", rule.name, destinationRuleCodec.pack(rule.message))
    ),
  ];
}

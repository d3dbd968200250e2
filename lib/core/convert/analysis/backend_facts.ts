/** Reads what the ports of a ServiceEntry lead to, and finds the backends that expect TLS. */
import type { ServiceTraits } from "../../../base/model/conversion.ts";
import { isServerName } from "../../../base/model/origination.ts";
import {
  callerEncrypts,
  dialledPort,
  expectsTls,
  hasOwnBackends,
  hasPorts,
  HTTPS_PORTS,
  leadsToTls,
} from "../../../base/model/port_tls.ts";
import type { Endpoint } from "../../../base/model/service.ts";
import type { ServiceEntry } from "../../../base/wire/istio.ts";
import type { AnalysisIndex } from "./analysis_index.ts";
import type { BackendFacts, Facts, PortFacts, WorkloadFacts } from "./facts.ts";

const TLS_MODE_LABEL = "security.istio.io/tlsMode";

/** Bounds the WorkloadEntries of one selector, because many services may select the same ones. */
const MAX_SELECTED = 1000;

/** The target of one port of a service at one endpoint. */
export interface Backend {
  readonly port: number;
  readonly expectsTls: boolean;
  /** Absent if the endpoint is not in the files, so that any subset may have it. */
  readonly labels?: Endpoint["labels"];
  /** Whether callers use mutual TLS unless a rule has a TLS setting. */
  readonly hasAutoTls?: boolean;
}

/** Istio takes a service account as the sign of a sidecar, unless a label says otherwise. */
function workloadFacts(
  { ports, labels, serviceAccount }: Pick<Endpoint, "ports" | "labels" | "serviceAccount">,
): WorkloadFacts {
  const mode = labels[TLS_MODE_LABEL];
  return {
    ports,
    labels,
    hasSidecar: mode === undefined ? serviceAccount !== "" : mode === "istio",
  };
}

export function workloadEntryFacts(
  spec: Pick<Endpoint, "address" | "ports" | "labels" | "serviceAccount">,
): Pick<Facts, "workload" | "httpsWorkload"> {
  if (!hasPorts(spec)) return {};
  const workload = workloadFacts(spec);
  const hasHttpsPort = Object.values(spec.ports).some((port) => HTTPS_PORTS.includes(port));
  return hasHttpsPort ? { workload, httpsWorkload: workload } : { workload };
}

export function certificateNamesOf(
  { subjectAltNames }: ServiceEntry,
): readonly string[] | undefined {
  return subjectAltNames.every((name) => name.startsWith("spiffe://"))
    ? undefined
    : subjectAltNames;
}

/** Returns nothing for the usual entry, none of whose backends can expect TLS. */
export function backendFacts(
  spec: ServiceEntry,
  { tlsCheckPort, tlsPorts }: ServiceTraits,
): BackendFacts | undefined {
  const { endpoints, workloadSelector, location } = spec;
  const ports = spec.ports.map((port) => ({ ...port, protocol: port.protocol.toUpperCase() }));
  const evidence = { ports, hasOwnBackends: hasOwnBackends(spec), tlsCheckPort };
  const isEvident = tlsPorts !== undefined || certificateNamesOf(spec) !== undefined ||
    leadsToTls(endpoints, evidence);
  if (!isEvident && workloadSelector === undefined) return undefined;
  // A workload may give a plain port the number of the TLS check, or of a port that callers encrypt.
  const needsHttpsPort = !isEvident && tlsCheckPort === undefined && !ports.some(callerEncrypts);
  const addresses = endpoints.map(({ address }) => address.toLowerCase().replace(/\.$/, ""));
  const [serverName, ...others] = new Set(addresses.filter(isServerName));
  return {
    ...evidence,
    ...(tlsPorts && { tlsPorts }),
    isInMesh: location === "MESH_INTERNAL",
    ...(needsHttpsPort && { needsHttpsPort }),
    ...(endpoints.length > 0 && { workloads: endpoints.filter(hasPorts).map(workloadFacts) }),
    ...(serverName !== undefined && others.length === 0 && { serverName }),
  };
}

/** Returns a backend for each endpoint of a service that has {@link Facts.backends}. */
export function backendsOf(objects: AnalysisIndex, service: Facts, port: PortFacts): Backend[] {
  const facts = service.backends!;
  const declared = facts.ports[service.entry!.ports.indexOf(port)]!;
  const isNamed = service.entry!.certificateNames !== undefined && !callerEncrypts(port) &&
    port.protocol !== "UDP";
  const isMeant = isNamed || (facts.tlsPorts?.includes(port.number) ?? false);
  const backendAt = (own: Endpoint["ports"]): Backend => ({
    port: dialledPort(declared, own),
    expectsTls: isMeant || expectsTls(declared, own, facts),
  });
  const workloads = facts.workloads ?? selectedWorkloads(objects, service);
  if (workloads !== undefined) {
    return workloads.map(({ ports, labels, hasSidecar }) => ({
      ...backendAt(ports),
      labels,
      hasAutoTls: hasSidecar && facts.isInMesh,
    }));
  }
  // A workload outside the files may have a port of its own.
  const isUnknown = service.selector !== undefined && !declared.targetPort && !isMeant;
  return isUnknown ? [] : [backendAt({})];
}

function selectedWorkloads(
  objects: AnalysisIndex,
  { namespace, selector }: Facts,
): WorkloadFacts[] | undefined {
  if (selector === undefined) return undefined;
  const selected = objects.workloads.selectedBy(namespace, selector).take(MAX_SELECTED).toArray();
  return selected.length > 0 ? selected : undefined;
}

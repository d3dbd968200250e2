/**
 * Decides which services the analysis must read. Generated objects are consistent with each other,
 * so without manifests it reads only the few services that might get a finding.
 */
import { isPlainTcp, listsVirtualIp } from "../../base/model/auto_address.ts";
import { CONNECT_TIMEOUTS } from "../../base/model/caller.ts";
import { isOriginated } from "../../base/model/origination.ts";
import {
  backendOf,
  callerEncrypts,
  hasOwnBackends,
  HTTPS_PORT,
  leadsToTls,
  tlsCheckPortOf,
  tlsMismatchOf,
} from "../../base/model/port_tls.ts";
import type { Service } from "../../base/model/service.ts";
import { trafficKeysOf } from "../../base/model/traffic_keys.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import type { LoadedService } from "./services/loaded_service.ts";

/** What the analysis must read for a service: nothing, its `own` objects, or `all` objects. */
export type AnalysisScope = "none" | "own" | "all";

export const scopeOf = cachedByIdentity(({ service }: LoadedService): AnalysisScope => {
  if (coversOthers(service)) return "all";
  // Its policy may have any of the settings that the other keys do.
  if (service.trafficPolicy !== undefined) return "own";
  const isSuspect = hasTlsMismatch(service) || lacksHttpsPort(service) || namesFile(service) ||
    hasShortTimeout(service) || lacksTls(service) || encryptsTcp(service) ||
    service.subjectAltNames.length > 0;
  return isSuspect ? "own" : "none";
});

function coversOthers(service: Service): boolean {
  return service.hosts.some((host) => host.startsWith("*")) && trafficKeysOf(service).length > 0;
}

function lacksHttpsPort(service: Service): boolean {
  const { name, namespace, hosts, ports, tls } = service;
  if (!isOriginated(tls) || ports.some(({ number }) => number === HTTPS_PORT)) return false;
  return hosts.some((host) => !host.startsWith(`${name}.${namespace}.svc.`)) &&
    ports.some((port) => backendOf(port, service) === HTTPS_PORT);
}

function hasTlsMismatch(service: Service): boolean {
  return service.ports.some((port) => {
    const dialled = { ...port, backend: backendOf(port, service) };
    const isEncrypted = isOriginated(service.tls) && !callerEncrypts(port);
    return tlsMismatchOf(dialled, isEncrypted) !== undefined;
  });
}

function lacksTls(service: Service): boolean {
  if (isOriginated(service.tls)) return false;
  const { ports, endpoints } = service;
  const tlsCheckPort = tlsCheckPortOf(service);
  return leadsToTls(endpoints, { ports, hasOwnBackends: hasOwnBackends(service), tlsCheckPort });
}

function encryptsTcp(service: Service): boolean {
  return isOriginated(service.tls) && service.ports.some(isPlainTcp) && listsVirtualIp(service);
}

function namesFile({ tls }: Service): boolean {
  return (tls?.caCertificates ?? tls?.clientCertificate) !== undefined;
}

function hasShortTimeout({ timeout = 0, endpoints, healthCheck }: Service): boolean {
  const isShort = timeout > 0 && timeout <= CONNECT_TIMEOUTS.sidecar;
  return isShort && endpoints.length > 1 && healthCheck === undefined;
}

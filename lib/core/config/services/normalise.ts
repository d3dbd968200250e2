/**
 * Applies defaults to a service. The result is deterministic: equal services produce identical
 * JSON, regardless of the key order of their maps.
 */
import { generates } from "../../../base/model/traffic_keys.ts";
import ipaddr from "ipaddr.js";
import { isIpv4 } from "../../../base/model/address_syntax.ts";
import type { Endpoint, Resolution, Service, ServicePort } from "../../../base/model/service.ts";
import type { DefaultSettings } from "../../../base/model/settings.ts";
import { type Environment, processEnvironment } from "../settings/expand.ts";
import { checkMove } from "./check_move.ts";
import { readAddress } from "./endpoint_address.ts";
import { normaliseAddresses } from "./normalise_addresses.ts";
import { normaliseCalls } from "./normalise_calls.ts";
import { normaliseHealth } from "./normalise_health.ts";
import { asPrimary, checkPrimary, PRIMARY_TIMING, wantsPrimary } from "./normalise_primary.ts";
import { normaliseTraffic, sorted } from "./normalise_traffic.ts";
import { type Problem, warning } from "../problem.ts";
import { type EndpointInput, type PortInput, type ServiceInput, SHORT_PORT } from "./schema.ts";
import { MOVING_FROM_ANNOTATION } from "../../../base/model/site_move.ts";
import { TUNNEL_ANNOTATION } from "../../../base/model/tunnel.ts";
import { checkTunnelAnnotation, checkTunnelLookalikes } from "./tunnel_annotation.ts";

/** Replaces an address that has an error, so that it neither selects DNS nor is shown again. */
const REFUSED_ADDRESS = "";

/** A normalised service and its problems. The service must not be used if any is an error. */
export interface Normalised {
  readonly service: Service;
  readonly problems: readonly Problem[];
}

/** `environment` resolves the variables in endpoint addresses. */
export function normaliseService(
  input: ServiceInput,
  defaults: DefaultSettings,
  environment: Environment = processEnvironment,
): Normalised {
  const problems = checkTunnelAnnotation(input.annotations, []);
  problems.push(...checkTunnelLookalikes(input, []));
  const { name } = input;
  const namespace = input.namespace ?? defaults.namespace;
  const hosts = input.hosts ?? [`${name}.${namespace}.${defaults.domain}`];
  const ports = input.ports.map(normalisePort);
  const all = input.endpoints?.map((written, index) => {
    const endpoint = normaliseEndpoint(written);
    if (endpoint.weight === 0) return endpoint; // It is omitted, so its address does not matter.
    const read = readAddress(endpoint, {
      path: ["endpoints", index, "address"],
      ports,
      environment,
    });
    if (!("rule" in read)) return read;
    problems.push(read);
    return { ...endpoint, address: REFUSED_ADDRESS };
  });
  const endpoints = all === undefined ? undefined : keepWeighted(all, problems);
  const traffic = normaliseTraffic(input, endpoints);
  const calls = normaliseCalls(input, endpoints ?? []);
  const resolution = resolutionOf(input, hosts, endpoints, problems);
  const exportTo = input.exportTo ?? defaults.exportTo;
  const hasRules = generates({ ...traffic.fields, ...calls.fields }, "DestinationRule");
  const service: Service = {
    name,
    namespace,
    hosts,
    addresses: normaliseAddresses(
      input,
      { namespace, hosts, ports, resolution },
      defaults,
      problems,
    ),
    ports,
    // Istio sends selected pods no mutual TLS for a service outside the mesh.
    location: input.location ??
      (input.workloadSelector === undefined ? "MESH_EXTERNAL" : "MESH_INTERNAL"),
    resolution,
    endpoints: endpoints ?? [],
    ...(input.workloadSelector === undefined
      ? {}
      : { workloadSelector: sorted(input.workloadSelector.labels) }),
    exportTo: exportTo ?? [],
    ...(exportTo === undefined && hasRules && { publicRules: true }),
    subjectAltNames: input.subjectAltNames ?? [],
    labels: sorted(input.labels),
    annotations: sorted({
      ...input.annotations,
      ...(input.tunnel === false && { [TUNNEL_ANNOTATION]: "false" }),
      ...(input.movingFrom !== undefined && { [MOVING_FROM_ANNOTATION]: input.movingFrom }),
    }),
    aliases: input.aliases ?? [],
    ...traffic.fields,
    ...calls.fields,
    ...(input.toCluster !== undefined && { toCluster: parseInt(String(input.toCluster)) }),
  };
  if (input.toCluster !== undefined) problems.push(...checkMove(input, service, defaults));
  // A refused address would look like an endpoint that cannot be checked.
  const checked = hasError(problems)
    ? { service, problems: [] }
    : withHealthCheck(input, service, defaults, environment);
  return {
    service: checked.service,
    problems: [...problems, ...traffic.problems, ...calls.problems, ...checked.problems],
  };
}

function withHealthCheck(
  input: ServiceInput,
  service: Service,
  defaults: DefaultSettings,
  environment: Environment,
): Normalised {
  const isPrimary = wantsPrimary(input);
  const ofPrimary = isPrimary ? checkPrimary(input, service) : [];
  if (hasError(ofPrimary)) return { service, problems: ofPrimary };
  const inherited = isPrimary ? PRIMARY_TIMING : defaults.healthCheck;
  const health = normaliseHealth(input.healthCheck, inherited, service, environment);
  const { healthCheck } = health;
  const problems = [...ofPrimary, ...health.problems];
  if (healthCheck === undefined) return { service, problems };
  if (isPrimary) return { service: asPrimary(service, healthCheck), problems };
  return { service: { ...service, healthCheck }, problems };
}

function hasError(problems: readonly Problem[]): boolean {
  return problems.some(({ severity }) => severity === "error");
}

/** Normalises a port written as `443`, `443:8443/GRPC` or a mapping. */
export function normalisePort(input: PortInput): ServicePort {
  if (typeof input === "object") {
    return port(input.number, input.protocol, input.targetPort, input.name);
  }
  const [, number, targetPort, protocol] = SHORT_PORT.exec(String(input))!;
  return port(Number(number), protocol, targetPort === undefined ? undefined : Number(targetPort));
}

function port(
  number: number,
  protocol = "TCP",
  targetPort?: number,
  name = `${protocol.toLowerCase().replaceAll("_", "-")}-${number}`,
): ServicePort {
  return {
    name,
    number,
    protocol: protocol.toUpperCase(),
    ...(targetPort === undefined || targetPort === number ? {} : { targetPort }),
  };
}

function normaliseEndpoint(input: EndpointInput): Endpoint {
  const long: Exclude<EndpointInput, string> = typeof input === "string"
    ? { address: input }
    : input;
  return {
    address: long.address ?? "",
    ports: sorted(long.ports),
    labels: sorted(long.labels),
    network: long.network ?? "",
    locality: long.locality ?? "",
    ...(long.weight === undefined ? {} : { weight: long.weight }),
    serviceAccount: long.serviceAccount ?? "",
    ...(long.drain === true ? { drain: true as const } : {}),
  };
}

/** Drops endpoints with weight 0. Istio treats 0 as unset and would give them a full share. */
function keepWeighted(endpoints: readonly Endpoint[], problems: Problem[]): readonly Endpoint[] {
  const kept = endpoints.filter(({ weight }) => weight !== 0);
  if (kept.length === endpoints.length) return endpoints;
  endpoints.forEach(({ weight }, index) => {
    if (weight !== 0) return;
    const path = ["endpoints", index, "weight"];
    problems.push(warning("pinnace/weight-zero", path, "endpoint has weight 0 and is omitted"));
  });
  if (kept.length === 0) {
    problems.push(warning(
      "pinnace/weight-zero",
      ["endpoints"],
      "all endpoints have weight 0, so the service has no endpoints",
    ));
  }
  return kept;
}

function resolutionOf(
  input: ServiceInput,
  hosts: readonly string[],
  endpoints: readonly Endpoint[] | undefined,
  problems: Problem[],
): Resolution {
  const emptied = endpoints?.length === 0 && input.endpoints!.length > 0;
  const written = input.resolution;
  if (written !== undefined && !(emptied && written !== "STATIC")) return written;
  if (emptied && written !== undefined) {
    // Only STATIC can express "no endpoints". DNS would send traffic to the host itself.
    problems.push(warning(
      "pinnace/weight-zero",
      ["resolution"],
      `resolution ${written} changed to STATIC because no endpoints remain`,
    ));
  }
  if (endpoints !== undefined) {
    return endpoints.every(({ address }) => isStaticAddress(address)) ? "STATIC" : "DNS";
  }
  if (input.workloadSelector !== undefined) return "STATIC";
  return hosts.some((host) => host.startsWith("*")) ? "NONE" : "DNS";
}

/** Whether an address needs no DNS lookup: an IP, a Unix socket, or empty (a network gateway). */
function isStaticAddress(address: string): boolean {
  return address === "" || address.startsWith("unix://") ||
    isIpv4(address) || ipaddr.IPv6.isValid(address);
}

/** Reads the `trafficPolicy` key of a service, which the service keeps as it was written. */
import { isOriginated, plaintextPorts } from "../model/origination.ts";
import { tlsOf, type TlsPolicy } from "../model/rule_tls.ts";
import type { Service, ServicePort, ServiceTls, TrafficSettings } from "../model/service.ts";
import type { Path } from "../util/value_path.ts";
import type { TrafficPolicy, TrafficPolicyPortTrafficPolicy } from "./istio.ts";
import { readIstioJson } from "./istio_json.ts";
import type { Partially } from "./messages.ts";

export const TRAFFIC_POLICY_TYPE = "istio.networking.v1alpha3.TrafficPolicy";

/** It has exactly the fields that were written, so a 0 or `false` differs from an unset field. */
export type WrittenPolicy = Partially<TrafficPolicy>;

/** The settings that a policy and each of its `portLevelSettings` can have. */
export type PortPolicy = Partially<TrafficPolicyPortTrafficPolicy>;

/** Returns undefined if the service has no such key, or if Istio could not read it. */
export function writtenPolicy({ trafficPolicy }: TrafficSettings): WrittenPolicy | undefined {
  return trafficPolicy && readIstioJson(TRAFFIC_POLICY_TYPE, trafficPolicy).message;
}

/** Returns the written settings that apply on a port. A port's own settings inherit nothing. */
export function writtenPolicyOn(service: TrafficSettings, number: number): PortPolicy | undefined {
  const policy = writtenPolicy(service);
  return policy?.portLevelSettings?.find(({ port }) => port?.number === number) ?? policy;
}

/** Returns the settings with which `tls` or `trafficPolicy` makes a proxy encrypt on a plain port. */
export function originatedOn(service: TrafficSettings, port: ServicePort): ServiceTls | undefined {
  if (plaintextPorts([port]).length === 0) return undefined;
  const tls = service.tls ?? tlsOf((writtenPolicyOn(service, port.number) ?? {}) as TlsPolicy);
  return isOriginated(tls) ? tls : undefined;
}

/** Returns the numbers of the ports for which {@link originatedOn} has settings. */
export function originatedPortsOf(service: TrafficSettings & Pick<Service, "ports">): number[] {
  if (service.tls === undefined && service.trafficPolicy === undefined) return [];
  return service.ports.filter((port) => originatedOn(service, port)).map(({ number }) => number);
}

/** Yields the policy itself and the settings of each of its ports. */
export function* settingsIn(policy: WrittenPolicy): Iterable<readonly [Path, PortPolicy]> {
  yield [[], policy];
  for (const [index, settings] of policy.portLevelSettings?.entries() ?? []) {
    yield [["portLevelSettings", index], settings];
  }
}

/**
 * The services of the registry and health check workloads. All endpoints are on loopback.
 *
 * @module
 */

export const INSTANCES_PER_SERVICE = 3;
export const PORT = 8080;

export interface Instance {
  readonly address: string;
  readonly weight: number;
  readonly healthy: boolean;
}

export const METADATA = { version: "v1" };

export function nameOf(service: number): string {
  return `svc-${String(service).padStart(5, "0")}`;
}

/** Returns a service's instance. An index beyond the initial ones gives a new address. */
export function instanceOf(service: number, index: number): Instance {
  return {
    address: `127.${1 + index}.${service >> 7}.${1 + (service & 127)}`,
    weight: 1,
    healthy: true,
  };
}

export function instancesOf(service: number): Instance[] {
  return Array.from({ length: INSTANCES_PER_SERVICE }, (_, index) => instanceOf(service, index));
}

/** Returns a service as an item of `services`. `revision` changes the weight of one endpoint. */
export function serviceYaml(service: number, revision: number): string {
  const endpoints = instancesOf(service).map(({ address }, index) =>
    `\n      - ${
      JSON.stringify({ address, weight: index === 0 ? 1 + revision : 1, labels: METADATA })
    }`
  );
  return `
  - name: ${nameOf(service)}
    hosts: [${nameOf(service)}.edge.example]
    ports: [${PORT}/HTTP]
    endpoints:${endpoints.join("")}`;
}

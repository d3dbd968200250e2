/**
 * The test services and the ServiceEntries that sinks are expected to receive for them.
 *
 * @module
 */
import type { ServiceConfig } from "./pinnace.ts";

/** The MCP collection name of ServiceEntries. */
export const SERVICE_ENTRIES = "istio/networking/v1alpha3/serviceentries";

/** A service in the long form that uses every kind of field sent to sinks. */
export const ORDERS: ServiceConfig = {
  name: "orders",
  namespace: "shop",
  hosts: ["orders.shop.example.com"],
  addresses: ["240.0.0.10"],
  ports: [
    { name: "http", number: 80, protocol: "HTTP", targetPort: 8080 },
    { name: "grpc", number: 443, protocol: "GRPC" },
  ],
  endpoints: [
    { address: "10.0.0.1", weight: 3, labels: { version: "v1" }, locality: "eu/fra/a" },
    {
      address: "10.0.0.2",
      ports: { http: 9080, grpc: 9443 },
      network: "edge",
      serviceAccount: "orders",
    },
  ],
  location: "MESH_INTERNAL",
  exportTo: ["*"],
  subjectAltNames: ["spiffe://example.org/ns/shop/sa/orders"],
  labels: { team: "shop" },
};

/** The expected ServiceEntry of {@link ORDERS}, in Istio's JSON. */
export const ORDERS_SPEC: Readonly<Record<string, unknown>> = {
  hosts: ["orders.shop.example.com"],
  addresses: ["240.0.0.10"],
  ports: [
    { number: 80, protocol: "HTTP", name: "http", targetPort: 8080 },
    { number: 443, protocol: "GRPC", name: "grpc" },
  ],
  location: "MESH_INTERNAL",
  resolution: "STATIC",
  endpoints: [
    {
      address: "10.0.0.1",
      // If a port has a targetPort, every endpoint lists its ports, because older sinks ignore
      // targetPort.
      ports: { http: 8080, grpc: 443 },
      weight: 3,
      labels: { version: "v1" },
      locality: "eu/fra/a",
    },
    {
      address: "10.0.0.2",
      ports: { http: 9080, grpc: 9443 },
      network: "edge",
      serviceAccount: "orders",
    },
  ],
  exportTo: ["*"],
  subjectAltNames: ["spiffe://example.org/ns/shop/sa/orders"],
};

/** {@link ORDERS_SPEC} as decoded by Istio 1.5, which lacks `targetPort` and `serviceAccount`. */
export const ORDERS_SPEC_15: Readonly<Record<string, unknown>> = {
  ...ORDERS_SPEC,
  ports: [
    { number: 80, protocol: "HTTP", name: "http" },
    { number: 443, protocol: "GRPC", name: "grpc" },
  ],
  endpoints: [
    {
      address: "10.0.0.1",
      ports: { http: 8080, grpc: 443 },
      weight: 3,
      labels: { version: "v1" },
      locality: "eu/fra/a",
    },
    { address: "10.0.0.2", ports: { http: 9080, grpc: 9443 }, network: "edge" },
  ],
};

/** Returns a service in the short form, with one endpoint. */
export function simple(name: string, endpoint = "10.1.0.1"): ServiceConfig {
  return {
    name,
    namespace: "edge",
    hosts: [`${name}.edge.example.com`],
    ports: ["443:8443/GRPC"],
    endpoints: [endpoint],
  };
}

/** Returns the `namespace/name` of a service. */
export function nameOf(service: ServiceConfig): string {
  return `${service.namespace}/${service.name}`;
}

/** Returns the sorted names of the services. */
export function namesOf(services: readonly ServiceConfig[]): string[] {
  return services.map(nameOf).sort();
}

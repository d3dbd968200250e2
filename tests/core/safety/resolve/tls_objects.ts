/** Builds an entry, and rules that encrypt some of its ports. */
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import { convertManifest } from "../../../../lib/core/convert/manifest/manifest.ts";
import { Collection, type Collections } from "../../../../lib/core/snapshot/collection.ts";

export const HOST = "api.pay.test";
export const WILDCARD = "*.pay.test";

export interface Converted {
  readonly kind: string;
  readonly resource: Resource;
}

export function convert(kind: string, name: string, spec: object): Converted {
  const manifest = { apiVersion: "networking.istio.io/v1", kind, metadata: { name }, spec };
  const { resource } = convertManifest(manifest, {
    namespace: "shop",
    domain: "svc.cluster.local",
  });
  return { kind, resource: resource! };
}

export function entry(numbers: readonly number[], hosts: readonly string[] = [HOST]): Converted {
  const ports = numbers.map((number) => ({ number, name: `http-${number}`, protocol: "HTTP" }));
  const endpoints = [{ address: "192.0.2.1" }];
  return convert("ServiceEntry", "pay", { hosts, ports, resolution: "STATIC", endpoints });
}

export function rule(name: string, host: string, numbers: readonly number[]): Converted {
  const portLevelSettings = numbers.map((number) => ({
    port: { number },
    tls: { mode: "SIMPLE" },
  }));
  return convert("DestinationRule", name, { host, trafficPolicy: { portLevelSettings } });
}

export function collectionsOf(objects: readonly Converted[]): Collections {
  const byKind = Map.groupBy(objects, ({ kind }) => kind);
  return new Map(Array.from(byKind, ([kind, own]) => {
    const resources = own.map(({ resource }) => resource);
    return [kind, Collection.of(MCP_RESOURCE_TYPE_URL, resources)];
  }));
}

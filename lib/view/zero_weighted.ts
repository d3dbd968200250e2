/**
 * Endpoints of manifests that say weight 0: no client of ours is sent to them, as with our own services.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { ManifestRecord } from "../model/manifest.ts";
import { isMapping } from "../base/is_mapping.ts";
import type { Resource } from "../model/resource.ts";
import type { Endpoint, Service } from "../model/service.ts";
import { saysWeightZero } from "../model/weight_zero.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** What a person wrote of an object that is our own; undefined where it is another source's, or no manifest. */
export function writtenOf(
  kind: string,
  name: string,
  { manifests, origins }: Pick<Snapshot, "manifests" | "origins">,
): Resource | undefined {
  if (origins?.get(kind)?.get(name) !== undefined) return undefined;
  return manifests?.get(`${kind} ${name}`);
}

/** Whether this WorkloadEntry is not to be used. */
export function isZeroWeighted(written: Resource | undefined): boolean {
  return saysWeightZero(specOf(written));
}

/** The service of a ServiceEntry without the endpoints that it gives weight 0; STATIC where none is left. */
export function withoutZeroWeighted(service: Service, written: Resource | undefined): Service {
  const listed = specOf(written)?.["endpoints"];
  const zero = new Set(Array.isArray(listed) ? listed.filter(saysWeightZero).map(keyOf) : []);
  if (zero.size === 0) return service;
  const endpoints = service.endpoints.filter((endpoint) =>
    endpoint.weight !== undefined || !zero.has(keyOf(endpoint))
  );
  // Of the resolutions only STATIC can say "no endpoint"; DNS would send traffic to the host itself.
  return { ...service, endpoints, ...(endpoints.length === 0 && { resolution: "STATIC" }) };
}

/** Endpoints that merging added stand beside the written ones: what tells them apart is address and ports. */
function keyOf({ address = "", ports = {} }: Partial<Endpoint>): string {
  const numbers = Object.entries(ports ?? {}).map(([name, number]) => [name, Number(number)]);
  return JSON.stringify([address, numbers.sort()]);
}

function specOf(written: Resource | undefined): Readonly<Record<string, unknown>> | undefined {
  if (written === undefined) return undefined;
  const { bytes } = written;
  // Nearly none has such a weight: they need not be parsed.
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (!["0", '"0', '"-', '"+'].some((weight) => text.includes(`"weight":${weight}`))) {
    return undefined;
  }
  // Our own store's and loader's, which check what they give.
  const { spec } = (JSON.parse(text.toString()) as ManifestRecord).object;
  return isMapping(spec) ? spec : undefined;
}

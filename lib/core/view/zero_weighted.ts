/**
 * Excludes endpoints that a local manifest gives weight 0. As with services in Pinnace's own
 * format, xDS clients send them no traffic.
 */
import type { ManifestRecord } from "../../base/model/manifest.ts";
import { isMapping } from "../../base/util/is_mapping.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import { hasZeroWeight } from "../../base/model/weight_zero.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";

/** Returns the manifest of a local object, or undefined if the object is remote or has none. */
export function localManifest(
  kind: string,
  name: string,
  { manifests, origins }: Pick<Snapshot, "manifests" | "origins">,
): Resource | undefined {
  if (origins?.get(kind)?.get(name) !== undefined) return undefined;
  return manifests?.get(`${kind} ${name}`);
}

/** Whether a WorkloadEntry's manifest sets weight 0. */
export function isZeroWeighted(manifest: Resource | undefined): boolean {
  return hasZeroWeight(specOf(manifest));
}

/** Removes endpoints that the manifest gives weight 0. Uses STATIC resolution if none remain. */
export function withoutZeroWeighted(service: Service, manifest: Resource | undefined): Service {
  const listed = specOf(manifest)?.["endpoints"];
  const zero = new Set(Array.isArray(listed) ? listed.filter(hasZeroWeight).map(keyOf) : []);
  if (zero.size === 0) return service;
  const endpoints = service.endpoints.filter((endpoint) =>
    endpoint.weight !== undefined || !zero.has(keyOf(endpoint))
  );
  // Only STATIC can express "no endpoints". DNS would send traffic to the host itself.
  return { ...service, endpoints, ...(endpoints.length === 0 && { resolution: "STATIC" }) };
}

/** Identifies an endpoint by address and ports, to tell the manifest's own from merged ones. */
function keyOf({ address = "", ports = {} }: Partial<Endpoint>): string {
  const numbers = Object.entries(ports ?? {}).map(([name, number]) => [name, Number(number)]);
  return JSON.stringify([address, numbers.sort()]);
}

const decoder = new TextDecoder();

function specOf(manifest: Resource | undefined): Readonly<Record<string, unknown>> | undefined {
  if (manifest === undefined) return undefined;
  const text = decoder.decode(manifest.bytes);
  // Few manifests have a zero weight, so avoid parsing the rest.
  if (!/"weight":(?:0|"[-+0])/.test(text)) return undefined;
  // Manifests come from the store or the loader, which have already validated them.
  const { spec } = (JSON.parse(text) as ManifestRecord).object;
  return isMapping(spec) ? spec : undefined;
}

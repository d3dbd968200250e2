/** Converts objects in the cluster back to the resources that they were written from. No I/O. */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { SOURCE_LABEL } from "../../../base/model/shared_hosts.ts";
import { encodeResource } from "../../../base/wire/encode_resource.ts";
import { isKindName, specCodec } from "../../../base/wire/istio.ts";
import { readIstioJson } from "../../../base/wire/istio_json.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { type LiveObject, MANAGED_BY } from "./objects.ts";
import { SELECTOR_KEY } from "./spec_summary.ts";
import { PORTS_KEY } from "../workloads/generate.ts";

const read = cachedByIdentity((live: LiveObject) => ({
  resource: encodeLive(live, JSON.parse(live.spec)),
}));

/** Returns undefined if someone has made the object unreadable. */
export function resourceOfLive(live: LiveObject): Resource | undefined {
  return read(live).resource;
}

/**
 * Returns an entry with some of its generated WorkloadEntries as inline endpoints. They lack the
 * labels that no rule uses. `fields` replace those of the entry.
 */
export function foldEntry(
  entry: LiveObject,
  workloads: readonly LiveObject[],
  fields: object = {},
): Resource | undefined {
  const { workloadSelector: _, ...spec } = JSON.parse(entry.spec);
  return encodeLive(entry, { ...spec, ...fields, endpoints: workloads.map(endpointOf) });
}

/** Returns the ports that a site has for a shared host, unless their annotation is missing or damaged. */
export function configuredPorts([workload]: readonly LiveObject[]): unknown[] | undefined {
  try {
    const ports = JSON.parse(workload?.annotations[PORTS_KEY] ?? "");
    return Array.isArray(ports) && ports.every(isMapping) ? ports : undefined;
  } catch {
    return undefined;
  }
}

function endpointOf(workload: LiveObject): object {
  const spec = JSON.parse(workload.spec);
  const { [SELECTOR_KEY]: _selector, [SOURCE_LABEL]: _source, ...labels } = spec.labels ?? {};
  return { ...spec, labels };
}

/** Returns a live object with another spec, or undefined if that is unreadable. */
export function encodeLive(live: LiveObject, spec: object): Resource | undefined {
  if (!isKindName(live.kind)) return undefined;
  const codec = specCodec(live.kind);
  const { message } = readIstioJson(codec.typeName, spec);
  if (message === undefined) return undefined;
  const namespace = namespaceOf(live.name);
  const metadata = {
    namespace,
    name: live.name.slice(namespace.length + 1),
    labels: withoutMarks(live.labels),
    annotations: withoutMarks(live.annotations),
  };
  return encodeResource(metadata, codec.pack(message));
}

/** Leaves out the labels or annotations that the sink has added. */
export function withoutMarks(metadata: StringMap): StringMap {
  const marks: StringMap = MANAGED_BY;
  const own = Object.entries(metadata)
    .filter(([key, value]) => marks[key] !== value && !key.startsWith("pinnace/"));
  return Object.fromEntries(own);
}

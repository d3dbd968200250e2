/** Expresses the endpoints of a ServiceEntry as WorkloadEntries that it selects. */
import { SHARED_ADDRESS_ANNOTATION } from "../../../model/registry_annotation.ts";
import { type EntryFields, onPorts } from "../../../snapshot/endpoints.ts";
import { ENTRY_KEY, SELECTOR_KEY } from "../objects.ts";
import { encodeResource, type Metadata } from "../../../wire/encode_resource.ts";
import { namespaceOf, type Resource, REVISION_LABEL } from "../../../model/resource.ts";
import type { StringMap } from "../../../wire/messages/common.ts";
import { type DecodedEntry, decodeEntry } from "../../../wire/decode_entry.ts";
import { isOfRegistry } from "../../../snapshot/instances.ts";
import { specCodec } from "../../../wire/istio.ts";
import { contentHash } from "../../../wire/hash.ts";
import { serviceEntryCodec } from "../../../wire/messages.ts";

/** Labels from which Istio reads a locality, a network or a TLS mode. */
const ISTIO_LABEL = /^istio-locality$|(?:^|\.)istio\.io\/|^topology\.kubernetes\.io\//;

/** Leaves room for a hash in a name that is also valid as a label value, as Istio uses it. */
const MAX_PREFIX_LENGTH = 40;

export interface Parent {
  /** The `namespace/name` of the ServiceEntry. */
  readonly name: string;
  /** Its value of {@link SELECTOR_KEY}. */
  readonly id: string;
  /** The ports that it has in the cluster. Endpoints serve them too, until it is updated. */
  readonly livePorts: EntryFields["ports"];
  /** The labels that rules use, as `key=value`, or as `key` for any value. */
  readonly usedLabels: readonly string[];
}

export interface Workload {
  readonly resource: Resource;
  /** The labels that it keeps of its endpoint. */
  readonly labels: StringMap;
}

export interface Generated {
  /** The ServiceEntry with a selector in place of its endpoints. */
  readonly entry: Resource;
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly isStatic: boolean;
  readonly dropsLabels: boolean;
}

/** Unchanged resources keep the identity that they have in `before`, on which caches rely. */
export function generate(
  inline: Resource,
  parent: Parent,
  before: Generated | undefined,
): Generated | undefined {
  const decoded = decodeEntry(inline);
  if (decoded === undefined) return undefined;
  const { endpoints, ports, resolution } = decoded.entry;
  const used = new Set(parent.usedLabels);
  const isUsed = ([key, value]: [string, string]) =>
    ISTIO_LABEL.test(key) || used.has(key) || used.has(`${key}=${value}`);
  const workloads = new Map<string, Workload>();
  for (const endpoint of endpoints) {
    const labels = Object.fromEntries(Object.entries(endpoint.labels).filter(isUsed));
    const live = onPorts(endpoint, ports, parent.livePorts ?? ports, isOfRegistry(inline));
    const body = specCodec("WorkloadEntry").pack({
      ...endpoint,
      ports: { ...endpoint.ports, ...live?.ports },
      labels: { ...labels, [SELECTOR_KEY]: parent.id },
    });
    const targets = ports.map((one) => endpoint.ports[one.name] ?? (one.targetPort || one.number));
    const place = `${endpoint.network} ${endpoint.address} ${targets}`;
    const resource = encodeResource(metadataOf(parent, place, decoded), body);
    const known = before?.workloads.get(resource.name);
    const isKnown = known?.resource.version === resource.version;
    workloads.set(resource.name, isKnown ? known : { resource, labels });
  }
  const entry = withSelector(decoded, parent);
  return {
    entry: entry.version === before?.entry.version ? before.entry : entry,
    workloads,
    isStatic: resolution === "STATIC",
    dropsLabels: endpoints.some(({ labels }) => !Object.entries(labels).every(isUsed)),
  };
}

function metadataOf({ name, id }: Parent, place: string, { labels }: DecodedEntry): Metadata {
  const prefix = shortName(name).slice(0, MAX_PREFIX_LENGTH).replaceAll(".", "-");
  const revision = labels[REVISION_LABEL];
  return {
    namespace: namespaceOf(name),
    name: `${prefix}-${contentHash([id, place])}`,
    labels: revision === undefined ? {} : { [REVISION_LABEL]: revision },
    annotations: { [ENTRY_KEY]: name },
  };
}

function withSelector(decoded: DecodedEntry, { name, id }: Parent): Resource {
  const { entry, labels, createTime } = decoded;
  // The mark comes and goes with instances, which must not rewrite the entry.
  const { [SHARED_ADDRESS_ANNOTATION]: _, ...annotations } = decoded.annotations;
  const workloadSelector = { labels: { [SELECTOR_KEY]: id } };
  const body = serviceEntryCodec.pack({ ...entry, endpoints: [], workloadSelector });
  const metadata = { namespace: namespaceOf(name), name: shortName(name), labels, annotations };
  return encodeResource(metadata, body, createTime);
}

function shortName(name: string): string {
  return name.slice(name.indexOf("/") + 1);
}

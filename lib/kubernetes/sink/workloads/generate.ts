/** Expresses the endpoints of a ServiceEntry as WorkloadEntries that it selects. */
import { SHARED_ADDRESS_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import { type EntryFields, onPorts } from "../../../core/snapshot/endpoints.ts";
import { ENTRY_KEY } from "../live/objects.ts";
import { encodeResource, type Metadata } from "../../../base/wire/encode_resource.ts";
import { namespaceOf, type Resource, REVISION_LABEL } from "../../../base/model/resource.ts";
import { type DecodedEntry, decodeEntry } from "../../../base/wire/decode_entry.ts";
import { isOfRegistry, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import { specCodec } from "../../../base/wire/istio.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import { serviceEntryCodec, type StringMap } from "../../../base/wire/messages.ts";
import { SELECTOR_KEY } from "../live/spec_summary.ts";
import { scaleWeights, UNHEALTHY_LABEL } from "../../../base/model/shared_hosts.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import { SOURCE_LABEL, sourceLabel } from "../../../core/convert/source_label.ts";

/** Labels from which Istio reads a locality, a network or a TLS mode. */
const ISTIO_LABEL = /^istio-locality$|(?:^|\.)istio\.io\/|^topology\.kubernetes\.io\//;

/** Leaves room for a hash in a name that is also valid as a label value, as Istio uses it. */
const MAX_PREFIX_LENGTH = 40;

/** The annotation with the ports, as JSON, that a site has configured for a shared host. */
export const PORTS_KEY = "pinnace-ports";

export interface Parent {
  /** The `namespace/name` of the ServiceEntry. */
  readonly name: string;
  /** Its value of {@link SELECTOR_KEY}. */
  readonly id: string;
  /** The ports that it has in the cluster. Endpoints serve them too, until it is updated. */
  readonly livePorts: EntryFields["ports"];
  /** The labels that rules use, as `key=value`, or as `key` for any value. */
  readonly usedLabels: readonly string[];
  /** Set if other sites may serve the entry too. `namespace` is that of the entry in the cluster. */
  readonly site?: { readonly owner: string; readonly namespace: string };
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
  readonly resolution: DecodedEntry["entry"]["resolution"];
  readonly dropsLabels: boolean;
}

interface Cached {
  readonly input: string;
  readonly generated: Generated | undefined;
}

/** Keeps results from one plan to the next. Other caches rely on the identity of their resources. */
export class WorkloadGenerator {
  #previous = new Map<string, Cached>();
  #current = new Map<string, Cached>();

  /** Forgets the entries that the last plan did not ask for. */
  startPlan(): void {
    this.#previous = this.#current;
    this.#current = new Map();
  }

  /**
   * Returns undefined if the entry cannot be decoded. The entry of a stage may have an endpoint twice,
   * with its old and its new labels, and then gets a WorkloadEntry for each.
   */
  generate(inline: Resource, parent: Parent, isStage = false): Generated | undefined {
    const key = `${parent.name} ${parent.id}`;
    const input = JSON.stringify([inline.name, inline.version, parent]);
    const known = this.#previous.get(key);
    const cached = known?.input === input
      ? known
      : { input, generated: generate(inline, parent, known?.generated, isStage) };
    this.#current.set(key, cached);
    return cached.generated;
  }
}

function generate(
  inline: Resource,
  parent: Parent,
  before: Generated | undefined,
  isStage: boolean,
): Generated | undefined {
  const decoded = decodeEntry(inline);
  if (decoded === undefined) return undefined;
  const { endpoints, ports, resolution } = decoded.entry;
  const used = new Set(parent.usedLabels);
  const isUsed = ([key, value]: [string, string]) =>
    ISTIO_LABEL.test(key) || used.has(key) || used.has(`${key}=${value}`);
  const workloads = new Map<string, Workload>();
  const places = new Set<string>();
  const { site } = parent;
  const weights = scaleWeights(endpoints.map(({ weight }) => weight));
  for (const [at, endpoint] of endpoints.entries()) {
    const labels = Object.fromEntries(Object.entries(endpoint.labels).filter(isUsed));
    const live = onPorts(endpoint, ports, parent.livePorts ?? ports, isOfRegistry(inline));
    const targets = ports.map((one) => endpoint.ports[one.name] ?? (one.targetPort || one.number));
    const spec = {
      ...endpoint,
      ports: { ...endpoint.ports, ...live?.ports },
      labels: { ...labels, [SELECTOR_KEY]: parent.id } as Record<string, string>,
    };
    if (site !== undefined) {
      // Without ports of its own, it would get the target ports of the site that owns the entry.
      spec.ports = Object.fromEntries(ports.map(({ name }, index) => [name, targets[index]!]));
      spec.labels[SOURCE_LABEL] = sourceLabel(site.owner);
      if (UNHEALTHY_LABEL in endpoint.labels) spec.labels[UNHEALTHY_LABEL] = "true";
      spec.weight = weights[at]!;
    }
    const body = specCodec(WORKLOAD_ENTRY).pack(spec);
    const place = `${endpoint.network} ${endpoint.address} ${targets}`;
    const form = isStage && places.has(place) ? `${place} ${canonicalJson(labels)}` : place;
    places.add(place);
    const resource = encodeResource(metadataOf(parent, form, decoded), body);
    const known = before?.workloads.get(resource.name);
    const isKnown = known?.resource.version === resource.version;
    workloads.set(resource.name, isKnown ? known : { resource, labels });
  }
  const entry = withSelector(decoded, parent);
  return {
    entry: entry.version === before?.entry.version ? before.entry : entry,
    workloads,
    resolution,
    dropsLabels: endpoints.some(({ labels }) =>
      Object.entries(labels).some((one) => !isUsed(one) && one[0] !== UNHEALTHY_LABEL)
    ),
  };
}

function metadataOf({ name, id, site }: Parent, place: string, decoded: DecodedEntry): Metadata {
  const prefix = shortName(name).slice(0, MAX_PREFIX_LENGTH).replaceAll(".", "-");
  const revision = decoded.labels[REVISION_LABEL];
  const hash = contentHash(site ? [id, place, site.owner, name] : [id, place]);
  return {
    namespace: site?.namespace ?? namespaceOf(name),
    name: `${prefix}-${hash}`,
    labels: revision === undefined ? {} : { [REVISION_LABEL]: revision },
    annotations: {
      [ENTRY_KEY]: name,
      ...(site && { [PORTS_KEY]: canonicalJson(decoded.entry.ports) }),
    },
  };
}

function withSelector(decoded: DecodedEntry, { name, id }: Parent): Resource {
  const { entry, labels, createTime } = decoded;
  // The annotation comes and goes with a registry's instances, which must not rewrite the entry.
  const { [SHARED_ADDRESS_ANNOTATION]: _, ...annotations } = decoded.annotations;
  const workloadSelector = { labels: { [SELECTOR_KEY]: id } };
  const body = serviceEntryCodec.pack({ ...entry, endpoints: [], workloadSelector });
  const metadata = { namespace: namespaceOf(name), name: shortName(name), labels, annotations };
  return encodeResource(metadata, body, createTime);
}

function shortName(name: string): string {
  return name.slice(name.indexOf("/") + 1);
}

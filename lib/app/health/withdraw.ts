/** Removes unhealthy and waiting endpoints from a service's record and from its ServiceEntry. */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { entryServicesOf } from "../../core/convert/cluster_move.ts";
import { endpointsInService } from "../../core/convert/drain.ts";
import { withFailoverLabels } from "../../core/convert/failover.ts";
import { dropLabels } from "../../core/convert/labels.ts";
import { completeServiceEntry } from "../../core/convert/messages.ts";
import { toServiceEntry } from "../../core/convert/service_entry.ts";
import type { HealthCheck } from "../../base/model/health_check.ts";
import { prioritiesOf } from "../../base/model/in_service.ts";
import type { Resource } from "../../base/model/resource.ts";
import type { Endpoint, Service } from "../../base/model/service.ts";
import type { ServiceEdit } from "../../core/rollout/overlay.ts";
import { onAllPorts, toEndpoint } from "../../core/view/service_of_entry.ts";
import { type DecodedEntry, decodeEntry } from "../../base/wire/decode_entry.ts";
import { contentHash } from "../../base/wire/hash.ts";
import { serviceEntryCodec, type WorkloadEntry } from "../../base/wire/messages.ts";
import { decide, type Decision, type Spared } from "./fail_open.ts";
import { encodeResource } from "../../base/wire/encode_resource.ts";
import { editEntry as withFields } from "../../core/snapshot/endpoints.ts";
import { UNHEALTHY_LABEL } from "../../base/model/shared_hosts.ts";
import { parseRecord } from "../../base/model/service_record.ts";

export interface Withdrawal {
  readonly decision: Decision;
  readonly edit: ServiceEdit | undefined;
}

/**
 * `failed`, `unproven` and `spared` are as for {@link decide}, and come from `check`, by default the
 * service's own. `entry` is absent if another source's service hides it.
 */
export function withdraw(
  record: Resource,
  entry: Resource | undefined,
  failed: ReadonlyMap<number, number>,
  check?: HealthCheck,
  unproven?: ReadonlySet<number>,
  spared?: Spared,
): Withdrawal {
  const { service } = parseRecord(record);
  const decoded = entry && decodeEntry(entry);
  const healthCheck = check ?? service.healthCheck;
  const checked = { ...withMerged(service, decoded), ...healthCheck && { healthCheck } };
  const decision = decide(checked, failed, unproven, spared);
  if (decision.withdrawn.size === 0) return { decision, edit: undefined };
  const endpoints = service.endpoints.filter((_, index) => !decision.withdrawn.has(index))
    .map((one) => decision.ignoresDrain ? withoutDrain(one) : one);
  return { decision, edit: withEndpoints(record, entry, endpoints) };
}

/** Returns the edit that leaves a service only these of its own endpoints. */
export function withEndpoints(
  record: Resource,
  entry: Resource | undefined,
  endpoints: readonly Endpoint[],
): ServiceEdit {
  const { file, service } = parseRecord(record);
  const decoded = entry && decodeEntry(entry);
  const json = JSON.stringify({ file, service: { ...service, endpoints } });
  const bytes = new TextEncoder().encode(json);
  return {
    record: { name: record.name, version: contentHash([json]), bytes },
    entry: decoded && editEntry(
      decoded,
      serviceOf(entry, service),
      serviceOf(entry, { ...service, endpoints }).endpoints,
    ),
  };
}

/** Returns the service with the name and the port names that it has in one of its entries. */
function serviceOf(entry: Resource, service: Service): Service {
  return entryServicesOf(service).find(({ name }) =>
    entry.name === `${service.namespace}/${name}`
  )!;
}

/** Appends the endpoints that other sources have in the entry. They take traffic, but have no check. */
export function withMerged(service: Service, decoded: DecodedEntry | undefined): Service {
  const own = new Set(service.endpoints.map(({ address }) => address));
  const merged = (decoded?.entry.endpoints ?? []).filter(({ address }) => !own.has(address))
    .map((one) => onAllPorts(toEndpoint(one), service.ports));
  return { ...service, endpoints: [...service.endpoints, ...merged] };
}

/** Labels the endpoints if none is healthy, so that a receiver can prefer those of other sites. */
export function labelIfAllFailed(
  current: ServiceEdit,
  configured: Resource,
  failed: ReadonlyMap<number, number>,
): ServiceEdit | undefined {
  const { endpoints: own, minHealthy = 0 } = parseRecord(configured).service;
  const decoded = current.entry && decodeEntry(current.entry);
  if (decoded === undefined || failed.size < own.length || minHealthy > 0) return undefined;
  const addresses = new Set(own.map(({ address }) => address));
  const endpoints = decoded.entry.endpoints.map((one) =>
    addresses.has(one.address)
      ? { ...one, labels: { ...one.labels, [UNHEALTHY_LABEL]: "true" } }
      : one
  );
  return { ...current, entry: withFields(current.entry!, decoded, { endpoints }) };
}

function withoutDrain({ drain: _, ...endpoint }: Endpoint): Endpoint {
  return endpoint;
}

/**
 * Edits the entry instead of converting the service again, which would lose merged endpoints and
 * renumber the failover labels that its DestinationRule refers to.
 */
function editEntry(
  { entry, labels, annotations, createTime }: DecodedEntry,
  service: Service,
  remaining: readonly Endpoint[],
): Resource | undefined {
  const keysOf = (some: readonly Endpoint[]) => messagesOf(service, some).map(keyOf);
  const before = endpointsInService(service).endpoints;
  const after = endpointsInService({ ...service, endpoints: remaining }).endpoints;
  const [had, afterKeys] = [new Set(keysOf(before)), keysOf(after)];
  const gone = had.difference(new Set(afterKeys));
  const undrained = after.filter((_, index) => !had.has(afterKeys[index]!))
    .map((one) => withLabelsAmong(one, before, service));
  const endpoints = [
    ...entry.endpoints.filter((one) => !gone.has(keyOf(one))),
    ...messagesOf(service, undrained),
  ];
  if (endpoints.length === 0) return undefined; // the entry is another source's
  const { name, namespace } = service;
  const body = serviceEntryCodec.pack({ ...entry, endpoints });
  return encodeResource({ name, namespace, labels, annotations }, body, createTime);
}

function messagesOf(service: Service, endpoints: readonly Endpoint[]): readonly WorkloadEntry[] {
  const clean = dropLabels({ ...service, endpoints }).service;
  return completeServiceEntry(toServiceEntry(clean)).endpoints;
}

function keyOf({ address, ports, network }: WorkloadEntry): string {
  return `${address} ${network} ${canonicalJson(ports)}`;
}

/** Gives an endpoint the failover labels of its rank among those that were converted without it. */
function withLabelsAmong(one: Endpoint, others: readonly Endpoint[], service: Service): Endpoint {
  const [own, ...ranks] = prioritiesOf([one, ...others], service.failover);
  const notPreferred = others.filter((_, index) => ranks[index]! >= own!);
  return withFailoverLabels([one, ...notPreferred], service)[0]!;
}

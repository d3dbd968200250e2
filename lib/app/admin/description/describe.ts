/**
 * Describes a service by the keys of its file. It reads the Istio objects, which a receiver, a
 * cluster and every stored snapshot have, and adds the file's other keys where those are known.
 */
import type { ObjectName } from "../../../base/model/blocks.ts";
import {
  machinesName,
  movedServiceOf,
  TO_CLUSTER_ANNOTATION,
} from "../../../base/model/cluster_move.ts";
import type { Description } from "../../../base/model/description.ts";
import { FAILOVER_LABEL, numberedName } from "../../../base/model/generated_names.ts";
import { PRIMARY_ANNOTATION } from "../../../base/model/primary.ts";
import { SHARED_ADDRESS_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import { MOVING_FROM_ANNOTATION } from "../../../base/model/site_move.ts";
import { TUNNEL_ANNOTATION } from "../../../base/model/tunnel.ts";
import type { Fields } from "../../../core/safety/rule_policies.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { type EndpointSpec, portsOf, type ServiceSpec } from "../service_spec.ts";
import { common, policyKeys, routeKeys } from "./rule_keys.ts";
import { endpointItems, itemsOf, labelsText, listText, present } from "./values.ts";

type StringMap = Readonly<Record<string, string>>;

/** An Istio object in JSON. */
export interface ObjectFields {
  readonly metadata?: { readonly labels?: StringMap; readonly annotations?: StringMap };
  readonly spec?: Fields;
}

/** Returns undefined for an object that is absent, or is not to be read as a part of a service. */
export type ObjectReader = (object: ObjectName) => ObjectFields | undefined;

export interface DescribedService {
  readonly keys: Description;
  /** The objects that the keys account for. */
  readonly parts: readonly ObjectName[];
}

/** The details of an endpoint with `drain`. */
export const DRAINED = "drained";

const RULE_READERS = { VirtualService: routeKeys, DestinationRule: policyKeys };

/** `fileKeys` is the result of `fileKeysOf`. Returns undefined if the service has no entry. */
export function describeService(
  name: string,
  read: ObjectReader,
  fileKeys?: Description,
): DescribedService | undefined {
  const own = { kind: SERVICE_ENTRY, name };
  const entry = read(own);
  if (entry === undefined || movedServiceOf(name) !== undefined) return undefined;
  const second = { kind: SERVICE_ENTRY, name: machinesName(name) };
  const machines = read(second);
  // While a service moves, only the entry of its machines has the ports as they are written.
  const { ports, endpoints } = (machines ?? entry).spec as ServiceSpec;
  const spec = { ...entry.spec, ports, endpoints } as ServiceSpec;
  const parts = machines ? [own, second] : [own];
  let keys = { ...entryKeys(spec), ...metadataKeys(entry) };
  for (const [kind, readKeys] of Object.entries(RULE_READERS)) {
    const rules = ruleNames(name, spec).flatMap((name) => {
      const { spec: rule, metadata } = read({ kind, name }) ?? {};
      const found = rule && !itemsOf(metadata?.annotations) ? readKeys(rule, spec) : undefined;
      return found ? [{ kind, name, found }] : [];
    });
    const agreed = common(rules.map(({ found }) => found));
    if (agreed !== undefined) parts.push(...rules);
    keys = { ...keys, ...agreed };
  }
  return { keys: fileKeys ? withFileKeys(keys, fileKeys) : keys, parts };
}

function ruleNames(service: string, { hosts = [] }: ServiceSpec): string[] {
  const [namespace, name = ""] = service.split("/");
  const numbered = hosts.map((_, index) => `${namespace}/${numberedName(name, index)}`);
  return [service, machinesName(service), ...numbered];
}

function entryKeys(spec: ServiceSpec): Description {
  const { hosts = [], ports = [], endpoints = [], workloadSelector, location, ...more } = spec;
  const portTexts = portsOf(spec).map((text, index) => {
    const { name, number, protocol = "" } = ports[index]!;
    const usual = `${protocol.toLowerCase().replaceAll("_", "-")}-${number}`;
    return name === usual ? text : `${text} named ${name}`;
  });
  return present({
    hosts: Object.fromEntries(hosts.map((host) => [host, ""])),
    ports: listText(portTexts),
    endpoints: endpointItems(endpoints, ports),
    workloadSelector: workloadSelector && labelsText(workloadSelector.labels),
    location: location === "MESH_EXTERNAL" ? undefined : location,
    ...itemsOf({ resolution: "NONE", ...more }),
    failover: failoverOf(endpoints),
  });
}

/** Orders the localities by their endpoints' labels. With DNS, the endpoints have no locality. */
function failoverOf(endpoints: readonly EndpointSpec[]): string | undefined {
  const rankOf = ({ labels = {} }: EndpointSpec): number =>
    Object.keys(labels).filter((key) => key.startsWith(FAILOVER_LABEL)).length;
  const ranks = [...Map.groupBy(endpoints, rankOf)].sort(([a], [b]) => b - a);
  const texts = ranks.filter(([rank]) => rank > 0)
    .map(([, all]) => [...new Set(all.map((one) => one.locality ?? one.address))].sort().join(" "));
  return listText(texts);
}

function metadataKeys({ metadata: { labels, annotations = {} } = {} }: ObjectFields): Description {
  const {
    [TO_CLUSTER_ANNOTATION]: toCluster,
    [MOVING_FROM_ANNOTATION]: movingFrom,
    [TUNNEL_ANNOTATION]: tunnel,
    [PRIMARY_ANNOTATION]: primary,
    [SHARED_ADDRESS_ANNOTATION]: _,
    ...written
  } = annotations;
  return present({
    toCluster,
    movingFrom,
    tunnel,
    healthCheck: itemsOf({ primary }),
    labels: itemsOf(labels),
    annotations: itemsOf(written),
  });
}

/** The file's keys replace those that the objects only hint at. */
function withFileKeys(keys: Description, { drain = {}, ...fileKeys }: Description): Description {
  const { failover: _, minHealthy: __, ...fromObjects } = keys;
  const all = { ...fromObjects, ...fileKeys };
  const drained = Object.fromEntries(Object.keys(drain).map((name) => [name, DRAINED]));
  const endpoints = itemsOf({ ...all.endpoints as Fields, ...drained });
  return { ...all, ...present({ endpoints }) };
}

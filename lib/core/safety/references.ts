/**
 * A change must wait if it needs something that a blocked change adds, as a route needs a subset.
 * This file lists what an Istio object provides and needs, as strings that `dependence.ts`
 * compares.
 */
import type { StringMap } from "../../base/wire/messages.ts";
import type { ObjectName } from "../../base/model/blocks.ts";
import { namespaceOf, type Resource } from "../../base/model/resource.ts";
import {
  type EncryptedPorts,
  encryptedPortsOf,
  makesCallersEncrypt,
  NO_ENCRYPTED_PORTS,
  type TlsRule,
} from "../../base/model/rule_tls.ts";
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { decodeObject } from "../snapshot/decode_object.ts";
import type { Labelled } from "./resolve/needs.ts";

interface Destination {
  readonly host?: string;
  readonly subset?: string;
}

interface Route {
  readonly route?: readonly { readonly destination?: Destination }[];
  readonly delegate?: { readonly name?: string; readonly namespace?: string };
}

/** The fields that refer to other objects. They are alike in a decoded message and in Istio's JSON. */
export interface ReferringSpec extends TlsRule {
  readonly hosts?: readonly string[];
  readonly address?: string;
  /** A WorkloadEntry has a mapping instead. */
  readonly ports?: readonly { readonly number?: number }[];
  readonly labels?: StringMap;
  readonly subsets?: readonly { readonly name?: string; readonly labels?: StringMap }[];
  readonly endpoints?: readonly { readonly labels?: StringMap }[];
  readonly gateways?: readonly string[];
  readonly http?: readonly Route[];
  readonly tls?: readonly Route[];
  readonly tcp?: readonly Route[];
  readonly selector?: { readonly matchLabels?: StringMap };
  readonly workloadSelector?: { readonly labels?: StringMap };
  readonly action?: string;
  readonly exportTo?: readonly string[];
}

export interface References {
  /** The name without its namespace, and the hosts or address. A rename keeps one of these. */
  readonly identities: readonly string[];
  /** The `identities`, and everything else that a replacement of the object takes over. */
  readonly roles: readonly string[];
  /** The `roles`, and everything else that another object can need from this one. */
  readonly provides: readonly string[];
  readonly needs: readonly string[];
  /**
   * What must not be removed before the object is: its `needs` without {@link subsetHosts}, and for
   * a DestinationRule the entry of its host and the endpoint labels of its subsets.
   */
  readonly uses: readonly string[];
  /** The hosts of an entry or rule, or those whose subsets a route names. In lower case. */
  readonly hosts: readonly string[];
  /** The labels of the workloads that the object applies to. */
  readonly selector: StringMap;
  /** Whether it is an AuthorizationPolicy that can only close access. */
  readonly denies: boolean;
  /** Whether it is a DestinationRule that makes callers encrypt. */
  readonly encrypts: boolean;
  readonly encryptedPorts: EncryptedPorts;
  /** The port numbers of a ServiceEntry, or of the one that selects a generated WorkloadEntry. */
  readonly ports: readonly number[];
  readonly exportTo: readonly string[];
  /** Whether it is a DestinationRule with a `workloadSelector`. */
  readonly isSelective: boolean;
}

/** Most objects share it, because their references are cached. */
const TO_ALL: readonly string[] = [];

export function referencesOf(
  { kind, name }: ObjectName,
  spec: ReferringSpec,
  labels: StringMap,
): References {
  const namespace = namespaceOf(name);
  const selector = spec.selector?.matchLabels ?? spec.workloadSelector?.labels ?? {};
  const hosts = [...spec.hosts ?? [], spec.host]
    .flatMap((host) => host ? [host.toLowerCase()] : []);
  const identities = namesAndHostsOf({ kind, name, hosts });
  const roles: string[] = [];
  const provides = [`${kind} ${name}`];
  const needs: string[] = [];
  const workloads = (labels: StringMap) =>
    Object.entries(labels).map(([key, value]) => `workload ${namespace} ${key}=${value}`);

  const endpointLabels = (holders: ReferringSpec["endpoints"] = []) => {
    const pairs = new Set(holders.flatMap(labelPairsOf));
    return Array.from(pairs, (pair) => `endpoint ${hosts[0]} ${pair}`);
  };
  if (kind === "ServiceEntry") {
    for (const label of endpointLabels(spec.endpoints)) provides.push(label);
    for (const host of hosts) {
      needs.push(`DestinationRule for ${host}`, `VirtualService for ${host}`);
      provides.push(`host ${namespace} ${host}`);
    }
    for (const label of workloads(selector)) needs.push(label);
  } else if (kind === "WorkloadEntry") {
    const all = { ...spec.labels, ...labels };
    identities.push(`${kind} at ${spec.address} ${canonicalJson(all)}`);
    for (const label of workloads(all)) provides.push(label);
  } else if (kind === "DestinationRule") {
    for (const { name } of spec.subsets ?? []) roles.push(`subset ${hosts[0]} ${name}`);
  } else if (kind === "VirtualService") {
    for (const need of routeNeeds(spec, namespace, hosts)) needs.push(need);
  } else roles.push(`${kind} selecting ${canonicalJson(selector)}`);
  const ruledEntries = kind === "DestinationRule"
    ? hosts.map((one) => `ServiceEntry for ${one}`)
    : [];
  const encrypts = kind === "DestinationRule" && makesCallersEncrypt(spec);
  const ports = kind === "ServiceEntry" ? spec.ports ?? [] : [];
  // The result is cached for each object. Unlike a spread, `slice` and `concat` leave no spare room.
  return {
    identities: identities.slice(),
    roles: identities.concat(roles),
    provides: identities.concat(roles, provides),
    needs: needs.concat(kind === "VirtualService" ? subsetHosts(spec, namespace) : []),
    uses: needs.concat(endpointLabels(spec.subsets), ruledEntries),
    hosts: (kind === "VirtualService" ? [...new Set(hostsOfSubsets(spec))] : hosts).slice(),
    selector,
    denies: spec.action === "DENY",
    encrypts,
    encryptedPorts: encrypts ? encryptedPortsOf(spec) : NO_ENCRYPTED_PORTS,
    ports: ports.map(({ number = 0 }) => number),
    exportTo: spec.exportTo?.length ? spec.exportTo : TO_ALL,
    isSelective: kind === "DestinationRule" && Boolean(spec.workloadSelector),
  };
}

/** Returns the identities that an object of any kind has. `hosts` are in lower case. */
export function namesAndHostsOf(
  { kind, name, hosts }: ObjectName & { readonly hosts: readonly string[] },
): string[] {
  const shortName = name.slice(namespaceOf(name).length + 1);
  return [`${kind} named ${shortName}`, ...hosts.map((host) => `${kind} for ${host}`)];
}

export function labelPair([key, value]: readonly [string, string]): string {
  return `${key}=${value}`;
}

export function labelPairsOf({ labels = {} }: Labelled): string[] {
  return Object.entries(labels).map(labelPair);
}

export function subsetsAmong(references: readonly string[]): string[] {
  return references.filter((one) => one.startsWith("subset "));
}

function* routeNeeds(
  { gateways = [], http = [], tls = [], tcp = [] }: ReferringSpec,
  namespace: string,
  ownHosts: readonly string[],
): Iterable<string> {
  for (const name of gateways) yield `Gateway ${name.includes("/") ? "" : `${namespace}/`}${name}`;
  for (const { route = [], delegate } of [...http, ...tls, ...tcp]) {
    if (delegate) yield `VirtualService ${delegate.namespace || namespace}/${delegate.name}`;
    for (const { destination } of route) {
      const host = destination?.host?.toLowerCase() ?? "";
      if (!ownHosts.includes(host)) yield `ServiceEntry for ${host}`;
      if (destination?.subset) yield `subset ${host} ${destination.subset}`;
    }
  }
}

/**
 * Clients find a subset in the namespace of its service. A route that arrives before the service has
 * moved to its namespace would therefore fail every request.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#cross-namespace-configuration
 */
function subsetHosts(spec: ReferringSpec, namespace: string): string[] {
  return hostsOfSubsets(spec).map((host) => `host ${namespace} ${host}`);
}

/** Returns the host of each subset that a route names, in lower case. */
function hostsOfSubsets({ http = [], tls = [], tcp = [] }: ReferringSpec): string[] {
  return [...http, ...tls, ...tcp]
    .flatMap(({ route = [] }) => route)
    .filter(({ destination }) => destination?.subset)
    .map(({ destination }) => destination!.host?.toLowerCase() ?? "");
}

const decoded = new WeakMap<Resource, References>();

/** A resource that cannot be decoded is known only by its name. */
export function referencesOfResource(kind: string, resource: Resource): References {
  let references = decoded.get(resource);
  if (references !== undefined) return references;
  const { spec, labels } = decodeObject(kind, resource);
  references = referencesOf({ kind, name: resource.name }, spec, labels);
  decoded.set(resource, references);
  return references;
}

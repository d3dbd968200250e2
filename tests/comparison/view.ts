/**
 * Translates between the sites of a case and Istio objects.
 *
 * @module
 */
import { keyOf } from "../../lib/base/model/blocks.ts";
import { namespaceOf } from "../../lib/base/model/resource.ts";
import { UNHEALTHY_LABEL } from "../../lib/base/model/shared_hosts.ts";
import {
  type Case,
  type Host,
  HOSTS,
  type Namespace,
  type Service,
  type SiteName,
} from "./events.ts";
import type { Json } from "./memory_api.ts";
import type { IstioObject, ServedObject } from "./streams.ts";

/** What clients get for one host. The lists are sorted, and empty if nobody has the host. */
export interface HostView {
  readonly owners: readonly SiteName[];
  /** Each is a site and a number, such as `a1`. */
  readonly endpoints: readonly string[];
  readonly ports: readonly number[];
  /** The `maxConnections` of each DestinationRule. */
  readonly rules: readonly number[];
  /** The ports for which those rules have TLS. */
  readonly encrypted: readonly number[];
}

export type Hosts = Readonly<Record<Host, HostView>>;

/** The state of one receiver when it is quiet. */
export interface View {
  readonly hosts: Hosts;
  /** The site that has each object, by its key. */
  readonly holders: ReadonlyMap<string, SiteName>;
  /** The sites that status reports as withdrawn. */
  readonly withdrawn: Readonly<Record<Host, readonly SiteName[]>>;
  /** The site, kind, name and code of each block that a connected site has been told of. */
  readonly blocked: readonly string[];
  /** The connected sites that have been told that too few others have their change. */
  readonly outvoted: readonly SiteName[];
  /** The kind, name and version of each object. */
  readonly versions: readonly string[];
}

/** `namespace` is the name of the first. */
export interface Setup extends Pick<Case, "ports" | "wildcard" | "hasTls"> {
  readonly namespace: string;
}

const SECOND_SUFFIX = "-second";
const SOURCE_PREFIX = "site-";
const WITHDRAWN_RULE = "receive/withdrawn";
const FIRST_PORT = 8001;

/** Subtracted from the code of a site's letter, it gives the second part of its addresses. */
const LETTER_OFFSET = 96;

export function sourceOf(site: SiteName): string {
  return SOURCE_PREFIX + site;
}

export function namespaceName(first: string, namespace: Namespace): string {
  return namespace === "first" ? first : first + SECOND_SUFFIX;
}

export function isEntryOf(key: string, { namespace, name }: Service): boolean {
  return key.startsWith("ServiceEntry ") && key.endsWith(`/${name}`) &&
    key.includes(`${SECOND_SUFFIX}/`) === (namespace === "second");
}

function hostName(host: Host, { wildcard }: Setup): string {
  if (wildcard === undefined) return `${host}.test`;
  return `${host === wildcard ? "*" : host}.${wildcard}.test`;
}

/**
 * Returns all objects of a site. One entry is its own, so that the mass-deletion guard never meets
 * an empty file.
 */
export function objectsOf(
  site: SiteName,
  service: Service | undefined,
  setup: Setup,
): IstioObject[] {
  // Half of the sites export to "*", which must make no difference.
  const exported = site === "a" || site === "c" ? { exportTo: ["*"] } : {};
  const entry = (name: string, host: string, numbers: number[], endpoints: object[]) => ({
    kind: "ServiceEntry" as const,
    name,
    spec: {
      hosts: [host],
      ports: numbers.map((number) => ({ number, name: `http-${number}`, protocol: "HTTP" })),
      location: "MESH_INTERNAL",
      resolution: "STATIC",
      endpoints,
      ...exported,
    },
  });
  const addressOf = (last: number) => `10.${site.charCodeAt(0) - LETTER_OFFSET}.0.${last}`;
  const ownName = `${setup.namespace}/own-${site}`;
  const own = entry(ownName, `own-${site}.test`, [80], [{ address: addressOf(100) }]);
  if (service === undefined) return [own];
  const { name, host, port, isFailing, rule, rulePrefix } = service;
  const labels = isFailing ? { [UNHEALTHY_LABEL]: "true" } : {};
  const endpoints = service.endpoints.map((last) => ({ address: addressOf(last), labels }));
  const { ports = 1 } = setup;
  const numbers = [...Array.from({ length: ports - 1 }, (_, at) => FIRST_PORT + at), port];
  const namespace = namespaceName(setup.namespace, service.namespace);
  const objects = [own, entry(`${namespace}/${name}`, hostName(host, setup), numbers, endpoints)];
  if (rule === 0) return objects;
  const portLevelSettings = numbers.map((number) => ({
    port: { number },
    tls: { mode: "SIMPLE" },
  }));
  const trafficPolicy = {
    connectionPool: { tcp: { maxConnections: rule } },
    ...(setup.hasTls && { portLevelSettings }),
  };
  const spec = { host: hostName(host, setup), trafficPolicy, ...exported };
  return [...objects, {
    kind: "DestinationRule",
    name: `${namespace}/${rulePrefix}-${host}`,
    spec,
  }];
}

export function hostsOf(objects: readonly ServedObject[], setup: Setup): Hosts {
  const ofKind = (kind: string) => objects.filter((one) => one.kind === kind);
  const endpointsOf = (
    { name, spec: { endpoints = [], workloadSelector } }: ServedObject,
  ): Json[] => {
    if (workloadSelector === undefined) return endpoints;
    const selector = Object.entries(workloadSelector.labels);
    return ofKind("WorkloadEntry")
      .flatMap((one) => namespaceOf(one.name) === namespaceOf(name) ? one.spec : [])
      .filter(({ labels = {} }) => selector.every(([key, value]) => labels[key] === value));
  };
  return byHost((host) => {
    const entries = entriesOf(objects, hostName(host, setup));
    const rules = ofKind("DestinationRule").map(({ spec }) => spec)
      .filter((spec) => spec.host === hostName(host, setup));
    return {
      owners: [...new Set(entries.map(({ owner }) => siteOf(owner!)))].sort(),
      endpoints: entries.flatMap(endpointsOf).map(describeEndpoint).sort(),
      ports: entries.flatMap(({ spec }) => spec.ports).map(({ number }) => number).sort(),
      // A stage's rule for a host in use has only TLS.
      rules: rules.map((spec) => spec.trafficPolicy.connectionPool?.tcp.maxConnections ?? 0).sort(),
      encrypted: rules.flatMap((spec) => spec.trafficPolicy.portLevelSettings ?? [])
        .map(({ port }) => port.number).sort(),
    };
  });
}

export function holdersOf(objects: readonly ServedObject[]): View["holders"] {
  // A receiver with `replicated: false` names no site for the temporary objects of a stage.
  const owned = objects.filter(({ owner }) => owner !== undefined);
  return new Map(owned.map((one) => [keyOf(one), siteOf(one.owner!)]));
}

export function isRuleFor(key: string, host: Host): boolean {
  return key.startsWith("DestinationRule ") && key.endsWith(`-${host}`);
}

/** `findings` are those of the receiver's status. */
export function withdrawnOf(
  objects: readonly ServedObject[],
  findings: readonly Json[],
  setup: Setup,
): View["withdrawn"] {
  return byHost((host) => {
    const names = entriesOf(objects, hostName(host, setup)).map(({ name }) => name);
    const sources: string[] = findings
      .filter(({ rule, subject }) => rule === WITHDRAWN_RULE && names.includes(subject))
      .flatMap(({ message }) => message.match(new RegExp(`${SOURCE_PREFIX}\\w`, "g")));
    return [...new Set(sources.map(siteOf))].sort();
  });
}

function entriesOf(objects: readonly ServedObject[], host: string): ServedObject[] {
  return objects.filter(({ kind, spec }) => kind === "ServiceEntry" && spec.hosts.includes(host));
}

function byHost<T>(read: (host: Host) => T): Record<Host, T> {
  return Object.fromEntries(HOSTS.map((host) => [host, read(host)])) as Record<Host, T>;
}

function siteOf(source: string): SiteName {
  return source.slice(SOURCE_PREFIX.length) as SiteName;
}

function describeEndpoint({ address }: Json): string {
  const [, site, , last] = address.split(".");
  return String.fromCharCode(LETTER_OFFSET + Number(site)) + last;
}

/**
 * Reads the keys of a service back from the rules that they generate. Each function returns
 * undefined for a rule that no keys could have generated, so that a comparison shows its fields.
 */
import { isDeepStrictEqual } from "node:util";
import { machinesHost } from "../../../base/model/cluster_move.ts";
import type { Description, KeyItems } from "../../../base/model/description.ts";
import { FAILOVER_LABEL } from "../../../base/model/generated_names.ts";
import { plaintextPorts } from "../../../base/model/origination.ts";
import { switchWeightOf } from "../../../core/convert/switch_route.ts";
import { HOST_ONLY_FIELDS } from "../../../core/convert/traffic_policy.ts";
import type { Fields } from "../../../core/safety/rule_policies.ts";
import type { ServiceSpec } from "../service_spec.ts";
import { itemsOf, labelsText, limitKeys, present } from "./values.ts";

interface Route extends Fields {
  readonly match?: readonly Fields[];
  readonly retries?: Fields;
  readonly route?: readonly {
    readonly destination?: { host?: string; subset?: string; port?: { number?: number } };
    readonly weight?: number;
  }[];
}

interface Policy extends Fields {
  readonly tls?: Fields;
  readonly loadBalancer?: Fields & { localityLbSetting?: { failoverPriority?: string[] } };
  readonly outlierDetection?: Fields;
  readonly port?: { readonly number?: number };
  readonly portLevelSettings?: readonly Policy[];
}

/** The outlier detection that `failover` adds, in Istio's JSON. */
const FAILOVER_OUTLIER: Fields = {
  maxEjectionPercent: 100,
  consecutiveGatewayErrors: 0,
  consecutive5xxErrors: 0,
  splitExternalLocalOriginErrors: true,
  consecutiveLocalOriginFailures: 5,
};

/** Reads `split`, `timeout` and `retries` from a VirtualService. */
export function routeKeys(spec: Fields, service: ServiceSpec): Description | undefined {
  const { hosts = [], http = [], tcp = [], tls = [] } = spec as
    & Pick<ServiceSpec, "hosts">
    & Partial<Record<"http" | "tcp" | "tls", readonly Route[]>>;
  const routes = [...http, ...tcp, ...tls];
  const isGenerated = hasOnly(spec, "hosts", "exportTo", "http", "tcp", "tls") &&
    hosts.every((host) => leadsTo(service, host)) && hasExportOf(service, spec) &&
    routes.every((one) => isPlainRoute(one, service));
  if (!isGenerated) return undefined;
  const divided = routes.filter(({ route = [] }) => switchWeightOf(route) === undefined);
  const split = common(divided.map(splitOf));
  const limits = common(http.map(limitKeys));
  return split && limits && { ...split, ...limits };
}

function isPlainRoute(one: Route, service: ServiceSpec): boolean {
  const { match = [], route = [] } = one;
  return hasOnly(one, "match", "route", "timeout", "retries") && route.length > 0 &&
    match.length <= 1 && hasOnly(match[0] ?? {}, "port", "sniHosts") &&
    route.every(({ destination: { host = "", port } = {}, ...more }) =>
      hasOnly(more, "weight") && leadsTo(service, host) &&
      (port === undefined || port.number === match[0]?.port)
    );
}

function splitOf({ route = [] }: Route): Description {
  const shares = route.flatMap(({ destination, weight = 0 }) =>
    destination?.subset ? [[destination.subset, weight]] : []
  );
  return present({ split: itemsOf(Object.fromEntries(shares)) });
}

/** Reads `subsets`, `tls`, `trafficPolicy` and the `minHealthy` of `failover` from a DestinationRule. */
export function policyKeys(spec: Fields, service: ServiceSpec): Description | undefined {
  const { host = "", subsets = [], trafficPolicy = {} } = spec as {
    host?: string;
    subsets?: readonly { name?: string; labels?: Fields }[];
    trafficPolicy?: Policy;
  };
  const isGenerated = hasOnly(spec, "host", "exportTo", "subsets", "trafficPolicy") &&
    leadsTo(service, host) && hasExportOf(service, spec) &&
    subsets.every((one) => hasOnly(one, "name", "labels"));
  if (!isGenerated) return undefined;
  const { tls, written } = takeTls(trafficPolicy, service);
  const share = hasFailover(written) ? written.outlierDetection?.minHealthPercent : undefined;
  return present({
    subsets: itemsOf(Object.fromEntries(subsets.map((one) => [one.name, labelsText(one.labels)]))),
    tls: tls && tlsItems(tls, host, service),
    minHealthy: share ? `${share}%` : undefined,
    trafficPolicy: itemsOf({
      ...withoutFailover(written),
      portLevelSettings: written.portLevelSettings?.map(withoutFailover),
    }),
  });
}

/** Reverses `withTls` of the conversion. Settings that differ between ports stay in the policy. */
function takeTls(policy: Policy, { ports = [] }: ServiceSpec): { tls?: Fields; written: Policy } {
  const { tls: ofHost, portLevelSettings: all = [], ...rest } = policy;
  const isWholeHost = ofHost !== undefined && HOST_ONLY_FIELDS.some((field) => field in policy);
  const numbers = plaintextPorts(ports.map(({ number, protocol = "" }) => ({ number, protocol })))
    .map(({ number }) => number);
  const tls = common(numbers.map((number) => {
    const own = all.find(({ port }) => port?.number === number);
    return (own ? own.tls : isWholeHost ? ofHost : undefined) ?? {};
  }));
  if (tls?.mode === undefined) return { written: policy };
  const { loadBalancer, connectionPool, outlierDetection } = policy;
  const inherited = itemsOf({ loadBalancer, connectionPool, outlierDetection });
  const own = all.flatMap((one) => {
    if (!numbers.includes(one.port?.number)) return [one];
    const { tls: _, ...settings } = one;
    const isCopy = isDeepStrictEqual(itemsOf({ ...settings, port: undefined }), inherited);
    return isCopy && !isWholeHost ? [] : [settings];
  });
  const portLevelSettings = own.length > 0 && { portLevelSettings: own };
  return { tls, written: { ...rest, ...(!isWholeHost && { tls: ofHost }), ...portLevelSettings } };
}

/** Leaves out what `tls: true` implies. */
function tlsItems(tls: Fields, host: string, service: ServiceSpec): KeyItems {
  const { mode, sni, subjectAltNames: names } = tls;
  const implied = service.subjectAltNames?.length ? service.subjectAltNames : [sni];
  return itemsOf({
    ...tls,
    mode: mode === "SIMPLE" ? undefined : mode,
    sni: sni === host ? undefined : sni,
    subjectAltNames: isDeepStrictEqual(names, implied) ? undefined : names,
  }) ?? {};
}

function hasFailover({ loadBalancer }: Policy): boolean {
  return loadBalancer?.localityLbSetting?.failoverPriority?.[0]?.startsWith(FAILOVER_LABEL) ??
    false;
}

function withoutFailover(policy: Policy): Fields {
  if (!hasFailover(policy)) return policy;
  const written = Object.entries(policy.outlierDetection ?? {})
    .filter(([key, value]) => key !== "minHealthPercent" && FAILOVER_OUTLIER[key] !== value);
  return {
    ...policy,
    loadBalancer: itemsOf({ ...policy.loadBalancer, localityLbSetting: undefined }),
    outlierDetection: itemsOf(Object.fromEntries(written)),
  };
}

function leadsTo({ hosts = [] }: ServiceSpec, host: string): boolean {
  return hosts.includes(host) || (hosts.length === 1 && machinesHost(hosts[0]!) === host);
}

function hasExportOf({ exportTo = [] }: ServiceSpec, rule: Fields): boolean {
  const text = (list: readonly string[]): string => list.join().replace("~", ".") || "*";
  return text(exportTo) === text((rule as ServiceSpec).exportTo ?? []);
}

function hasOnly(fields: object, ...known: readonly string[]): boolean {
  return Object.keys(fields).every((key) => known.includes(key));
}

/** Returns the value that all have, which is empty if there are none. */
export function common<Value extends Fields>(all: readonly Value[]): Value | undefined {
  return all.every((one) => isDeepStrictEqual(one, all[0])) ? all[0] ?? {} as Value : undefined;
}

/**
 * Removes the spelled-out defaults that the schema cannot state, because they depend on other keys.
 * A default that comes from the machine, a variable, another file or a server is unknown here, so a
 * key that spells it out stays.
 */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { SourceSettings } from "../../../base/model/settings.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { matchesPattern } from "../../../base/util/pattern.ts";
import { urlAddress } from "../../../base/util/url_address.ts";
import { parseHostPort } from "../../../core/config/settings/address.ts";
import { hasReference } from "../../../core/config/settings/expand.ts";
import { includedServers } from "../../../core/config/settings/include.ts";
import { receiveSchema } from "../../../core/config/settings/receive.ts";
import type { SettingsInput } from "../../../core/config/settings/schema.ts";
import { parseDuration } from "../../../core/config/settings/units.ts";
import { CONFINED_QUOTA } from "../../../sources/grants/quota.ts";
import { defaultPatterns } from "../../../sources/ingest/expected_sources.ts";
import { parseAddress } from "../../../sources/registries/consul/config.ts";
import { parseServers, type ServerKeys } from "../../../sources/registries/nacos/servers.ts";

type Section = Record<string, unknown>;

/** The addresses of a registry, under the name of its kind. */
type Addresses = Partial<Record<"consul" | "nacos", readonly string[]>>;

const NO_VARIABLES = (): undefined => undefined;
const NO_SERVER_KEYS: ServerKeys = { grpcPort: undefined, contextPath: undefined };

/** `tree` is made from `written`, which still has the parts of addresses that the tree hides. */
export function dropDerivedDefaults(tree: Section, written: SettingsInput): void {
  dropCheckDefaults(tree.defaults as Section);
  dropWaves(tree);
  for (const sink of sectionsOf(tree.sinks)) {
    drop(sink, "name", sink.address);
    dropServerName(sink, [hostOf(sink.address)]);
    if (isMapping(sink.kubernetes)) drop(sink.kubernetes, "owner", tree.instance);
  }
  for (const call of sectionsOf(tree.verify)) dropCallTls(call, [call.istiod]);
  for (const call of sectionsOf(tree.alerts)) dropCallTls(call, [call.webhook]);
  for (const [index, entry] of (written.include ?? []).entries()) {
    const [source] = sectionsOf((tree.include as unknown[])[index]);
    if (source !== undefined) dropSourceDefaults(source, entry, tree);
  }
  drop(tree, "include", []);
  dropReceiveDefaults(tree, written);
}

/**
 * Removes `domain` and `clusterDomain` from two `defaults` that give every host the same suffix.
 * Each of the two keys has its default from the other.
 */
export function dropEqualDomains(one: Section, other: Section): void {
  if (!isDeepStrictEqual(suffixesOf(one), suffixesOf(other))) return;
  for (const defaults of [one, other]) {
    delete defaults.domain;
    delete defaults.clusterDomain;
  }
}

/** Returns the suffix of generated hosts, and that of the short hosts in rules. */
function suffixesOf({ domain, clusterDomain }: Section): unknown[] {
  const ofCluster = `svc.${clusterDomain ?? "cluster.local"}`;
  const generated = domain ?? ofCluster;
  return [generated, clusterDomain === undefined ? generated : ofCluster];
}

/** The schema of a check states no such defaults, because a service's come from this section. */
function dropCheckDefaults(defaults: Section): void {
  drop(defaults, "healthCheck", false);
  for (const check of sectionsOf(defaults.healthCheck)) {
    const interval = check.interval ?? "10s";
    const isFrequent = parseDuration(String(interval))! < parseDuration("2s")!;
    dropDuration(check, "timeout", isFrequent ? interval : "2s");
    dropDuration(check, "interval", "10s");
    drop(check, "headers", {});
    if (/^(?:200-299|2xx)$/i.test(String(check.status))) delete check.status;
  }
}

/** Without a rule's `wave`, a sink has its own, and a peer that connects to a listener has 1. */
function dropWaves(tree: Section): void {
  for (const rule of sectionsOf(tree.peers)) {
    const { sink, listener } = rule.match as { sink?: string; listener?: string };
    const sinks = listener === undefined ? sectionsOf(tree.sinks) : [];
    const waves = sinks
      .filter(({ name, address }) => matchesPattern(sink ?? "*", String(name ?? address)))
      .map(({ wave }) => wave);
    if (sink === undefined || waves.length === 0) waves.push(1);
    dropCommon(rule, "wave", waves);
  }
}

function dropSourceDefaults(
  source: Section,
  entry: NonNullable<SettingsInput["include"]>[number],
  tree: Section,
): void {
  const unnamed = typeof entry === "string" || "xds" in entry
    ? entry
    : Object.assign({}, entry, { name: undefined });
  const [parsed] = includedServers([unnamed]);
  const { url, kind, consul, nacos } = parsed as SourceSettings & Addresses;
  if (url === `${kind}://${source.name}`) delete source.name;
  drop(source, "namespace", (tree.defaults as Section).namespace);
  dropDuration(source, "warmup", sectionsOf(tree.receive)[0]?.warmup ?? "60s");
  drop(source, "namespaces", ["*"]);
  drop(source, "services", ["*"]);
  dropServiceKeys(source);
  if (consul !== undefined) dropConsulDefaults(source, consul);
  else if (nacos !== undefined) dropNacosDefaults(source, nacos);
  else dropServerName(source, [hostOf(source.xds)]);
}

/** An override that repeats the source's value has an effect only if it undoes another override. */
function dropServiceKeys(source: Section): void {
  const defaults = { tunnel: true, portHosts: false };
  const inherited: Section = { ...defaults, ...source };
  for (const [key, fallback] of Object.entries(defaults)) drop(source, key, fallback);
  const [byPattern = {}] = sectionsOf(source.overrides);
  const overrides = sectionsOf(Object.values(byPattern));
  for (const key of new Set(overrides.flatMap(Object.keys))) {
    const values = [
      inherited[key],
      ...overrides.filter((one) => key in one).map((one) => one[key]),
    ];
    for (const override of overrides) dropCommon(override, key, values);
  }
  for (const pattern of Object.keys(byPattern)) drop(byPattern, pattern, {});
  drop(source, "overrides", {});
}

function dropConsulDefaults(source: Section, addresses: readonly string[]): void {
  if (addresses.some(hasReference)) return;
  const urlsFor = (hasTls: boolean): unknown[] =>
    addresses
      .map((text) => parseAddress(text, hasTls, NO_VARIABLES))
      .map((parsed) => parsed.ok && parsed.address);
  const urls = urlsFor(true);
  // Without a scheme, it is `tls` that selects HTTPS.
  if (isDeepStrictEqual(urls, urlsFor(false))) dropCallTls(source, urls);
  else dropServerName(source, urls.map(hostOfUrl));
}

function dropNacosDefaults(source: Section, addresses: readonly string[]): void {
  const text = addresses.join(",");
  const servers = parseServers(text, NO_SERVER_KEYS, NO_VARIABLES);
  if (hasReference(text) || "rule" in servers) return;
  dropServerName(source, servers.map(({ host }) => host));
  for (const key of ["grpcPort", "contextPath"]) {
    const withKey = parseServers(text, { ...NO_SERVER_KEYS, [key]: source[key] }, NO_VARIABLES);
    if (isDeepStrictEqual(withKey, servers)) delete source[key];
  }
}

function dropReceiveDefaults(tree: Section, written: SettingsInput): void {
  const [section] = sectionsOf(tree.receive);
  if (section === undefined) return;
  const hasOnlyMerge = Object.keys(written.receive!).every((key) => key === "merge");
  if (hasOnlyMerge && section.merge === "refuse") delete tree.receive;
  for (const rule of sectionsOf(section.from).filter(({ confined }) => confined)) {
    const [quota = {}] = sectionsOf(rule.quota);
    for (const [key, limit] of Object.entries(CONFINED_QUOTA)) drop(quota, key, limit);
    drop(rule, "quota", {});
  }
  const [enrol] = sectionsOf(section.enrol);
  if (enrol !== undefined) {
    const { tls } = section;
    drop(enrol, "serverCa", isMapping(tls) ? tls.ca : join(String(tls), "ca.crt"));
    return; // Invited sites change the default of `expect`.
  }
  const { receive } = receiveSchema.parse(written.receive);
  if (receive?.expect === undefined) return;
  const isDefault = isDeepStrictEqual(new Set(receive.expect), new Set(defaultPatterns(receive)));
  if (isDefault) delete section.expect;
}

/** An https:// URL has TLS with the default CAs even without the key. */
function dropCallTls(call: Section, urls: readonly unknown[]): void {
  dropServerName(call, urls.map(hostOfUrl));
  if (urls.every((url) => /^https:/i.test(String(url)))) drop(call, "tls", true);
}

function dropServerName(client: Section, hosts: readonly (string | undefined)[]): void {
  if (!isMapping(client.tls)) return;
  dropCommon(client.tls, "serverName", hosts);
  if (isDeepStrictEqual(client.tls, {})) client.tls = true;
}

function hostOf(address: unknown): string | undefined {
  return parseHostPort(String(address))?.host;
}

function hostOfUrl(text: unknown): string | undefined {
  const url = URL.parse(String(text));
  return url === null ? undefined : urlAddress(url).host;
}

function sectionsOf(value: unknown): Section[] {
  return [value].flat().filter(isMapping);
}

function drop(section: Section, key: string, fallback: unknown): void {
  dropCommon(section, key, [fallback]);
}

/** Drops a key that applies to several servers, peers or services, if it changes none of them. */
function dropCommon(section: Section, key: string, fallbacks: readonly unknown[]): void {
  if (fallbacks.every((one) => isDeepStrictEqual(section[key], one))) delete section[key];
}

function dropDuration(section: Section, key: string, fallback: unknown): void {
  const read = (value: unknown): unknown => parseDuration(String(value)) ?? value;
  if (read(section[key]) === read(fallback)) delete section[key];
}

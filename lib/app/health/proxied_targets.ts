/**
 * A check connects as the callers do: with a PROXY header and with TLS, if a DestinationRule gives
 * them those. That rule may be a manifest, which changes without its service, so it is looked up
 * when a check starts.
 */
import { isDeepStrictEqual } from "node:util";
import { hasLabels } from "../../base/model/in_service.ts";
import { isOriginated, needsCredentials, serverNames } from "../../base/model/origination.ts";
import type { Resource } from "../../base/model/resource.ts";
import { tlsOf, type TlsPolicy } from "../../base/model/rule_tls.ts";
import { parseRecord } from "../../base/model/service_record.ts";
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { isMapping } from "../../base/util/is_mapping.ts";
import { appliedToAnyCaller } from "../../core/convert/analysis/applied_rules.ts";
import { coveringHosts } from "../../core/convert/analysis/visibility_index.ts";
import { trafficObjectOf } from "../../core/safety/resolve/host_changes.ts";
import { HostIndex } from "../../core/safety/resolve/host_index.ts";
import type { TrafficObject } from "../../core/safety/resolve/needs.ts";
import { allPoliciesAt, type Fields, policiesOf, scoped } from "../../core/safety/rule_policies.ts";
import type { Snapshot } from "../../core/snapshot/snapshot.ts";
import {
  checkedEndpoints,
  type CheckTarget,
  hostOfCheck,
  nameCheckOf,
  type ProxyVersion,
  type ServiceCall,
} from "./target.ts";

const RULE = "DestinationRule";

/** The policies that one rule has for the calls to an endpoint. */
interface Reaching {
  readonly host: string;
  readonly ofHost: Fields;
  /** The policy of each subset that has the endpoint. */
  readonly ofSubsets: readonly Fields[];
}

function policiesReaching(
  { service, hosts, port, labels }: ServiceCall,
  objects: readonly TrafficObject[],
): Reaching[] {
  if (objects.length === 0) return [];
  const rules = objects.filter(({ kind }) => kind === RULE)
    .map(({ name, spec }) => scoped(policiesOf(spec), name, spec.host?.toLowerCase() ?? ""));
  return hosts.flatMap((host) =>
    appliedToAnyCaller(host.toLowerCase(), service, rules).map((rule) => {
      const subsets = rule.subsets.filter((subset) =>
        hasLabels({ labels }, subset.labels as ServiceCall["labels"])
      );
      const [ofHost, ...ofSubsets] = allPoliciesAt({ ...rule, subsets }, port);
      return { host, ofHost: ofHost!, ofSubsets };
    })
  );
}

/** Returns the version of the header with which callers reach an endpoint, if any of them send one. */
export function proxyVersionOf(
  call: ServiceCall,
  objects: readonly TrafficObject[],
): ProxyVersion | undefined {
  return versionIn(policiesReaching(call, objects));
}

function versionIn(reaching: readonly Reaching[]): ProxyVersion | undefined {
  const header = reaching.flatMap(({ ofHost, ofSubsets }) => [ofHost, ...ofSubsets])
    .map(({ proxyProtocol }) => proxyProtocol).find(isMapping);
  if (header === undefined) return undefined;
  return header.version === "V2" ? "V2" : "V1";
}

/**
 * Returns the fields that make a plaintext check encrypt as its callers do. The paths in a rule are
 * never opened, because a site may have chosen them. A TCP check sends nothing, so it does without
 * a handshake that would need those files.
 */
function tlsIn(reaching: readonly Reaching[], target: CheckTarget): Partial<CheckTarget> {
  const { check, call } = target;
  if (check.tls !== undefined || check.isPlaintext) return {};
  for (const { host, ofHost, ofSubsets } of reaching) {
    const tls = (ofSubsets.length > 0 ? ofSubsets : [ofHost])
      .map((policy) => tlsOf(policy as TlsPolicy)).find(isOriginated);
    if (tls === undefined || (check.kind === "tcp" && needsCredentials(tls))) continue;
    const called = host.startsWith("*") ? hostOfCheck(check) ?? host : host;
    const proxyNames = {
      ...serverNames(call!.service, tls, called),
      isVerified: !tls.insecureSkipVerify,
      ...nameCheckOf(call!.service, tls, check),
    };
    return {
      check: { ...check, tls: { files: { kind: "files" } } },
      proxyNames,
      followsRule: true,
    };
  }
  return {};
}

const keysOf = cachedByIdentity((record: Resource): ReadonlySet<string> =>
  new Set(checkedEndpoints(parseRecord(record).service).map(({ target }) => target.key))
);

/** A wave may still have a port, and its rule, that the newest version of the service has left. */
function snapshotOf(
  snapshots: readonly Snapshot[],
  name: string,
  key: string,
): Snapshot | undefined {
  const having = snapshots.filter(({ services }) => services.get(name) !== undefined);
  const records = having.map(({ services }) => services.get(name)!);
  if (records.every(({ version }) => version === records[0]!.version)) return having[0];
  return having.find((_, at) => keysOf(records[at]!).has(key)) ?? having[0];
}

export class ProxiedTargets {
  readonly #snapshots: () => readonly Snapshot[];
  readonly #rules = new HostIndex(RULE);
  /** A probe remembers things by the identity of a target, so each copy is kept. */
  readonly #copies = new WeakMap<CheckTarget, CheckTarget>();
  /** The targets that have been looked up since the rules of any snapshot last changed. */
  #current = { rules: [] as readonly unknown[], targets: new WeakSet<CheckTarget>() };

  /** The first of the `snapshots` that has a target decides how it connects. */
  constructor(snapshots: () => readonly Snapshot[]) {
    this.#snapshots = snapshots;
  }

  /** Returns the target with the header and the TLS that its callers use now. */
  of(target: CheckTarget): CheckTarget {
    const { call } = target;
    if (call === undefined) return target;
    const last = this.#copies.get(target) ?? target;
    const snapshots = this.#snapshots();
    const current = this.#currentIn(snapshots);
    if (current.has(target)) return last;
    const name = `${call.service.namespace}/${call.service.name}`;
    const snapshot = snapshotOf(snapshots, name, target.key);
    // The target outlives its service if another one has the same check.
    if (snapshot === undefined) return last;
    current.add(target);
    const reaching = policiesReaching(call, this.#rulesFor(call, snapshot));
    const copy = { ...target, proxyProtocol: versionIn(reaching), ...tlsIn(reaching, target) };
    const isSame = copy.proxyProtocol === last.proxyProtocol &&
      isDeepStrictEqual(copy.proxyNames, last.proxyNames);
    if (isSame) return last;
    this.#copies.set(target, copy);
    return copy;
  }

  #currentIn(snapshots: readonly Snapshot[]): WeakSet<CheckTarget> {
    const rules = snapshots.map(({ collections }) => collections.get(RULE));
    const known = this.#current.rules;
    const isSame = rules.length === known.length && rules.every((one, at) => one === known[at]);
    if (!isSame) this.#current = { rules, targets: new WeakSet() };
    return this.#current.targets;
  }

  #rulesFor({ hosts }: ServiceCall, { collections }: Snapshot): TrafficObject[] {
    return hosts.flatMap((host) => [...coveringHosts(host.toLowerCase())])
      .flatMap((pattern) => this.#rules.find(collections.get(RULE)!, pattern))
      .map((rule) => trafficObjectOf(RULE, rule));
  }
}

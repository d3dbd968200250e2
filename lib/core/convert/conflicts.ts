/**
 * Finds services and manifest objects that share a name, an alias, or a host and port within one
 * namespace. Duplicates are never merged; the config loader reports them with their file positions.
 */
import type { Conflict, ObjectClaims } from "../../base/model/conversion.ts";
import { isVisibleTo } from "../../base/model/audience.ts";
import { machinesHost } from "../../base/model/cluster_move.ts";
import { isOriginated } from "../../base/model/origination.ts";
import { GENERATED_KINDS, generatedNames } from "../../base/model/generated_names.ts";
import type { NamingInput, Service } from "../../base/model/service.ts";
import { type TrafficKey, trafficKeysOf } from "../../base/model/traffic_keys.ts";
import type { RuleInfo } from "./rules/rule.ts";

export const CONFLICT_RULES = [
  { id: "pinnace/same-name", severity: "error" },
  { id: "pinnace/same-host", severity: "error" },
  { id: "pinnace/same-alias", severity: "error" },
  { id: "pinnace/tls-displaced", severity: "error" },
  { id: "pinnace/to-cluster", severity: "error" },
] as const satisfies readonly RuleInfo[];

const MOVE_POLICY = "move the rule's `trafficPolicy` into the service";

/** The fields of a service that can conflict with other services. */
export type ServiceClaims =
  & NamingInput
  & Pick<Service, "namespace" | "ports" | "aliases" | "exportTo">;

export type Claims = ServiceClaims | ObjectClaims;

/**
 * Returns all conflicts in the order found. Hosts and aliases are compared case-insensitively. An
 * alias also conflicts with another claimant's host, because clients look up both in the same way.
 */
export function conflicts(claimants: readonly Claims[]): Conflict[] {
  const objects = new ClaimMap();
  const hosts = new ClaimMap();
  const aliases = new ClaimMap();
  claimants.forEach((claims, index) => {
    for (const name of claimedObjects(claims)) objects.claim(name, index);
    for (const alias of "kind" in claims ? [] : claims.aliases) {
      aliases.claim(alias.toLowerCase(), index);
    }
    const namespace = namespaceOf(claims);
    for (const host of claimedHosts(claims)) {
      hosts.claim(`${namespace} ${host.toLowerCase()}`, index);
    }
  });
  if (aliases.size > 0) {
    claimants.forEach(({ hosts }, index) => {
      for (const host of hosts) aliases.claimIfTaken(host.toLowerCase(), index);
    });
  }
  const hasManifest = (indexes: readonly number[]) =>
    indexes.some((index) => "kind" in claimants[index]!);
  const describeClaimants = (indexes: readonly number[]) =>
    `${indexes.length} ${hasManifest(indexes) ? "objects" : "services"}`;
  return [
    ...displacedTls(claimants),
    ...moveConflicts(claimants),
    ...objects.shared().map(([key, indexes]): Conflict => {
      const [kind, what] = key.split(" ");
      const subjects = describeClaimants(indexes);
      const named = kind === "ServiceEntry" && !hasManifest(indexes);
      const competesWithService = indexes.some((index) => hasPolicy(claimants[index]!)) &&
        indexes.some((index) => !("kind" in claimants[index]!));
      const message = named
        ? `${subjects} are named ${what}`
        : `${subjects} produce a ${kind} named ${what}`;
      return {
        rule: "pinnace/same-name",
        what: what!,
        claimants: indexes,
        message,
        hint: competesWithService ? `${MOVE_POLICY}, or rename one` : "remove or rename one",
      };
    }),
    ...hosts.shared().flatMap(([key, indexes]) => {
      const [namespace, host] = key.split(" ");
      return hostOverlaps(claimants, indexes).map(({ among, detail, hint }): Conflict => {
        const subjects = `${describeClaimants(among)} in namespace ${namespace}`;
        const message = `${subjects} have the host ${host}${detail}`;
        return { rule: "pinnace/same-host", what: host!, claimants: among, message, hint };
      });
    }),
    ...aliases.shared().map(([what, indexes]): Conflict => ({
      rule: "pinnace/same-alias",
      what,
      claimants: indexes,
      message: `${describeClaimants(indexes)} use the name ${what}`,
      hint: "remove or change the alias",
    })),
  ];
}

/** Returns the hosts of the entries that a claimant is or generates. */
export function claimedHosts(claims: Claims): readonly string[] {
  const { hosts } = claims;
  return "kind" in claims || claims.toCluster === undefined
    ? hosts
    : [...hosts, ...hosts.map(machinesHost)];
}

/** Returns the hosts of a DestinationRule, or of a service's `tls`, in lower case. */
export function policyHosts(claims: Claims): readonly string[] {
  if ("kind" in claims) return claims.policy === undefined ? [] : [claims.policy.host];
  return isOriginated(claims.tls) ? claims.hosts.map((host) => host.toLowerCase()) : [];
}

/**
 * Finds the DestinationRules beside which requests could go unencrypted. Istio merges the rules of one
 * namespace, but keeps only one `trafficPolicy`. A client's own namespace or selector wins outright.
 * https://istio.io/latest/docs/ops/best-practices/traffic-management/#split-virtual-services
 */
function displacedTls(claimants: readonly Claims[]): Conflict[] {
  const policies = new ClaimMap();
  claimants.forEach((claims, index) => {
    for (const host of policyHosts(claims)) policies.claim(host, index);
  });
  const declares = (namespace: string, host: string): boolean =>
    claimants.some((one) =>
      namespaceOf(one) === namespace && one.hosts.some((own) => own.toLowerCase() === host)
    );
  const displaces = (rule: Claims, service: Claims): boolean => {
    if (!("kind" in rule) || "kind" in service) return false;
    const { host, hasPolicy, hasSelector } = rule.policy!;
    const namespace = namespaceOf(rule);
    if (namespace === service.namespace) return hasPolicy || hasSelector;
    return isVisibleTo(service, namespace) && !declares(namespace, host);
  };
  return policies.shared().flatMap(([host, indexes]) =>
    indexes.flatMap((service) =>
      indexes.filter((rule) => displaces(claimants[rule]!, claimants[service]!))
        .map((rule): Conflict => ({
          rule: "pinnace/tls-displaced",
          what: host,
          claimants: [Math.min(service, rule), Math.max(service, rule)],
          message: `a DestinationRule for ${host} could replace the one that \`tls\` generates, ` +
            "and leave requests unencrypted",
          hint: displacedTlsHint(claimants[rule] as ObjectClaims, claimants[service]!),
        }))
    )
  );
}

function displacedTlsHint(rule: ObjectClaims, service: Claims): string {
  const isForAll = !rule.policy!.hasSelector && namespaceOf(rule) === namespaceOf(service);
  return isForAll
    ? `${MOVE_POLICY}, which combines it with \`tls\``
    : `${MOVE_POLICY} and remove the rule; if only some callers need it, remove \`tls\` from the service ` +
      "and write it in each rule, with `mode`, `sni` and `subjectAltNames`";
}

/** Returns the hosts of a service with `toCluster`, or those that a manifest could take from it. */
export function moveHosts(claims: Claims): readonly string[] {
  if (!("kind" in claims)) return claims.toCluster === undefined ? [] : claims.hosts;
  return claims.policy?.hasPolicy ? [claims.policy.host] : claims.meshHosts ?? [];
}

/** Finds the user's own routes and policies for the host of a service with `toCluster`. */
function moveConflicts(claimants: readonly Claims[]): Conflict[] {
  const hosts = new ClaimMap();
  claimants.forEach((claims, index) => {
    for (const host of moveHosts(claims)) hosts.claim(host, index);
  });
  return hosts.shared().flatMap(([host, indexes]) => {
    const { rules = [], services = [] } = Object.groupBy(
      indexes,
      (index) => "kind" in claimants[index]! ? "rules" : "services",
    );
    return services.flatMap((service) =>
      rules.map((rule): Conflict => ({
        rule: "pinnace/to-cluster",
        what: host,
        claimants: [Math.min(service, rule), Math.max(service, rule)],
        ...explainMoveConflict(claimants[rule]!, host),
      }))
    );
  });
}

function explainMoveConflict(rule: Claims, host: string): Pick<Conflict, "message" | "hint"> {
  const start = "`toCluster` cannot be combined with";
  if (hasPolicy(rule)) {
    const message = `${start} a DestinationRule for ${host}, which would apply only to the pods`;
    return { message, hint: MOVE_POLICY };
  }
  return {
    message: `${start} a VirtualService for ${host}, which would replace its route`,
    hint: "remove the VirtualService until the move is complete, or remove `toCluster`",
  };
}

interface HostOverlap {
  readonly among: readonly number[];
  /** Continues the message after the host. */
  readonly detail: string;
  readonly hint: string;
}

/** Returns the groups among the claimants of one host that cannot share it. */
function hostOverlaps(claimants: readonly Claims[], indexes: readonly number[]): HostOverlap[] {
  const ports = new ClaimMap();
  for (const index of indexes) {
    for (const { number } of portsOf(claimants[index]!)) ports.claim(String(number), index);
  }
  const overlaps = ports.shared().map(([port, among]): HostOverlap => ({
    among,
    detail: ` with port ${port}`,
    hint: "list the endpoints of both in one, or give each its own host or port",
  }));
  const keys = new Set(indexes.flatMap((index) => keysOf(claimants[index]!)));
  if (overlaps.length > 0 || keys.size === 0) return overlaps;
  const quoted = Array.from(keys, (key) => `\`${key}\``).join(" and ");
  const verb = keys.size === 1 ? "needs" : "need";
  const detail = `, and ${quoted} ${verb} all ports of a host in one service`;
  const hint = "give each its own host, or list all ports in one service";
  return [{ among: indexes, detail, hint }];
}

function hasPolicy(claims: Claims): boolean {
  return "kind" in claims && claims.policy?.hasPolicy === true;
}

function portsOf(claims: Claims): Service["ports"] {
  return "kind" in claims ? claims.outline?.ports ?? [] : claims.ports;
}

function keysOf(claims: Claims): readonly TrafficKey[] {
  return "kind" in claims ? [] : trafficKeysOf(claims);
}

/** Returns `Kind namespace/name` of each object that a claimant is or generates; at least one. */
export function claimedObjects(claims: Claims): string[] {
  if ("kind" in claims) return [`${claims.kind} ${claims.name}`];
  const names = generatedNames(claims);
  return GENERATED_KINDS.flatMap((kind) =>
    names[kind].map((name) => `${kind} ${claims.namespace}/${name}`)
  );
}

function namespaceOf(claims: Claims): string {
  return "kind" in claims ? claims.name.slice(0, claims.name.indexOf("/")) : claims.namespace;
}

/** Maps keys to their claimants. Optimized for many keys, nearly all with a single claimant. */
class ClaimMap {
  readonly #first = new Map<string, number>();
  readonly #shared = new Map<string, Set<number>>();

  get size(): number {
    return this.#first.size;
  }

  claim(key: string, index: number): void {
    const first = this.#first.get(key);
    if (first === undefined) this.#first.set(key, index);
    else this.#share(key, first, index);
  }

  /** Adds a claimant only if the key is already claimed. */
  claimIfTaken(key: string, index: number): void {
    const first = this.#first.get(key);
    if (first !== undefined) this.#share(key, first, index);
  }

  shared(): [key: string, indexes: readonly number[]][] {
    return [...this.#shared].map(([key, indexes]) => [
      key,
      [...indexes].sort((a, b) => a - b),
    ]);
  }

  #share(key: string, first: number, index: number): void {
    if (first === index) return;
    const indexes = this.#shared.get(key);
    if (indexes === undefined) this.#shared.set(key, new Set([first, index]));
    else indexes.add(index);
  }
}

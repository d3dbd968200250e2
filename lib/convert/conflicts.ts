/**
 * Finds services and manifest objects that share a name, an alias, or a host within one namespace.
 * Duplicates are never merged; the config loader reports them with their file positions.
 */
import type { Conflict, ObjectClaims } from "../model/conversion.ts";
import { GENERATED_KINDS, generatedNames } from "../model/generated_names.ts";
import type { Service } from "../model/service.ts";
import type { RuleInfo } from "./rules/rule.ts";

export const CONFLICT_RULES = [
  { id: "pinnace/same-name", severity: "error" },
  { id: "pinnace/same-host", severity: "error" },
  { id: "pinnace/same-alias", severity: "error" },
] as const satisfies readonly RuleInfo[];

/** The fields of a service that can conflict with other services. */
export type ServiceClaims = Pick<
  Service,
  "name" | "namespace" | "hosts" | "aliases" | "subsets" | "split" | "failover"
>;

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
    if ("kind" in claims) objects.claim(`${claims.kind} ${claims.name}`, index);
    else addServiceClaims(claims, index, objects, aliases);
    const namespace = namespaceOf(claims);
    for (const host of claims.hosts) hosts.claim(`${namespace} ${host.toLowerCase()}`, index);
  });
  if (aliases.size > 0) {
    claimants.forEach(({ hosts }, index) => {
      for (const host of hosts) aliases.claimIfTaken(host.toLowerCase(), index);
    });
  }
  const describeClaimants = (indexes: readonly number[]) => {
    const noun = indexes.some((index) => "kind" in claimants[index]!) ? "objects" : "services";
    return `${indexes.length} ${noun}`;
  };
  return [
    ...objects.shared().map(([key, indexes]): Conflict => {
      const [kind, what] = key.split(" ");
      const subjects = describeClaimants(indexes);
      const named = kind === "ServiceEntry" && subjects.endsWith("services");
      const message = named
        ? `${subjects} are named ${what}`
        : `${subjects} produce a ${kind} named ${what}`;
      return { rule: "pinnace/same-name", what: what!, claimants: indexes, message };
    }),
    ...hosts.shared().map(([key, indexes]): Conflict => {
      const [namespace, host] = key.split(" ");
      const message = `${
        describeClaimants(indexes)
      } in namespace ${namespace} have the host ${host}`;
      return { rule: "pinnace/same-host", what: host!, claimants: indexes, message };
    }),
    ...aliases.shared().map(([what, indexes]): Conflict => ({
      rule: "pinnace/same-alias",
      what,
      claimants: indexes,
      message: `${describeClaimants(indexes)} use the name ${what}`,
    })),
  ];
}

function addServiceClaims(
  service: ServiceClaims,
  index: number,
  objects: ClaimMap,
  aliases: ClaimMap,
): void {
  const names = generatedNames(service);
  for (const kind of GENERATED_KINDS) {
    for (const name of names[kind]) objects.claim(`${kind} ${service.namespace}/${name}`, index);
  }
  for (const alias of service.aliases) aliases.claim(alias.toLowerCase(), index);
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

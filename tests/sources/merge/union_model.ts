/**
 * A reference model of the union that recomputes everything at each step.
 *
 * @module
 */
import type { MergeMode } from "../../../lib/base/model/settings.ts";

/** A simplified ServiceEntry. */
export interface Entry {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly port: number;
  readonly addresses: readonly string[];
}

/** The maximum number of entries merged into a leader. */
export const MERGED = 2;

/** Each round of a step starts from the owners that the one before has chosen. */
const ROUNDS = 4;

interface MergeClaim {
  readonly part: string;
  readonly entry: Entry;
}

/** A served entry: its owner, and each address with its source label. */
export interface Served {
  readonly part: string;
  readonly addresses: readonly string[];
}

/** Tracks the sources, the owner of each name and the leading entries. */
export class Model {
  #parts: { name: string; entries: ReadonlyMap<string, Entry> }[] = [
    { name: "", entries: new Map() },
  ];
  leaders = new Map<string, MergeClaim>();
  #merges = false;
  /** The claims that were identical to a leader after the last step. */
  #copies = new Set<string>();
  /** The sources that are merged into each leader. */
  #members = new Map<string, ReadonlySet<string>>();
  /** The names of the entries that have lost a host. A name can occur for several sources. */
  refused: string[] = [];
  served = new Map<string, Served>();
  readonly limits = new Map<string, readonly string[]>();

  mayWrite(part: string, name: string): boolean {
    const namespaces = this.limits.get(part) ?? [];
    return namespaces.length === 0 || namespaces.includes(name.split("/")[0]!);
  }

  set(name: string, entries: readonly Entry[] | undefined): void {
    const map = new Map((entries ?? []).map((one) => [one.name, one]));
    const at = this.#parts.findIndex((part) => part.name === name);
    if (at >= 0 && (entries !== undefined || name === "")) this.#parts[at] = { name, entries: map };
    else if (at >= 0) this.#parts.splice(at, 1);
    else if (entries !== undefined) this.#parts.push({ name, entries: map });
  }

  step(merge: MergeMode): void {
    this.#merges = merge === "endpoints";
    for (let round = 0; round < ROUNDS; round++) this.#decide(merge);
    this.#copies = new Set(this.#claims().filter((one) => this.#isCopy(one)).map(describe));
  }

  #claims(): MergeClaim[] {
    return this.#parts.flatMap(({ name: part, entries }) =>
      [...entries.keys()].sort().map((name) => ({ part, entry: entries.get(name)! }))
    );
  }

  #isCopy({ part, entry }: MergeClaim): boolean {
    const leader = this.leaders.get(entry.name);
    if (leader === undefined || leader.part === part) return false;
    return JSON.stringify(leader.entry) === JSON.stringify(entry);
  }

  #decide(merge: MergeMode): void {
    const claims = this.#claims();
    const roles = new Map(claims.map((claim) => [claim, this.#role(claim, claims)]));
    const strength = (claim: MergeClaim) =>
      ROLES.indexOf(roles.get(claim)!) + (this.#overreaches(claim, claims) ? ROLES.length : 0);
    const isEmptyMember = (claim: MergeClaim) =>
      Number(roles.get(claim) === "member" && claim.entry.addresses.length === 0);
    const isCopy = (claim: MergeClaim) =>
      Number(roles.get(claim) === "newcomer" && this.#copies.has(describe(claim)));
    const ranked = claims.toSorted((a, b) =>
      strength(a) - strength(b) || isEmptyMember(a) - isEmptyMember(b) || isCopy(b) - isCopy(a)
    );
    const leaders: MergeClaim[] = [];
    const names = new Map<string, MergeClaim>();
    for (const claim of ranked) {
      if (names.has(claim.entry.name)) continue;
      const leads = !leaders.some((leader) => contend(leader, claim));
      if (leads) leaders.push(claim);
      const keepsName = merge === "endpoints" && roles.get(claim) === "member";
      if (leads || keepsName) names.set(claim.entry.name, claim);
    }
    const members = new Map(leaders.map((leader) => [leader, [] as MergeClaim[]]));
    const targets = claims.filter((claim) => leaders.includes(claim))
      .sort((a, b) => Number(this.#overreaches(a, claims)) - Number(this.#overreaches(b, claims)));
    this.refused = [];
    for (const other of ranked.filter((claim) => !leaders.includes(claim))) {
      const { name, port } = other.entry;
      if ((names.get(name) ?? other) !== other) continue;
      const target = targets.find((one) => haveEqualHosts(one, other) && one.entry.port === port);
      const isMerged = merge === "endpoints" && target !== undefined &&
        this.mayWrite(other.part, target.entry.name) && members.get(target)!.length < MERGED;
      if (isMerged) members.get(target)!.push(other);
      else this.refused.push(name);
      if (isMerged) names.set(name, other);
    }
    this.leaders = new Map(leaders.map((claim) => [claim.entry.name, claim]));
    this.#members = new Map();
    this.served = new Map();
    for (const [leader, own] of members) {
      this.#members.set(leader.entry.name, new Set(own.map(({ part }) => part)));
      this.served.set(leader.entry.name, serve([leader, ...claims.filter((c) => own.includes(c))]));
    }
  }

  #role(claim: MergeClaim, claims: readonly MergeClaim[]): string {
    const { part, entry } = claim;
    if (part === "") return "local";
    const leaders = [...this.leaders.values()];
    const has = (one: MergeClaim, key: string) => keysOf(one).includes(key);
    const ownersOf = (keys: readonly string[]) =>
      keys.flatMap((key) => leaders.find((one) => has(one, key))?.part ?? []);
    const owners = ownersOf(keysOf(claim));
    // A host that nobody else wants counts too, so that a renamed entry keeps it.
    if (owners.length > 0 && owners.every((owner) => owner === part)) return "owner";
    const isMember = leaders.some((one) =>
      this.#members.get(one.entry.name)!.has(part) && haveEqualHosts(one, claim) &&
      one.entry.port === entry.port
    );
    if (isMember) return "member";
    const contested = keysOf(claim)
      .filter((key) => [...claims, ...leaders].some((one) => one.part !== part && has(one, key)));
    return ownersOf(contested).includes(part) ? "partOwner" : "newcomer";
  }

  /** An entry whose name another source keeps displaces nobody, nor does an empty member. */
  #overreaches(claim: MergeClaim, all: readonly MergeClaim[]): boolean {
    const claims = all.filter(({ part, entry: { name } }) => {
      const owner = this.leaders.get(name)?.part ?? part;
      return owner === part || !all.some((one) => one.part === owner && one.entry.name === name);
    });
    return claims.some((other) =>
      contend(claim, other) && !this.mayWrite(claim.part, other.entry.name) &&
      this.mayWrite(other.part, claim.entry.name) && !this.#joinsEmpty(other)
    );
  }

  #joinsEmpty(claim: MergeClaim): boolean {
    const { part, entry } = claim;
    if (!this.#merges || part === "" || entry.addresses.length > 0) return false;
    return this.leaders.values().some((one) =>
      one.part !== part && haveEqualHosts(one, claim) && one.entry.port === entry.port
    );
  }
}

const ROLES = ["local", "owner", "member", "partOwner", "newcomer"];

function describe(claim: MergeClaim): string {
  return JSON.stringify(claim);
}

function keysOf({ entry }: MergeClaim): string[] {
  return [...entry.hosts, entry.name];
}

function serve(claims: readonly MergeClaim[]): Served {
  const addresses = new Map<string, string>();
  for (const { part, entry: { addresses: own } } of claims) {
    const label = claims.length === 1 ? "" : part === "" ? "local" : part;
    for (const address of own) if (!addresses.has(address)) addresses.set(address, label);
  }
  const texts = [...addresses].map(([address, label]) => `${address} ${label}`);
  return { part: claims[0]!.part, addresses: texts.sort() };
}

function contend(a: MergeClaim, b: MergeClaim): boolean {
  return a.part !== b.part && a.entry.hosts.some((host) => b.entry.hosts.includes(host));
}

function haveEqualHosts(a: MergeClaim, b: MergeClaim): boolean {
  const [one, two] = [a, b].map(({ entry }) => [...entry.hosts].sort().join());
  return one === two;
}

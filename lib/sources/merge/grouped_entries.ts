/**
 * DNS endpoints in several localities can crash istiod (`core/safety/dns_placement.ts`), and
 * merging sources can bring such endpoints together. This file is the last step of the merge, and
 * removes the unsafe localities from what is served. An update visits only the entries that a
 * change concerns.
 */
import { canonicalJson } from "../../base/util/canonical_json.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import type { BlockedObject } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import type { Resource } from "../../base/model/resource.ts";
import { changesOf } from "../../core/snapshot/changes_of.ts";
import type { Collection, Collections } from "../../core/snapshot/collection.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { withSiblings } from "../grants/dns_groups.ts";
import { leftOutFinding } from "../grants/dns_notes.ts";
import type { SourceGrants } from "../grants/rights.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { isResolvedByDns } from "../../base/wire/entry_head.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";
import { type DnsEntry, type GroupedEntry, groupSiblings } from "./group_siblings.ts";
import { PriorityRules, ruleKeysOf } from "./priority_rules.ts";
import type { Union } from "./union.ts";

/** A source that `receive.from` no longer lists, such as a revoked site, may have been confined. */
const UNKNOWN_GRANTS: SourceGrants = { namespaces: [], confined: true };

const MAX_FINDINGS = 50;

export class GroupedEntries {
  readonly #grants = new Map<string, SourceGrants>([[LOCAL_PART, { namespaces: [] }]]);
  readonly #rules = new PriorityRules();
  /** The DNS entries that have a remote source. */
  readonly #byName = new Map<string, DnsEntry>();
  readonly #byHost = new Multimap<DnsEntry>();
  readonly #bySource = new Multimap<DnsEntry>();
  readonly #byRuleKey = new Multimap<DnsEntry>();
  readonly #stale = new Set<DnsEntry>();
  /** By name. Has only the entries with notes. */
  readonly #results = new Map<string, GroupedEntry>();
  #affected = new Set<string>();
  #restored: Collection | undefined;
  #input: Collections = new Map();
  #output: Collections = new Map();
  #origins: Collection | undefined;

  /** The entries of a stored snapshot count as served, until this is called with undefined. */
  restore(stored: Collections | undefined): void {
    this.#restored = stored?.get(SERVICE_ENTRY);
  }

  /** Undefined forgets the source. Returns whether that can change what is served. */
  setGrants(source: string, grants: SourceGrants | undefined): boolean {
    const before = this.#grants.get(source);
    if (grants === undefined) this.#grants.delete(source);
    else this.#grants.set(source, grants);
    if (!this.#bySource.has(source)) return false;
    if (canonicalJson([before]) === canonicalJson([grants])) return false;
    for (const entry of this.#bySource.get(source)) this.#stale.add(entry);
    return true;
  }

  /** Returns the collections to serve. They keep their identity while nothing changes. */
  update(union: Union, allOrigins: Collections): Collections {
    const { collections } = union;
    const origins = allOrigins.get(SERVICE_ENTRY);
    const isSame = collections === this.#input && origins === this.#origins;
    if (isSame && this.#stale.size === 0) return this.#output;
    const isIdle = union.isOwn && this.#byName.size === 0;
    this.#output = isIdle ? collections : this.#follow(union, origins);
    this.#input = collections;
    this.#origins = origins;
    return this.#output;
  }

  /** Returns the entries of a source that are altered, or stay although they exceed its grants. */
  notesOf(source: string): BlockedObject[] {
    return [...this.#bySource.get(source)]
      .flatMap(({ resource }) => this.#results.get(resource.name)?.notes.get(source) ?? []);
  }

  /** Returns the sources whose {@link notesOf} have changed since the last call. */
  takeAffected(): ReadonlySet<string> {
    const affected = this.#affected;
    this.#affected = new Set();
    return affected;
  }

  findings(): Finding[] {
    const all = this.#results.values().take(MAX_FINDINGS).flatMap(({ notes }) => notes);
    const findings = all.flatMap(([source, notes]) => {
      const place = source === LOCAL_PART ? undefined : `source ${source}`;
      return notes.filter(({ isAltered }) => isAltered).map((one) => leftOutFinding(one, place));
    });
    return findings.take(MAX_FINDINGS).toArray();
  }

  #follow(union: Union, origins: Collection | undefined): Collections {
    const { collections } = union;
    const entries = collections.get(SERVICE_ENTRY)!;
    const rules = collections.get("DestinationRule");

    // 1. Index the changed entries. Their former hosts reveal a rename.
    const changes = [
      ...changesOf(this.#input.get(SERVICE_ENTRY), entries),
      ...changesOf(this.#origins, origins),
    ];
    const changed = new Set(changes.map(({ name }) => name));
    const formerNames = new Multimap<string>();
    for (const name of changed) {
      for (const host of this.#byName.get(name)?.hosts ?? []) formerNames.add(host, name);
      this.#remove(name);
      this.#add(union, entries.get(name));
    }

    // 2. Find the entries whose rules have changed. Without DNS entries, no rule is decoded.
    if (this.#byName.size > 0) {
      for (const key of this.#rules.follow(rules)) {
        for (const entry of this.#byRuleKey.get(key)) this.#stale.add(entry);
      }
    }

    // 3. Decide each stale entry together with the others for its hosts.
    const results = new Map<string, GroupedEntry | undefined>();
    for (const name of changed) results.set(name, undefined);
    for (const first of this.#stale) {
      const siblings = [...withSiblings(first, (host) => this.#byHost.get(host))];
      const grouped = groupSiblings(siblings, {
        grantsOf: (source) => this.#grants.get(source) ?? UNKNOWN_GRANTS,
        hasPriorities: (host) => this.#rules.covers(host),
        servedBefore: () => this.#servedBefore(siblings, formerNames),
      });
      for (const entry of siblings) {
        this.#stale.delete(entry);
        results.set(entry.resource.name, grouped.get(entry));
      }
    }
    for (const [name, result] of results) this.#record(name, result);
    return this.#results.size === 0 ? collections : this.#patch(collections, [...results.keys()]);
  }

  #add(union: Union, resource: Resource | undefined): void {
    if (resource === undefined) return;
    const owner = union.owner(SERVICE_ENTRY, resource.name) ?? LOCAL_PART;
    const claims = union.shared.get(resource.name)?.claims;
    if ((owner === LOCAL_PART && !claims) || !isResolvedByDns(resource.bytes)) return;
    const names = new Map(
      claims?.map((claim) => [claim.source.name, claim.resource.name]) ?? [[owner, resource.name]],
    );
    const entry = { resource, hosts: hostsOfEntry(resource), names };
    this.#byName.set(resource.name, entry);
    for (const [index, key] of this.#keysOf(entry)) index.add(key, entry);
    this.#stale.add(entry);
  }

  #remove(name: string): void {
    const entry = this.#byName.get(name);
    if (entry === undefined) return;
    this.#byName.delete(name);
    for (const [index, key] of this.#keysOf(entry)) index.delete(key, entry);
    this.#stale.delete(entry);
    for (const host of entry.hosts) {
      const [sibling] = this.#byHost.get(host);
      if (sibling !== undefined) this.#stale.add(sibling);
    }
  }

  *#keysOf({ hosts, names }: DnsEntry): Generator<[Multimap<DnsEntry>, string], void> {
    for (const host of hosts) yield [this.#byHost, host];
    for (const key of hosts.flatMap(ruleKeysOf)) yield [this.#byRuleKey, key];
    for (const source of names.keys()) yield [this.#bySource, source];
  }

  #servedBefore(siblings: readonly DnsEntry[], formerNames: Multimap<string>): Resource[] {
    const names = new Set(siblings.map(({ resource }) => resource.name));
    for (const host of new Set(siblings.flatMap(({ hosts }) => hosts))) {
      for (const name of formerNames.get(host)) names.add(name);
    }
    return [this.#output.get(SERVICE_ENTRY), this.#restored]
      .flatMap((entries) => [...names].flatMap((name) => entries?.get(name) ?? []));
  }

  #record(name: string, result: GroupedEntry | undefined): void {
    const before = this.#results.get(name)?.notes;
    const after = result?.notes;
    if (after?.size) this.#results.set(name, result!);
    else this.#results.delete(name);
    for (const source of [...before?.keys() ?? [], ...after?.keys() ?? []]) {
      const isSame = JSON.stringify(before?.get(source)) === JSON.stringify(after?.get(source));
      if (!isSame) this.#affected.add(source);
    }
  }

  #patch(collections: Collections, names: readonly string[]): Collections {
    const entries = collections.get(SERVICE_ENTRY)!;
    const before = this.#output.get(SERVICE_ENTRY);
    const served = names.flatMap((name) =>
      this.#results.get(name)?.served ?? entries.get(name) ?? []
    );
    const after = (before ?? entries).patch(served, names);
    if (after === before && collections === this.#input) return this.#output;
    return new Map(collections).set(SERVICE_ENTRY, after);
  }
}

/**
 * A filter may let a peer have a ServiceEntry, but not the DestinationRule that encrypts it. The
 * peer's proxies would call that service in plaintext, so the entry has no endpoints for that peer.
 */
import type { Resource } from "../../base/model/resource.ts";
import { coveringHosts } from "../convert/analysis/visibility_index.ts";
import { referencesOfResource } from "../safety/references.ts";
import { findExposedEntries, lackingTls } from "../safety/resolve/exposed_entries.ts";
import { RULE } from "../safety/resolve/host_changes.ts";
import { HostIndex } from "../safety/resolve/host_index.ts";
import { changesOf } from "../snapshot/changes_of.ts";
import type { Collection } from "../snapshot/collection.ts";
import { hostsOfEntry } from "../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../snapshot/instances.ts";

export interface RuleFilter {
  readonly isHidden: (rule: Resource) => boolean;
  /** Whether a rule is not meant for the peer, and so neither encrypts nor is missed. */
  readonly isIgnored?: (rule: Resource) => boolean;
}

interface Judged {
  readonly entries: Collection;
  readonly rules: Collection;
  readonly kept: Collection;
}

/** Judges the successive entries of one filter, in time proportional to what has changed. */
export class EntriesWithoutRules {
  readonly #filter: RuleFilter;
  readonly #entries = new HostIndex(SERVICE_ENTRY);
  readonly #rules: HostIndex;
  #last: Judged | undefined;

  /** Filters that follow the same rules can share their `index`. */
  constructor(filter: RuleFilter, index: HostIndex = new HostIndex(RULE)) {
    this.#filter = filter;
    this.#rules = index;
  }

  /** Returns the entries as the peer may get them. `rules` includes the hidden ones. */
  keep(entries: Collection, rules: Collection): Collection {
    const { isHidden, isIgnored } = this.#filter;
    const suspects = this.#suspectsAmong(entries, rules);
    const covering = suspects.length < rules.size ? this.#rulesOf(suspects, rules) : rules;
    const meant = [...covering].filter((rule) => !isIgnored?.(rule));
    const exposed = findExposedEntries(suspects, meant, isHidden);
    const removed = this.#last ? entries.diff(this.#last.entries).removed : [];
    const safe = suspects.map((entry) => exposed.has(entry.name) ? lackingTls(entry) : entry);
    const kept = (this.#last?.kept ?? entries).patch(safe, removed);
    this.#last = { entries, rules, kept };
    return kept;
  }

  #rulesOf(entries: readonly Resource[], rules: Collection): Set<Resource> {
    const patterns = entries.flatMap(hostsOfEntry).flatMap((host) => [...coveringHosts(host)]);
    return new Set(patterns.flatMap((pattern) => this.#rules.find(rules, pattern)));
  }

  /** Returns the entries that have changed, or whose rules have. */
  #suspectsAmong(entries: Collection, rules: Collection): Resource[] {
    if (this.#last === undefined) return [...entries];
    const hosts = [...changesOf(this.#last.rules, rules)]
      .flatMap(({ before, after }) => [before ?? [], after ?? []].flat())
      .flatMap((rule) => referencesOfResource(RULE, rule).hosts);
    if (hosts.some((host) => host.startsWith("*"))) return [...entries];
    const ruled = hosts.flatMap((host) => this.#entries.find(entries, host));
    return [...entries.diff(this.#last.entries).changed, ...ruled];
  }
}

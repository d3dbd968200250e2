/**
 * A peer gets entries and rules in separate pushes, and may be slow to answer one, or reject it.
 * This file keeps out of a push the entries that would overtake their TLS rule, the end of a call's
 * TLS while the peer still has the call (`tls_waits.ts`), the changes of entries that would break the
 * rules which the peer still has, and the weight for a new primary while the peer still has the old
 * one (`primary_routes.ts`).
 */
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import { hostsOfRuleSpec } from "../../../base/model/full_host.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Collection, Collections } from "../../snapshot/collection.ts";
import { decodeObject } from "../../snapshot/decode_object.ts";
import { addedHosts, hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import type { RuleSpec } from "../stages/edit.ts";
import { encode } from "../stages/encode.ts";
import { withTlsOfRule } from "../stages/tls_policies.ts";
import { newlySwitchedHosts, switchWeightsOf, withSwitchWeights } from "../switch_weights.ts";
import { hasTls } from "./exposed_entries.ts";
import { RULE } from "./host_changes.ts";
import { hasStaleEndpoints } from "./listed_endpoints.ts";
import { changesBetween, findTlsOrderIn, resolveSet, type ResourceChange } from "./resolve_set.ts";

export interface EntriesAndRules {
  readonly entries: Collection;
  readonly rules: Collection;
}

/** Nobody is shown it: the peer's status has the unanswered or rejected push. */
const NOT_TAKEN: BlockCause = { code: "slow", reason: "", remedy: "" };

/** Returns the entries to offer a peer that has `held`, and is to get `wanted`. */
export function entriesToOffer(held: EntriesAndRules, wanted: EntriesAndRules): Collection {
  if (held.rules.version === wanted.rules.version) return wanted.entries;
  const { changed } = wanted.rules.diff(held.rules);
  if (!changed.some(hasTls)) return wanted.entries;
  const from = collectionsOf(held);
  const to = collectionsOf(wanted);
  const order = findTlsOrderIn(from, changesBetween(from, to), ({ kind }) => kind !== RULE);
  if (order.size === 0) return wanted.entries;
  return resolveSet(from, to, new Set(order.values().map(keyOf)), NOT_TAKEN).served.get(
    SERVICE_ENTRY,
  )!;
}

/**
 * Returns the entries to offer a peer that was sent `held`, while the changes of the other kinds in
 * `wanted` cannot be sent yet. Entries wait as they would for blocked rules, and so does the move of
 * a host that such a rule is for. They keep their newest endpoints.
 */
export function entriesAheadOfRules(held: Collections, wanted: Collections): Collection {
  const { changes = [], unsent = [] } = Object.groupBy(
    changesBetween(held, wanted),
    ({ kind }) => kind === SERVICE_ENTRY ? "changes" : "unsent",
  );
  if (changes.length === 0 || unsent.length === 0) return wanted.get(SERVICE_ENTRY)!;
  const served = new Set(
    changes.flatMap(({ delivered }) => delivered ? hostsOfEntry(delivered) : []),
  );
  const contested = served.intersection(new Set(unsent.flatMap(hostsOfRuleChange)));
  const takers = changes.filter(({ delivered, desired }) =>
    desired !== undefined && addedHosts(delivered, desired).some((host) => contested.has(host))
  );
  const waiting = new Set([...unsent, ...takers].map(keyOf));
  return resolveSet(held, wanted, waiting, NOT_TAKEN).served.get(SERVICE_ENTRY)!;
}

function hostsOfRuleChange({ kind, delivered, desired }: ResourceChange): string[] {
  const versions = [delivered, desired].filter((one) => one !== undefined);
  return versions.flatMap((one) => hostsOfRuleSpec(decodeObject(kind, one).spec));
}

/**
 * Returns the rules to offer a peer that has `held`. A rule that waits for an entry still gets its new ports,
 * because the entry may wait for those.
 */
export function rulesToOffer(held: EntriesAndRules, wanted: EntriesAndRules): Collection {
  if (held.rules.version === wanted.rules.version) return wanted.rules;
  if (held.entries.version === wanted.entries.version) return wanted.rules;
  const { changed: replaced } = held.rules.diff(wanted.rules);
  if (!replaced.some(hasTls)) return wanted.rules;
  const from = collectionsOf(held);
  const changes = changesBetween(from, collectionsOf(wanted));
  const waiting = findTlsOrderIn(from, changes, ({ kind }) => kind === RULE).keys();
  return wanted.rules.patch([...waiting.flatMap(withServedTls)], []);
}

/** Returns the routes to offer a peer that was sent `held.routes`, and may have any of `held.entries`. */
export function routesToOffer(
  held: { readonly entries: readonly Collection[]; readonly routes: Collection },
  wanted: { readonly entries: Collection; readonly routes: Collection },
): Collection {
  if (held.routes.version === wanted.routes.version) return wanted.routes;
  const outdated = held.entries.filter(({ version }) => version !== wanted.entries.version);
  if (outdated.length === 0) return wanted.routes;
  const { changed } = wanted.routes.diff(held.routes);
  const switching = changed.map((route) => {
    const sent = held.routes.get(route.name);
    return { route, sent, hosts: newlySwitchedHosts(sent, route) };
  }).filter(({ hosts }) => hosts.length > 0);
  if (switching.length === 0) return wanted.routes;
  const stale = new Set(outdated.flatMap((one) => hostsWithOldEndpoint(one, wanted.entries)));
  const kept: Resource[] = [];
  const omitted: string[] = [];
  for (const { route, sent, hosts } of switching) {
    const early = hosts.filter((host) => stale.has(host));
    if (early.length === 0) continue;
    const weights = switchWeightsOf(sent ? [sent] : []);
    // A host's first weight has none to stand in for it, so the whole route waits.
    if (sent === undefined) omitted.push(route.name);
    else if (early.some((host) => !weights.has(host))) kept.push(sent);
    else kept.push(withSwitchWeights(route, new Map(early.map((one) => [one, weights.get(one)!]))));
  }
  return wanted.routes.patch(kept, omitted);
}

function hostsWithOldEndpoint(held: Collection, wanted: Collection): string[] {
  const switched = wanted.diff(held).changed.filter((entry) => {
    const served = held.get(entry.name);
    return served !== undefined && hasStaleEndpoints(served, entry);
  });
  return switched.flatMap(hostsOfEntry);
}

/** A rule that moves to another host cannot wait, because the entry of that host waits for it. */
function withServedTls({ delivered, desired }: ResourceChange): Resource[] {
  if (delivered === undefined || desired === undefined) return delivered ? [delivered] : [];
  const served = decodeObject(RULE, delivered).spec as RuleSpec["spec"];
  const origin = { ...decodeObject(RULE, desired), resource: desired } as RuleSpec;
  if (origin.spec.host !== served.host) return [];
  return [encode(RULE, origin, withTlsOfRule(origin.spec, served)).resource];
}

function collectionsOf({ entries, rules }: EntriesAndRules): Collections {
  return new Map([[SERVICE_ENTRY, entries], [RULE, rules]]);
}

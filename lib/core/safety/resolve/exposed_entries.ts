/**
 * A grant, a filter or another owner can take a DestinationRule away from an entry that does not
 * change itself. This file finds the entries that proxies would then call in plaintext, and
 * makes the form in which such an entry can stay. No I/O.
 */
import { OUT_OF_SERVICE_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { decodeObject } from "../../snapshot/decode_object.ts";
import { editEntry } from "../../snapshot/endpoints.ts";
import { hostsOfEntry } from "../../snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { referencesOfResource } from "../references.ts";
import { readRule, RuleSet } from "../tls/rule_set.ts";
import { calledEntryOf, findWrongCalls } from "../tls/wrong_calls.ts";
import { RULE } from "./host_changes.ts";

/** Marks an entry that has lost its endpoints with its TLS rule. */
export const LACKS_TLS_ANNOTATION = "pinnace-lacks-tls";

/** The mark for a service that is out of service keeps the guard from holding the loss. */
export const LACKS_TLS_MARKS = {
  [LACKS_TLS_ANNOTATION]: "true",
  [OUT_OF_SERVICE_ANNOTATION]: "true",
} as const;

/** Without any entry, Istio's default `ALLOW_ANY` would pass the host's requests on in plaintext. */
export const lackingTls: (entry: Resource) => Resource = cachedByIdentity((entry: Resource) =>
  withoutBackends(entry, LACKS_TLS_MARKS)
);

/**
 * Returns an entry that fails every request, with `marks` among its annotations. With any other
 * resolution, proxies would find a backend without endpoints, or istiod could crash.
 */
export function withoutBackends(entry: Resource, marks: StringMap): Resource {
  const decoded = decodeEntry(entry);
  if (decoded === undefined) return entry;
  const { workloadSelector: _, ...rest } = decoded.entry;
  const annotations = { ...decoded.annotations, ...marks };
  const fields = { resolution: "STATIC", endpoints: [] } as const;
  return editEntry(entry, { ...decoded, entry: rest, annotations }, fields);
}

/**
 * Maps the name of each entry with a call that only missing rules encrypt to the name of such a
 * rule. `rules` includes the missing ones. Unless one of those has TLS, `entries` is not read.
 */
export function findExposedEntries(
  entries: Iterable<Resource>,
  rules: Iterable<Resource>,
  isMissing: (rule: Resource) => boolean,
): Map<string, string> {
  const exposed = new Map<string, string>();
  const all = [...rules];
  const missing = new RuleSet(all.filter((one) => isMissing(one) && hasTls(one)).flatMap(readRule));
  if (missing.all.length === 0) return exposed;
  const wanted = { entries: [], rules: new RuleSet(all.flatMap(readRule)) };
  const present = new RuleSet(all.filter((one) => !isMissing(one)).flatMap(readRule));
  for (const entry of entries) {
    const suspects = hostsOfEntry(entry).flatMap((host) => missing.covering(host));
    if (suspects.length === 0) continue;
    const { spec, labels } = decodeObject(SERVICE_ENTRY, entry);
    const next = { entries: [calledEntryOf(entry.name, spec, labels)], rules: present };
    const rule = findWrongCalls(wanted, next, wanted).filter(({ isPlaintext }) => isPlaintext)
      .flatMap(({ caller }) => wanted.rules.appliedTo(caller)).find((one) =>
        suspects.includes(one)
      );
    if (rule !== undefined) exposed.set(entry.name, rule.name);
  }
  return exposed;
}

export function hasTls(rule: Resource): boolean {
  return referencesOfResource(RULE, rule).encrypts;
}

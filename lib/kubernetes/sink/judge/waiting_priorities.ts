/**
 * A new `failoverPriority` could crash istiod while the cluster still has DNS endpoints in several
 * localities for its host. This leaves the field out until those localities are gone, and lets the
 * rest of the DestinationRule pass. No I/O.
 */
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { coveringHosts } from "../../../core/convert/analysis/visibility_index.ts";
import { type BlockedObject, keyOf } from "../../../base/model/blocks.ts";
import { bareHost, fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { describeWaitingPriorities } from "../../../sources/grants/dns_notes.ts";
import { withoutPriorities } from "../../../core/safety/priorities.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { encodeResource } from "../../../base/wire/encode_resource.ts";
import { isResolvedByDns } from "../../../base/wire/entry_head.ts";
import { specCodec } from "../../../base/wire/istio.ts";
import { AWAITS_KEY, dnsEntriesFor, endpointsOf } from "../live/dns_endpoints.ts";
import type { GroupingOptions } from "./grouped_entries.ts";
import { summarizeDesired } from "../live/objects.ts";
import type { PlanInput } from "../plan/plan.ts";
import { liveRulesFor } from "../workloads/label_users.ts";
import { type DnsEndpoint, isPlaced, isSplit } from "../../../core/safety/dns_placement.ts";

const RULE = "DestinationRule";

export interface WaitingPriorities extends Pick<PlanInput, "desired"> {
  /** One for each rule that waits. */
  readonly notes: readonly BlockedObject[];
}

/**
 * Removes each unsafe `failoverPriority`. Reads other sites' endpoints only if the field is new.
 */
export function delayPriorities(input: PlanInput, options: GroupingOptions): WaitingPriorities {
  const { desired, refused, objects, clusterDomain } = input;
  const rules = desired.get(RULE);
  const waiting: Resource[] = [];
  let wanted: ReadonlyMap<string, readonly Resource[]> | undefined;
  for (const resource of options.index.rulesWithPriorities(desired)) {
    const rule = summarizeDesired(resource).rule!;
    const name = { kind: RULE, name: resource.name };
    const isJudged = options.merges || options.grantsOf?.(name)?.confined;
    if (!isJudged || refused?.has(keyOf(name))) continue;
    const pattern = fullHost(rule.host, namespaceOf(resource.name), clusterDomain);
    const isInForce = liveRulesFor(objects, pattern, clusterDomain)
      .some((live) => live.rule!.hasPriorities);
    if (isInForce) continue;
    wanted ??= entriesByPattern(input);
    const own = wanted.get(bareHost(pattern)) ?? [];
    if (isUnsafe(bareHost(pattern), own, input, options)) waiting.push(resource);
  }
  if (waiting.length === 0) return { desired, notes: [] };
  return {
    desired: new Map(desired).set(RULE, rules!.patch(waiting.map(asWaiting), [])),
    notes: waiting.map(({ name }) => describeWaitingPriorities(name)),
  };
}

/** `own` are the desired DNS entries that the rule for `pattern` applies to. */
function isUnsafe(
  pattern: string,
  own: readonly Resource[],
  { objects }: PlanInput,
  { merges }: GroupingOptions,
): boolean {
  const isRisk = (endpoints: readonly DnsEndpoint[]): boolean =>
    merges ? endpoints.some(isPlaced) : isSplit(endpoints);
  const ownHosts = own.flatMap((entry) => summarizeDesired(entry).hosts)
    .filter((host) => [...coveringHosts(host)].includes(pattern));
  return [...new Set([pattern, ...ownHosts])].some((host) => {
    const live = dnsEntriesFor(objects, host)
      .flatMap((entry) => endpointsOf(entry, (key) => objects.find(key)));
    const sent = own.filter((entry) => summarizeDesired(entry).hosts.includes(host))
      .flatMap((entry) => decodeEntry(entry)?.entry.endpoints ?? []);
    return isRisk(live) || isRisk(sent);
  });
}

/** Lists each desired DNS entry under all hosts of rules that can apply to it. */
function entriesByPattern({ desired }: PlanInput): Map<string, Resource[]> {
  const byPattern = new Map<string, Resource[]>();
  for (const entry of desired.get(SERVICE_ENTRY) ?? []) {
    if (!isResolvedByDns(entry.bytes)) continue;
    const patterns = summarizeDesired(entry).hosts.flatMap((host) => [...coveringHosts(host)]);
    for (const pattern of new Set(patterns)) {
      const entries = byPattern.get(pattern) ?? [];
      entries.push(entry);
      byPattern.set(pattern, entries);
    }
  }
  return byPattern;
}

const asWaiting = cachedByIdentity((rule: Resource): Resource => {
  const { spec, labels, annotations } = decodeObject(RULE, rule);
  const [namespace, name] = rule.name.split("/") as [string, string];
  const metadata = {
    namespace,
    name,
    labels,
    annotations: { ...annotations, [AWAITS_KEY]: "true" },
  };
  return encodeResource(metadata, specCodec(RULE).pack(withoutPriorities(spec)));
});

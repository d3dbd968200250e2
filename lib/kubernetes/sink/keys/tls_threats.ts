/** Lets `core/safety/resolve/tls_threats.ts` read one owner's rules and those in a cluster. No I/O. */
import { type BlockCause, keyOf, type ObjectName } from "../../../base/model/blocks.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf, type Resource } from "../../../base/model/resource.ts";
import { RULE } from "../../../core/safety/resolve/host_changes.ts";
import { findByHost } from "../../../core/safety/resolve/host_index.ts";
import {
  explainThreat,
  isGeneratedBy,
  type NamedRule,
  type OwnObjects,
  type ThreatView,
  type TlsThreat,
} from "../../../core/safety/resolve/tls_threats.ts";
import type { Collections } from "../../../core/snapshot/collection.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { whose } from "../findings.ts";
import { ruledHostKey } from "../live/index_keys.ts";
import type { ObjectIndex } from "../live/object_index.ts";
import { isGone, type LiveObject, summarizeDesired } from "../live/objects.ts";
import { editCommand, removalRemedy } from "./findings.ts";
import { outlineOfEntry, outlineOfLive, outlineOfLiveEntry, outlineOfRule } from "./outlines.ts";

export interface RulesInput {
  readonly desired: Collections;
  /** The value of the owner label. The checks of the files cover the owner's own rules. */
  readonly label: string;
  readonly objects: Pick<ObjectIndex, "find">;
  /** The suffix that completes short hosts, such as `svc.cluster.local`. */
  readonly clusterDomain: string;
  /** The cluster keeps its version of these. */
  readonly refused: readonly ObjectName[];
}

export interface LiveRule extends NamedRule {
  readonly live: LiveObject;
}

/** `joined` has the other owners' entries that serve the owner's endpoints, or that it has copied. */
export function threatViewOf(
  input: RulesInput,
  joined: ReadonlySet<LiveObject> = new Set(),
): ThreatView<LiveRule> {
  const { desired, objects, label, clusterDomain } = input;
  const refused = new Set(input.refused.map(keyOf));
  const isRefused = (kind: string, name: string): boolean => refused.has(keyOf({ kind, name }));
  // A rule with the same name is a conflict, or the copy that another site has written.
  const isOwn = ({ name, owner }: LiveObject): boolean =>
    owner === label || desired.get(RULE)?.get(name) !== undefined;
  const liveRules = (namespace: string, host: string): LiveRule[] =>
    liveRulesFor(RULE, namespace, host, input)
      .map((live) => ({ ...outlineOfLive(live), name: live.name, live }));
  const sent = (kind: string, host: string): Resource[] => {
    const all = desired.get(kind);
    return (all ? findByHost(kind, all, host) : [])
      .filter((one) => !isRefused(kind, one.name) && summarizeDesired(one).problem === undefined);
  };
  const served: OwnObjects = {
    entriesFor: (host) =>
      [...objects.find(host)]
        .filter((live) => !isGone(live) && (live.owner === label || joined.has(live)))
        .map((live) => ({ ...outlineOfLiveEntry(live), name: live.name })),
    rulesFor: (namespace, host) => liveRules(namespace, host).filter(({ live }) => isOwn(live)),
  };
  const wanted: OwnObjects = {
    entriesFor: (host) => [
      ...sent(SERVICE_ENTRY, host).map((one) => ({ ...outlineOfEntry(one), name: one.name })),
      ...served.entriesFor(host).filter(({ name }) => isRefused(SERVICE_ENTRY, name)),
    ],
    rulesFor: (namespace, host) => [
      ...spellingsOf(host, namespace, clusterDomain).flatMap((one) => sent(RULE, one))
        .filter(({ name }) => namespaceOf(name) === namespace)
        .map((one) => ({ ...outlineOfRule(one), name: one.name })),
      ...refused.size === 0 ? [] : liveRules(namespace, host)
        .filter(({ name, live }) => live.owner === label && isRefused(RULE, name)),
    ],
  };
  return {
    served,
    wanted,
    othersFor: (namespace, host) => liveRules(namespace, host).filter(({ live }) => !isOwn(live)),
    explain,
  };
}

/** Returns all owners' rules of one kind and namespace for a host, sorted by name. */
export function liveRulesFor(
  kind: string,
  namespace: string,
  host: string,
  { objects, clusterDomain }: Pick<RulesInput, "objects" | "clusterDomain">,
): LiveObject[] {
  return spellingsOf(host, namespace, clusterDomain)
    .flatMap((one) => [...objects.find(ruledHostKey(kind, namespace, one))])
    .filter((live) => !isGone(live))
    .sort((a, b) => a.name < b.name ? -1 : 1);
}

/** Returns a host, and the short name that stands for it in a rule of this namespace. */
export function spellingsOf(host: string, namespace: string, clusterDomain: string): string[] {
  const [short = ""] = host.split(".", 1);
  const hasShortName = short !== host && fullHost(short, namespace, clusterDomain) === host;
  return hasShortName ? [host, short] : [host];
}

function explain(threat: TlsThreat<LiveRule>): BlockCause {
  const { entry, own: { name: rule }, other: { live: other } } = threat;
  const isGenerated = isGeneratedBy(entry, rule);
  return explainThreat(threat, {
    name: `${other.name} ${whose(other)}`,
    edit: editCommand(other),
    removal: removalRemedy({ isGenerated, rule, other, theirs: outlineOfLive(other) }),
  });
}

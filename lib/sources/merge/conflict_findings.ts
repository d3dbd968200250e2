/** Builds the findings that a receiver shows when several sources send the same name or host. */
import { formatNames, quote } from "../../core/convert/rules/names.ts";
import type { RuleInfo } from "../../core/convert/rules/rule.ts";
import type { Finding } from "../../base/model/finding.ts";
import { serviceOf } from "../../base/model/cluster_move.ts";
import { Multimap } from "../../base/util/indexes/multimap.ts";
import { LEFT_OUT_RULE } from "../grants/dns_notes.ts";
import { isOfRegistry } from "../../core/snapshot/instances.ts";
import {
  SAME_ADDRESS_RULE,
  sameAddressFinding,
  SUSPENDED_RULE,
  WITHDRAWN_RULE,
} from "../hosts/findings.ts";
import { ONE_SITE_REMEDY, oneSiteReason } from "../../base/model/one_site.ts";
import type { MergeObstacle } from "../hosts/verdict.ts";
import { LOCAL_PART } from "../../core/publish/source_states.ts";
import { isCopy, type LostClaim, type MergeClaim } from "./claim.ts";
import type { LostClaims } from "./lost_claims.ts";
import type { BlockedRule } from "./member_rules.ts";
import type { SharedEntry } from "./shared_entry.ts";

/** Several sources have a resource with the same kind, namespace and name. Only one is served. */
export const CONTESTED_NAME_RULE = "receive/contested-name";

/** Several sources have ServiceEntries with different names and the same host. */
export const CONTESTED_HOST_RULE = "receive/contested-host";

export const CONFLICT_RULES: readonly RuleInfo[] = [
  { id: CONTESTED_NAME_RULE, severity: "warning" },
  { id: CONTESTED_HOST_RULE, severity: "error" },
  { id: SAME_ADDRESS_RULE, severity: "warning" },
  { id: WITHDRAWN_RULE, severity: "warning" },
  { id: SUSPENDED_RULE, severity: "warning" },
  { id: LEFT_OUT_RULE, severity: "warning" },
];

/** The findings that are listed for each rule. */
const MAX_FINDINGS = 50;

export interface UnionProblems {
  readonly names: readonly (readonly [kind: string, ReturnType<LostClaims["names"]>])[];
  readonly hosts: ReadonlySet<LostClaim>;
  readonly rules: IteratorObject<BlockedRule>;
  readonly shared: IteratorObject<SharedEntry>;
  /** The entries that wait for a move. Neither they nor their rules get a finding. */
  readonly moving: ReadonlySet<LostClaim>;
}

export function listFindings(problems: UnionProblems): Finding[] {
  const { names, hosts, rules, shared } = withoutMoves(problems);
  const nameFindings = names.values().flatMap(([kind, byName]) =>
    byName.keys().map((name) => nameFinding(kind, name, [...byName.get(name)]))
  );
  const nameCount = names.reduce((sum, [, { size }]) => sum + size, 0);
  return [
    ...nameFindings.take(MAX_FINDINGS),
    ...moreFindings(CONTESTED_NAME_RULE, nameCount - MAX_FINDINGS),
    ...hosts.values().take(MAX_FINDINGS).map(hostFinding),
    ...moreFindings(CONTESTED_HOST_RULE, hosts.size - MAX_FINDINGS),
    ...rules.take(MAX_FINDINGS).map(ruleFinding),
    ...shared.flatMap(sameAddressFindings).take(MAX_FINDINGS),
  ];
}

function withoutMoves(problems: UnionProblems): UnionProblems {
  const { names, hosts, rules, moving } = problems;
  if (moving.size === 0) return problems;
  const idOf = ({ source, resource }: MergeClaim): string =>
    `${source.name} ${serviceOf(resource.name)}`;
  const waiting = new Set(moving.values().map(({ claim }) => idOf(claim)));
  const isFault = (claim: MergeClaim): boolean => !waiting.has(idOf(claim));
  return {
    ...problems,
    names: names.map(([kind, byName]) => {
      const others = new Multimap<LostClaim>();
      for (const name of byName.keys()) {
        for (const lost of byName.get(name)) if (isFault(lost.claim)) others.add(name, lost);
      }
      return [kind, others];
    }),
    hosts: hosts.difference(moving),
    rules: rules.filter(isFault),
  };
}

/** Returns the finding for a name conflict, naming the winning and the ignored sources. */
function nameFinding(kind: string, name: string, lost: readonly LostClaim[]): Finding {
  const owner = lost[0]!.rival;
  const others = lost.map(({ claim }) => claim).sort((a, b) => a.source.order - b.source.order);
  const isEqual = lost.every(isCopy);
  const losers = listSources(others);
  const message = isEqual
    ? `${kind} ${name} is identical in ${
      sourceText(owner.source.name)
    } and ${losers}; it is served once`
    : owner.source.name === LOCAL_PART
    ? `${kind} ${name} from the local configuration overrides the same name from ${losers}`
    : `${kind} ${name} is served from ${sourceText(owner.source.name)}, which claimed it first; ` +
      `the same name from ${losers} is ignored`;
  return {
    severity: "warning",
    rule: CONTESTED_NAME_RULE,
    message,
    hint: nameHint(lost),
    subject: name,
  };
}

function nameHint(lost: readonly LostClaim[]): string {
  for (const { obstacle } of lost) {
    if (obstacle.is === "oneSite") return `${oneSiteReason(obstacle.key)}: ${ONE_SITE_REMEDY}`;
  }
  const isLocal = lost[0]!.rival.source.name === LOCAL_PART;
  const areOfRegistries = lost.every(({ claim }) => isOfRegistry(claim.resource));
  return isLocal && areOfRegistries ? REGISTRY_HINT : NAME_HINT;
}

const NAME_HINT =
  "rename one of the resources, or allow only one source to write to the namespace (`pinnace grant`, or receive.from: namespaces)";

const REGISTRY_HINT =
  "change the other entry or the registry's `host`, or leave the service out with its `services`";

/** Returns the finding for a host conflict, naming the owner, the rejected entry and a remedy. */
function hostFinding({ claim, rival, host, obstacle }: LostClaim): Finding {
  const owner = `${rival.resource.name} from ${sourceText(rival.source.name)}`;
  const hasRegistry = [claim, rival].some(({ resource }) => isOfRegistry(resource));
  return {
    severity: "error",
    rule: CONTESTED_HOST_RULE,
    message: `${claim.resource.name} from ${sourceText(claim.source.name)} is not served: ` +
      `its host ${quote(host!)} belongs to ${owner}${reasonText(claim, obstacle)}`,
    hint: obstacle.is === "off" && hasRegistry ? REGISTRY_HINT : HOST_HINTS[obstacle.is],
    subject: claim.resource.name,
  };
}

function reasonText({ source }: MergeClaim, obstacle: MergeObstacle): string {
  switch (obstacle.is) {
    case "off":
    case "ungranted":
      return "";
    case "oneSite":
      return `, and ${oneSiteReason(obstacle.key)}`;
    case "differs":
      return `, and the two cannot be merged: ${obstacle.text}`;
    case "full":
      return `, and that entry has reached the merge limit (${obstacle.bounds.entries} entries, ` +
        `${Math.round(obstacle.bounds.bytes / 1024)} KiB)`;
    case "limited":
      return `, and ${sourceText(source.name)} may not write to namespace ${obstacle.namespace}`;
  }
}

const HOST_HINTS: Readonly<Record<MergeObstacle["is"], string>> = {
  ungranted: "change the host, or grant it to the source",
  off: "change the host of one entry, or merge their endpoints (receive.merge: endpoints)",
  oneSite: ONE_SITE_REMEDY,
  differs: "remove the difference, or change the host of one entry",
  full: "put the endpoints in fewer entries, or change the host of some entries",
  limited:
    "change the host, or allow the source to write to that namespace (`pinnace grant`, or receive.from: namespaces)",
};

function ruleFinding({ kind, resource, source, host, owner, subset }: BlockedRule): Finding {
  const cause = subset === undefined
    ? `owns the host ${quote(host)}, and has no equal rule`
    : `has the DestinationRule for ${quote(host)}, without the subset ${quote(subset)}`;
  return {
    severity: "error",
    rule: CONTESTED_HOST_RULE,
    message: `${kind} ${resource.name} from ${sourceText(source.name)} is not served: ` +
      `${sourceText(owner.name)} ${cause}`,
    hint: "use the same rules at every site",
    subject: resource.name,
  };
}

function sameAddressFindings({ owner, sameAddresses }: SharedEntry): Iterable<Finding> {
  return sameAddresses.values().map(({ address, sites }) =>
    sameAddressFinding(owner.resource.name, address, sites.map(sourceText))
  );
}

/** Returns a finding that counts the omitted findings of a rule, if there are any. */
function moreFindings(rule: string, count: number): Finding[] {
  if (count <= 0) return [];
  if (rule === CONTESTED_NAME_RULE) {
    return [{
      severity: "warning",
      rule,
      message: `${count} more names come from several sources`,
    }];
  }
  const message = `${count} more entries are not served due to host conflicts`;
  return [{ severity: "error", rule, message }];
}

function sourceText(name: string): string {
  return name === LOCAL_PART ? "the local configuration" : `source ${quote(name)}`;
}

/** Formats the losing sources. The local configuration never loses, so it needs no special case. */
function listSources(claims: readonly MergeClaim[]): string {
  const names = claims.map(({ source }) => JSON.stringify(source.name));
  return `${names.length === 1 ? "source" : "sources"} ${formatNames(names)}`;
}

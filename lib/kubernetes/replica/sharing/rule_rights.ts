/**
 * A site that has lost a host may have no traffic rule for that host. A site that has lost a
 * DestinationRule's name may have no route to subsets that only its version defines. This checks
 * both for another site, before a rule passes to that site or is removed on its behalf. It goes by
 * the hashes ("marks") in which the site's Lease lists what the site has sent.
 */
import type { SiteName } from "../../../sources/hosts/offer.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { ruleKey } from "../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { isGone, type LiveObject, ownerLabel } from "../../sink/live/objects.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import {
  routedSubsets,
  subsetLabels,
  type TrafficSpec,
} from "../../../core/safety/resolve/needs.ts";
import { hostMark, ruleMark } from "../lease_offers.ts";
import { markOfLive, marksOfSent } from "./copies.ts";
import { hostsOfRule } from "./handover.ts";

export interface Offering {
  readonly site: SiteName;
  readonly marks: ReadonlySet<string>;
}

/** The objects of a cluster, and the changes that a plan is about to make. */
export interface Outlook {
  readonly objects: ObjectIndex;
  readonly deleted?: ReadonlySet<LiveObject>;
  readonly updates?: ReadonlyMap<LiveObject | undefined, Resource>;
  /** Returns the site that takes a host once no entry has it. */
  readonly nextOwnerOf?: (host: string) => SiteName | undefined;
}

export function mayHaveRule(offering: Offering, rule: LiveObject, outlook: Outlook): boolean {
  if (!RULE_KINDS.includes(rule.kind)) return true;
  if (hostsOfRule(rule).some((host) => losesHost(offering, host, outlook))) return false;
  return !usesLostSubset(offering, rule, outlook);
}

/** Whether a site has an entry for a host that differs from those that are, or will be, served. */
function losesHost({ site, marks }: Offering, host: string, outlook: Outlook): boolean {
  if (!marks.has(hostMark(host))) return false;
  const { objects, updates } = outlook;
  const isSites = (entry: LiveObject): boolean => {
    const update = updates?.get(entry);
    const served = update ? marksOfSent(update) : [markOfLive(entry, objects)];
    return entry.owner === ownerLabel(site) || served.some((mark) => marks.has(mark));
  };
  const entries = remaining(host, outlook);
  if (entries.length === 0) return (outlook.nextOwnerOf?.(host) ?? site) !== site;
  return !entries.some(isSites);
}

/** Whether a route uses an undefined subset of a rule whose name the site has lost. */
function usesLostSubset(
  { site, marks }: Offering,
  route: LiveObject,
  outlook: Outlook,
): boolean {
  if (route.splitHosts === undefined) return false;
  const specOf = (rule: LiveObject): TrafficSpec => {
    const update = outlook.updates?.get(rule);
    return update ? decodeObject(rule.kind, update).spec : JSON.parse(rule.spec);
  };
  const isWinner = ({ name, owner }: LiveObject): boolean =>
    owner !== undefined && owner !== ownerLabel(site) && marks.has(ruleMark(name));
  return routedSubsets(JSON.parse(route.spec)).some(({ host, subset }) => {
    const rules = remaining(ruleKey(host), outlook);
    const isDefined = rules.some((rule) => subsetLabels(specOf(rule), subset) !== undefined);
    return !isDefined && rules.some(isWinner);
  });
}

function remaining(key: string, { objects, deleted }: Outlook): LiveObject[] {
  return [...objects.find(key)].filter((one) => !isGone(one) && !deleted?.has(one));
}

/**
 * Only the owner of a shared host may have traffic rules for it, but a rule can pass to a member
 * while the host has no ServiceEntry. A disconnected member cannot delete its rule, so this finds
 * such rules for the owner's replica to remove.
 */
import { rulesInHandover } from "../../sink/plan/departure.ts";
import { ruleKey, splitKey } from "../../sink/live/index_keys.ts";
import type { ObjectIndex } from "../../sink/live/object_index.ts";
import { type LiveObject, ownerNameOf } from "../../sink/live/objects.ts";
import { isShareable } from "./definition.ts";
import { isWrittenRule } from "./lost_objects.ts";
import { workloadsOf } from "./members.ts";
import type { OtherSites } from "./other_sites.ts";

/** Returns the rules of disconnected members for the entries in `owned`, which the owner keeps. */
export function rulesOfAbsentMembers(
  owned: readonly LiveObject[],
  objects: ObjectIndex,
  sites: OtherSites,
): LiveObject[] {
  const isAbsent = (rule: LiveObject): boolean =>
    sites.siteFacts(ownerNameOf(rule)!)?.isConnected === false;
  // A member's plan counts the entry that it has joined among its own.
  const isInCluster = (entry: LiveObject): boolean => objects.get(entry.kind, entry.name) === entry;
  return owned.filter(isShareable).filter(isInCluster).flatMap((entry) =>
    entry.hosts
      .flatMap((host) => [...objects.find(ruleKey(host)), ...objects.find(splitKey(host))])
      .filter((rule) => rule.owner !== undefined && rule.owner !== entry.owner)
      .filter((rule) => isWrittenRule(rule) && isAbsent(rule))
      .filter((rule) => !rulesInHandover(entry).some(({ uid }) => uid === rule.uid))
      .filter((rule) => workloadsOf(objects, entry).some(({ owner }) => owner === rule.owner))
  );
}

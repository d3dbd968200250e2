/**
 * Two sites share a host and make the same edit of its route. The owner applies the edit in stages,
 * so the other site's rules differ from the cluster's for a while. This reports those rules as
 * `staged`, not as `conflict`. For that, the owner's Lease lists hashes ("marks") of the rules that
 * its stages lead to.
 */
import { type BlockedObject, keyOf, stagedCause } from "../../../base/model/blocks.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { RULE_KINDS } from "../../../base/model/shared_hosts.ts";
import { hostsOfRuleSpec } from "../../../base/model/full_host.ts";
import { type LiveObject, ownerNameOf, summarizeDesired } from "../../sink/live/objects.ts";
import type { ClusterPlan, PlanInput, Write } from "../../sink/plan/plan.ts";
import type { ReconcileOutcome } from "../../sink/write/steps.ts";
import { exportForms } from "../../../core/snapshot/default_export.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { stageMark } from "../lease_offers.ts";
import { entriesWithHosts, hasMembers } from "./members.ts";
import { offersNow, type OtherSites } from "./other_sites.ts";

const OWNER_IN_STAGES = stagedCause("the owner of the host is making the same change");

/** Returns the marks of the rules that an owner's stages have yet to write for hosts with members. */
export function stageMarksOf({ writes }: ClusterPlan, input: PlanInput): string[] {
  const { stagedGoals, objects } = input;
  if (!stagedGoals?.size) return [];
  return writes.filter((write) => RULE_KINDS.includes(write.kind) && stagedGoals.has(keyOf(write)))
    .filter((write) => entriesFor(write, input).some((entry) => hasMembers(objects, entry)))
    .map(({ resource }) => markOf(resource));
}

/** Returns the keys of a member's blocked rules that equal those which the owner's stages lead to. */
export function findRulesInStages(
  { refused }: ClusterPlan,
  input: PlanInput,
  sites: OtherSites,
): Set<string> {
  const isInStages = (rule: Write): boolean =>
    entriesFor(rule, input).some((entry) =>
      offersNow(sites.siteFacts(ownerNameOf(entry)!), exportForms(rule.resource).map(markOf))
    );
  const rules = refused
    .filter(({ kind, cause }) => RULE_KINDS.includes(kind) && cause?.code === "conflict");
  return new Set(rules.filter(isInStages).map(keyOf));
}

/** Reports the rules with these keys, and what waits for them, as staged. */
export function withOwnerStages(
  outcome: ReconcileOutcome,
  keys: ReadonlySet<string> | undefined,
): ReconcileOutcome {
  if (!keys?.size) return outcome;
  const asStaged = (block: BlockedObject): BlockedObject =>
    keys.has(block.waitsFor ?? keyOf(block))
      ? { kind: block.kind, name: block.name, ...OWNER_IN_STAGES }
      : block;
  const blocked = outcome.blocked.map(asStaged);
  const staged = new Set(blocked.filter(({ code }) => code === "staged").map(keyOf));
  const problems = outcome.problems
    .filter(({ kind, subject = "" }) => !staged.has(keyOf({ kind, name: subject })));
  return { ...outcome, blocked, problems };
}

function entriesFor({ kind, resource }: Write, { objects }: PlanInput): LiveObject[] {
  return entriesWithHosts(objects, hostsOfRuleSpec(decodeObject(kind, resource).spec));
}

function markOf(rule: Resource): string {
  return stageMark(summarizeDesired(rule).digest);
}

/**
 * istiod can crash if `failoverPriority` applies to DNS endpoints in several localities
 * (`core/safety/dns_placement.ts`). Before a plan is made, this removes such localities, and delays
 * the field until they are gone from the cluster. No I/O.
 */
import type { BlockedObject } from "../../../base/model/blocks.ts";
import { leftOutFinding } from "../../../sources/grants/dns_notes.ts";
import { groupEntries, type GroupingOptions } from "./grouped_entries.ts";
import type { PlanInput } from "../plan/plan.ts";
import { delayPriorities } from "./waiting_priorities.ts";

export interface SafeGroups<Input> {
  /** Has the desired and refused objects in the form in which they may be written. */
  readonly input: Input;
  /** The objects that are altered, or stay although they exceed the grants. */
  readonly notes: readonly BlockedObject[];
  /** Whether a rule waits for endpoints, which may be those of other sites. */
  readonly readsOthers: boolean;
}

export function withSafeGroups<Input extends PlanInput>(
  asSent: Input,
  options: GroupingOptions,
): SafeGroups<Input> {
  if (!options.merges && !options.grantsOf) return { input: asSent, notes: [], readsOthers: false };
  const { notes: ofEntries, ...entries } = groupEntries(asSent, options);
  const { notes: ofRules, desired } = delayPriorities({ ...asSent, ...entries }, options);
  const notes = [...ofEntries, ...ofRules];
  const findings = notes.filter(({ isAltered }) => isAltered)
    .map((note) => ({ ...leftOutFinding(note), kind: note.kind }));
  const problems = [...asSent.problems ?? [], ...findings];
  return {
    input: { ...asSent, ...entries, desired, problems },
    notes,
    readsOthers: ofRules.length > 0,
  };
}

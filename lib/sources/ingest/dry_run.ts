/**
 * `pinnace check` asks a receiver what it would do with an edge's objects, before the edge pushes
 * them. This file puts the objects through the checks of a real push to a single receiver, and
 * stores nothing.
 */
import { type BlockedObject, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import { type DryRun, listRefusals } from "../../base/model/dry_run.ts";
import { Guard } from "../../core/safety/guard.ts";
import { primaryForms } from "../../core/safety/primary_forms.ts";
import { type SwitchWeights, switchWeightsOf } from "../../core/safety/switch_weights.ts";
import { maxBytesOf } from "../grants/quota.ts";
import type { SourceGrants } from "../grants/rights.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { BlockedChanges } from "./blocked_changes.ts";
import type { HostCompletion } from "./host_completion.ts";
import { JudgementInputs, type OtherSources } from "./judgement_inputs.ts";
import type { AcceptedPush } from "./received.ts";
import { admitPushes } from "./source_admission.ts";
import { emptySet, sizeProblem, withCollections } from "./source_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

export interface DryRunInput {
  /** The objects that the receiver has of the source, or of its HA pair. */
  readonly stored: Collections;
  readonly grants: SourceGrants;
  readonly hosts: HostCompletion;
  readonly others: OtherSources;
  /** The value of `push.guard`. */
  readonly guardLimit: number;
  /** The objects that the caller has found blocked, such as those that would get no tunnel port. */
  readonly blocked: readonly BlockedObject[];
}

/** Judges screened and prepared pushes for a single receiver. */
export function dryRunInUnion(input: DryRunInput, pushes: readonly AcceptedPush[]): DryRun {
  const { stored, grants, hosts, others, guardLimit } = input;
  const before = withCollections(emptySet(), stored);
  const conflicts = new JudgementInputs(others);
  const { set, blocked } = admitPushes(
    {
      set: before,
      served: before,
      held: [],
      site: undefined,
      blocked: BlockedChanges.NONE,
      grants,
      conflicts,
      hosts,
    },
    pushes,
  );
  const sent = pushes.flatMap(({ kindName: kind = "", resources }) =>
    resources.map(({ resource }) => ({ kind, name: resource.name, resource }))
  );
  const pending = sent.filter(({ kind, name, resource }) =>
    stored.get(kind)?.get(name)?.version !== resource.version
  );

  // The loser of a conflict can enter the set. Only the union then keeps it from being served.
  const suspects = new Set([...pending, ...others.lost].map(keyOf))
    .difference(new Set(blocked.objects.map(keyOf)));
  const isRemoved = (name: string): boolean =>
    stored.get(SERVICE_ENTRY)?.get(name) !== undefined &&
    set.collections.get(SERVICE_ENTRY)?.get(name) === undefined;
  const losers = sent.filter((one) => suspects.has(keyOf(one))).flatMap(({ kind, resource }) =>
    others.predict(kind, hosts.completeOne(kind, resource), isRemoved) ?? []
  );

  const excess = sizeProblem(before, set, maxBytesOf(grants), blocked.byteLength);
  const oversized = excess === undefined ? [] : pending.map(({ kind, name }) => (
    {
      kind,
      name,
      code: "rejected",
      reason: excess,
      remedy: "send less, or raise its quota",
    } as const
  ));
  const verdict = new Guard().check(stored, set.collections, { limit: guardLimit, now: 0 });
  return {
    ...listRefusals([...oversized, ...input.blocked, ...losers, ...blocked.objects]),
    held: verdict.pass ? undefined : { removed: verdict.removed, of: verdict.of },
    pending: withoutPrimaries(pending, set.collections, stored).length,
  };
}

/** Leaves out the objects that differ from the stored ones only by the edge's choice of a primary. */
function withoutPrimaries(
  pending: readonly ObjectName[],
  admitted: Collections,
  stored: Collections,
): readonly ObjectName[] {
  const weightsOf = (name: string): SwitchWeights => {
    const route = stored.get("VirtualService")?.get(name);
    return switchWeightsOf(route === undefined ? [] : [route]);
  };
  let differing = pending;
  for (const form of primaryForms(admitted, weightsOf)) {
    differing = differing.filter(({ kind, name }) => {
      const own = form.get(kind)?.get(name);
      const isChosen = own !== admitted.get(kind)?.get(name);
      return !isChosen || own!.version !== stored.get(kind)?.get(name)?.version;
    });
  }
  return differing;
}

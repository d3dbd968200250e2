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
import type { TunnelTarget } from "../../base/model/tunnel.ts";
import { isMarked } from "../../sites/tunnel/marks.ts";
import type { PortTable } from "../../sites/tunnel/port_table.ts";
import { targetsOf } from "../../sites/tunnel/targets.ts";
import { BlockedChanges } from "./blocked_changes.ts";
import type { HostCompletion } from "./host_completion.ts";
import { JudgementInputs, type OtherSources } from "./judgement_inputs.ts";
import type { AcceptedPush } from "./received.ts";
import { admitPushes, type Admitted } from "./source_admission.ts";
import { withUnionMoves } from "./site_moves.ts";
import type { SourceConflicts } from "./source_context.ts";
import { emptySet, sizeProblem, withCollections } from "./source_set.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

export interface DryRunInput {
  /** The objects that the receiver has of the source, or of its HA pair. */
  readonly stored: Collections;
  readonly grants: SourceGrants;
  readonly hosts: HostCompletion;
  readonly others: OtherSources & Pick<SourceConflicts, "ownership">;
  /** The value of `push.guard`. */
  readonly guardLimit: number;
  /** The objects that the caller has found blocked, such as those that would get no tunnel port. */
  readonly blocked: readonly BlockedObject[];
}

export interface UnionAdmission extends Admitted {
  /** The new and changed objects. */
  readonly pending: readonly ObjectName[];
  /** The same, if the source would exceed its size. The receiver then refuses the whole push. */
  readonly oversized: readonly BlockedObject[];
}

/** Applies screened and prepared pushes to a copy of a source's set. */
export function admitInUnion(
  { stored, grants, hosts, others }: Pick<DryRunInput, "stored" | "grants" | "hosts" | "others">,
  pushes: readonly AcceptedPush[],
): UnionAdmission {
  const before = withCollections(emptySet(), stored);
  const admitted = admitPushes(
    {
      set: before,
      served: before,
      held: [],
      site: undefined,
      blocked: BlockedChanges.NONE,
      grants,
      conflicts: new JudgementInputs(others),
      hosts,
    },
    pushes,
  );
  const pending = pushes.flatMap(({ kindName: kind = "", resources }) =>
    resources.map(({ resource }) => resource)
      .filter(({ name, version }) => stored.get(kind)?.get(name)?.version !== version)
      .map(({ name }) => ({ kind, name }))
  );
  const reason = sizeProblem(before, admitted.set, maxBytesOf(grants), admitted.blocked.byteLength);
  const remedy = "send less, or raise its quota";
  const oversized = reason === undefined
    ? []
    : pending.map((one) => ({ ...one, code: "rejected", reason, remedy } as const));
  return { ...admitted, pending, oversized };
}

/** Judges screened and prepared pushes for a single receiver. */
export function dryRunInUnion(input: DryRunInput, pushes: readonly AcceptedPush[]): DryRun {
  const { stored, hosts, others, guardLimit } = input;
  const { set, blocked, pending, oversized } = admitInUnion(input, pushes);
  const sent = pushes.flatMap(({ kindName: kind = "", resources }) =>
    resources.map(({ resource }) => ({ kind, name: resource.name, resource }))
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

  const verdict = new Guard().check(stored, set.collections, { limit: guardLimit, now: 0 });
  const all = [...oversized, ...input.blocked, ...losers, ...blocked.objects];
  return {
    ...listRefusals(withUnionMoves(all, { set, blocked }, others, hosts)),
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

/** Assigns ports in a draft of the table, and returns the objects that would get none. */
export function withoutPorts(
  pushes: readonly AcceptedPush[],
  owner: string,
  table: PortTable,
): BlockedObject[] {
  const wanted = new Map<ObjectName, readonly TunnelTarget[]>();
  for (const { kindName: kind = "", resources } of pushes) {
    for (const { resource } of resources.filter(({ resource }) => isMarked(kind, resource))) {
      const found = targetsOf(kind, resource);
      if ("targets" in found) wanted.set({ kind, name: resource.name }, found.targets);
    }
  }
  const refused = table.assign(owner, wanted);
  return Array.from(refused, ([object, cause]) => ({ ...object, ...cause }));
}

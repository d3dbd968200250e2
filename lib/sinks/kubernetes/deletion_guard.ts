/** Mass-deletion protection with the cluster's objects as the baseline. Does no I/O. */
import { MCP_RESOURCE_TYPE_URL } from "../../model/kind.ts";
import { describeHold, Guard, type Verdict } from "../../publish/guard.ts";
import type { Collections } from "../../publish/source_states.ts";
import { Collection } from "../../snapshot/collection.ts";
import { isOutOfService } from "../../snapshot/instances.ts";
import { contentHash } from "../../wire/hash.ts";
import { isCreatedDuringHold, type LiveObject, parentOf, summarizeDesired } from "./objects.ts";
import type { Plan, Write } from "./plan.ts";
import { keyOf } from "../../model/blocks.ts";
import { losesAllHosts } from "../../snapshot/loss.ts";

/** A loss that needs confirmation. */
export interface ClusterHold {
  /** The same for the same lost objects, in every process. */
  readonly id: string;
  readonly verdict: Verdict;
  readonly since: number;
  /** The keys of the objects whose loss waits. */
  readonly lost: ReadonlySet<string>;
}

export interface GuardInput {
  readonly plan: Pick<Plan, "writes" | "orphans">;
  /** All live objects of the owner. */
  readonly owned: Iterable<LiveObject>;
  /** Whether another guard has already passed the loss of this object. */
  readonly isVetted: (object: LiveObject) => boolean;
  /** The value of `push.guard`. */
  readonly limit: number;
  /** Whether this may be another sender with the same name. Losing all objects is then held. */
  readonly isUnproven: boolean;
  readonly now: number;
}

/** Describes a hold. The caller prepends the sentence's subject. */
export function describeClusterHold({ verdict }: ClusterHold): string {
  return describeHold(verdict, "they may belong to another edge with the same name");
}

const NO_BYTES = new Uint8Array(0);

/** Guards the objects of one owner. */
export class DeletionGuard {
  readonly #scope: string;
  readonly #guard = new Guard();
  /** The UIDs of losses that have passed but are not carried out yet. */
  #approved: ReadonlySet<string> = new Set();
  #hold: ClusterHold | undefined;
  #confirmed: string | undefined;

  /** `scope` makes the IDs of holds unique. */
  constructor(scope: string) {
    this.#scope = scope;
  }

  /** Lets the held loss with this ID pass the next check. Returns false if it is not held. */
  confirm(id: string): boolean {
    if (this.#hold?.id === id) this.#confirmed = id;
    return this.#hold?.id === id;
  }

  /** Returns the hold if the losses of the plan must wait. */
  check(input: GuardInput): ClusterHold | undefined {
    const { writes, orphans } = input.plan;
    const losses = [...orphans, ...writes.filter(losesService).map(({ live }) => live!)];
    const unchecked = losses.filter((one) => !this.#approved.has(one.uid) && !input.isVetted(one));
    if (unchecked.length > 0 || this.#hold !== undefined) {
      this.#hold = this.#checkLosses(new Set(losses), new Set(unchecked), input);
    }
    this.#confirmed = undefined;
    if (this.#hold === undefined) this.#approved = new Set(losses.map(({ uid }) => uid));
    return this.#hold;
  }

  #checkLosses(
    losses: ReadonlySet<LiveObject>,
    unchecked: ReadonlySet<LiveObject>,
    { owned, limit, isUnproven, now }: GuardInput,
  ): ClusterHold | undefined {
    const lost = new Set(Array.from(unchecked, keyOf));
    const id = contentHash([this.#scope, ...[...lost].sort()]);
    if (id === this.#confirmed) {
      this.#guard.reset();
      return undefined;
    }
    const staying = [...owned].filter((one) =>
      !one.isTerminating && !losses.has(one) && parentOf(one) === undefined
    );
    const kept = staying.filter((one) => !isCreatedDuringHold(one));
    const strict = kept.length === 0 && (isUnproven || staying.length > 0);
    const before = namesOf([...kept, ...unchecked]);
    const verdict = this.#guard.check(before, namesOf(kept), { limit, strict, now });
    return verdict.pass ? undefined : { id, verdict, lost, since: this.#hold?.since ?? now };
  }
}

function losesService({ live, resource }: Write): boolean {
  if (live === undefined) return false;
  const { hosts, hasEndpoints } = summarizeDesired(resource);
  const isEmptied = live.hasEndpoints && !hasEndpoints && !isOutOfService(resource);
  return isEmptied || losesAllHosts(live.hosts, hosts);
}

/** Returns collections that have only the names of the objects. */
function namesOf(objects: readonly LiveObject[]): Collections {
  return new Map(Array.from(Map.groupBy(objects, ({ kind }) => kind), ([kind, all]) => {
    const names = all.map(({ name }) => ({ name, version: "live", bytes: NO_BYTES }));
    return [kind, Collection.of(MCP_RESOURCE_TYPE_URL, names)];
  }));
}

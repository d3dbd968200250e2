/**
 * The merge can separate a stored entry from its TLS rule without any push of its source: the entry
 * takes over a host, or the rules of its shared host stop encrypting. This file has such an entry
 * judged again as a new one, and takes it out of the source's stored objects (its set) if it must
 * wait.
 */
import { type BlockedObject, keyOf, type ObjectName } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { hasTls, LACKS_TLS_ANNOTATION } from "../../core/safety/resolve/exposed_entries.ts";
import { RULE } from "../../core/safety/resolve/host_changes.ts";
import { decodeObject } from "../../core/snapshot/decode_object.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import type { AppliedPushes } from "./blocked_changes.ts";
import { withEmptiedEntries } from "./limit_set.ts";
import { LostEntries } from "./lost_entries.ts";
import { findPlaintextMembers, objectsForHosts } from "./plaintext_members.ts";
import type { SourceSet } from "./received.ts";
import type { SourceConflicts } from "./source_context.ts";
import { withoutObjects } from "./source_set.ts";

export interface HoldingSource {
  readonly state: () => AppliedPushes;
  readonly conflicts: () => SourceConflicts | undefined;
  /** Returns the state if these stored objects had just been sent. Changes nothing. */
  readonly judgeAnew: (objects: readonly ObjectName[]) => AppliedPushes;
  /** Adopts a state. `reduce` changes the served set first, so that the guard holds no loss. */
  readonly adopt: (state: AppliedPushes, reduce: (served: SourceSet) => SourceSet) => void;
}

interface Renewal extends AppliedPushes {
  /** The blocks of the objects that were judged anew. */
  readonly waiting: readonly BlockedObject[];
}

export class TlsHoldBack {
  readonly #source: HoldingSource;
  readonly #lost = new LostEntries();

  constructor(source: HoldingSource) {
    this.#source = source;
  }

  get hasLostEntries(): boolean {
    return !this.#lost.isEmpty;
  }

  /** Must get the source's objects that lose a conflict, whenever those may have changed. */
  noteLost(lost: readonly ObjectName[]): void {
    if (lost.length > 0 && this.#sendsTls) this.#lost.add(lost);
  }

  /** Holds back the entries that have just won their hosts. Returns whether any lacked its TLS. */
  takeovers(): boolean {
    const conflicts = this.#source.conflicts();
    const { collections } = this.#source.state().set;
    // The rules of an entry that does not join a host would act on that host's other sites.
    const objects = this.#lost.takeWinners(conflicts?.lost ?? []).flatMap((winner) => {
      const entry = collections.get(winner.kind)?.get(winner.name);
      const joins = entry !== undefined && conflicts?.joinedHosts?.(entry).length;
      return joins ? objectsForHosts(entry, collections) : winner;
    });
    const renewal = objects.length > 0 ? this.#renew(objects) : undefined;
    if (renewal === undefined || !awaitsTls(renewal)) return false;
    this.#adopt(renewal, []);
    return true;
  }

  /**
   * Holds back a served entry that may have lost the TLS of another source's rule. If no other source
   * has endpoints in it, it stays without its own, so that its host keeps an entry.
   */
  servedEntry(entry: Resource): void {
    const isEmptied = LACKS_TLS_ANNOTATION in decodeObject(SERVICE_ENTRY, entry).annotations;
    if (isEmptied || !this.#sendsTls) return;
    const { collections } = this.#source.state().set;
    const renewal = this.#renew(objectsForHosts(entry, collections));
    if (!awaitsTls(renewal)) return;
    const alone = renewal.waiting.filter(({ kind }) => kind === SERVICE_ENTRY)
      .flatMap(({ kind, name }) => collections.get(kind)?.get(name) ?? [])
      .filter((stored) => this.#source.conflicts()?.servesAlone?.(stored));
    this.#adopt(renewal, alone);
  }

  /**
   * Holds back the members that have gained TLS before the owner of their host. They are known to
   * lack it, although an edit that is blocked for another cause hides that from the judgement.
   */
  plaintextMembers(): void {
    const conflicts = this.#source.conflicts();
    if (conflicts === undefined) return;
    const { set, blocked } = this.#source.state();
    for (const entry of findPlaintextMembers(set.collections, blocked.rules, conflicts)) {
      this.#adopt(this.#renew(objectsForHosts(entry, this.#source.state().set.collections)), []);
    }
  }

  #renew(objects: readonly ObjectName[]): Renewal {
    const { set, blocked } = this.#source.judgeAnew(objects);
    const keys = new Set(objects.map(keyOf));
    return { set, blocked, waiting: blocked.objects.filter((one) => keys.has(keyOf(one))) };
  }

  #adopt({ set, blocked, waiting }: Renewal, emptied: readonly Resource[]): void {
    this.#source.adopt(
      { set: withEmptiedEntries(set, emptied), blocked },
      (served) => withEmptiedEntries(withoutObjects(served, waiting), emptied),
    );
  }

  get #sendsTls(): boolean {
    const { set, blocked } = this.#source.state();
    return [...set.collections.get(RULE) ?? [], ...blocked.rules].some(hasTls);
  }
}

function awaitsTls({ waiting }: Renewal): boolean {
  return waiting.some((one) => one.awaitsTls);
}

/** Decides to which targets one receiver may connect. It has no I/O or clock. */
import { type Blocks, keyOf } from "../../../base/model/blocks.ts";
import type {
  Permission,
  Permissions,
  RetainedTarget,
  TunnelTarget,
} from "../../../base/model/tunnel.ts";
import { NewestPrimaries } from "./newest_primaries.ts";

/** The time that proxies get to learn of a removal that the receiver has applied. Milliseconds. */
export const REMOVAL_GRACE = 30_000;

/** More than a site can have ports. Beyond it, the oldest removal takes effect unconfirmed. */
const MAX_REMOVALS = 65_536;

const NONE: ReadonlySet<string> = new Set();

interface Index {
  readonly permitted: Permissions;
  readonly formerPrimaries: ReadonlySet<TunnelTarget>;
}

interface Removal {
  /** The key of the object that had the target. */
  readonly object: string;
  /** If that object is gone, those that came with its removal. A stage may keep the target in one. */
  readonly successors: ReadonlySet<string>;
  readonly target: TunnelTarget;
  readonly permission: Permission;
  confirmedAt: number | undefined;
  /** The key of the object in which the receiver may keep the target, by its last report. */
  keptIn?: string | undefined;
}

/**
 * Permits the targets that the receiver is sent, and removed ones that it may still serve. A former
 * primary gets no such grace, because a pool that reconnected to it would stay there.
 */
export class PermittedTargets {
  #sent: ReadonlyMap<string, Permissions>;
  /** The value of `#sent` before the first view. */
  readonly #earlier: ReadonlyMap<string, Permissions>;
  readonly #removals = new Map<string, Removal>();
  /** The primaries that the edge has now. They are newer than `#sent` while the stream is down. */
  readonly #primaries: NewestPrimaries;
  /** Built at the first lookup after a change. */
  #index: Index | undefined;

  /** `earlier` are the targets of an earlier tunnel of the sink. They count as sent to the receiver. */
  constructor(earlier: readonly RetainedTarget[] = []) {
    const sent = new Map<string, Map<TunnelTarget, Permission>>();
    for (const { object, target, mayBeLocal } of earlier) {
      sent.set(object, (sent.get(object) ?? new Map()).set(target, { mayBeLocal }));
    }
    this.#sent = this.#earlier = sent;
    this.#primaries = new NewestPrimaries(sent);
  }

  /** The targets that are sent, and all removed ones that are still permitted. */
  get all(): RetainedTarget[] {
    const all: RetainedTarget[] = [];
    for (const [object, permissions] of this.#sent) {
      for (const [target, { mayBeLocal }] of permissions) all.push({ target, mayBeLocal, object });
    }
    for (const { target, permission: { mayBeLocal }, object, keptIn } of this.#removals.values()) {
      all.push({ target, mayBeLocal, object: keptIn ?? object });
    }
    return all;
  }

  /** The removed targets that the receiver reports to need. */
  get retained(): RetainedTarget[] {
    return [...this.#removals.values()].flatMap(({ target, permission, keptIn }) =>
      keptIn === undefined ? [] : { target, mayBeLocal: permission.mayBeLocal, object: keptIn }
    );
  }

  lookUp(target: TunnelTarget): Permission | undefined {
    this.#index ??= this.#buildIndex();
    return this.#index.permitted.get(target);
  }

  /** Whether a target has stopped being a service's primary, and no other service leads to it. */
  isFormerPrimary(target: TunnelTarget): boolean {
    this.#index ??= this.#buildIndex();
    return this.#index.formerPrimaries.has(target);
  }

  /** Takes the primaries from the edge's newest targets, whether or not those could be sent. */
  followPrimaries(newest: ReadonlyMap<string, Permissions>): void {
    if (this.#primaries.follow(newest)) this.#index = undefined;
  }

  /** Replaces the targets that the receiver is sent, by object key. The maps must not change. */
  send(sent: ReadonlyMap<string, Permissions>): void {
    if (sent === this.#sent) return;
    let added: ReadonlySet<string> | undefined;
    for (const [object, before] of this.#sent) {
      const after = sent.get(object);
      if (after === before) continue;
      const successors = after ? NONE : added ??= new Set(sent.keys()).difference(this.#sent);
      for (const [target, permission] of before) {
        if (after?.has(target)) continue;
        const keptIn = this.#sent === this.#earlier ? object : undefined;
        const removal = { object, successors, target, permission, confirmedAt: undefined, keptIn };
        this.#removals.set(`${object} ${target}`, removal);
      }
    }
    for (const [key, { object, target }] of this.#removals) {
      const isRestored = sent.get(object)?.has(target);
      if (isRestored || this.#removals.size > MAX_REMOVALS) this.#removals.delete(key);
    }
    this.#sent = sent;
    this.#primaries.follow(sent);
    this.#index = undefined;
  }

  /** Records that the receiver has accepted all that was sent, apart from these objects. */
  confirm(blocks: Blocks, now: number): void {
    const staged = new Set(blocks.listed.filter(({ code }) => code === "staged").map(keyOf));
    for (const removal of this.#removals.values()) {
      const { object, successors } = removal;
      // A verdict may follow the ACK.
      const mayBeBlocked = blocks.omitted > 0 || blocks.get(object) !== undefined;
      const [successor] = staged.intersection(successors);
      removal.keptIn = mayBeBlocked ? object : successor;
      removal.confirmedAt = removal.keptIn ? undefined : removal.confirmedAt ?? now;
    }
  }

  /** Forgets the removed targets whose grace has passed. */
  expire(now: number): void {
    for (const [key, { confirmedAt }] of this.#removals) {
      if (confirmedAt === undefined || now - confirmedAt < REMOVAL_GRACE) continue;
      this.#removals.delete(key);
      this.#index = undefined;
    }
    let removedFrom: ReadonlySet<string> | undefined;
    this.#primaries.retain((object) => {
      removedFrom ??= new Set(this.#removals.values().map((one) => one.object));
      return this.#sent.has(object) || removedFrom.has(object);
    });
  }

  #buildIndex(): Index {
    const permitted = new Map<TunnelTarget, Permission>();
    const replaced = new Set<TunnelTarget>();
    const add = (object: string, target: TunnelTarget, permission: Permission): void => {
      if (this.#hasOtherPrimary(object, permission)) replaced.add(target);
      else permitted.set(target, combine(permitted.get(target), permission));
    };
    for (const [object, permissions] of this.#sent) {
      for (const [target, permission] of permissions) add(object, target, permission);
    }
    for (const { object, target, permission } of this.#removals.values()) {
      add(object, target, permission);
    }
    return { permitted, formerPrimaries: replaced.difference(permitted) };
  }

  #hasOtherPrimary(object: string, { primary }: Permission): boolean {
    const newest = this.#primaries.of(object);
    return newest !== undefined && newest !== primary;
  }
}

/** A target counts as a primary only if it is one for every service that leads to it. */
function combine(known: Permission | undefined, added: Permission): Permission {
  if (known === undefined) return added;
  const mayBeLocal = known.mayBeLocal || added.mayBeLocal;
  const isPrimary = known.primary !== undefined && added.primary !== undefined;
  return isPrimary ? { mayBeLocal, primary: known.primary } : { mayBeLocal };
}

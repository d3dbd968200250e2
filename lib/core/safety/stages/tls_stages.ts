/**
 * istiod gets entries and rules at different times, so a proxy may combine either version of an
 * entry with either version of its DestinationRule. An edit that changes TLS has three stages:
 *
 * 1. The served rules also encrypt what the wanted ones do. New calls wait for one pause.
 * 2. The entries change, with the stages of their routes. The rules keep their old TLS too.
 * 3. One pause after the old calls have gone, the rules lose that TLS.
 *
 * If a port changes its backend together with its TLS, one of those pauses fails its calls. Such an
 * edit does not begin during a recovery, which would prolong that pause.
 *
 * This remembers when each pause began, and has no clock.
 */
import { SERVICE_ENTRY } from "../../snapshot/instances.ts";
import { findWrongCalls } from "../tls/wrong_calls.ts";
import { heldObjects } from "./held_objects.ts";
import {
  keyOfObject,
  type RelatedObjects,
  reusing,
  RULE,
  type StagedObject,
  versionOf,
} from "./objects.ts";
import type { RunningStage, StageOptions } from "./running_stage.ts";
import { callsBeyond, callsOf, entriesIn, type EntryCall } from "./tls_calls.ts";
import { isTlsRule, rulesIn, withTlsOf } from "./tls_rules.ts";

/** How much longer the TLS of a removed host or port may stay, in milliseconds. */
export const SPARE_TIME = 60_000;

/** TLS that proxies may not have yet. */
interface Gain {
  /** The rules that they do have. Undefined if another process has written the served ones. */
  readonly before: readonly StagedObject[] | undefined;
  /** When it was first served, or Infinity. */
  readonly servedAt: number;
}

/** TLS that is served but no longer wanted. */
interface Loss {
  /** The versions of the wanted rules. */
  readonly rules: string;
  /** The served calls that have had it from the start. New backends do not prolong the wait. */
  readonly calls: readonly EntryCall[];
  /** When the last unwanted call went, or Infinity. */
  readonly unusedAt: number;
  /** Whether any such call was served. */
  readonly endsCalls: boolean;
}

interface Memory {
  readonly gain?: Gain | undefined;
  readonly loss?: Loss | undefined;
  /** Set while the stages of routes have yet to learn of it. */
  readonly isResumed?: boolean | undefined;
  readonly failsCalls?: boolean | undefined;
  readonly objects?: readonly StagedObject[];
}

export type RouteStages = (
  group: RelatedObjects,
  options: StageOptions,
) => RunningStage | undefined;

export class TlsStages {
  readonly #byHost = new Map<string, Memory>();

  get hosts(): Iterable<string> {
    return this.#byHost.keys();
  }

  /** Has the contract of `Stager.next`. */
  next(
    group: RelatedObjects,
    options: StageOptions,
    routes: RouteStages,
  ): RunningStage | undefined {
    const { now, pause, recoversAt = -Infinity, mayRetain = () => true, withdrawn = [] } = options;
    const known = joined([...new Set(group.hosts.flatMap((one) => this.#byHost.get(one) ?? []))]);
    for (const host of group.hosts) this.#byHost.delete(host);
    // Both versions have the rules of wildcards here, because a host's own rule would hide them.
    const { wildcardRules = [] } = options;
    const wanted = [...group.wanted, ...wildcardRules];
    const served = [
      ...group.served.filter((one) => mayRetain(one)),
      ...withdrawn.filter(isTlsRule),
      ...wildcardRules,
    ];
    const outside = new Set(wildcardRules.map(keyOfObject));
    const ownOf = (all: readonly StagedObject[]) =>
      all.filter((one) => !outside.has(keyOfObject(one)));
    const isResumed = options.isResumed || known.isResumed;
    const ofRoutes = (objects: readonly StagedObject[]) =>
      routes({ ...group, wanted: ownOf(objects) }, { ...options, isResumed });
    if (pause === 0 || ![...served, ...wanted].some(isTlsRule)) return ofRoutes(wanted);

    const versions = { hosts: group.hosts, served, wanted };
    const endOf = (start: number): number => Math.max(start, recoversAt) + pause;
    const stageOf = (stage: RunningStage, memory: Memory): RunningStage => {
      const objects = reusing(ownOf(stage.objects), [...served, ...known.objects ?? []]);
      const kept = { ...memory, objects };
      for (const host of group.hosts) this.#byHost.set(host, kept);
      return { ...stage, objects, failsCalls: memory.failsCalls };
    };

    const recent = known.gain && endOf(known.gain.servedAt) > now ? known.gain : undefined;
    const written = { ...versions, wanted: wanted.filter((one) => !options.isSatisfied?.(one)) };
    const failsCalls = known.failsCalls || wouldFailCalls(written, options);
    if (failsCalls && !known.failsCalls && recoversAt > now) {
      const joining = wanted.filter((one) => options.isJoining?.(one));
      const objects = [...heldObjects(written, undefined, options), ...joining];
      return stageOf({ name: "postpone", objects, due: recoversAt }, { ...known, isResumed });
    }
    const gain = gainOf(written, recent, options);
    const settlesAt = gain && endOf(gain.servedAt);
    const held = gain && firstStageOf(written, gain, options);
    if (held !== undefined) {
      const stage = { name: "encrypt", objects: held, due: settlesAt!, isTlsNew: true } as const;
      return stageOf(stage, { gain, loss: known.loss, isResumed, failsCalls });
    }

    const union = withTlsOf(wanted, served, options);
    const loss = union === wanted ? undefined : lossOf(versions, known.loss, options);
    if (gain === undefined && loss === undefined) return ofRoutes(wanted);
    const drainsAt = loss ? endOf(loss.unusedAt) : -Infinity;
    const isSpare = drainsAt <= now;
    const maySpare = isSpare && options.ownsRules && loss?.endsCalls &&
      isUnnoticed(union, wanted, options);
    const endsAt = drainsAt + (maySpare ? SPARE_TIME : 0);
    const objects = endsAt > now ? union : wanted;
    const ofRoute = ofRoutes(objects);
    const stage = ofRoute ?? { name: isSpare ? "spare" : "release", objects, due: Infinity };
    const due = Math.min(stage.due, ...[settlesAt ?? now, endsAt].filter((time) => time > now));
    // The memory of a loss outlasts its pause, or that would start again until the rule is written.
    const memory = { gain, loss, failsCalls: failsCalls && stage.name !== "spare" };
    return stageOf({ ...stage, due, isTlsNew: gain !== undefined }, memory);
  }
}

/** An edit may connect groups that are in different stages. Their pauses then end together. */
function joined(all: readonly Memory[]): Memory {
  if (all.length < 2) return all[0] ?? {};
  const gains = all.flatMap(({ gain }) => gain ?? []);
  const gain = {
    before: gains.some(({ before }) => !before)
      ? undefined
      : gains.flatMap(({ before }) => before!),
    servedAt: Math.max(...gains.map(({ servedAt }) => servedAt)),
  };
  return {
    ...(gains.length > 0 && { gain }),
    isResumed: all.some((one) => one.isResumed),
    failsCalls: all.some((one) => one.failsCalls),
  };
}

/** Whether a call would get TLS that its backend does not expect, while both versions' TLS is served. */
function wouldFailCalls(group: RelatedObjects, options: StageOptions): boolean {
  const { served, wanted } = group;
  if (!served.some(({ kind }) => kind === SERVICE_ENTRY)) return false;
  const union = withTlsOf(wanted, served, options);
  if (union === wanted && withTlsOf(served, wanted, options) === served) return false;
  const before = { entries: entriesIn(served), rules: rulesIn(served) };
  const after = { entries: entriesIn(wanted), rules: rulesIn(wanted) };
  const entries = [...entriesIn(heldObjects(group, undefined, options)), ...after.entries];
  return findWrongCalls(before, { entries, rules: rulesIn(union) }, after, options.filters)
    .some(({ isNew, isPlaintext }) => isNew && !isPlaintext);
}

function gainOf(
  { served, wanted }: RelatedObjects,
  recent: Gain | undefined,
  { now, isResumed, filters }: StageOptions,
): Gain | undefined {
  const before = recent ? recent.before : served.filter(({ kind }) => kind === RULE);
  if (withTlsOf(served, wanted, { filters }) !== served) return { before, servedAt: Infinity };
  if (recent !== undefined) return { before, servedAt: Math.min(recent.servedAt, now) };
  return isResumed ? { before: undefined, servedAt: now } : undefined;
}

/**
 * Returns undefined if the wanted entries add no call that proxies might make in plaintext. With rules
 * of unknown age, a served port has had its stages, and so gets its new endpoints at once.
 */
function firstStageOf(
  group: RelatedObjects,
  { before }: Gain,
  options: StageOptions,
): readonly StagedObject[] | undefined {
  const { isJoining = () => false, isCreated = () => false, changesOwner, filters = [] } = options;
  const { served, wanted } = group;
  const by = rulesIn(wanted);
  const calls = callsOf(wanted.filter((one) => !isJoining(one) || isCreated(one)), filters, {
    by,
    notBy: rulesIn(before ?? []),
  });
  const detail = changesOwner ? "backend" : before ? "dialled" : "port";
  if (callsBeyond(calls, served, detail, filters).length === 0) return undefined;
  const held = heldObjects(group, { by, notBy: rulesIn(before ?? served) }, options);
  return withTlsOf([...held, ...wanted.filter(isJoining)], wanted, options);
}

function lossOf(
  { served, wanted }: RelatedObjects,
  known: Loss | undefined,
  { now, filters = [] }: StageOptions,
): Loss {
  const rules = wanted.filter(({ kind }) => kind === RULE).map(versionOf).sort().join();
  const running = known?.rules === rules ? known : undefined;
  const exposed = callsOf(served, filters, { by: rulesIn(served), notBy: rulesIn(wanted) });
  const earlier = running?.calls ?? exposed;
  const gone = new Set(callsBeyond(earlier, served, "backend", filters));
  const calls = earlier.filter((call) => !gone.has(call));
  const isUsed = callsBeyond(exposed, wanted, "port", filters).length > 0 ||
    callsBeyond(calls, wanted, "backend", filters).length > 0;
  const unusedAt = isUsed ? Infinity : Math.min(running?.unusedAt ?? now, now);
  return { rules, calls, unusedAt, endsCalls: isUsed || known?.endsCalls === true };
}

/** Whether the further TLS of `union` reaches no caller. A wildcard may reach those of other groups. */
function isUnnoticed(
  union: readonly StagedObject[],
  wanted: readonly StagedObject[],
  { filters = [] }: StageOptions,
): boolean {
  const known = new Set(wanted.map(versionOf));
  const further = rulesIn(union.filter((one) => !known.has(versionOf(one))));
  return !further.all.some(({ host }) => host.startsWith("*")) &&
    callsOf(wanted, filters, { by: rulesIn(union), notBy: rulesIn(wanted) }).length === 0;
}

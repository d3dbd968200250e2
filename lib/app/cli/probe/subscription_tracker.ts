/** Tracks which of the probe's subscriptions the server has answered. */
import { xdsTypeByUrl } from "../../../base/model/xds_type.ts";
import type { ProbedPush } from "./push.ts";
import type { NamesByType } from "./walk.ts";

/** A subscription to a type or collection. */
export interface ProbeSubscription {
  readonly typeUrl: string;
  /** The resource names. Empty means not subscribed yet, and absent means wildcard. */
  readonly names?: readonly string[];
}

/** The progress of all subscriptions. */
export interface ProbeProgress {
  /** Number of types requested so far. */
  readonly asked: number;
  /** Number of requested types that are complete. */
  readonly answered: number;
  /** Display labels of the types and resources that have no response yet. */
  readonly missing: readonly string[];
  /** Display labels of the named resources that the server reported as nonexistent. */
  readonly absent: readonly string[];
}

interface Entry {
  names: readonly string[] | undefined;
  answered: boolean;
  /** Whether the last push was NACKed. If so, the probe stops waiting for this type. */
  refused: boolean;
  readonly has: Set<string>;
  /** Names that the server reported as nonexistent. */
  readonly nonexistent: Set<string>;
}

/** Tracks the subscriptions of one stream. */
export class SubscriptionTracker {
  readonly #entries = new Map<string, Entry>();

  constructor(types: readonly ProbeSubscription[]) {
    for (const { typeUrl, names } of types) {
      const initial = { answered: false, refused: false, has: new Set<string>() };
      this.#entries.set(typeUrl, { names, ...initial, nonexistent: new Set() });
    }
  }

  /** Replaces the subscribed names of the given types. */
  setNames(wanted: NamesByType): void {
    for (const [typeUrl, names] of wanted) {
      const entry = this.#entries.get(typeUrl);
      if (entry !== undefined) entry.names = names;
    }
  }

  /** Records a push that was ACKed or NACKed. */
  record({ type, incremental, resources, removed }: ProbedPush, refused: boolean): void {
    const entry = this.#entries.get(type);
    if (entry === undefined) return;
    entry.answered = true;
    entry.refused = refused;
    if (refused || entry.names === undefined) return;
    const isFullState = !incremental && (xdsTypeByUrl(type)?.wildcard ?? true);
    if (isFullState) {
      entry.has.clear();
      entry.nonexistent.clear();
    }
    for (const { name } of resources) {
      entry.has.add(name);
      entry.nonexistent.delete(name);
    }
    const omitted = isFullState ? entry.names.filter((name) => !entry.has.has(name)) : [];
    for (const name of [...removed, ...omitted]) {
      entry.has.delete(name);
      entry.nonexistent.add(name);
    }
  }

  /** Returns the current progress. */
  progress(): ProbeProgress {
    let [asked, answered] = [0, 0];
    const missing: string[] = [];
    const absent: string[] = [];
    for (const [typeUrl, entry] of this.#entries) {
      if (entry.names?.length === 0) continue;
      asked++;
      const label = labelOf(typeUrl);
      const outstanding = outstandingNames(entry);
      if (outstanding === undefined) missing.push(label);
      else {
        for (const name of outstanding) {
          (entry.nonexistent.has(name) ? absent : missing).push(`${label} ${name}`);
        }
        if (outstanding.length === 0) answered++;
      }
    }
    return { asked, answered, missing, absent };
  }
}

/** Returns the names not yet received, or undefined for an unanswered wildcard subscription. */
function outstandingNames({ names, answered, refused, has }: Entry): readonly string[] | undefined {
  if (names === undefined) return answered ? [] : undefined;
  return refused ? [] : names.filter((name) => !has.has(name));
}

function labelOf(typeUrl: string): string {
  return xdsTypeByUrl(typeUrl)?.shortName ?? typeUrl;
}

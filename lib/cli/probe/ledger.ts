/**
 * Tracks which of the probe's subscriptions the server has answered.
 *
 * @module
 */
import { xdsTypeByUrl } from "../../model/xds_type.ts";
import type { ProbedPush } from "./push.ts";
import type { Wanted } from "./walk.ts";

/** A subscription to a type or collection. */
export interface Asked {
  readonly typeUrl: string;
  /** The resource names. Empty means not subscribed yet, and absent means wildcard. */
  readonly names?: readonly string[];
}

/** The progress of all subscriptions. */
export interface Standing {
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
  readonly gone: Set<string>;
}

/** Tracks the subscriptions of one stream. */
export class ProbeLedger {
  readonly #entries = new Map<string, Entry>();

  constructor(types: readonly Asked[]) {
    for (const { typeUrl, names } of types) {
      const nothing = { answered: false, refused: false, has: new Set<string>() };
      this.#entries.set(typeUrl, { names, ...nothing, gone: new Set() });
    }
  }

  /** Replaces the subscribed names of the given types. */
  rename(wanted: Wanted): void {
    for (const [typeUrl, names] of wanted) {
      const entry = this.#entries.get(typeUrl);
      if (entry !== undefined) entry.names = names;
    }
  }

  /** Records a push that was ACKed or NACKed. */
  take({ type, incremental, resources, removed }: ProbedPush, refused: boolean): void {
    const entry = this.#entries.get(type);
    if (entry === undefined) return;
    entry.answered = true;
    entry.refused = refused;
    if (refused || entry.names === undefined) return;
    const whole = !incremental && (xdsTypeByUrl(type)?.wildcard ?? true);
    if (whole) {
      entry.has.clear();
      entry.gone.clear();
    }
    for (const { name } of resources) {
      entry.has.add(name);
      entry.gone.delete(name);
    }
    const silent = whole ? entry.names.filter((name) => !entry.has.has(name)) : [];
    for (const name of [...removed, ...silent]) {
      entry.has.delete(name);
      entry.gone.add(name);
    }
  }

  /** Returns the current progress. */
  standing(): Standing {
    let [asked, answered] = [0, 0];
    const missing: string[] = [];
    const absent: string[] = [];
    for (const [typeUrl, entry] of this.#entries) {
      if (entry.names?.length === 0) continue;
      asked++;
      const label = labelOf(typeUrl);
      const lacking = lackingOf(entry);
      if (lacking === undefined) missing.push(label);
      else {
        for (const name of lacking) {
          (entry.gone.has(name) ? absent : missing).push(`${label} ${name}`);
        }
        if (lacking.length === 0) answered++;
      }
    }
    return { asked, answered, missing, absent };
  }
}

/** Returns the names not yet received, or undefined for an unanswered wildcard subscription. */
function lackingOf({ names, answered, refused, has }: Entry): readonly string[] | undefined {
  if (names === undefined) return answered ? [] : undefined;
  return refused ? [] : names.filter((name) => !has.has(name));
}

function labelOf(typeUrl: string): string {
  return xdsTypeByUrl(typeUrl)?.shortName ?? typeUrl;
}

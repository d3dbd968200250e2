/**
 * The guard adds up the deletions of about a minute, during which a source may reconnect to another
 * replica. This keeps that count in a form that can be stored in the source's Lease. No I/O.
 *
 * Losses are counted against baselines: the source's objects before a loss. To fit in a Lease, a
 * baseline has only the size of each kind, and hashes of the first lost objects. A further loss
 * counts only if it leaves the kind smaller.
 */
import * as z from "zod";
import { GUARD_MIN_RESOURCES, sharesBaseline, type Tally } from "../../../core/safety/guard.ts";
import { LOSS_WINDOW } from "../../../core/safety/loss.ts";
import { contentHash } from "../../../base/wire/hash.ts";
import type { LiveObject } from "../live/objects.ts";
import type { PlanLosses } from "./plan_losses.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";

/** Together these keep the stored text below 40 KB. */
const MAX_BASELINES = 8;
const MAX_NAMED = 200;
const HASH_LENGTH = 8;

/** The API server reports its times in whole seconds. */
const TIME_RESOLUTION = 1000;

const baselineSchema = z.object({
  firstLoss: z.number(),
  lastLoss: z.number(),
  /** `lost` maps the hash of a name to that of the object's state before its loss. */
  kinds: z.array(
    z.object({ kind: z.string(), of: z.number(), lost: z.record(z.string(), z.string()) }),
  ),
});

type Baseline = z.infer<typeof baselineSchema>;

/** The guarded objects of a plan. */
export interface LossStep {
  readonly kept: readonly LiveObject[];
  readonly lost: readonly LiveObject[];
  readonly states: Pick<PlanLosses, "stateOf">;
}

export class RecentLosses {
  /** Whether the stored text was unreadable, so that a new window begins. */
  readonly wasDamaged: boolean;
  readonly #serverTime: () => number;
  readonly #inherited: ReadonlySet<Baseline>;
  #baselines: Baseline[];

  /** `serverTime` is the only clock that replicas share. */
  constructor(stored: string | undefined, serverTime: () => number) {
    this.#serverTime = serverTime;
    const baselines = parseBaselines(stored);
    this.wasDamaged = baselines === undefined;
    this.#baselines = baselines ?? [];
    this.#inherited = new Set(this.#baselines);
  }

  get stored(): string | undefined {
    return this.#baselines.length === 0 ? undefined : JSON.stringify(this.#baselines);
  }

  clear(): void {
    this.#baselines = [];
  }

  expire(): void {
    const now = this.#serverTime();
    this.#baselines = this.#baselines
      .filter(({ lastLoss }) => Math.abs(now - lastLoss) < LOSS_WINDOW);
  }

  /** Returns the total losses after the step, for each baseline of an earlier connection. */
  totalsAfter(step: LossStep): Tally[][] {
    const baselines = this.#baselines.filter((one) => this.#inherited.has(one));
    if (baselines.length === 0) return [];
    const keptByKind = Map.groupBy(step.kept, ({ kind }) => kind);
    const present = new Set(
      step.kept.map((one) => `${nameHash(one)} ${stateHash(one, step, "after")}`),
    );
    return baselines.map((baseline) =>
      withLosses(baseline, step, Infinity).map(({ kind, of, lost }) => {
        const missing = Object.entries(lost).filter((hashes) => !present.has(hashes.join(" ")));
        // A kind that this connection has not sent yet may not have been read from the cluster.
        const isRead = keptByKind.has(kind) || step.lost.some((one) => one.kind === kind);
        const shrinkage = isRead ? of - (keptByKind.get(kind)?.length ?? 0) : 0;
        return { kind, of, removed: Math.max(missing.length, shrinkage) };
      })
    );
  }

  /** Adds a step that has passed. */
  record(step: LossStep): void {
    if (step.lost.length === 0) return;
    const now = Math.round(this.#serverTime());
    const before = [...step.kept, ...step.lost];
    const last = this.#baselines.at(-1);
    const isFull = this.#baselines.length >= MAX_BASELINES;
    if (last && (isFull || sharesBaseline(now - last.firstLoss, sizeOf(last), before.length))) {
      last.lastLoss = now;
    } else if (before.length >= GUARD_MIN_RESOURCES) {
      const byKind = Map.groupBy(before, ({ kind }) => kind);
      const kinds = Array.from(byKind, ([kind, { length }]) => ({ kind, of: length, lost: {} }));
      this.#baselines.push({ firstLoss: now, lastLoss: now, kinds });
    }
    for (const baseline of this.#baselines) baseline.kinds = withLosses(baseline, step, MAX_NAMED);
  }
}

function parseBaselines(stored = "[]"): Baseline[] | undefined {
  try {
    return z.array(baselineSchema).max(MAX_BASELINES).parse(JSON.parse(stored));
  } catch {
    return undefined;
  }
}

/** Objects that are newer than the baseline are not among its losses. */
function withLosses(baseline: Baseline, step: LossStep, maxNamed: number): Baseline["kinds"] {
  const kinds = structuredClone(baseline.kinds);
  const named = kinds.reduce((sum, { lost }) => sum + Object.keys(lost).length, 0);
  const isNewer = ({ createdAt }: LiveObject): boolean =>
    Date.parse(createdAt) > baseline.firstLoss + TIME_RESOLUTION;
  const members = step.lost.filter((one) => !isNewer(one));
  for (const one of members.slice(0, Math.max(0, maxNamed - named))) {
    const lost = kinds.find(({ kind }) => kind === one.kind)?.lost;
    if (lost !== undefined) lost[nameHash(one)] ??= stateHash(one, step, "before");
  }
  return kinds;
}

function sizeOf({ kinds }: Baseline): number {
  return kinds.reduce((sum, { of }) => sum + of, 0);
}

function nameHash({ kind, name }: LiveObject): string {
  return contentHash([kind, name]).slice(0, HASH_LENGTH);
}

/** A lost service is back once it has its first host again, and endpoints if it had any. */
function stateHash(live: LiveObject, { states }: LossStep, side: "before" | "after"): string {
  if (live.kind !== SERVICE_ENTRY) return "";
  const { hosts, hasEndpoints, isOutOfService } = states.stateOf(live, side);
  return contentHash([`${hosts[0]} ${hasEndpoints || isOutOfService}`]).slice(0, HASH_LENGTH);
}

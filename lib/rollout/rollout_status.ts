/**
 * How a rollout stands, for people: each wave, the pin, and what they should see to.
 *
 * @module
 */
import { DEFAULT_WAVES } from "../model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Member } from "./member.ts";
import type { Pin, Plan } from "./plan.ts";
import type { Alert } from "../publish/publishing.ts";
import type { SaverStatus } from "../store/saver.ts";
import type { Phase, Stop, Wave } from "./wave.ts";

/** A wave that has waited this long for answers is an alert. Milliseconds. */
export const STALLED_AFTER = 60_000;

/** Names listed of peers and of resources. */
const SHOWN = 20;

/** How one wave stands. */
export interface WaveStatus {
  readonly wave: number;
  readonly phase: Phase;
  /** Id of what its peers are served. */
  readonly snapshot: string;
  /** Id of what the next wave gets. */
  readonly passed: string;
  readonly streams: number;
  /** The first few peers whose answer is missing. */
  readonly waitingFor: readonly string[];
  /** Milliseconds, while it is holding. */
  readonly holdLeftMs?: number;
  /** What is kept from later waves: how much, and the first few by name. */
  readonly parked?: Stop & {
    readonly count: number;
    readonly resources: readonly string[];
    readonly rolledBack: boolean;
  };
}

/** How a rollout stands. */
export interface RolloutStatus {
  readonly pin?: Pin<string>;
  readonly waves: readonly WaveStatus[];
  readonly alerts: readonly Alert[];
}

/** What is known besides the plan. */
export interface RolloutFacts {
  readonly newest: Snapshot;
  readonly members: readonly Member[];
  readonly save: SaverStatus;
  /** That the stored state could not be read. */
  readonly lost: Alert | undefined;
  readonly now: number;
}

/** Puts the status together, and remembers since when what it finds has been so. */
export class RolloutReport {
  #seen = new Map<string, number>();

  /** The status now. */
  of(plan: Plan, facts: RolloutFacts): RolloutStatus {
    const { now } = facts;
    const before = this.#seen;
    this.#seen = new Map();
    const since = (what: string) => {
      this.#seen.set(what, before.get(what) ?? now);
      return this.#seen.get(what)!;
    };
    const byWave = Map.groupBy(facts.members, ({ wave }) => wave);
    const waves = plan.waves.map((one) => describe(one, byWave.get(one.number) ?? [], facts));
    const pin = plan.pinned && { ...plan.pinned, snapshot: plan.pinned.snapshot.id };
    const alerts = [
      ...generalAlerts(pin, facts),
      ...waves.flatMap((one) => [...waveAlerts(one, byWave.get(one.wave) ?? [], { since, now })]),
    ];
    return { ...(pin && { pin }), waves, alerts };
  }
}

function describe(wave: Wave, members: readonly Member[], facts: RolloutFacts): WaveStatus {
  const { phase, stop, trial } = wave;
  const { waves: { hold } = DEFAULT_WAVES, rollback } = facts.newest.settings.push;
  const labels = stop === undefined ? [] : wave.parked.labels();
  const resources = labels.slice(0, SHOWN);
  return {
    wave: wave.number,
    phase,
    snapshot: wave.target.id,
    passed: wave.passed.id,
    streams: members.length,
    waitingFor: wave.awaited.slice(0, SHOWN).map(({ name }) => name),
    ...(phase === "holding" &&
      { holdLeftMs: Math.max(0, Math.round(trial!.answeredAt! + hold - facts.now)) }),
    ...(stop &&
      { parked: { ...stop, count: labels.length, resources, rolledBack: rollback === "auto" } }),
  };
}

function* generalAlerts(
  pin: Pin<string> | undefined,
  { lost, save: { failing } }: RolloutFacts,
): Iterable<Alert> {
  if (lost !== undefined) yield lost;
  if (failing !== undefined) {
    const message = `${failing.message}; a restart would resume where it was saved last`;
    yield { kind: "rolloutUnsaved", since: failing.since, message };
  }
  if (pin !== undefined) {
    const message = `${pin.snapshot} is pinned: no change reaches a peer until ` +
      "`pinnace snapshots unpin`";
    yield { kind: "pinned", subject: pin.snapshot, since: pin.since, message };
  }
}

function* waveAlerts(
  { wave, phase, parked, waitingFor, passed }: WaveStatus,
  members: readonly Member[],
  { since, now }: { readonly since: (what: string) => number; readonly now: number },
): Iterable<Alert> {
  const subject = `wave ${wave}`;
  const promote = `pinnace snapshots promote --wave ${wave}`;
  const refusing = members.filter(({ refusal }) => refusal !== undefined);
  if (parked !== undefined) {
    const message = `${parked.peer} of ${subject} refused a change: ${parked.message}; ` +
      `${parked.rolledBack ? "rolled back" : "parked"}: ${some(parked.resources, parked.count)}; ` +
      `correct or undo it, or run: ${promote} --force`;
    yield { kind: "waveStopped", subject, since: parked.since, message };
  } else if (refusing.length > 0) {
    const message = `refused by ${some(refusing.map(({ name }) => name))}: ` +
      refusing[0]!.refusal!.message;
    yield { kind: "refused", subject, since: since(`refused ${wave}`), message };
  }
  if (phase === "manual") {
    const message = `${subject} has accepted a change; to let it go on, run: ${promote}`;
    yield { kind: "waveWaiting", subject, since: since(`manual ${wave}`), message };
  }
  if (phase !== "pushing") return;
  const begun = since(`pushing ${wave} ${passed}`);
  if (now - begun < STALLED_AFTER) return;
  const message = `${subject} waits for ${some(waitingFor)}; to go on without, run: ` +
    `${promote} --force`;
  yield { kind: "waveStalled", subject, since: begun, message };
}

/** The first three names, and how many more of `count` there are. */
export function some(names: readonly string[], count = names.length): string {
  return names.slice(0, 3).join(", ") + (count > 3 ? ` and ${count - 3} more` : "");
}

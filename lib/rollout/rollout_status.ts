/**
 * Reports the status of a rollout: its waves, pin and alerts.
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

/** Milliseconds that a wave can wait for responses before it raises an alert. */
export const STALLED_AFTER = 60_000;

/** Maximum peer or resource names in a list. */
const SHOWN = 20;

export interface WaveStatus {
  readonly wave: number;
  readonly phase: Phase;
  /** ID of the snapshot served to this wave. */
  readonly snapshot: string;
  /** ID of the snapshot passed to the next wave. */
  readonly passed: string;
  readonly streams: number;
  /** The first few peers that have not responded yet. */
  readonly waitingFor: readonly string[];
  /** Remaining hold time. Set only in the `holding` phase. */
  readonly holdLeftMs?: number;
  /** The rejected change that later waves do not receive. `resources` lists the first few names. */
  readonly parked?: Stop & {
    readonly count: number;
    readonly resources: readonly string[];
    readonly rolledBack: boolean;
  };
}

export interface RolloutStatus {
  readonly pin?: Pin<string>;
  readonly waves: readonly WaveStatus[];
  readonly alerts: readonly Alert[];
}

/** The inputs to the status other than the plan. */
export interface RolloutFacts {
  readonly newest: Snapshot;
  readonly members: readonly Member[];
  readonly save: SaverStatus;
  /** Set if the stored state could not be read. */
  readonly lost: Alert | undefined;
  readonly now: number;
}

/** Builds the status and tracks when each alert condition began. */
export class RolloutReport {
  #seen = new Map<string, number>();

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
    const message = `${failing.message}; a restart would resume from the last saved state`;
    yield { kind: "rolloutUnsaved", since: failing.since, message };
  }
  if (pin !== undefined) {
    const message = `${pin.snapshot} is pinned; peers receive no changes until you run ` +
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
    const message = `${parked.peer} in ${subject} rejected a change: ${parked.message}; ` +
      `${parked.rolledBack ? "rolled back" : "parked"}: ${some(parked.resources, parked.count)}; ` +
      `fix or revert the change, or run: ${promote} --force`;
    yield { kind: "waveStopped", subject, since: parked.since, message };
  } else if (refusing.length > 0) {
    const message = `rejected by ${some(refusing.map(({ name }) => name))}: ` +
      refusing[0]!.refusal!.message;
    yield { kind: "refused", subject, since: since(`refused ${wave}`), message };
  }
  if (phase === "manual") {
    const message = `${subject} has accepted a change; to promote it, run: ${promote}`;
    yield { kind: "waveWaiting", subject, since: since(`manual ${wave}`), message };
  }
  if (phase !== "pushing") return;
  const begun = since(`pushing ${wave} ${passed}`);
  if (now - begun < STALLED_AFTER) return;
  const message = `${subject} is waiting for ${some(waitingFor)}; to promote anyway, run: ` +
    `${promote} --force`;
  yield { kind: "waveStalled", subject, since: begun, message };
}

/** Formats the first three names, followed by "and N more" if `count` is larger. */
export function some(names: readonly string[], count = names.length): string {
  return names.slice(0, 3).join(", ") + (count > 3 ? ` and ${count - 3} more` : "");
}

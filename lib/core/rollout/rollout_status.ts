/** Reports the status of a rollout: its waves, pin and alerts. */
import type { Suggest } from "../../base/util/shell.ts";
import { DEFAULT_WAVES } from "../../base/model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import { type Member, refusalOf } from "./member.ts";
import type { Pin, RolloutPlan } from "./plan.ts";
import type { SaverStatus } from "../store/saver.ts";
import type { Phase, StopReason, Wave } from "./wave.ts";
import type { Alert } from "../../base/model/alerts.ts";
import { waveSubject } from "../../base/model/wire_phrases.ts";

/** Milliseconds that a wave can wait for responses before it raises an alert. */
export const STALLED_AFTER = 60_000;

/** Maximum peer or resource names in a list. */
const MAX_LISTED = 20;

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
  readonly parked?: StopReason & {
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
export interface RolloutStatusInput {
  readonly newest: Snapshot;
  readonly members: readonly Member[];
  readonly save: SaverStatus;
  /** Set if the stored state could not be read. */
  readonly lost: { readonly since: number; readonly reason: string } | undefined;
  readonly suggest: Suggest;
  readonly now: number;
}

/** Builds the status and tracks when each alert condition began. */
export class RolloutReporter {
  #firstSeenAt = new Map<string, number>();

  of(plan: RolloutPlan, input: RolloutStatusInput): RolloutStatus {
    const { now, suggest } = input;
    const before = this.#firstSeenAt;
    this.#firstSeenAt = new Map();
    const since = (key: string) => {
      this.#firstSeenAt.set(key, before.get(key) ?? now);
      return this.#firstSeenAt.get(key)!;
    };
    const byWave = Map.groupBy(input.members, ({ wave }) => wave);
    const waves = plan.waves.map((one) => describeWave(one, byWave.get(one.number) ?? [], input));
    const pin = plan.pinned && { ...plan.pinned, snapshot: plan.pinned.snapshot.id };
    const alerts = [
      ...generalAlerts(pin, input),
      ...waves.flatMap((one, at) => {
        const context = { since, now, suggest, awaited: plan.waves[at]!.awaited };
        return [...waveAlerts(one, byWave.get(one.wave) ?? [], context)];
      }),
    ];
    return { ...(pin && { pin }), waves, alerts };
  }
}

function describeWave(
  wave: Wave,
  members: readonly Member[],
  input: RolloutStatusInput,
): WaveStatus {
  const { phase, stop, trial } = wave;
  const { waves: { hold } = DEFAULT_WAVES, rollback } = input.newest.settings.push;
  const labels = stop === undefined ? [] : wave.parked.labels();
  const resources = labels.slice(0, MAX_LISTED);
  return {
    wave: wave.number,
    phase,
    snapshot: wave.target.id,
    passed: wave.passed.id,
    streams: members.length,
    waitingFor: wave.awaited.slice(0, MAX_LISTED).map(({ name }) => name),
    ...(phase === "holding" &&
      { holdLeftMs: Math.max(0, Math.round(trial!.answeredAt! + hold - input.now)) }),
    ...(stop &&
      { parked: { ...stop, count: labels.length, resources, rolledBack: rollback === "auto" } }),
  };
}

function* generalAlerts(
  pin: Pin<string> | undefined,
  { lost, save: { failing }, suggest }: RolloutStatusInput,
): Iterable<Alert> {
  if (lost !== undefined) {
    const message = `cannot resume the rollout (${lost.reason}): every wave was given the newest ` +
      "snapshot and nothing is pinned; to roll back, pin one of the snapshots in " +
      `\`${suggest("snapshots", "list")}\``;
    yield { kind: "rolloutLost", since: lost.since, message };
  }
  if (failing !== undefined) {
    const message = `${failing.message}; a restart would resume from the last saved state`;
    yield { kind: "rolloutUnsaved", since: failing.since, message };
  }
  if (pin !== undefined) {
    const message =
      `${pin.snapshot} is pinned; peers receive no configuration changes until you run ` +
      `\`${suggest("snapshots", "unpin")}\``;
    yield { kind: "pinned", subject: pin.snapshot, since: pin.since, message };
  }
}

function* waveAlerts(
  { wave, phase, parked, waitingFor, passed }: WaveStatus,
  members: readonly Member[],
  { since, now, suggest, awaited }: Pick<RolloutStatusInput, "now" | "suggest"> & {
    readonly since: (key: string) => number;
    readonly awaited: readonly Member[];
  },
): Iterable<Alert> {
  const subject = waveSubject(wave);
  const promote = (...flags: string[]) =>
    suggest("snapshots", "promote", "--wave", String(wave), ...flags);
  const rejecting = members.filter((member) => refusalOf(member) !== undefined);
  if (parked !== undefined) {
    const message = `${parked.peer} in ${subject} rejected a change: ${parked.message}; ` +
      `${parked.rolledBack ? "rolled back" : "parked"}: ${
        summarizeNames(parked.resources, parked.count)
      }; ` +
      `fix or revert the change, or run: ${promote("--force")}`;
    yield { kind: "waveStopped", subject, since: parked.since, message };
  } else if (rejecting.length > 0) {
    const message = `rejected by ${summarizeNames(rejecting.map(({ name }) => name))}: ` +
      refusalOf(rejecting[0]!);
    yield { kind: "refused", subject, since: since(`refused ${wave}`), message };
  }
  if (phase === "manual") {
    const message = `a change in ${subject} is waiting for promotion; run: ${promote()}`;
    yield { kind: "waveWaiting", subject, since: since(`manual ${wave}`), message };
  }
  const isStaging = awaited.length > 0 && awaited.every(({ blocks }) => blocks?.isOnlyStaged);
  if (phase !== "pushing" || isStaging) return;
  const startedAt = since(`pushing ${wave} ${passed}`);
  if (now - startedAt < STALLED_AFTER) return;
  const message =
    `${subject} is waiting for ${summarizeNames(waitingFor)}; to promote anyway, run: ` +
    promote("--force");
  yield { kind: "waveStalled", subject, since: startedAt, message };
}

/** Formats the first three names, followed by "and N more" if `count` is larger. */
export function summarizeNames(names: readonly string[], count = names.length): string {
  return names.slice(0, 3).join(", ") + (count > 3 ? ` and ${count - 3} more` : "");
}

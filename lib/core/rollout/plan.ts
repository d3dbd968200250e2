/**
 * The rollout plan: a pipeline of waves. The first wave receives the published or pinned snapshot,
 * and each later wave receives what the previous one passed. The plan does no I/O; callers supply
 * the members and the time in milliseconds.
 */
import { plainCommand, type Suggest } from "../../base/util/shell.ts";
import type { ActionOutcome } from "../publish/types.ts";
import { DEFAULT_WAVES, type Settings } from "../../base/model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Member } from "./member.ts";
import { Wave, type WavePolicy, type WaveState } from "./wave.ts";

/** A snapshot that is served instead of the published one. `S` is a snapshot or its ID. */
export interface Pin<S = Snapshot> {
  readonly snapshot: S;
  /** In milliseconds since the epoch. */
  readonly since: number;
}

/** The state needed to resume a rollout after a restart. */
export interface RolloutState<S = Snapshot> {
  readonly pin?: Pin<S> | undefined;
  /** In wave order. Empty if the rollout is not staged. */
  readonly waves: readonly WaveState<S>[];
}

/** Selects the change to promote. */
export interface Promotion {
  /** The wave to promote from. Default: the first wave with a pending change. */
  readonly wave?: number | undefined;
  /** A snapshot ID prefix, so that only the snapshot the operator reviewed is promoted. */
  readonly id?: string | undefined;
  /** Promotes the change even if members have rejected it or have not responded. */
  readonly force?: boolean | undefined;
}

/** Decides which snapshot each wave is served. */
export class RolloutPlan {
  #newest: Snapshot;
  #pin: Pin | undefined;
  #waves: readonly Wave[];
  /** While true, every wave follows the newest or pinned snapshot and no wave state is stored. */
  bypassed = false;

  /**
   * A wave with no stored state starts with the snapshot that the previous wave passed. The first
   * wave starts with `newest`.
   */
  constructor(newest: Snapshot, stored: RolloutState, now: number) {
    this.#newest = newest;
    this.#pin = stored.pin;
    this.#waves = stored.waves.map((state) => new Wave(state, this.#policy(false), now));
    this.update(newest, now);
  }

  /** The waves in order. Wave 1 always exists. */
  get waves(): readonly Wave[] {
    return this.#waves;
  }

  get pinned(): Pin | undefined {
    return this.#pin;
  }

  /** Whether peer responses affect the rollout. If not, no wave state is tracked or stored. */
  get isStaged(): boolean {
    if (this.bypassed) return false;
    return this.#waves.length > 1 || this.#newest.settings.push.rollback === "auto";
  }

  /** The state to persist. */
  get state(): RolloutState {
    return { pin: this.#pin, waves: this.isStaged ? this.#waves.map(({ state }) => state) : [] };
  }

  /** Applies a published snapshot, whose settings define the waves. */
  update(newest: Snapshot, now: number): void {
    this.#newest = newest;
    const known = new Map(this.#waves.map((wave) => [wave.number, wave]));
    // A renumbered wave must not receive changes that had not reached it under its old number.
    let passed = this.#pin?.snapshot ?? newest;
    this.#waves = waveNumbers(newest.settings).map((wave) => {
      passed = this.#waves.findLast(({ number }) => number < wave)?.passed ?? passed;
      return known.get(wave) ??
        new Wave({ wave, members: 0, passed, acked: passed }, this.#policy(false), now);
    });
    this.#propagate(now);
  }

  /** Handles a NACK immediately, because the peer may disconnect before the next poll. */
  handleNack(member: Member, now: number): void {
    const wave = this.#waves.find(({ number }) => number === member.wave);
    wave?.parkBlocked(member, now);
    wave?.handleNack(member, now);
  }

  /** Evaluates all members and advances the changes that are ready. */
  evaluate(members: readonly Member[], now: number, isChecking = false): void {
    const byWave = Map.groupBy(members, ({ wave }) => wave);
    for (const wave of this.#waves) wave.evaluate(byWave.get(wave.number) ?? [], now, isChecking);
    this.#propagate(now);
  }

  /** Serves `snapshot` to every wave immediately, until {@link unpin} is called. */
  pin(snapshot: Snapshot, now: number, suggest: Suggest = plainCommand): ActionOutcome {
    this.#pin = { snapshot, since: now };
    for (const wave of this.#waves) wave.settle(now, snapshot);
    return success(
      `${snapshot.id} is pinned for every peer until you run \`${suggest("snapshots", "unpin")}\``,
    );
  }

  /** Removes the pin and rolls out the newest snapshot wave by wave. */
  unpin(now: number): ActionOutcome {
    if (this.#pin === undefined) return failure("no snapshot is pinned");
    const { id } = this.#pin.snapshot;
    this.#pin = undefined;
    this.#propagate(now);
    return success(`unpinned ${id}; rolling out ${this.#newest.id}`);
  }

  /** Passes a wave's pending change to the next wave immediately. */
  promote({ wave: number, id = "", force = false }: Promotion, now: number): ActionOutcome {
    if (this.#pin !== undefined) {
      return failure(`${this.#pin.snapshot.id} is pinned; unpin it first`);
    }
    const promotable = (wave: Wave) =>
      (force ? wave.state.stop?.input : undefined) ?? wave.candidate;
    const busy = this.#waves.filter(({ phase }) => phase !== "settled");
    const matching = busy.filter((wave) =>
      (number ?? wave.number) === wave.number &&
      (promotable(wave).id.startsWith(id) || wave.isServed(id))
    );
    const wave = matching.find(({ trial }) => force || trial !== undefined) ?? matching[0];
    if (wave === undefined) {
      const pending = busy.map((one) => `${promotable(one).id} in wave ${one.number}`).join(", ");
      return failure(
        pending === "" ? "nothing to promote" : `no matching change; pending: ${pending}`,
      );
    }
    const blocker = force ? undefined : promotionBlocker(wave);
    if (blocker !== undefined) return failure(`${blocker}; use --force to promote it anyway`);
    if (force) wave.settle(now);
    else wave.promote(now);
    this.#propagate(now);
    const next = this.#waves[this.#waves.indexOf(wave) + 1];
    const suffix = next === undefined ? ", the last wave" : ` and advances to wave ${next.number}`;
    return success(`${wave.passed.id} has passed wave ${wave.number}${suffix}`);
  }

  #propagate(now: number): void {
    let input = this.#pin?.snapshot ?? this.#newest;
    for (const wave of this.#waves) {
      if (this.isStaged) wave.update(input, this.#policy(wave === this.#waves.at(-1)), now);
      else wave.settle(now, input);
      input = wave.passed;
    }
  }

  /** Returns a wave's policy. The last wave has no hold because it has no later wave to protect. */
  #policy(isLast: boolean): WavePolicy {
    const { waves = DEFAULT_WAVES, rollback } = this.#newest.settings.push;
    return { ...(isLast ? { advance: "auto", hold: 0 } : waves), rollback: rollback === "auto" };
  }
}

function promotionBlocker({ number, phase, stop, isAcked, awaited }: Wave): string | undefined {
  if (phase === "stopped") {
    return `${stop!.peer} in wave ${number} rejected the change: ${stop!.message}`;
  }
  if (phase === "returning") {
    return `peers in wave ${number} have not reconnected since the restart`;
  }
  if (isAcked) return undefined;
  return `${awaited[0]?.name ?? "a peer"} in wave ${number} has not accepted the change yet`;
}

function waveNumbers({ peers, sinks }: Settings): number[] {
  const named = [...peers, ...sinks].map(({ wave = 1 }) => wave);
  return [...new Set([1, ...named])].sort((a, b) => a - b);
}

const success = (message: string): ActionOutcome => ({ ok: true, message });
const failure = (message: string): ActionOutcome => ({ ok: false, message });

/**
 * The plan: all waves in a row, each fed by the one before it, the first by what is published or pinned.
 * Pure: members and the time, in milliseconds, are handed in.
 *
 * @module
 */
import type { Outcome } from "../publish/publishing.ts";
import { DEFAULT_WAVES, type Settings } from "../model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Member } from "./member.ts";
import { Wave, type WavePolicy, type WaveState } from "./wave.ts";

/** A snapshot that is served whatever is published; `S` is a snapshot, or its id. */
export interface Pin<S = Snapshot> {
  readonly snapshot: S;
  /** Milliseconds since the epoch. */
  readonly since: number;
}

/** What a rollout needs to go on after a restart. */
export interface RolloutState<S = Snapshot> {
  readonly pin?: Pin<S> | undefined;
  /** In their order; none where every peer simply gets the newest. */
  readonly waves: readonly WaveState<S>[];
}

/** What is to be promoted. */
export interface Promotion {
  /** Out of which wave; absent: the first that has something to pass on. */
  readonly wave?: number | undefined;
  /** Only a snapshot whose id begins so: the one that a person has looked at. */
  readonly id?: string | undefined;
  /** Also what members have refused or not answered. */
  readonly force?: boolean | undefined;
}

/** Which wave is served what. */
export class Plan {
  #newest: Snapshot;
  #pin: Pin | undefined;
  #waves: readonly Wave[];
  /** While true, every wave follows the newest or pinned snapshot and no wave state is stored. */
  bypassed = false;

  /** Waves of which nothing is stored begin with what the one before has passed; the first with `newest`. */
  constructor(newest: Snapshot, stored: RolloutState, now: number) {
    this.#newest = newest;
    this.#pin = stored.pin;
    this.#waves = stored.waves.map((state) => new Wave(state, this.#policy(false), now));
    this.take(newest, now);
  }

  /** In their order; wave 1 is always there. */
  get waves(): readonly Wave[] {
    return this.#waves;
  }

  /** What is pinned. */
  get pinned(): Pin | undefined {
    return this.#pin;
  }

  /** Whether answers of peers decide anything. If not, a rollout costs nothing and stores nothing. */
  get isStaged(): boolean {
    if (this.bypassed) return false;
    return this.#waves.length > 1 || this.#newest.settings.push.rollback === "auto";
  }

  /** What is to be stored. */
  get state(): RolloutState {
    return { pin: this.#pin, waves: this.isStaged ? this.#waves.map(({ state }) => state) : [] };
  }

  /** Takes what was published; its settings say which waves there are. */
  take(newest: Snapshot, now: number): void {
    this.#newest = newest;
    const known = new Map(this.#waves.map((wave) => [wave.number, wave]));
    // A wave that is given another number must not get what it was kept from until now.
    let passed = this.#pin?.snapshot ?? newest;
    this.#waves = waveNumbers(newest.settings).map((wave) => {
      passed = this.#waves.findLast(({ number }) => number < wave)?.passed ?? passed;
      return known.get(wave) ??
        new Wave({ wave, members: 0, passed, acked: passed }, this.#policy(false), now);
    });
    this.#feed(now);
  }

  /** Acts on a refusal at once: the peer may be gone by the next look. */
  hear(member: Member, now: number): void {
    this.#waves.find(({ number }) => number === member.wave)?.hear(member, now);
  }

  /** Looks at all members, and lets pass what is due. */
  look(members: readonly Member[], now: number): void {
    const byWave = Map.groupBy(members, ({ wave }) => wave);
    for (const wave of this.#waves) wave.look(byWave.get(wave.number) ?? [], now);
    this.#feed(now);
  }

  /** Serves this to every wave at once, until {@link unpin}. */
  pin(snapshot: Snapshot, now: number): Outcome {
    this.#pin = { snapshot, since: now };
    for (const wave of this.#waves) wave.settle(now, snapshot);
    return yes(`${snapshot.id} is pinned: every peer gets it until \`pinnace snapshots unpin\``);
  }

  /** Lets the newest snapshot go through the waves. */
  unpin(now: number): Outcome {
    if (this.#pin === undefined) return no("no snapshot is pinned");
    const { id } = this.#pin.snapshot;
    this.#pin = undefined;
    this.#feed(now);
    return yes(`${id} is no longer pinned; ${this.#newest.id} is rolled out`);
  }

  /** Lets what one wave has pass on now. */
  promote({ wave: number, id = "", force = false }: Promotion, now: number): Outcome {
    if (this.#pin !== undefined) return no(`${this.#pin.snapshot.id} is pinned; unpin it first`);
    const offer = (wave: Wave) => (force ? wave.state.stop?.input : undefined) ?? wave.candidate;
    const busy = this.#waves.filter(({ phase }) => phase !== "settled");
    const meant = busy.filter((wave) =>
      (number ?? wave.number) === wave.number &&
      [offer(wave), wave.target].some((one) => one.id.startsWith(id))
    );
    const wave = meant.find(({ trial }) => force || trial !== undefined) ?? meant[0];
    if (wave === undefined) {
      const there = busy.map((one) => `${offer(one).id} in wave ${one.number}`).join(", ");
      return no(there === "" ? "nothing waits to be promoted" : `what waits is ${there}`);
    }
    const objection = force ? undefined : objectionOf(wave);
    if (objection !== undefined) return no(`${objection}; --force promotes it all the same`);
    if (force) wave.settle(now);
    else wave.promote(now);
    this.#feed(now);
    const next = this.#waves[this.#waves.indexOf(wave) + 1];
    const onward = next === undefined ? ", the last" : ` and goes to wave ${next.number}`;
    return yes(`${wave.passed.id} has passed wave ${wave.number}${onward}`);
  }

  #feed(now: number): void {
    let input = this.#pin?.snapshot ?? this.#newest;
    for (const wave of this.#waves) {
      if (this.isStaged) wave.take(input, this.#policy(wave === this.#waves.at(-1)), now);
      else wave.settle(now, input);
      input = wave.passed;
    }
  }

  /** After the last wave there is nobody to be protected by waiting. */
  #policy(isLast: boolean): WavePolicy {
    const { waves = DEFAULT_WAVES, rollback } = this.#newest.settings.push;
    return { ...(isLast ? { advance: "auto", hold: 0 } : waves), rollback: rollback === "auto" };
  }
}

function objectionOf({ number, phase, stop, isAcked, awaited }: Wave): string | undefined {
  if (phase === "stopped") return `${stop!.peer} of wave ${number} refused it: ${stop!.message}`;
  if (phase === "returning") return `peers of wave ${number} are not back since the restart`;
  if (isAcked) return undefined;
  return `${awaited[0]?.name ?? "a peer"} of wave ${number} has not accepted it yet`;
}

function waveNumbers({ peers, sinks }: Settings): number[] {
  const named = [...peers, ...sinks].map(({ wave = 1 }) => wave);
  return [...new Set([1, ...named])].sort((a, b) => a - b);
}

const yes = (message: string): Outcome => ({ ok: true, message });
const no = (message: string): Outcome => ({ ok: false, message });

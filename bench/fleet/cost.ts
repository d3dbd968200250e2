/** Measures the CPU time that an event costs the receivers of a fleet, deferred work included. */
import { median } from "../figures.ts";
import { pause } from "../programs.ts";
import type { Receivers } from "./receivers.ts";

/** Milliseconds. A multiple of the intervals of a receiver's frequent periodic work. */
const WINDOW = 5000;

/** The end of a window has no events, and outlasts the work that a receiver defers. Milliseconds. */
const AFTERMATH = 1250;

/** Events that come first, in quick succession, so that both sizes run compiled code. */
const WARM_UP = 40;

export interface Probe {
  readonly receivers: Receivers;
  /** The time from one event to the next, in milliseconds. */
  readonly interval: number;
  /** Causes event number `at`. Resolves when it is acknowledged. */
  readonly cause: (at: number) => Promise<void>;
}

export interface Comparison {
  /** Of one event of the large probe, in milliseconds. */
  readonly cost: number;
  /** Relative to the small probe. NaN if noise has hidden either cost. */
  readonly growth: number;
}

/** The CPU time of some receivers in milliseconds, and the time in which they used it. */
interface Usage {
  readonly cpu: number;
  readonly time: number;
}

/** The probes take turns for `rounds` windows each, so that other load affects them equally. */
export async function compareCosts(
  small: Probe,
  large: Probe,
  rounds: number,
): Promise<Comparison> {
  for (let at = 0; at < WARM_UP; at++) await Promise.all([small.cause(at), large.cause(at)]);
  await pause(AFTERMATH);
  const [smallSamples, largeSamples] = [new Samples(small), new Samples(large)];
  for (let round = 0; round < rounds; round++) {
    await smallSamples.take(largeSamples);
    await largeSamples.take(smallSamples);
  }
  const [base, cost] = [smallSamples.cost, largeSamples.cost];
  return { cost, growth: base > 0 && cost > 0 ? cost / base : NaN };
}

class Samples {
  readonly #probe: Probe;
  readonly #events: number;
  readonly #busy: Usage[] = [];
  readonly #idle: Usage[] = [];

  constructor(probe: Probe) {
    this.#probe = probe;
    this.#events = Math.floor((WINDOW - AFTERMATH) / probe.interval);
  }

  /** The CPU time of one event, beyond the idle use if that was measured. */
  get cost(): number {
    const idleRates = this.#idle.map(({ cpu, time }) => cpu / time);
    const idleRate = idleRates.length > 0 ? median(idleRates) : 0;
    return median(this.#busy.map(({ cpu, time }) => cpu - idleRate * time)) / this.#events;
  }

  /** Fills one window. Meanwhile the other probe's receivers are idle, unless they are the same. */
  async take(other: Samples): Promise<void> {
    const { receivers, interval, cause } = this.#probe;
    const endOwn = startMeasuring(receivers);
    const endOthers = startMeasuring(other.#probe.receivers);
    for (let at = 0; at < this.#events; at++) await Promise.all([cause(at), pause(interval)]);
    await pause(AFTERMATH);
    this.#busy.push(endOwn());
    if (other.#probe.receivers !== receivers) other.#idle.push(endOthers());
  }
}

/** Returns the function that ends the measurement. */
function startMeasuring(receivers: Receivers): () => Usage {
  const cpuNow = (): number => receivers.usages().reduce((sum, { cpu }) => sum + cpu, 0);
  const [cpu, time] = [cpuNow(), performance.now()];
  return () => ({ cpu: cpuNow() - cpu, time: performance.now() - time });
}

/**
 * Sends one probe through both Envoys. Load balancing makes an outcome a set, so the probe is
 * repeated until the sets agree.
 *
 * @module
 */
import { allowanceFor, type Outcomes, type Setting } from "./allowances.ts";
import type { Backends } from "./backends.ts";
import { NO_ANSWER, type Probe, send, showProbe } from "./client.ts";
import { type Side, SOURCE } from "./network.ts";

export const SAME = "same";

const SIDES: readonly Side[] = ["istiod", "pinnace"];

/** Each try without an answer takes seconds. */
const MAX_UNANSWERED = 2;

export class Trial {
  static #count = 0;
  readonly #id = ++Trial.#count;
  readonly #probe: Probe;
  readonly #setting: Setting;
  readonly #backends: Backends;
  readonly #answers = { istiod: new Set<string>(), pinnace: new Set<string>() };
  #unanswered = 0;
  #verdict: string | undefined;

  constructor(probe: Probe, setting: Setting, backends: Backends) {
    this.#probe = probe;
    this.#setting = setting;
    this.#backends = backends;
  }

  /** {@link SAME}, the name of an allowance, or undefined while the outcomes differ. */
  get verdict(): string | undefined {
    return this.#verdict;
  }

  /** Whether the probe reached the same backends on both sides. */
  get reachedBackend(): boolean {
    return this.#verdict === SAME && this.#arrivals("istiod").size > 0;
  }

  /** Sends the probe up to `tries` times, until there is a verdict. */
  async repeat(tries: number): Promise<void> {
    while (tries-- > 0 && this.#verdict === undefined && this.#unanswered < MAX_UNANSWERED) {
      await Promise.all(SIDES.map(async (side) => {
        const answer = await send(this.#probe, SOURCE[side], side + this.#id);
        this.#answers[side].add(answer);
        if (answer === NO_ANSWER) this.#unanswered++;
      }));
      const outcomes = this.#outcomes();
      this.#verdict = String(outcomes.istiod) === String(outcomes.pinnace)
        ? SAME
        : allowanceFor({ ...outcomes, ...this.#setting, probe: this.#probe });
    }
  }

  describe(): string {
    const outcomes = this.#outcomes();
    const lines = SIDES.map((side) => {
      return `  ${side}:`.padEnd(11) + outcomes[side].join(`\n${" ".repeat(11)}`);
    });
    return [showProbe(this.#probe), ...lines].join("\n");
  }

  #outcomes(): Outcomes {
    const of = (side: Side) => [...this.#answers[side], ...this.#arrivals(side)].sort();
    return { istiod: of("istiod"), pinnace: of("pinnace") };
  }

  #arrivals(side: Side): ReadonlySet<string> {
    return this.#backends.arrivals(side + this.#id);
  }
}

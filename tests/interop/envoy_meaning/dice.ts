/**
 * Seeded random choices.
 *
 * @module
 */
import { below, type Random, randomFrom } from "../lib/random_services.ts";

export class Dice {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = randomFrom(seed);
  }

  chance(probability: number): boolean {
    return this.#random() < probability;
  }

  maybe<T>(probability: number, make: () => T): T | undefined {
    return this.chance(probability) ? make() : undefined;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[below(this.#random, choices.length)]!;
  }

  /** Returns one to `most` distinct choices. */
  some<T>(choices: readonly T[], most: number): T[] {
    const length = 1 + below(this.#random, most);
    return [...new Set(Array.from({ length }, () => this.pick(choices)))];
  }
}

/**
 * Adds, changes and removes services at random, reproducibly for a seed.
 *
 * @module
 */
import type { ServiceConfig } from "./pinnace.ts";
import { nameOf } from "./services.ts";

/** Returns a number in [0, 1). */
export type Random = () => number;

/** Returns a seeded generator (mulberry32). */
export function randomFrom(seed: number): Random {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Returns a random integer in [0, `end`). */
export function below(random: Random, end: number): number {
  return Math.floor(random() * end);
}

/**
 * The first `permanent` services change but are never removed. The guard adds up removals over a
 * minute, in which all others may be replaced, so they must stay below half.
 */
const BOUNDS = { permanent: 41, most: 80 };

/** The services of one edge, in their own namespace. */
export class RandomServices {
  readonly #namespace: string;
  readonly #random: Random;
  readonly #services = new Map<string, ServiceConfig>();
  #made = 0;
  #changes = 0;

  /** Starts with the permanent services. */
  constructor(namespace: string, random: Random) {
    this.#namespace = namespace;
    this.#random = random;
    while (this.#services.size < BOUNDS.permanent) this.#add();
  }

  /** The services in configuration syntax. */
  get list(): readonly ServiceConfig[] {
    return [...this.#services.values()];
  }

  /** The first endpoint address of each service, by `namespace/name`. Every change alters it. */
  get addresses(): ReadonlyMap<string, string> {
    return new Map(this.list.map((service) => {
      const [endpoint] = service.endpoints as readonly { readonly address: string }[];
      return [nameOf(service), endpoint!.address];
    }));
  }

  /** Adds, changes or removes one service. */
  step(): void {
    const { size } = this.#services;
    const chance = this.#random();
    if (size <= BOUNDS.permanent || (chance < 0.3 && size < BOUNDS.most)) this.#add();
    else if (chance < 0.7) this.#put(this.#any());
    else this.#services.delete(this.#any(BOUNDS.permanent));
  }

  #add(): void {
    this.#put(`s${++this.#made}`);
  }

  #any(from = 0): string {
    return [...this.#services.keys()][from + below(this.#random, this.#services.size - from)]!;
  }

  #put(name: string): void {
    const change = ++this.#changes;
    const first = `10.${change >> 16}.${(change >> 8) & 255}.${change & 255}`;
    const more = Array.from({ length: below(this.#random, 3) }, (_, at) => ({
      address: `192.0.2.${at + 1}`,
      weight: 1 + below(this.#random, 9),
    }));
    this.#services.set(name, {
      name,
      namespace: this.#namespace,
      hosts: [`${name}.${this.#namespace}.example.com`],
      ports: ["443:8443/GRPC", ...(this.#random() < 0.5 ? ["80/HTTP"] : [])],
      endpoints: [{ address: first, labels: { version: `v${change}` } }, ...more],
    });
  }
}

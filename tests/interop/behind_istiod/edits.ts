/**
 * A cycle of edits of one service. Each step is an edit of the one before it.
 *
 * @module
 */
import type { ServiceConfig } from "../lib/pinnace.ts";

export const BACKENDS = ["a", "b", "c", "d", "e"] as const;

export type Backend = typeof BACKENDS[number];

export interface Step {
  readonly edit: string;
  /** The `version` label of each endpoint. */
  readonly endpoints: Partial<Record<Backend, string>>;
  readonly split?: Readonly<Record<string, number>>;
  /** The `version` of each subset that is not named after it. */
  readonly subsets?: Readonly<Record<string, string>>;
  /** Ends the service's name. */
  readonly suffix?: string;
}

const BOTH = { a: "blue", c: "green" };

export const STEPS: readonly Step[] = [
  { edit: "endpoints without a split", endpoints: { a: "blue" } },
  { edit: "first split, with an idle canary", endpoints: BOTH, split: { blue: 100, green: 0 } },
  { edit: "weights", endpoints: BOTH, split: { blue: 50, green: 50 } },
  { edit: "canary rolled back", endpoints: { a: "blue" } },
  { edit: "first split, with a canary", endpoints: BOTH, split: { blue: 50, green: 50 } },
  { edit: "subset dropped", endpoints: BOTH, split: { blue: 100 } },
  { edit: "switch", endpoints: BOTH, split: { green: 100 } },
  { edit: "endpoints of a subset", endpoints: { a: "blue", d: "green" }, split: { green: 100 } },
  { edit: "version replaced", endpoints: { e: "red" }, split: { red: 100 } },
  { edit: "rename with a split", endpoints: { e: "red" }, split: { red: 100 }, suffix: "-b" },
  {
    edit: "a subset's labels and endpoints replaced",
    endpoints: { b: "rose" },
    split: { red: 100 },
    subsets: { red: "rose" },
    suffix: "-b",
  },
  { edit: "rename and switch", endpoints: BOTH, split: { green: 100 }, suffix: "-c" },
  { edit: "split and idle version removed", endpoints: { c: "green" }, suffix: "-c" },
  { edit: "rename without a split", endpoints: { c: "green" } },
];

export function addressOf(backend: Backend): string {
  return `127.0.0.${BACKENDS.indexOf(backend) + 2}`;
}

export function hostOf(service: number): string {
  return `s${service}.example.com`;
}

/** The backends listen on `port`. */
export function serviceAt(step: Step, service: number, port: number): ServiceConfig {
  const { endpoints, split, subsets, suffix = "" } = step;
  const labelled = Object.entries(subsets ?? {}).map(([name, version]) => [name, { version }]);
  return {
    name: `s${service}${suffix}`,
    namespace: "shop",
    hosts: [hostOf(service)],
    ports: [`80:${port}/HTTP`],
    endpoints: Object.entries(endpoints).map(([backend, version]) => ({
      address: addressOf(backend as Backend),
      labels: { version },
    })),
    ...(split && { split }),
    ...(subsets && { subsets: Object.fromEntries(labelled) }),
  };
}

/** Returns the backends that get traffic, sorted. */
export function activeIn({ endpoints, split, subsets }: Step): string[] {
  const routed = Object.entries(split ?? {}).filter(([, weight]) => weight > 0)
    .map(([name]) => subsets?.[name] ?? name);
  return Object.entries(endpoints)
    .filter(([, version]) => split === undefined || routed.includes(version))
    .map(([backend]) => backend).sort();
}

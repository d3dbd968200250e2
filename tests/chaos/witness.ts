/**
 * Tracks the revisions received by the well-behaved peers of several Pinnace instances.
 *
 * @module
 */
import type { Pinnace } from "../interop/lib/pinnace.ts";
import type { Process } from "../interop/lib/process.ts";
import type { Witness } from "./honest_edge.ts";

/** A Pinnace instance and its well-behaved peers. */
export interface Served {
  readonly pinnace: Pinnace;
  /** The process that must survive the whole test. */
  readonly pid: number;
  readonly honest: Process;
}

/** The number of peers in each `honest` process. */
export const HONEST_PEERS = 5;

/** Whether the original process is still running. */
export function isAlive({ pinnace, pid }: Served): boolean {
  return pinnace.process.ended === undefined && pinnace.process.pid === pid;
}

/**
 * Returns a witness that reads the peers' reports. `all` may be filled later, before the first
 * query.
 */
export function witnessOf(all: readonly Served[]): Witness {
  const seen = new Map<string, number>();
  const read = new Map<Served, number>();
  const missing = (revision: string) => HONEST_PEERS * all.length - (seen.get(revision) ?? 0);
  return {
    haveSeen: (revision) => {
      for (const one of all) {
        const { objects } = one.honest;
        for (const { saw } of objects.slice(read.get(one) ?? 0)) {
          if (typeof saw === "string") seen.set(saw, (seen.get(saw) ?? 0) + 1);
        }
        read.set(one, objects.length);
      }
      return all.length > 0 && missing(revision) <= 0;
    },
    missing,
    alive: () => all.every(isAlive),
  };
}

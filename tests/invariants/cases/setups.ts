/**
 * The routes on which a fixed case can run.
 *
 * @module
 */
import type { Case, Event, Setup } from "../events.ts";

/** By a clause that completes "the five rules hold if". */
export type Cases = Readonly<Record<string, readonly Case[]>>;

export const SINGLE: Setup = { route: "single" };
export const REPLICA: Setup = { route: "replica" };
export const UNREPLICATED: Setup = { route: "unreplicated" };
export const EDGE: Setup = { route: "edge" };
export const SEPARATE = [SINGLE, REPLICA];
export const MERGING = SEPARATE.map((setup) => ({ ...setup, merges: true }));
export const RECEIVERS = [...SEPARATE, ...MERGING];

export function on(setups: readonly Setup[], events: readonly Event[]): Case[] {
  return setups.map((setup) => ({ ...setup, events }));
}

export function confined(setups: readonly Setup[]): Setup[] {
  return setups.map((setup) => ({ ...setup, isConfined: true }));
}

/**
 * Chooses the events of a run.
 *
 * @module
 */
import { below, randomFrom } from "../lib/random_services.ts";
import { type Event, EVENTS } from "./events.ts";

/** One event, or a pair that overlaps. */
export type Scenario = readonly Event[];

const ALL: readonly Event[] = EVENTS;

const PAIRS = 5;

export function nameOf(scenario: Scenario): string {
  return scenario.map(({ name }) => name).join(" + ");
}

export function shortPlan(): Scenario[] {
  return ALL.filter(({ isShort }) => isShort).map((event) => [event]);
}

/** Returns the events that the short plan lacks. */
export function furtherEvents(): Event[] {
  return ALL.filter(({ isShort }) => !isShort);
}

/** Returns every event, and some pairs. */
export function fullPlan(seed: number): Scenario[] {
  const random = randomFrom(seed);
  const undone = ALL.filter(({ isFinal }) => !isFinal);
  const final = ALL.filter(({ isFinal }) => isFinal);
  const possible = undone.flatMap((first) =>
    undone.filter((second) => !hinders(first, second) && !hinders(second, first))
      .map((second) => [first, second])
  );
  const pairs = Array.from(
    { length: PAIRS },
    () => possible.splice(below(random, possible.length), 1)[0]!,
  );
  return [...undone.map((event) => [event]), ...pairs, ...final.map((event) => [event])];
}

/** Parses a list such as `Pod deleted, Helm upgrade + Edge stops`. */
export function namedPlan(list: string): Scenario[] {
  return list.split(",").map((scenario) => scenario.split("+").map((name) => named(name.trim())));
}

function named(name: string): Event {
  const event = ALL.find((one) => one.name.toLowerCase() === name.toLowerCase());
  if (event !== undefined) return event;
  throw new Error(
    `there is no event "${name}"; choose from: ${ALL.map((one) => one.name).join(", ")}`,
  );
}

function hinders(one: Event, other: Event): boolean {
  return one.disturbs.some((part) => other.disturbs.includes(part) || other.needs?.includes(part));
}

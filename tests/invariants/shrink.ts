/**
 * Reduces a failing case, and describes it.
 *
 * @module
 */
import { type Case, type Event, formatCase } from "./events.ts";
import { type Failure, runCase } from "./run_case.ts";

export interface FailedCase {
  readonly failed: Case;
  readonly failure: Failure;
}

/** The fields without which an event has no meaning. */
const REQUIRED: readonly string[] = ["do", "site", "from", "kind", "policies"];

/** Returns a case that fails the same check, and no more if any event or field is dropped. */
export async function shrink({ failed, failure }: FailedCase): Promise<FailedCase> {
  const checks = new RegExp(`^${failure.check}$`);
  let smallest = { failed: upTo(failed, failure), failure };
  const adopt = async (candidates: Iterable<Case>) => {
    for (const candidate of candidates) {
      const found = await runCase(candidate, { checks });
      if (found === undefined) continue;
      smallest = { failed: upTo(candidate, found), failure: found };
      return true;
    }
    return false;
  };
  let size: number;
  do {
    size = JSON.stringify(smallest.failed).length;
    for (const simpler of [withoutEvent, withSimplerEvent]) {
      for (let at = smallest.failed.events.length - 1; at >= 0; at--) {
        let hasShrunk = true;
        while (hasShrunk && at < smallest.failed.events.length) {
          hasShrunk = await adopt(simpler(smallest.failed, at)) && simpler !== withoutEvent;
        }
      }
    }
    const { isConfined, ...unconfined } = smallest.failed;
    if (isConfined) await adopt([unconfined]);
  } while (JSON.stringify(smallest.failed).length < size);
  return smallest;
}

export function describeFailure({ failed, failure }: FailedCase): string {
  const { check, host, subject, when, evidence } = failure;
  const title = `${check} (${[host, subject].filter(Boolean).join(", ")})`;
  const time = when === "rest" ? "at rest" : `after ${when}`;
  const lines = evidence.map((line) => `  ${line}`);
  return [`${title} ${time}:`, ...lines, formatCase(upTo(failed, failure))].join("\n");
}

function upTo(one: Case, { length }: Failure): Case {
  return { ...one, events: one.events.slice(0, length) };
}

function* withoutEvent(one: Case, at: number): Generator<Case> {
  yield { ...one, events: one.events.toSpliced(at, 1) };
}

function* withSimplerEvent(one: Case, at: number): Generator<Case> {
  for (const event of simplerEvents(one.events[at]!)) {
    yield { ...one, events: one.events.with(at, event) };
  }
}

function* simplerEvents(event: Event): Generator<Event> {
  for (const key of Object.keys(event).filter((key) => !REQUIRED.includes(key))) {
    yield without(event, key);
  }
  if (event.do === "secure") {
    for (const at of event.policies.keys()) {
      yield { ...event, policies: event.policies.toSpliced(at, 1) };
    }
  }
  if (event.do !== "edit" || event.endpoints === undefined) return;
  const ids = Object.keys(event.endpoints);
  if (ids.length < 2) return;
  for (const id of ids) yield { ...event, endpoints: without(event.endpoints, id) };
}

function without<T extends object>(object: T, key: string): T {
  return Object.fromEntries(Object.entries(object).filter(([other]) => other !== key)) as T;
}

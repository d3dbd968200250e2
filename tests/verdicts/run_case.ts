/**
 * Runs a case, and checks every answer at each quiet moment.
 *
 * @module
 */
import { formatCase } from "../invariants/events.ts";
import type { SeedOptions } from "../seed_runner.ts";
import {
  displays,
  fleetProblems,
  fleetWait,
  type Preview,
  preview,
  statusWait,
} from "./answers.ts";
import {
  checkEdgeDisplays,
  checkFleetWait,
  checkPreview,
  checkReceiverDisplays,
  checkStatusWait,
  type Violation,
} from "./checks.ts";
import { Deployment } from "./deployment.ts";
import { applyEvent, type Case, initialState, isRequest, stepsOf } from "./events.ts";
import { Truth } from "./truth.ts";

export interface Failure extends Violation {
  /** The case, up to the event after which it has failed. */
  readonly failed: Case;
  readonly differences: readonly string[];
}

/** Returns the first wrong answer. */
export async function runCase(
  one: Case,
  { checks = /./, trace }: Partial<SeedOptions> = {},
): Promise<Failure | undefined> {
  await using deployment = new Deployment(one);
  let state = initialState(one);
  await deployment.start(state);
  let truth = new Truth(one, state, await deployment.objects());
  const steps = one.events.flatMap((event, at) =>
    stepsOf(event).map((step) => [at, step] as const)
  );
  for (const [at, event] of steps) {
    state = applyEvent(state, event);
    deployment.commit(state);
    const foretold = deployment.receiver && isRequest(event)
      ? await preview(deployment)
      : undefined;
    await deployment.follow(state);
    truth = new Truth(one, state, await deployment.objects(), truth);
    const differences = truth.sites.flatMap((site) => [...truth.ofSite(site).values()]);
    trace?.([JSON.stringify(event), ...differences].join("\n  "));
    for await (const [who, faults, answer] of answersAt(deployment, truth, foretold)) {
      const wrong = Array.from(faults, (fault) => `${who}: ${fault}`);
      trace?.(indent([...wrong.map((one) => `WRONG ${one}`), `${who}: ${answer}`].join("\n")));
      const check = wrong.find((one) => checks.test(one));
      if (check === undefined) continue;
      return {
        check,
        answer,
        differences,
        failed: { ...one, events: one.events.slice(0, at + 1) },
      };
    }
  }
}

/** Yields who has answered, what is wrong with that, and the answer. */
async function* answersAt(
  deployment: Deployment,
  truth: Truth,
  foretold: Preview | undefined,
): AsyncGenerator<[string, Generator<string>, string]> {
  if (foretold) yield ["check --files", checkPreview(truth, foretold), foretold.text];
  for (const [site, { machines }] of truth.state) {
    for (const machine of machines.filter(({ isRunning }) => isRunning)) {
      const edge = deployment.edgeOf(site, machine);
      const place = `at ${site}, ${machine.name} machine\n`;
      const gate = await statusWait(deployment, edge);
      yield ["status --wait", checkStatusWait(truth, site, machine, gate), place + gate.text];
      const shown = await displays(deployment, edge);
      const text = `${place}${shown.status}page: ${shown.alerts}`;
      yield ["edge", checkEdgeDisplays(truth, site, machine, shown), text];
    }
  }
  if (deployment.receiver === undefined) return;
  const gate = await fleetWait(deployment);
  yield ["fleet --wait", checkFleetWait(truth, gate), gate.text];
  const listed = await fleetProblems(deployment);
  const shown = await displays(deployment, deployment.receiver.backEnd.process);
  const text = `${shown.status}page: ${shown.alerts}\nfleet: ${[...listed].join("\n")}`;
  yield ["receiver", checkReceiverDisplays(truth, listed, shown), text];
}

/** Returns a failure of the same check, which is gone if any event or field is dropped. */
export async function shrink(failure: Failure): Promise<Failure> {
  const checks = new RegExp(`^${RegExp.escape(failure.check)}$`);
  for (const simpler of simplerCases(failure.failed)) {
    const found = await runCase(simpler, { checks });
    if (found !== undefined) return await shrink(found);
  }
  return failure;
}

export function describeFailure({ check, answer, differences, failed }: Failure): string {
  const truth = differences.length === 0 ? ["no site's folder differs"] : differences;
  return [check, indent([answer.trim(), ...truth].join("\n")), formatCase(failed)].join("\n");
}

function* simplerCases(one: Case): Generator<Case> {
  const { events } = one;
  for (const at of events.keys()) {
    if (events.length > 1) yield { ...one, events: events.toSpliced(at, 1) };
  }
  yield* withoutOneField(one, ["route", "events"]);
  for (const [at, event] of events.entries()) {
    for (const simpler of withoutOneField(event, ["do", "site"])) {
      yield { ...one, events: events.with(at, simpler) };
    }
  }
}

function withoutOneField<T extends object>(whole: T, required: readonly string[]): T[] {
  return Object.keys(whole).filter((key) => !required.includes(key))
    .map((key) => Object.fromEntries(Object.entries(whole).filter(([one]) => one !== key)) as T);
}

function indent(text: string): string {
  return text.replace(/^/gm, "    ");
}

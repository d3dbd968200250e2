/**
 * Runs a case, and applies the rules to every write and push.
 *
 * @module
 */
import { SPARE_TIME } from "../../lib/core/safety/stages/tls_stages.ts";
import { withOwners } from "../comparison/back_end.ts";
import { ClusterWriter } from "../comparison/cluster_writer.ts";
import type { ServedObject } from "../comparison/streams.ts";
import { deploy, type Deployment } from "./deployment.ts";
import { applyEvent, type Case, type Event, INITIAL_STATE, type State } from "./events.ts";
import { type Exception, exceptionFor } from "./exceptions.ts";
import { isRest, type Moment, type Rest, type Violation } from "./moment.ts";
import { checkAllowed, checkQuota } from "./rules/allowed.ts";
import { checkClosed, checkWhole } from "./rules/closed.ts";
import { checkEncrypted, hasSpareTls } from "./rules/encrypted.ts";
import { checkFresh } from "./rules/fresh.ts";
import { checkUnblocked, compareWithFresh, DIFFERENCES, isSettled } from "./rules/history.ts";
import { checkVotes } from "./rules/votes.ts";
import { Working } from "./rules/working.ts";
import { describeHost, Served } from "./served.ts";

export interface Failure extends Violation {
  /** The number of events that had begun. */
  readonly length: number;
  /** The write or push after which it was found, or `rest`. */
  readonly when: string;
  /** What was served and blocked, in lines for people. */
  readonly evidence: readonly string[];
}

export interface RunOptions {
  /** Limits the run to the checks that it matches. */
  readonly checks?: RegExp;
  /** Gets each event, write and block. */
  readonly trace?: (line: string) => void;
  readonly onException?: (exception: Exception) => void;
}

/** In milliseconds. The manual gives a block 30 s to end, which also covers the stages of an edit. */
const REACTION_TIME = 31_000;
/** Longer than a pause between two stages, in milliseconds. */
const QUIET_PERIOD = 16_000;
/** The most by which istiod sees a kind late, in milliseconds: just within `push.stagePause`. */
const MAX_LAG = 1990;
const MAX_UNREST = 300_000;
/** Far more writes and dry runs than an event needs. The cluster then fails, which ends a loop. */
const MAX_REQUESTS = 500;

const AT_REST = [
  checkQuota,
  checkClosed,
  checkEncrypted,
  checkWhole,
  checkFresh,
  checkVotes,
  checkUnblocked,
];

const ENDLESS: Violation = { check: "the destination never rests", host: "", subject: "" };

/** Returns the first violation that no exception covers. */
export async function runCase(one: Case, options: RunOptions = {}): Promise<Failure | undefined> {
  const { checks = /./ } = options;
  const judge = new Judge(one, options);
  const last = await judge.follow();
  const isWanted = judge.failure === undefined && DIFFERENCES.some((one) => checks.test(one));
  if (isWanted && last !== undefined && isSettled(last)) {
    judge.record(compareWithFresh(last, await serveAfresh(one, last.state)), last, "rest");
  }
  return judge.failure;
}

async function serveAfresh(one: Case, state: State): Promise<Served> {
  await using deployment = deploy(one, state);
  await deployment.start(state);
  await deployment.wait(REACTION_TIME, state);
  return new Served(await deployment.objects());
}

class Judge {
  failure: Failure | undefined;
  readonly #case: Case;
  readonly #options: RunOptions;
  /** Those that have not been judged, because a single receiver names owners only on request. */
  readonly #writes: { objects: ServedObject[]; write: string; at: number }[] = [];
  /** What has been served, each with the time at which it was replaced. */
  #replaced: readonly { served: Served; at: number }[] = [];
  readonly #working = new Working();
  #served = new Served([]);
  #rested = this.#served;
  #blocks: Rest["blocks"] = new Map();
  #sinceRest: readonly Served[] = [];
  #recent = [INITIAL_STATE];
  readonly #history = [INITIAL_STATE];
  #length = 0;

  constructor(one: Case, options: RunOptions) {
    this.#case = one;
    this.#options = options;
  }

  /** Runs the events up to the first failure. Returns the last rest. */
  async follow(): Promise<Rest | undefined> {
    await using deployment = deploy(this.#case, INITIAL_STATE);
    deployment.destination.onWrite = (objects, write) =>
      this.#writes.push({ objects, write, at: performance.now() });
    await deployment.start(INITIAL_STATE);
    let rest: Rest | undefined;
    for (const event of this.#case.events) {
      const isLast = ++this.#length === this.#case.events.length;
      await this.#step(deployment, event, isLast ? undefined : event.wait);
      if (isLast || event.wait === undefined) rest = await this.#judgeRest(deployment);
      if (this.failure !== undefined) break;
    }
    return rest;
  }

  record(violations: Iterable<Violation>, moment: Moment | Rest, when: string): void {
    const { checks, onException } = this.#options;
    for (const violation of violations) {
      if (this.failure !== undefined || checks?.test(violation.check) === false) continue;
      const exception = exceptionFor(violation, moment);
      if (exception !== undefined) onException?.(exception);
      else this.failure = { ...violation, length: this.#length, when, evidence: describe(moment) };
    }
  }

  get #state(): State {
    return this.#recent.at(-1)!;
  }

  async #step(deployment: Deployment, event: Event, wait: number | undefined): Promise<void> {
    this.#options.trace?.(JSON.stringify(event));
    this.#recent = [...this.#recent, applyEvent(this.#state, event)];
    this.#history.push(this.#state);
    const { destination } = deployment;
    const limit = destination.activity + MAX_REQUESTS;
    if (destination instanceof ClusterWriter) destination.maxActivity = limit;
    await deployment.perform(event, this.#state);
    if (wait === undefined) await this.#awaitRest(deployment);
    else await deployment.wait(wait, this.#state);
    if (destination.activity > limit) this.record([ENDLESS], this.#moment(this.#served), "rest");
    if (this.#writes.length === 0) return;
    const owned = await deployment.objects();
    for (const { objects, write, at } of this.#writes.splice(0)) {
      this.#replaced = [...this.#replaced, { served: this.#served, at }]
        .filter((one) => one.at > at - MAX_LAG);
      this.#judgeWrite(withOwners(objects, this.#served.objects, owned), write);
    }
  }

  async #awaitRest(deployment: Deployment): Promise<void> {
    await deployment.wait(REACTION_TIME - QUIET_PERIOD, this.#state);
    for (let waited = 0; waited < MAX_UNREST; waited += QUIET_PERIOD) {
      const { length } = this.#writes;
      await deployment.wait(QUIET_PERIOD, this.#state);
      if (this.#writes.length > length) continue;
      const isSpare = this.#case.route === "single" &&
        hasSpareTls(new Served(await deployment.objects()));
      return isSpare ? await deployment.wait(SPARE_TIME, this.#state) : undefined;
    }
    this.record([ENDLESS], this.#moment(this.#served), "rest");
  }

  #judgeWrite(objects: readonly ServedObject[], write: string): void {
    const moment = this.#moment(new Served(objects));
    this.#options.trace?.([`  ${write}`, ...describe(moment)].join("\n      "));
    this.record(checkAllowed(moment), moment, write);
    this.record(this.#working.check(moment), moment, write);
    this.record(checkClosed(moment), moment, write);
    this.record(checkEncrypted(moment), moment, write);
    this.#served = moment.served;
    this.#sinceRest = moment.writes;
  }

  async #judgeRest(deployment: Deployment): Promise<Rest> {
    this.#replaced = [];
    const { blocks, holds } = await deployment.report();
    const served = new Served(await deployment.objects());
    const earlierBlocks = this.#blocks;
    const rest = { ...this.#moment(served), blocks, earlierBlocks, isHeld: holds.length > 0 };
    this.#options.trace?.(["  rest", ...describe(rest)].join("\n      "));
    this.record(this.#working.check(rest), rest, "rest");
    for (const check of AT_REST) this.record(check(rest), rest, "rest");
    this.#served = this.#rested = served;
    this.#blocks = blocks;
    this.#sinceRest = [];
    this.#recent = [this.#state];
    return rest;
  }

  #moment(served: Served): Moment {
    return {
      setup: this.#case,
      served,
      previous: this.#served,
      rested: this.#rested,
      writes: [...this.#sinceRest, served],
      lagging: this.#replaced.map((one) => one.served),
      state: this.#state,
      recent: this.#recent,
      history: this.#history,
    };
  }
}

function describe(moment: Moment | Rest): string[] {
  const { hosts, policies } = moment.served;
  const blocks = [...isRest(moment) ? moment.blocks : []].flatMap(([site, all]) =>
    all.filter(({ name }) => !name.includes("/own-")).map((block) => {
      const { kind, name, code, waitsFor, reason, staleEndpoints } = block;
      const cause = waitsFor === undefined ? reason : `waits for ${waitsFor}`;
      return `${site} is told: ${kind} ${name} ${code}${staleEndpoints ? ", stale" : ""}: ${cause}`;
    })
  );
  const names = policies.map(({ name, owner }) => `policy ${name} of ${owner}`);
  return [...hosts.map(describeHost), ...names, ...blocks];
}

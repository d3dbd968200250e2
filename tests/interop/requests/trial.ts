/**
 * Runs scenarios under traffic that never stops, and reports what they broke. Times are in seconds.
 *
 * @module
 */
import { assert } from "@std/assert";
import { errorMessage } from "../../../lib/base/util/error_message.ts";
import { print } from "../../../scripts/script.ts";
import { until } from "../lib/wait.ts";
import { Echo, viaSidecar } from "../tunnel/clients.ts";
import * as causes from "./causes.ts";
import { type Event, type EVENTS, type HostName, SITES } from "./events.ts";
import { PATIENTLY } from "./node.ts";
import { nameOf, type Scenario } from "./plan.ts";
import { restartCount, settle } from "./receiver.ts";
import { now, sleep, startTraffic } from "./traffic.ts";
import { covers, forbidden, type Request, timeline, type Window, windowsOf } from "./verdict.ts";
import { ECHO_PORTS, type World } from "./world.ts";

type Cause = (world: World) => Promise<void>;

const CAUSES: Readonly<Record<string, Cause>> = causes satisfies Record<
  typeof EVENTS[number]["cause"],
  Cause
>;

/** The second event of a pair starts this long after the first. */
const STAGGER = 3;

/** Requests must have succeeded for this long before a scenario starts. */
const CALM = 3;

export class Trial {
  readonly #world: World;
  readonly #requests = startTraffic();
  readonly #windows: Window[] = [];
  readonly #judged = new Set<Request>();
  /** When traffic became steady, at the start or after a failed scenario. */
  #steadySince: number | undefined;
  #problems: string[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Returns whether the scenario passed. Throws if traffic is not steady beforehand. */
  async run(scenario: Scenario, maxAftermath: number): Promise<boolean> {
    await this.#awaitCalm(scenario);
    this.#problems = [];
    using stack = new DisposableStack();
    const quiet = await this.#openQuiet(stack);
    const restartsBefore = restartCount();
    const mayCut: readonly string[] = scenario.flatMap((event) => event.mayCut ?? []);

    const start = now();
    print(`${new Date().toISOString()} ${nameOf(scenario)}`);
    await Promise.all(scenario.map(async (event, at) => {
      await sleep(at * STAGGER);
      await this.#cause(event, mayCut.length > 0);
      await sleep(Math.min(event.aftermath ?? 0, maxAftermath));
    }));
    await this.#awaitAnswers();

    for (const [site, echo] of quiet) {
      if (mayCut.includes(site)) continue;
      await echo.roundTrip().catch(() =>
        this.#problems.push(`the quiet connection to ${site} ended`)
      );
    }
    await this.#checkProcesses(scenario, restartCount() - restartsBefore);
    return this.#report(scenario, start);
  }

  /** Waits until every backend that an event could affect gets requests, and none fails. */
  async #awaitCalm(scenario: Scenario): Promise<void> {
    await settle();
    const expected = SITES.filter((site) => !this.#isLost(site)).flatMap((
      site,
    ) => [`${site} from ${site}`, `shared from ${site}`]);
    if (scenario.some(({ cause }) => cause === "killBackend")) {
      expected.push("failover from primary");
    }
    await until("traffic is steady", () => {
      const recent = this.#requests.filter(({ host, sent }) =>
        sent > now() - CALM && !this.#isLost(host)
      );
      const failed = recent.find(({ error }) => error !== undefined);
      assert(failed === undefined, `${failed?.host}: ${failed?.error}`);
      const answers = recent.map(({ host, answer }) => `${host} from ${answer}`);
      for (const one of expected) assert(answers.includes(one), `no answer for ${one}`);
      return true;
    }, PATIENTLY);
    this.#steadySince ??= now() - CALM;
  }

  #isLost(host: HostName): boolean {
    return this.#windows.some(({ hosts, to }) => to === Infinity && hosts.includes(host));
  }

  /** Opens a TCP connection to each site, which stays idle during the scenario. */
  async #openQuiet(stack: DisposableStack): Promise<Map<string, Echo>> {
    const quiet = new Map<string, Echo>();
    for (const site of SITES.filter((site) => !this.#isLost(site))) {
      quiet.set(site, stack.use(await Echo.open(viaSidecar(ECHO_PORTS[site]))));
    }
    return quiet;
  }

  async #cause(event: Event, cutsOpen: boolean): Promise<void> {
    const start = now();
    await CAUSES[event.cause]!(this.#world).catch((error) =>
      this.#problems.push(errorMessage(error))
    );
    this.#windows.push(...windowsOf(event, { start, end: now() }, cutsOpen));
  }

  /** Waits until the allowances have ended, and then for every request that must succeed. */
  async #awaitAnswers(): Promise<void> {
    const ends = this.#windows.map(({ to }) => to).filter(Number.isFinite);
    const horizon = Math.max(now(), ...ends) + 1;
    await sleep(horizon - now());
    const due = this.#requests.filter((one) =>
      one.sent >= this.#steadySince! && !this.#windows.some((window) => covers(window, one))
    );
    await until("the requests end", () => due.every(({ ended }) => ended !== undefined), PATIENTLY);
  }

  async #checkProcesses(scenario: Scenario, restarts: number): Promise<void> {
    const allowed = scenario.reduce((sum, event) => sum + (event.restarts ?? 0), 0);
    if (restarts !== allowed) {
      this.#problems.push(`${restarts} containers restarted, not ${allowed}`);
    }
    for (const site of SITES) {
      if (await this.#world[site].hasEdgeExited()) {
        this.#problems.push(`the edge of ${site} exited`);
      }
    }
  }

  #report(scenario: Scenario, start: number): boolean {
    const ended = this.#requests.filter((one) =>
      one.ended !== undefined && one.sent >= this.#steadySince! && !this.#judged.has(one)
    );
    for (const request of ended) this.#judged.add(request);
    const failed = ended.filter(({ error }) => error !== undefined);
    const bad = forbidden(failed, this.#windows);
    if (bad.length > 0) this.#problems.push(`${bad.length} failures are not allowed`);

    const isOk = this.#problems.length === 0;
    const counts = `${failed.length} of ${ended.length} requests failed in ${
      Math.round(now() - start)
    } s`;
    print(`${isOk ? "ok" : "FAIL"} ${nameOf(scenario)}: ${[counts, ...this.#problems].join("; ")}`);
    for (const line of timeline(failed, bad, start)) print(`  ${line}`);
    if (!isOk) this.#steadySince = undefined;
    return isOk;
  }
}

/**
 * Makes the release, rollback and drain of docs/changes.md, while requests go through a waypoint on
 * busy and on idle connections. Each change has a service of its own, so that they share one pause.
 *
 * @module
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { load } from "js-yaml";
import type { AmbientPod } from "../lib/ambient/pod.ts";
import { Load, type LoadOptions, sendMany, type Target } from "../lib/load.ts";
import { freePort } from "../lib/ports.ts";
import { HttpUpstream } from "../lib/upstreams.ts";
import { pause, until } from "../lib/wait.ts";
import { change } from "../recipes/machine.ts";
import { IdleConnection } from "./idle_connection.ts";
import type { Publisher, Service } from "./world.ts";

/** The two machines of the guide. */
const MACHINES = { first: "192.0.2.10", second: "192.0.2.11" };

type MachineName = keyof typeof MACHINES;

/**
 * The time after a change of routes from which a waypoint may close an idle connection, in
 * milliseconds. Envoy closes each at a random moment in the last 10 s of Istio's drain time of 45 s.
 * That is the effect of its runtime flag `use_connection_event_drain`, which is on by default.
 */
const FIRST_CLOSE = 35_000;

/** One idle connection is used after each interval, until the stages have ended. Milliseconds. */
const IDLE = { connections: 28, interval: 2000 };

/** For each service. A busy machine may delay a request for many seconds, which is no failure. */
const BUSY: LoadOptions = { rate: 5, deadline: 40_000 };

interface Edit {
  readonly name: string;
  readonly before: string;
  readonly after: string;
  /** The machines that have traffic before the edit, and after it. */
  readonly from: readonly MachineName[];
  readonly to: readonly MachineName[];
}

async function readEdits(): Promise<Edit[]> {
  const [blue, canary, green] = await change("Release a version with `split`", "yaml");
  const [drained] = await change("Take a backend out for maintenance", "yaml");
  const undrained = drained!.replace(", drain: true", "");
  const both = ["first", "second"] as const;
  return [
    { name: "canary", before: blue!, after: canary!, from: ["first"], to: both },
    { name: "release", before: canary!, after: green!, from: both, to: ["second"] },
    { name: "rollback", before: canary!, after: blue!, from: both, to: ["first"] },
    { name: "drain", before: undrained, after: drained!, from: both, to: ["first"] },
  ];
}

/** One edit, with its own backends and callers. */
class Trial implements AsyncDisposable {
  readonly edit: Edit;
  readonly #target: Target;
  readonly #port = freePort();
  readonly #machines: ReadonlyMap<string, HttpUpstream>;
  readonly #stack = new AsyncDisposableStack();
  readonly #idle: IdleConnection[] = [];
  #busy: Load | undefined;
  #connectedAt = Infinity;

  constructor(edit: Edit, target: Target) {
    this.edit = edit;
    this.#target = target;
    this.#machines = new Map(
      Object.entries(MACHINES).map(([name, hostname]) => {
        return [name, this.#stack.use(new HttpUpstream({ name, hostname, port: this.#port }))];
      }),
    );
  }

  /** Returns the guide's service, with the trial's name and port. */
  service(version: "before" | "after"): Service {
    const text = this.edit[version].replace(":8080/", `:${this.#port}/`);
    const { services: [service] } = load(text) as { services: Service[] };
    return { ...service, name: this.edit.name };
  }

  /** Waits until new connections reach exactly these machines. */
  async awaitTraffic(machines: readonly MachineName[]): Promise<void> {
    await until(`${machines} answer for ${this.#target.host}`, async () => {
      const { answers, failures } = await sendMany(this.#target, 30, 3);
      assertEquals([[...answers.keys()].sort(), Object.fromEntries(failures)], [machines, {}]);
      return true;
    }, { every: 500 });
  }

  async connect(): Promise<void> {
    this.#connectedAt = performance.now();
    for (let count = 0; count < IDLE.connections; count++) {
      const connection = this.#stack.use(await IdleConnection.open(this.#target));
      assert(await connection.ask() in MACHINES);
      this.#idle.push(connection);
    }
    this.#busy = this.#stack.use(new Load(this.#target, BUSY));
  }

  /** Uses one idle connection after another, and returns who answered, by second since the call. */
  async useIdleConnections(): Promise<Map<number, string>> {
    const start = performance.now();
    const answers = new Map<number, string>();
    for (const connection of this.#idle) {
      await pause(IDLE.interval);
      const answer = await connection.ask();
      const now = performance.now();
      const age = now - this.#connectedAt;
      const hasDrained = answer === "closed" && age >= FIRST_CLOSE;
      if (!hasDrained) answers.set(Math.round((now - start) / 1000), answer);
    }
    return answers;
  }

  /** Shuts down the machines that the edit has taken out of service. */
  async retire(): Promise<void> {
    const retired = this.edit.from.filter((name) => !this.edit.to.includes(name));
    for (const name of retired) await this.#machines.get(name)![Symbol.asyncDispose]();
  }

  /** Starts a request that the second machine holds, and returns a function that completes it. */
  async holdRequest(): Promise<() => Promise<string>> {
    const { url, host } = this.#target;
    const client = this.#stack.use(Deno.createHttpClient({ allowHost: true }));
    const machine = this.#machines.get("second")!;
    const response = await until("the second machine holds a request", async () => {
      const response = await fetch(`${url}hold`, { client, headers: { host } });
      if (machine.held > 0) return response;
      this.#machines.get("first")!.release();
      await response.text();
    });
    return () => {
      machine.release();
      return response.text();
    };
  }

  async assertNoneFailed(idleAnswers: ReadonlyMap<number, string>): Promise<void> {
    const { host } = this.#target;
    const { answers, failures } = await this.#busy!.stop();
    assertEquals(Object.fromEntries(failures), {}, `busy connections to ${host}`);
    assert(this.edit.to.every((name) => answers.has(name)), `${host} got ${[...answers]}`);
    const failed = [...idleAnswers].filter(([, answer]) => !(answer in MACHINES));
    assertEquals(failed, [], `idle connections to ${host}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

/** The trials of one publisher. */
export class Changes implements AsyncDisposable {
  private constructor(readonly publisher: Publisher, readonly trials: readonly Trial[]) {}

  /** Publishes the services as they are before the edits. */
  static async publish(publisher: Publisher, pod: AmbientPod): Promise<Changes> {
    const trials: Trial[] = [];
    for (const edit of await readEdits()) {
      trials.push(new Trial(edit, await pod.target(publisher.hostOf(edit.name))));
    }
    await publisher.publish(trials.map((trial) => trial.service("before")));
    return new Changes(publisher, trials);
  }

  async awaitTraffic(): Promise<void> {
    for (const trial of this.trials) await trial.awaitTraffic(trial.edit.from);
  }

  async connect(): Promise<void> {
    await Promise.all(this.trials.map((trial) => trial.connect()));
  }

  async apply(): Promise<void> {
    const { publisher, trials } = this;
    const completeHeld = await this.#trial("drain").holdRequest();
    const [idleAnswers] = await Promise.all([
      Promise.all(trials.map((trial) => trial.useIdleConnections())),
      publisher.publish(trials.map((trial) => trial.service("after")))
        .then(() => Promise.all([this.#finishDrain(completeHeld), this.#finishStages()])),
    ]);
    for (const [index, trial] of trials.entries()) {
      await trial.awaitTraffic(trial.edit.to);
      await trial.assertNoneFailed(idleAnswers[index]!);
    }
    // Otherwise the waypoint has kept no old route, and the test has shown nothing.
    const ofRelease = [...idleAnswers[trials.indexOf(this.#trial("release"))]!];
    assert(ofRelease.some(([second, who]) => second > 20 && who === "first"), `${ofRelease}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const trial of this.trials) await trial[Symbol.asyncDispose]();
  }

  /** A drain changes no route, so its machine can stop while the other edits are still in stages. */
  async #finishDrain(completeHeld: () => Promise<string>): Promise<void> {
    const drain = this.#trial("drain");
    await drain.awaitTraffic(drain.edit.to);
    assertEquals(await completeHeld(), "second\ndone\n");
    await drain.retire();
  }

  async #finishStages(): Promise<void> {
    assertMatch(await this.publisher.wait(), /45 s longer, because a waypoint/);
    await this.#trial("release").retire();
    await this.#trial("rollback").retire();
  }

  #trial(name: string): Trial {
    return this.trials.find(({ edit }) => edit.name === name)!;
  }
}

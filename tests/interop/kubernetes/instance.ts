/**
 * A Pinnace instance that a test configures with objects and observes through its admin API.
 *
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { dump } from "js-yaml";
import type { Status } from "../../../lib/app/admin/status_schema.ts";
import type { Sync } from "../../../lib/app/admin/sync_schema.ts";
import { type Launcher, Running } from "../../app/daemon/running.ts";
import { Metrics } from "../lib/metrics.ts";

export type Config = Readonly<Record<string, unknown>>;

export type Finding = Status["findings"][number];

export class Instance implements AsyncDisposable {
  readonly running: Running;
  #config: Config = {};

  private constructor(running: Running) {
    this.running = running;
  }

  /** Writes the configuration without starting anything. */
  static async prepare(config: Config, launcher: Launcher): Promise<Instance> {
    const instance = new Instance(await Running.prepare(launcher));
    await instance.write({ services: [], ...config });
    return instance;
  }

  /** Replaces these top-level keys of the configuration. An undefined value removes a key. */
  async write(changes: Config): Promise<void> {
    this.#config = { ...this.#config, ...changes };
    await this.running.write(dump(JSON.parse(JSON.stringify(this.#config))));
  }

  /** Like {@link write}, and waits until the file is loaded. */
  async edit(changes: Config): Promise<void> {
    const loads = async () => (await this.metrics()).sum("pinnace_config_reloads_total");
    const before = await this.expect("the first load is done", async () => await loads() || false);
    await this.write(changes);
    await this.expect("the edit is loaded", async () => await loads() > before);
  }

  /** Atomically writes a file beside the configuration. */
  async writeFile(name: string, text: string): Promise<void> {
    const path = `${this.running.folder}/${name}`;
    await Deno.writeTextFile(`${path}.new`, text);
    await Deno.rename(`${path}.new`, path);
  }

  /** Starts the instance and waits for its admin listener, but not for readiness. */
  async start(): Promise<this> {
    this.running.launch();
    await this.expect("the admin API answers", () => this.status());
    return this;
  }

  async stop({ loseStore = false } = {}): Promise<void> {
    assertEquals((await this.running.end("SIGTERM")).code, 0);
    if (loseStore) await Deno.remove(this.running.store, { recursive: true });
  }

  status(): Promise<Status> {
    return this.running.status();
  }

  async metrics(): Promise<Metrics> {
    return new Metrics((await this.running.get("/metrics")).text);
  }

  /** Returns the number of ACKs that this process has received from its sinks. */
  async acks(): Promise<number> {
    return (await this.metrics()).sum("pinnace_acks_total");
  }

  async post(path: string): Promise<{ readonly status: number; readonly text: string }> {
    const { admin, store } = this.running;
    const token = (await Deno.readTextFile(`${store}/admin.token`)).trim();
    const headers = { authorization: `Bearer ${token}` };
    const response = await fetch(`http://${admin}${path}`, { method: "POST", headers });
    return { status: response.status, text: await response.text() };
  }

  async confirm(id: string): Promise<void> {
    const { status, text } = await this.post(`/api/v1/snapshots/${id}/confirm`);
    assertEquals(status, 200, text);
  }

  /** Waits for a condition. A failure includes the end of the log. */
  expect<T>(
    what: string,
    attempt: () => T | undefined | false | Promise<T | undefined | false>,
  ): Promise<T> {
    return this.running.process.expect(what, attempt);
  }

  /** Waits until `actual` returns the expected value. */
  async eventually<T>(what: string, actual: () => T | Promise<T>, expected: T): Promise<void> {
    await this.expect(what, async () => {
      assertEquals(await actual(), expected);
      return true;
    });
  }

  /** Waits until this process has an ACK, and no sink is behind. */
  async synced(): Promise<void> {
    await this.expect("a sink has sent an ACK", async () => await this.acks() > 0);
    const reasons = async () =>
      (await this.status()).sinks.flatMap(({ behind }) => behind?.reason ?? []);
    await this.eventually("no sink is behind", reasons, []);
    await this.eventually("`status --wait` waits for no sink", () => this.#awaitedSinks(), []);
  }

  /** Waits until a sink, by default the first, is behind for a matching reason. Returns the reason. */
  behind(pattern: RegExp, sink?: string): Promise<string> {
    return this.expect("the sink is behind", async () => {
      const { sinks } = await this.status();
      const { reason = "" } = sinks.find(({ name }) => name === (sink ?? name))?.behind ?? {};
      assertMatch(reason, pattern);
      return (await this.#awaitedSinks()).length > 0 && reason;
    });
  }

  async #awaitedSinks(): Promise<Sync["waitingFor"]> {
    const { waitingFor }: Sync = JSON.parse((await this.running.get("/api/v1/sync")).text);
    return waitingFor.filter(({ kind }) => kind === "sink");
  }

  /** Waits for a held deletion. */
  held(): Promise<NonNullable<Status["held"]>> {
    return this.expect("a deletion is held", async () => (await this.status()).held);
  }

  /** Returns the findings of the Kubernetes sink. */
  async findings(): Promise<Finding[]> {
    return (await this.status()).findings.filter(({ rule }) => rule.startsWith("kubernetes/"));
  }

  /** Waits for a finding of the rule `kubernetes/NAME`. */
  finding(name: string): Promise<Finding> {
    return this.expect(
      `the finding ${name}`,
      async () => (await this.findings()).find(({ rule }) => rule === `kubernetes/${name}`),
    );
  }

  /** Waits until the Kubernetes sink has no findings. */
  noFindings(): Promise<void> {
    return this.eventually("no findings", () => this.findings(), []);
  }

  /** Returns the names, without their namespaces, of the published resources. */
  async published(): Promise<string[]> {
    const lines = (await this.running.get("/api/v1/resources")).text.trim().split("\n");
    return lines.flatMap((line) => JSON.parse(line).name?.split("/")[1] ?? []);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.running[Symbol.asyncDispose]();
  }
}

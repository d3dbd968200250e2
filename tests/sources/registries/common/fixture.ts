/**
 * Runs the shared registry code against a scripted client, with a fake clock and a set in memory
 * that validates and encodes services as the daemon's does.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Finding } from "../../../../lib/base/model/finding.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import type { SourceSettings } from "../../../../lib/base/model/settings.ts";
import type {
  RegistryClient,
  RegistryFeed,
  RegistryInstance,
  RegistryService,
} from "../../../../lib/sources/registries/common/feed.ts";
import type { RegistryKeys } from "../../../../lib/sources/registries/common/keys.ts";
import { runRegistry } from "../../../../lib/sources/registries/common/run.ts";
import type { ServiceSet, SourceContext } from "../../../../lib/sources/plugin/source.ts";
import {
  checkService,
  decodeService,
  type SourceService,
  type StoredService,
} from "../../../../lib/sources/plugin/source_service.ts";
import { FakeClock, settle } from "../../../base/util/fake_clock.ts";

export const GRACE = 300_000;

export const CONFIG: RegistryKeys & SourceSettings = {
  kind: "test",
  url: "test://registry",
  namespaces: [],
  services: [],
  namespace: undefined,
  host: "{service}.test",
  port: undefined,
  protocol: undefined,
  location: "MESH_EXTERNAL",
  grace: GRACE,
};

export const DEFAULTS = { namespace: "default", exportTo: ["*"] };

/** A number is the last part of a loopback address, on port 8080. */
export type InstanceInput = number | Partial<RegistryInstance>;

export function service(name: string, ...inputs: InstanceInput[]): RegistryService {
  const instances = inputs.map((input): RegistryInstance => ({
    address: "127.0.0.1",
    port: 8080,
    weight: 1,
    healthy: true,
    metadata: {},
    ...(typeof input === "number" ? { address: `127.0.0.${input}` } : input),
  }));
  return { id: name, names: { service: name }, instances };
}

/** Returns the services s`from` to s`to - 1`. */
export function services(from: number, to: number, ...inputs: InstanceInput[]): RegistryService[] {
  return Array.from({ length: to - from }, (_, index) => service(`s${from + index}`, ...inputs));
}

/** Fails the test if a service is invalid, since the shared code must never produce one. */
export class MemorySet implements ServiceSet {
  readonly resources = new Map<string, Resource>();
  /** The number of changes in each call of `patch`. */
  readonly patches: number[] = [];
  reads = 0;
  /** Delays each save. */
  saved: Promise<void> = Promise.resolve();

  names(): string[] {
    return [...this.resources.keys()].sort();
  }

  get(name: string): StoredService | undefined {
    this.reads++;
    const resource = this.resources.get(name);
    return resource && decodeService(resource);
  }

  async patch(changed: readonly SourceService[], removed: readonly string[]) {
    this.patches.push(changed.length + removed.length);
    await this.saved;
    this.apply(changed, removed);
    return { rejected: new Map<string, string>() };
  }

  apply(changed: readonly SourceService[], removed: readonly string[]): void {
    for (const name of removed) this.resources.delete(name);
    for (const [index, input] of changed.entries()) {
      const checked = checkService(input, index, []);
      assert("resource" in checked, JSON.stringify(checked));
      this.resources.set(checked.name, checked.resource);
    }
  }
}

type Problems = Parameters<SourceContext["problems"]>[0];
export type BridgeOptions = Partial<Omit<typeof CONFIG & RegistryClient, "follow">>;

/** One registry source. Each method returns once its effects are saved and reported. */
export class Bridge implements AsyncDisposable {
  readonly clock = new FakeClock();
  readonly set = new MemorySet();
  /** The calls of `up` and `down`. */
  readonly events: string[] = [];
  problems: Problems = { findings: [], holds: [] };
  reports = 0;
  connection: { address: string; feed: RegistryFeed; fail(error: Error): void } | undefined;
  done: Promise<void> = Promise.resolve();
  #abort = new AbortController();
  #guardLimit = 0.5;
  #onGuardLimit = () => {};

  /** Starts a source, and syncs it if `first` is given. */
  static async start(first?: RegistryService[], options: BridgeOptions = {}): Promise<Bridge> {
    const bridge = new Bridge();
    await bridge.restart(options);
    if (first !== undefined) await bridge.sync(...first);
    return bridge;
  }

  /** Keeps only the stored set, as a restart or a change of the entry does. */
  async restart(options: BridgeOptions = {}): Promise<void> {
    await this[Symbol.asyncDispose]();
    this.#abort = new AbortController();
    this.problems = { findings: [], holds: [] };
    const client: RegistryClient = {
      addresses: ["a"],
      selects: () => true,
      emptyHint: "check the token",
      ...options,
      follow: (address, feed, signal) =>
        new Promise((resolve, fail) => {
          this.connection = { address, feed, fail };
          signal.addEventListener("abort", () => resolve());
        }),
    };
    this.done = runRegistry(
      { ...CONFIG, ...options },
      this.#context(),
      client,
      this.#abort.signal,
    );
    this.done.catch(() => {});
    await settle();
  }

  get feed(): RegistryFeed {
    return this.connection!.feed;
  }

  async sync(...all: RegistryService[]): Promise<void> {
    this.feed.sync(all);
    await settle();
  }

  async update(...changed: RegistryService[]): Promise<void> {
    this.feed.update(changed);
    await settle();
  }

  async unlist(...ids: string[]): Promise<void> {
    this.feed.update([], ids);
    await settle();
  }

  /** Ends the connection, and waits for the next attempt. */
  async disconnect(): Promise<void> {
    const { connection } = this;
    connection!.fail(new Error("connection reset"));
    while (this.connection === connection) await this.clock.advance(250);
  }

  async setGuardLimit(limit: number): Promise<void> {
    this.#guardLimit = limit;
    this.#onGuardLimit();
    await settle();
  }

  async findings(): Promise<readonly Finding[]> {
    await this.clock.advance(250);
    return this.problems.findings;
  }

  async rules(): Promise<string[]> {
    return (await this.findings()).map(({ rule }) => rule.replace("pinnace/registry-", ""));
  }

  async hold(): Promise<Problems["holds"][number] | undefined> {
    await this.clock.advance(250);
    return this.problems.holds[0];
  }

  async confirm(): Promise<void> {
    (await this.hold())!.confirm();
    await settle();
  }

  /** Returns an entry by its name, without the domain `test`. */
  entry(name: string): StoredService {
    return this.set.get(`default/${name}.test`)!;
  }

  /** Returns the last part of each endpoint's address, by entry. */
  get served(): Record<string, number[]> {
    return Object.fromEntries(
      this.set.resources.values().map(decodeService).map(({ name, endpoints }) => [
        name.replace(/\.test$/, ""),
        endpoints.map(({ address }) => Number(address.split(".").at(-1))),
      ]),
    );
  }

  /** Asserts the number of entries, and of those that have endpoints. */
  assertCounts(entries: number, withEndpoints: number): void {
    const all = Object.values(this.served);
    assertEquals(
      [all.length, all.filter(({ length }) => length > 0).length],
      [entries, withEndpoints],
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.done;
    assertEquals(this.clock.sleeping, 0, "a stopped source leaves no timer");
  }

  #context(): SourceContext {
    const context: Partial<SourceContext> = {
      name: CONFIG.url,
      clock: this.clock,
      random: () => 0,
      defaults: DEFAULTS,
      services: () => Promise.resolve(this.set),
      up: (address) => void this.events.push(`up ${address}`),
      down: (address, reason, delay) => void this.events.push(`down ${address} ${delay} ${reason}`),
      problems: (problems) => {
        this.problems = problems;
        this.reports++;
      },
      guardLimit: () => this.#guardLimit,
      onGuardLimit: (listener) => void (this.#onGuardLimit = listener),
    };
    return context as SourceContext;
  }
}

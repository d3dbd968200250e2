/**
 * Runs the Nacos client on one connection, with a feed that records and timers that a test fires.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { type Clock, systemClock } from "../../../../lib/base/util/clock.ts";
import { errorMessage } from "../../../../lib/base/util/error_message.ts";
import type {
  RegistryFeed,
  RegistryService,
} from "../../../../lib/sources/registries/common/feed.ts";
import { nacosClient } from "../../../../lib/sources/registries/nacos/client.ts";
import type { NacosConfig } from "../../../../lib/sources/registries/nacos/keys.ts";
import { bench } from "../../../base/log/log_bench.ts";
import { until } from "../../../core/net/sockets.ts";
import type { FakeNacos } from "./fake_server.ts";

/** Differs from every other delay of the client, so that it can be fired alone. */
const LIST_INTERVAL = 7000;

/** Sleeps of a second or more end only in {@link fire}, so no deadline races real I/O. */
class HeldClock implements Clock {
  time = 0;
  readonly #held = new Map<() => void, number>();

  now(): number {
    return this.time;
  }

  sleep(ms: number, signal: AbortSignal): Promise<void> {
    if (ms < 1000 || signal.aborted) return systemClock.sleep(1, signal);
    return new Promise((resolve) => {
      const wake = () => {
        this.#held.delete(wake);
        signal.removeEventListener("abort", wake);
        resolve();
      };
      this.#held.set(wake, ms);
      signal.addEventListener("abort", wake);
    });
  }

  pending(ms: number): (() => void)[] {
    return [...this.#held].filter(([, length]) => length === ms).map(([wake]) => wake);
  }

  /** Waits for a sleep of this length, and ends all such sleeps. */
  async fire(ms: number): Promise<void> {
    await until(() => this.pending(ms).length > 0, `a sleep of ${ms} ms`);
    for (const wake of this.pending(ms)) wake();
  }
}

export class Following implements RegistryFeed, AsyncDisposable {
  readonly clock = new HeldClock();
  /** By ID. */
  readonly services = new Map<string, RegistryService>();
  readonly failures = new Map<string, string>();
  /** Each report of a service as `name: addresses`, and each removal as `-ID`. */
  readonly history: string[] = [];
  readonly logged: readonly string[];
  syncs = 0;
  /** Why the connection has ended. */
  error: string | undefined;
  readonly #stop = new AbortController();
  readonly #done: Promise<unknown>;

  private constructor(nacos: FakeNacos, keys: Partial<NacosConfig>) {
    const config = {
      ...nacos.entry,
      nacos: [nacos.entry.nacos],
      nacosNamespaces: ["public"],
      groups: ["DEFAULT_GROUP"],
      services: [],
      listInterval: LIST_INTERVAL,
      ...keys,
    } as NacosConfig;
    const { log, lines } = bench();
    this.logged = lines;
    const client = nacosClient(config, {
      clock: this.clock,
      folder: "/",
      log: log.logger("nacos"),
    });
    this.#done = client.follow(client.addresses[0]!, this, this.#stop.signal)
      .catch((error) => this.error = errorMessage(error));
  }

  /** Resolves after the first sync, or when the connection has failed. */
  static async start(nacos: FakeNacos, keys: Partial<NacosConfig> = {}): Promise<Following> {
    const following = new Following(nacos, keys);
    await until(() => following.syncs > 0 || following.error !== undefined, "the first sync");
    return following;
  }

  sync(services: readonly RegistryService[]): void {
    this.syncs++;
    this.update(services);
  }

  update(changed: readonly RegistryService[], removed: readonly string[] = []): void {
    for (const service of changed) {
      this.services.set(service.id, service);
      this.failures.delete(service.id);
      this.history.push(`${service.names.service}: ${healthyOf(service)}`);
    }
    for (const id of removed) {
      this.services.delete(id);
      this.history.push(`-${id}`);
    }
  }

  unreadable({ id }: Omit<RegistryService, "instances">, reason: string): void {
    this.failures.set(id, reason);
  }

  /** The healthy addresses of a service of the default group, joined by commas. */
  healthy(name: string): string | undefined {
    const service = this.services.get(`public/DEFAULT_GROUP@@${name}`);
    return service && healthyOf(service);
  }

  async expect(name: string, addresses: string | undefined): Promise<void> {
    await until(() => this.healthy(name) === addresses || this.error !== undefined, name);
    assertEquals([this.error, this.healthy(name)], [undefined, addresses]);
  }

  /** Lets one list interval pass, and waits for that round to end. */
  async list(): Promise<void> {
    await this.clock.fire(LIST_INTERVAL);
    const isOver = () => this.clock.pending(LIST_INTERVAL).length > 0 || this.error !== undefined;
    await until(isOver, "the list has been handled");
  }

  async ended(): Promise<string> {
    await until(() => this.error !== undefined, "the connection ends");
    return this.error!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#done;
  }
}

function healthyOf({ instances }: RegistryService): string {
  return instances.filter(({ healthy }) => healthy).map(({ address }) => address).join();
}

/**
 * Follows a fake Consul on a manual clock, and records the calls of the feed.
 *
 * @module
 */
import { assert } from "@std/assert";
import type { Clock } from "../../../../lib/base/util/clock.ts";
import { errorMessage } from "../../../../lib/base/util/error_message.ts";
import type {
  RegistryFeed,
  RegistryService,
} from "../../../../lib/sources/registries/common/feed.ts";
import { ConsulApi, TIMEOUT } from "../../../../lib/sources/registries/consul/api.ts";
import { Follower } from "../../../../lib/sources/registries/consul/follower.ts";
import {
  CatalogMirror,
  type ReportedService,
} from "../../../../lib/sources/registries/consul/mirror.ts";
import type { Selector } from "../../../../lib/sources/registries/consul/selection.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { until } from "../../../core/net/sockets.ts";
import { FakeConsul, type FakeInstance } from "./fake_consul.ts";

/** In milliseconds of the manual clock. */
const MAX_ADVANCE = 600_000;

export class Following implements AsyncDisposable {
  readonly consul: FakeConsul;
  readonly clock: FakeClock;
  readonly services = new Map<string, RegistryService>();
  /** The reasons by service ID. */
  readonly unreadable = new Map<string, string>();
  /** `sync`, `update ID` and `remove ID`, in order. */
  readonly calls: string[] = [];
  readonly slowSurveys: string[] = [];
  /** The reason that the last connection ended. */
  failure: string | undefined;
  readonly #selector: Selector;
  readonly #served = new Map<string, ReportedService>();
  readonly #stop = new AbortController();
  #ended: Promise<void> | undefined;
  #requestsInFlight = 0;

  private constructor(consul: FakeConsul, clock: FakeClock, selector: Partial<Selector>) {
    this.consul = consul;
    this.clock = clock;
    this.#selector = { services: [], tags: [], datacenter: undefined, ...selector };
  }

  /** Starts the server only. */
  static async prepare(instances: FakeInstance[], selector: Partial<Selector> = {}) {
    const clock = new FakeClock();
    return new Following(await FakeConsul.start(instances, clock), clock, selector);
  }

  static async start(instances: FakeInstance[], selector: Partial<Selector> = {}) {
    const following = await Following.prepare(instances, selector);
    await following.connect();
    return following;
  }

  /** Opens a connection, and waits until it has failed, or has synced and is idle. */
  async connect(): Promise<void> {
    const { consul, clock, calls } = this;
    this.failure = undefined;
    calls.length = 0;
    this.#ended = this.#follow().catch((error) => void (this.failure = errorMessage(error)));
    const isIdle = () => calls.includes("sync") && consul.waiting === 4;
    await until(() => this.failure !== undefined || isIdle(), `connected at ${clock.now()}`);
  }

  /** Returns the healthy instances of a service as `at` or `at*weight`, or undefined. */
  healthy(id: string): string | undefined {
    return this.services.get(id)?.instances.filter(({ healthy }) => healthy)
      .map(({ address, weight }) => address.slice(8) + (weight === 1 ? "" : `*${weight}`)).join(
        " ",
      );
  }

  /** Waits for {@link healthy} while the clock stands still, so only a watch can have caused it. */
  async becomes(id: string, expected: string | undefined): Promise<void> {
    await until(() => this.healthy(id) === expected, `${id} is ${expected}`);
  }

  /**
   * Advances the clock in steps until the condition holds. The clock stands still while a request
   * or response is on its way, which would otherwise time out on a busy machine.
   */
  async advanceUntil(condition: () => boolean, step = 250): Promise<void> {
    const { consul, clock } = this;
    const isIdle = () => this.#requestsInFlight <= consul.waiting + consul.frozen;
    const end = clock.now() + MAX_ADVANCE;
    while (true) {
      await until(() => condition() || isIdle(), "the requests have arrived");
      if (condition()) return;
      assert(clock.now() < end, `never: ${condition}; the connection's failure: ${this.failure}`);
      await clock.advance(step);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#ended;
    await this.consul[Symbol.asyncDispose]();
  }

  /** Each request has one timer for its time limit. The client's other timers are shorter. */
  #countingClock(): Clock {
    return {
      now: () => this.clock.now(),
      sleep: async (ms, signal) => {
        const count = ms >= TIMEOUT ? 1 : 0;
        this.#requestsInFlight += count;
        await this.clock.sleep(ms, signal);
        this.#requestsInFlight -= count;
      },
    };
  }

  async #follow(): Promise<void> {
    const { clock, services, unreadable, calls } = this;
    const { datacenter, tokenFile } = this.#selector;
    const target = { url: new URL(this.consul.url), ...(tokenFile && { tokenFile }) };
    using api = new ConsulApi(target, { datacenter, clock: this.#countingClock() });
    const take = (service: RegistryService) => {
      services.set(service.id, service);
      unreadable.delete(service.id);
    };
    const feed: RegistryFeed = {
      sync(all) {
        calls.push("sync");
        all.forEach(take);
      },
      update(changed, removed = []) {
        calls.push(
          ...changed.map(({ id }) => `update ${id}`),
          ...removed.map((id) => `remove ${id}`),
        );
        changed.forEach(take);
        for (const id of removed) [services, unreadable].forEach((map) => map.delete(id));
      },
      unreadable: ({ id }, reason) => void unreadable.set(id, reason),
    };
    const mirror = new CatalogMirror(this.#selector, this.#served);
    const onSlowSurveys = (reason: string) => void this.slowSurveys.push(reason);
    await new Follower({ api, mirror, feed, clock, onSlowSurveys }).run(this.#stop.signal);
  }
}

/** Returns `count` services s0, s1, … with one instance each. */
export function many(count: number): FakeInstance[] {
  return Array.from({ length: count }, (_, n) => ({ service: `s${n}`, at: 2 }));
}

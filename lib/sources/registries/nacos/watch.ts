/**
 * Subscribes to the selected services of one Nacos namespace, and reports their changes. A push
 * does not name its namespace, so each namespace needs a connection of its own.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { forEachConcurrently, Semaphore } from "../../../base/util/semaphore.ts";
import type { RegistryFeed, RegistryService } from "../common/feed.ts";
import { hostKey, instancesOf } from "./instances.ts";
import { type Naming, readServiceInfo, type ServiceInfo, type ServiceName } from "./naming.ts";

/** Receives each service when it is first read, and then its changes. */
export type NacosFeed = Pick<RegistryFeed, "update" | "unreadable">;

interface Subscription extends ServiceName {
  /** The `time` of the newest message. */
  time: number;
  /** Counts the pushes that were passed on. */
  applied: number;
  hasInstances: boolean;
  /** Whether the last read has failed. The next `refresh` tries again. */
  hasFailed: boolean;
  /** Whether a push has made the current read, or the last one, doubtful. */
  isStale: boolean;
  reading: Promise<void> | undefined;
}

/** The services that are read at once. */
const MAX_PARALLEL = 16;

export class NamespaceWatch {
  readonly #naming: Naming;
  readonly #changes: NacosFeed;
  readonly #signal: AbortSignal;
  /** By group, then by service. */
  readonly #groups = new Map<string, Map<string, Subscription>>();
  readonly #slots = new Semaphore(MAX_PARALLEL);

  constructor(naming: Naming, changes: NacosFeed) {
    this.#naming = naming;
    this.#changes = changes;
    this.#signal = naming.connection.signal;
    naming.connection.onPush = (serviceInfo) => this.#push(serviceInfo);
  }

  /**
   * Makes `listed` the services that are followed in a group. Resolves when each new one has been
   * reported, and rejects only if the connection ends.
   */
  async refresh(group: string, listed: ReadonlySet<string>): Promise<void> {
    const known = this.#groups.get(group) ?? new Map<string, Subscription>();
    this.#groups.set(group, known);
    const added = [...listed.difference(known)].map((service) => newSubscription(group, service));
    for (const one of added) known.set(one.service, one);
    const unlisted = [...known.values().filter(({ service }) => !listed.has(service))];
    const failed = [...known.values().filter((one) => one.hasFailed && listed.has(one.service))];
    await forEachConcurrently(added, MAX_PARALLEL, (one) => this.#read(one));
    await forEachConcurrently(unlisted, MAX_PARALLEL, (one) => this.#drop(one));
    this.#signal.throwIfAborted();
    for (const one of failed) void this.#read(one); // these may time out again, so nothing waits
  }

  /** Nacos unlists only empty services, so one with instances has returned or was left out. */
  async #drop(subscription: Subscription): Promise<void> {
    if (subscription.hasInstances) await this.#read(subscription);
    if (subscription.hasInstances || this.#signal.aborted) return;
    this.#groups.get(subscription.group)!.delete(subscription.service);
    this.#changes.update([], [this.#identify(subscription).id]);
    await this.#naming.unsubscribe(subscription).catch(() => {}); // its pushes are ignored anyway
  }

  #push(value: unknown): void {
    if (!isMapping(value)) return;
    const subscription = this.#groups.get(value.groupName as string)?.get(value.name as string);
    if (subscription === undefined) return;
    const info = readServiceInfo(value);
    // An older time means either a late push or a clock that was set back. A read settles which.
    const isUsable = info !== undefined && !info.isProtected && info.time >= subscription.time;
    subscription.time = Math.max(subscription.time, info?.time ?? 0);
    if (isUsable) {
      subscription.applied++;
      this.#report(subscription, info);
    }
    if (subscription.reading !== undefined) subscription.isStale = true;
    else if (!isUsable) void this.#read(subscription);
  }

  /** Reads and reports a service, and reads it again if a push crosses the answer. Never rejects. */
  #read(subscription: Subscription): Promise<void> {
    return subscription.reading ??= this.#readOnce(subscription).finally(() => {
      subscription.reading = undefined;
      if (subscription.isStale && this.#isFollowed(subscription)) void this.#read(subscription);
    });
  }

  async #readOnce(subscription: Subscription): Promise<void> {
    let applied = subscription.applied;
    try {
      using _slot = await this.#slots.acquire(this.#signal);
      applied = subscription.applied;
      subscription.isStale = false;
      const info = await this.#trueState(subscription);
      if (subscription.applied !== applied || !this.#isFollowed(subscription)) return;
      subscription.time = info.time;
      this.#report(subscription, info);
    } catch (error) {
      if (!this.#isFollowed(subscription)) return;
      subscription.hasFailed = true;
      if (subscription.applied !== applied) return;
      this.#changes.unreadable(this.#identify(subscription), errorMessage(error));
    }
  }

  /** Undoes the protect threshold. Up to Nacos 2.0.3, a subscription's answer is free of it. */
  async #trueState(name: ServiceName): Promise<ServiceInfo> {
    const info = await this.#naming.subscribe(name);
    if (!info.isProtected) return info;
    const healthy = new Set((await this.#naming.queryHealthy(name)).hosts.map(hostKey));
    const hosts = info.hosts.map((host) => ({ ...host, healthy: healthy.has(hostKey(host)) }));
    return { ...info, hosts };
  }

  #report(subscription: Subscription, { hosts }: ServiceInfo): void {
    subscription.hasFailed = false;
    subscription.hasInstances = hosts.length > 0;
    this.#changes.update([{ ...this.#identify(subscription), instances: instancesOf(hosts) }]);
  }

  #isFollowed(subscription: Subscription): boolean {
    const current = this.#groups.get(subscription.group)!.get(subscription.service);
    return current === subscription && !this.#signal.aborted;
  }

  #identify({ group, service }: ServiceName): Omit<RegistryService, "instances"> {
    const { namespace } = this.#naming;
    return { id: `${namespace}/${group}@@${service}`, names: { service, group, namespace } };
  }
}

function newSubscription(group: string, service: string): Subscription {
  const flags = { hasInstances: false, hasFailed: false, isStale: false };
  return { group, service, time: 0, applied: 0, reading: undefined, ...flags };
}

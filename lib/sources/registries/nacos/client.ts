/**
 * Lists and follows the services of one Nacos server, and reports them to the code that all
 * registries share.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { listFirst } from "../../../base/util/text.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import type { PluginContext } from "../../../core/plugin/plugin.ts";
import type { RegistryClient, RegistryFeed, RegistryService } from "../common/feed.ts";
import { selectsService } from "../common/keys.ts";
import { Connection, type ConnectionOptions } from "./connection.ts";
import { isConsumerRecord } from "./instances.ts";
import { DEFAULT_NAMESPACE, type NacosConfig } from "./keys.ts";
import { Login } from "./login.ts";
import { isForbidden, Naming } from "./naming.ts";
import { type NacosTarget, targetsOf } from "./targets.ts";
import { type NacosFeed, NamespaceWatch } from "./watch.ts";

type Context = Pick<PluginContext, "clock" | "folder" | "log">;

/** Pushes still arrive while listing fails, so only this many failures in a row end a connection. */
export const MAX_LIST_FAILURES = 3;

/** Throws if a variable of the entry is unset. */
export function nacosClient(config: NacosConfig, context: Context): RegistryClient {
  const targets = new Map(targetsOf(config, context.folder).map((one) => [one.name, one]));
  return {
    addresses: [...targets.keys()],
    selects: ({ namespace = "", group = "" }) =>
      config.nacosNamespaces.includes(namespace) && config.groups.includes(group),
    emptyHint: emptyHint(config),
    async follow(address, feed, signal) {
      const over = new AbortController();
      const options = { clock: context.clock, signal: AbortSignal.any([signal, over.signal]) };
      try {
        await new Follower(targets.get(address)!, config, context, options).run(feed);
      } catch (error) {
        if (!signal.aborted) throw error;
      } finally {
        over.abort();
      }
    },
  };
}

export function emptyHint({ nacosNamespaces, groups, services }: NacosConfig): string {
  return `check that \`nacosNamespaces\` (${listFirst(nacosNamespaces, 3)}) has namespace IDs, ` +
    `not display names, and check the spelling and case of \`groups\` (${listFirst(groups, 3)})` +
    (services.length > 0 ? " and `services`" : "");
}

/** Returns the names of a list that the entry follows. */
export function selected(config: NacosConfig, listed: ReadonlySet<string>): ReadonlySet<string> {
  return new Set(
    listed.values().filter((name) => !isConsumerRecord(name) && selectsService(config, name)),
  );
}

/** Returns the remedy for a 403 to a list. */
export function permissionHint({ credentials }: NacosTarget, namespace: string): string {
  if (credentials === undefined) return "set `username` and `passwordFile`";
  const hint = `give the user's role read permission on the namespace ${namespace}`;
  if (namespace !== DEFAULT_NAMESPACE) return hint;
  // Their console grants `:*:*`, which gRPC ignores: https://github.com/alibaba/nacos/issues/10347
  return `${hint} (up to Nacos 2.2, on the resource public:*:*)`;
}

/** Collects the first state of all services, and passes everything on once it is released. */
export class InitialState implements NacosFeed {
  readonly services = new Map<string, RegistryService>();
  readonly failures = new Map<string, Parameters<NacosFeed["unreadable"]>>();
  #feed: RegistryFeed | undefined;

  update(changed: readonly RegistryService[], removed: readonly string[] = []): void {
    if (this.#feed !== undefined) return this.#feed.update(changed, removed);
    for (const service of changed) {
      this.services.set(service.id, service);
      this.failures.delete(service.id);
    }
  }

  unreadable(service: Omit<RegistryService, "instances">, reason: string): void {
    if (this.#feed !== undefined) return this.#feed.unreadable(service, reason);
    this.services.delete(service.id);
    this.failures.set(service.id, [service, reason]);
  }

  release(feed: RegistryFeed): void {
    for (const failure of this.failures.values()) feed.unreadable(...failure);
    feed.sync([...this.services.values()]);
    this.#feed = feed;
    this.services.clear();
    this.failures.clear();
  }
}

/** Follows all namespaces at one server, until any of its connections ends. */
class Follower {
  readonly #target: NacosTarget;
  readonly #config: NacosConfig;
  readonly #log: Context["log"];
  readonly #options: ConnectionOptions;
  readonly #login: Login;
  readonly #state = new InitialState();

  constructor(
    target: NacosTarget,
    config: NacosConfig,
    { log }: Context,
    options: ConnectionOptions,
  ) {
    this.#target = target;
    this.#config = config;
    this.#log = log;
    this.#options = options;
    this.#login = new Login(target, options);
  }

  async run(feed: RegistryFeed): Promise<void> {
    const namespaces = [...new Set(this.#config.nacosNamespaces)];
    const namings = await Promise.all(namespaces.map((one) => this.#connect(one)));
    const lost = AbortSignal.any(namings.map(({ connection }) => connection.signal));
    await untilAborted(this.#login.token(), lost);
    const watches = namings.map((one) => [one, new NamespaceWatch(one, this.#state)] as const);
    const empty = await untilAborted(Promise.all(watches.map((one) => this.#list(...one))), lost);
    if (this.#state.services.size > 0 && empty.flat().length > 0) {
      const fields = { address: this.#target.name, groups: listFirst(empty.flat(), 10) };
      this.#log.info("some Nacos groups have no services", fields);
    }
    this.#state.release(feed);
    await untilAborted(Promise.all(watches.map((one) => this.#keepListing(...one))), lost);
  }

  async #connect(namespace: string): Promise<Naming> {
    const { grpc } = this.#target;
    try {
      return new Naming(await Connection.open(grpc, this.#options), this.#login, namespace);
    } catch (cause) {
      const port = formatHostPort(grpc.host, grpc.port);
      throw new Error(`cannot use the gRPC port ${port}: ${errorMessage(cause)}`, { cause });
    }
  }

  /** Refreshes each group that can be listed, and resolves to those that are empty. */
  async #list(naming: Naming, watch: NamespaceWatch): Promise<readonly string[]> {
    const { namespace } = naming;
    const empty: string[] = [];
    let failure: Error | undefined;
    for (const group of new Set(this.#config.groups)) {
      try {
        const listed = await naming.list(group);
        if (listed.size === 0) empty.push(`${namespace}/${group}`);
        await watch.refresh(group, selected(this.#config, listed));
      } catch (cause) {
        const hint = isForbidden(cause) ? `; ${permissionHint(this.#target, namespace)}` : "";
        const what = `the group ${group} of the namespace ${namespace}`;
        failure ??= new Error(`cannot list ${what}: ${errorMessage(cause)}${hint}`, { cause });
      }
    }
    if (failure !== undefined) throw failure;
    return empty;
  }

  /** Nacos announces no new services, so they are found by listing. */
  async #keepListing(naming: Naming, watch: NamespaceWatch): Promise<never> {
    const { signal } = naming.connection;
    for (let failures = 0;;) {
      await this.#options.clock.sleep(this.#config.listInterval, signal);
      try {
        await this.#list(naming, watch);
        failures = 0;
      } catch (error) {
        if (signal.aborted || ++failures === MAX_LIST_FAILURES) throw error;
        const fields = { address: this.#target.name, reason: errorMessage(error) };
        this.#log.warn("cannot list the services of Nacos; retrying", fields);
      }
    }
  }
}

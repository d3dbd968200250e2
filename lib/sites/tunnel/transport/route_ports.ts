/**
 * The ports on which a hub accepts the clients of its sites. A port listens only while its backend
 * can be reached: Envoy retries and ejects after a refused connect, but not after a reset.
 * https://www.envoyproxy.io/docs/envoy/latest/configuration/http/http_filters/router_filter#x-envoy-retry-on
 */

import type { Socket } from "node:net";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { TunnelRoute } from "../../../base/model/tunnel.ts";
import type { PortQuota } from "../../../core/net/listen/connection_limiter.ts";
import { type Listener, listenTcp } from "../../../core/net/listen/listener.ts";

/** The part of `limits.connections` that listening sockets may take. */
export const PORT_SHARE = 1 / 4;
const NO_CAPACITY = "tunnel ports have taken a quarter of `limits.connections`, " +
  "or their part of the open file limit; raise the lower one";
/** How often a port is checked, in milliseconds. It is long because there may be thousands. */
const WATCH_INTERVAL = 60_000;
/** The time before a port that did not open again is retried, in milliseconds. */
const REOPEN_RETRY = 1000;

/** The reason why a port is not open. */
export interface PortFailure {
  readonly message: string;
  /** The system's code, such as EADDRINUSE. */
  readonly code: string | undefined;
}

/** The callbacks must not throw. */
export interface RoutePortsOptions {
  readonly host: string;
  readonly quota: PortQuota;
  readonly admit: (socket: Socket, route: TunnelRoute, port: number) => void;
  readonly isReachable: (route: TunnelRoute, port: number) => boolean;
  /** Called when a port that is no detour no longer has this route. */
  readonly onRemoved: (route: TunnelRoute) => void;
}

interface RoutePort {
  readonly number: number;
  route: TunnelRoute;
  listener?: Listener | undefined;
  /** Set while it should listen, but cannot. */
  failure?: PortFailure | undefined;
}

export class RoutePorts implements AsyncDisposable {
  readonly #options: RoutePortsOptions;
  readonly #bySite = new Map<string, Map<number, RoutePort>>();
  /** Changes apply in order, so a port that one site gave up is free for the next. */
  #last: Promise<unknown> = Promise.resolve();
  #isRefreshQueued = false;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(options: RoutePortsOptions) {
    this.#options = options;
  }

  /** Replaces the routes of a site. Returns the reason for each port that cannot be used. */
  set(site: string, routes: ReadonlyMap<number, TunnelRoute>): Promise<Map<number, PortFailure>> {
    const copy = new Map(routes);
    const applied = this.#last.then(() => this.#apply(site, copy));
    this.#last = applied;
    return applied;
  }

  /** Returns the route of a port, whether or not that is listening. */
  routeAt(number: number): TunnelRoute | undefined {
    return this.#bySite.values().find((ports) => ports.has(number))?.get(number)?.route;
  }

  /** Returns the sites with a port that another program has taken. {@link set} then reports it. */
  displaced(): string[] {
    const isTaken = ({ failure }: RoutePort): boolean => failure?.code === "EADDRINUSE";
    return [...this.#bySite.keys()].filter((site) =>
      this.#bySite.get(site)!.values().some(isTaken)
    );
  }

  /** Returns the usual ports of a source by their targets. A member's ports are under its site's name. */
  portsOf(source: string): Map<string, number> {
    const ports = [...this.#bySite.get(source)?.values() ?? this.#allPorts()];
    const own = ports.filter(({ route }) => route.source === source && !route.isDetour);
    return new Map(own.map(({ route, number }) => [route.target, number]));
  }

  /** Call it when a route may have become reachable or unreachable. */
  refresh(): void {
    if (this.#isRefreshQueued || this.#isClosed) return;
    this.#isRefreshQueued = true;
    this.#last = this.#last.then(async () => {
      this.#isRefreshQueued = false;
      await this.#follow(this.#allPorts());
    });
  }

  /** Closes the ports of a source that are unreachable, ahead of the changes that are queued. */
  closeNow(source: string): void {
    const closing = [this.#last];
    for (const port of this.#allPorts()) {
      const { route, number } = port;
      if (route.source !== source || this.#options.isReachable(route, number)) continue;
      closing.push(stopListening(port));
    }
    this.#last = Promise.all(closing);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#last;
    clearTimeout(this.#retry);
    await Promise.all(this.#bySite.keys().map((site) => this.set(site, new Map())));
    this.#options.quota.close();
  }

  #allPorts(): Iterable<RoutePort> {
    return this.#bySite.values().flatMap((ports) => ports.values());
  }

  async #apply(
    site: string,
    routes: ReadonlyMap<number, TunnelRoute>,
  ): Promise<Map<number, PortFailure>> {
    const ports = this.#bySite.get(site) ?? new Map<number, RoutePort>();
    for (const [number, port] of ports) {
      const route = routes.get(number);
      const isSame = route?.source === port.route.source && route.target === port.route.target;
      if (!isSame && !port.route.isDetour) this.#options.onRemoved(port.route);
      // Another program can take the number while the port is closed.
      if (route !== undefined && port.failure?.code !== "EADDRINUSE") port.route = route;
      else {
        ports.delete(number);
        this.#options.quota.release();
        await stopListening(port);
      }
    }
    const failures = new Map<number, PortFailure>();
    for (const [number, route] of routes) {
      if (ports.has(number)) continue;
      const port: RoutePort = { number, route };
      const failure = await this.#claim(port);
      if (failure === undefined) ports.set(number, port);
      else failures.set(number, failure);
    }
    if (ports.size > 0) this.#bySite.set(site, ports);
    else this.#bySite.delete(site);
    await this.#follow(ports.values());
    return failures;
  }

  /** Listens even for an unreachable route, to learn whether the port may be published. */
  async #claim(port: RoutePort): Promise<PortFailure | undefined> {
    const { quota } = this.#options;
    if (this.#isClosed) return { message: "the receiver is shutting down", code: undefined };
    if (!quota.take()) return { message: NO_CAPACITY, code: undefined };
    await this.#listen(port);
    if (port.failure !== undefined) quota.release();
    return port.failure;
  }

  /** Opens and closes listeners to match the routes that are reachable. */
  async #follow(ports: Iterable<RoutePort>): Promise<void> {
    for (const port of ports) {
      const { listener, route, number } = port;
      const isWanted = !this.#isClosed && this.#options.isReachable(route, number);
      if (isWanted && listener === undefined) {
        await this.#listen(port);
        if (port.failure !== undefined) this.#retryLater();
      } else if (!isWanted && listener !== undefined) {
        await stopListening(port);
      }
    }
  }

  #retryLater(): void {
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => this.refresh(), REOPEN_RETRY);
  }

  async #listen(port: RoutePort): Promise<void> {
    const { host, admit } = this.#options;
    try {
      port.listener = await listenTcp(
        { host, port: port.number },
        { admit: (socket) => admit(socket, port.route, port.number) },
        { allowHalfOpen: true, watchEvery: WATCH_INTERVAL * (1 + Math.random()) },
      );
      port.failure = undefined;
    } catch (error) {
      const { code } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      port.failure = { message: errorMessage(error), code };
    }
  }
}

async function stopListening(port: RoutePort): Promise<void> {
  const { listener } = port;
  port.listener = undefined;
  await listener?.[Symbol.asyncDispose]();
}

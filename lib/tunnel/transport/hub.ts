/** The receiver's end of all tunnels. It carries each client of a route's port to the route's site. */

import type { Socket } from "node:net";
import { type Clock, monotonicClock } from "../../base/clock.ts";
import type { TunnelRoute, TunnelStatus } from "../../model/tunnel.ts";
import { KEEPALIVE_DELAY } from "../../net/dial/tcp.ts";
import { sendGoAway } from "../../net/http2/goaway.ts";
import { ConnectionLimiter, type PortQuota } from "../../net/listen/connection_limiter.ts";
import type { PortTunnels, TunnelPeer } from "../../net/listen/listen_options.ts";
import { Link } from "./link.ts";
import { PORT_SHARE, type PortFailure, RoutePorts } from "./route_ports.ts";
import { CONNECTION_SHARE, TunnelState, untilDrained } from "./tunnel_state.ts";

export type TunnelVerdict = { readonly source: string } | { readonly refused: string };

/** The callbacks must not throw. */
export interface TunnelHubOptions {
  /** The address that the routes' ports bind to. Empty for all interfaces. */
  readonly host: string;
  /** Read for each connection. */
  readonly connectionsPerSite: number;
  /** Names the source of a verified certificate. The site is told the reason for a refusal. */
  readonly authorize: (peer: Required<TunnelPeer>) => TunnelVerdict;
  /** Called when a source's tunnel goes up or down. */
  readonly onChange?: (source: string, status: TunnelStatus) => void;
  /** The connection limit of the process. Default: a separate one. */
  readonly limiter?: ConnectionLimiter | undefined;
  readonly clock?: Clock;
  /** Streams after which a site must dial anew. The default leaves 7 % of the IDs for the wait. */
  readonly streamsPerTunnel?: number;
}

interface Site {
  readonly source: string;
  readonly state: TunnelState;
  /** Oldest first. */
  readonly tunnels: Set<Tunnel>;
  /** The tunnel for new connections. */
  current: Tunnel | undefined;
}

interface Tunnel {
  readonly link: Link;
  readonly peer: TunnelPeer;
  isUsable: boolean;
}

/**
 * The newest tunnel of a site gets its new connections. Older ones stay until they close or fall
 * silent, or two live ones, such as over IPv4 and IPv6, would replace each other for ever.
 */
const MAX_TUNNELS_PER_SITE = 8;
const STREAMS_PER_TUNNEL = 1e9;
const SHUTTING_DOWN = "the receiver is shutting down";

/** Pass it to the receive port as `tunnels`. Disposing it resets all connections. */
export class TunnelHub implements PortTunnels, AsyncDisposable {
  readonly #options: TunnelHubOptions;
  readonly #quota: PortQuota;
  readonly #ports: RoutePorts;
  readonly #sites = new Map<string, Site>();
  /** The source of every open tunnel, including those that are not established yet. */
  readonly #tunnels = new Map<Tunnel, string>();
  #isDraining = false;

  constructor(options: TunnelHubOptions) {
    const { host, limiter = new ConnectionLimiter() } = options;
    this.#options = options;
    this.#quota = limiter.port(CONNECTION_SHARE);
    this.#ports = new RoutePorts(
      host,
      limiter.port(PORT_SHARE),
      (socket, route) => this.#carry(socket, route),
    );
  }

  accept(socket: Socket, peer: TunnelPeer): void {
    const verdict = this.#isDraining ? { refused: SHUTTING_DOWN } : this.#authorize(peer);
    if ("refused" in verdict) {
      void sendGoAway(socket, verdict.refused).then(() => socket.destroy());
      return;
    }
    const { source } = verdict;
    const link = new Link(socket, "hub", this.#options.clock ?? monotonicClock, {
      established: () => this.#established(this.#siteOf(source), tunnel),
      retired: (reason) => {
        this.#withdraw(source, tunnel, reason);
        link.endWhenIdle();
      },
      closed: ({ message }) => {
        this.#tunnels.delete(tunnel);
        this.#sites.get(source)?.tunnels.delete(tunnel);
        this.#withdraw(source, tunnel, message);
      },
    });
    const tunnel: Tunnel = { link, peer, isUsable: false };
    this.#tunnels.set(tunnel, source);
  }

  /**
   * Replaces the routes of a site, by port. Open connections stay. Resolves to the reason for
   * each port that could not be opened, which the next call tries again. Never rejects.
   */
  setRoutes(
    site: string,
    routes: ReadonlyMap<number, TunnelRoute>,
  ): Promise<ReadonlyMap<number, PortFailure>> {
    return this.#ports.set(site, routes);
  }

  /** Undefined for a source that has had neither a tunnel nor a client. */
  status(source: string): TunnelStatus | undefined {
    return this.#sites.get(source)?.state.status();
  }

  statuses(): ReadonlyMap<string, TunnelStatus> {
    return new Map(this.#sites.values().map(({ source, state }) => [source, state.status()]));
  }

  /** Authorizes every tunnel again. Call it when the rules change. */
  recheck(): void {
    for (const [{ link, peer }, source] of this.#tunnels) {
      const verdict = this.#authorize(peer);
      if ("refused" in verdict) link.close(verdict.refused);
      else if (verdict.source !== source) link.close("the site's name has changed");
    }
  }

  /** Closes the tunnels and connections of a source. Its routes stay, and it may dial again. */
  close(source: string, reason: string): void {
    for (const [{ link }, owner] of this.#tunnels) {
      if (owner === source) link.close(reason);
    }
    this.#sites.get(source)?.state.resetAll();
  }

  /** Like {@link close}, and also removes the source's counters. */
  forget(source: string): void {
    this.close(source, "the receiver has removed this site");
    this.#sites.delete(source);
  }

  /**
   * Refuses new tunnels and asks the sites to dial again, so that they reach another replica. Their
   * tunnels here carry new connections until {@link drain}, because proxies learn of the move late.
   */
  handOver(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    for (const { link } of this.#tunnels.keys()) link.retire(SHUTTING_DOWN);
  }

  /**
   * Tells the sites to dial again, closes the ports, and gives open connections `timeout`
   * milliseconds to finish. The hub is then disposed.
   */
  async drain(timeout: number): Promise<void> {
    this.handOver();
    for (const [tunnel, source] of this.#tunnels) {
      this.#withdraw(source, tunnel, SHUTTING_DOWN);
      tunnel.link.endWhenIdle();
    }
    await this.#ports[Symbol.asyncDispose]();
    const isIdle = ({ state }: Site) => state.connections === 0;
    await untilDrained(
      () => this.#tunnels.size === 0 && this.#sites.values().every(isIdle),
      timeout,
    );
    for (const { link } of this.#tunnels.keys()) link.destroy(new Error(SHUTTING_DOWN));
    for (const { state } of this.#sites.values()) state.resetAll();
    this.#quota.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.drain(0);
  }

  #authorize({ address, identity }: TunnelPeer): TunnelVerdict {
    if (identity === undefined) return { refused: "a tunnel requires a client certificate" };
    return this.#options.authorize({ address, identity });
  }

  #siteOf(source: string): Site {
    let site = this.#sites.get(source);
    if (site === undefined) {
      const state = new TunnelState("hub", this.#quota);
      site = { source, state, tunnels: new Set(), current: undefined };
      this.#sites.set(source, site);
    }
    return site;
  }

  #established(site: Site, tunnel: Tunnel): void {
    tunnel.isUsable = !this.#isDraining;
    site.tunnels.add(tunnel);
    this.#select(site);
    if (site.tunnels.size <= MAX_TUNNELS_PER_SITE) return;
    const [oldest] = site.tunnels;
    oldest!.link.close(`more than ${MAX_TUNNELS_PER_SITE} tunnels use this site's certificate`);
  }

  #withdraw(source: string, tunnel: Tunnel, reason: string): void {
    tunnel.isUsable = false;
    const site = this.#sites.get(source);
    if (site?.current !== tunnel) return;
    site.state.error(reason);
    this.#select(site);
  }

  #select(site: Site): void {
    site.current = [...site.tunnels].findLast(({ isUsable }) => isUsable);
    if (!site.state.setUp(site.current !== undefined)) return;
    this.#options.onChange?.(site.source, site.state.status());
  }

  #carry(socket: Socket, { source, target }: TunnelRoute): void {
    if (socket.destroyed) return; // while the port's watch held it
    socket.on("error", () => {}); // "close" follows
    const { state, current } = this.#siteOf(source);
    const { connectionsPerSite, streamsPerTunnel = STREAMS_PER_TUNNEL } = this.#options;
    const refuse = (message?: string) => {
      state.refused(message);
      socket.resetAndDestroy();
    };
    if (current === undefined) return refuse();
    const refusal = state.admit(target, connectionsPerSite);
    if (refusal !== undefined) return refuse(refusal);
    const { link } = current;
    const stream = link.session.open(target);
    if (stream === undefined) {
      this.#quota.release();
      link.close("the tunnel has run out of stream IDs");
      return refuse();
    }
    socket.setKeepAlive(true, KEEPALIVE_DELAY);
    state.relay(link, stream, target).attach(socket);
    if (link.session.opened === streamsPerTunnel) {
      link.retire("the tunnel is running out of stream IDs");
    }
  }
}
